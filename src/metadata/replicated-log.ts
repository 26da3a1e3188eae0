// The log of group 0 for the controller. It turns the promises of `raft/` into callbacks that say
// what is certain.

import {
  BusyError,
  type Member,
  type Membership,
  MembershipError,
  NotLeaderError,
  type PeerAddress,
  type Raft,
  StoppedError,
} from '../../raft/internal.js';
import type { ChangeResult, MetadataChange } from './changes.js';
import type { MetadataLog } from './controller.js';
import type { MetadataStanding } from './hub.js';
import { encodeChange, type MetadataMachine } from './metadata-machine.js';
import type { VoterStep } from './voters.js';

export class ReplicatedLog implements MetadataLog {
  readonly #raft: Raft<ChangeResult>;
  readonly #machine: MetadataMachine;

  constructor(raft: Raft<ChangeResult>, machine: MetadataMachine) {
    this.#raft = raft;
    this.#machine = machine;
  }

  get membership(): Membership {
    return this.#raft.membership;
  }

  get standing(): MetadataStanding {
    const { isServing, leader, self } = this.#raft.status();
    const { voters } = this.membership;
    return {
      self: self.replicaId,
      state: this.#machine.state,
      isServing,
      isVoter: voters.some(({ replicaId }) => replicaId === self.replicaId),
      leader: leader === undefined || leader === self ? undefined : addressOf(leader),
      voters: voters.map(addressOf),
    };
  }

  replicate(
    change: MetadataChange,
    done: (result: ChangeResult | 'noLeader' | 'uncertain') => void,
  ): void {
    this.#raft
      .replicate(encodeChange(change))
      .then(done, (error: Error) => done(isRefusal(error) ? 'noLeader' : 'uncertain'));
  }

  confirm(done: (isLeading: boolean) => void): void {
    this.#raft.read().then(
      () => done(this.#raft.status().isServing),
      () => done(false),
    );
  }

  transferLeadership(to: string): void {
    this.#raft.transferLeadership(to);
  }

  changeVoters(step: VoterStep, done: (problem: string | undefined) => void): void {
    const expectedIndex = this.membership.index;
    this.#raft.changeMembership({ ...step, expectedIndex }).then(
      () => done(undefined),
      (error: Error) => done(error.message),
    );
  }
}

/** The change had no effect and never will, for certain. */
function isRefusal(error: Error): boolean {
  return (
    error instanceof NotLeaderError ||
    error instanceof BusyError ||
    error instanceof StoppedError ||
    error instanceof MembershipError
  );
}

function addressOf({ replicaId, host, port }: Member): PeerAddress {
  return { replicaId, host, port };
}
