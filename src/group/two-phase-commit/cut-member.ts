// A replica, which need not lead, takes its snapshot as part of a cut (cuts.ts).

import { type Snapshot, sleep, type Timers } from '../../../raft/internal.js';
import type { Reply } from '../../../resp/internal.js';
import type { SqliteStateMachine } from '../../../sqlite-sm/internal.js';
import { type ClusterView, coordinatorOf, noCut } from '../../cluster/index.js';
import type { CommitLog } from './commit-log.js';
import { cutAnswers, gatheringMsMax } from './cuts.js';
import type { CutMessage } from './messages.js';

export interface CutMemberOptions {
  readonly group: number;
  readonly machine: Pick<SqliteStateMachine, 'twoPhase' | 'appliedIndex' | 'isSnapshotFixed'>;
  readonly log: Pick<CommitLog, 'isServing' | 'reaches' | 'send' | 'disconnect'>;
  readonly cluster: Pick<ClusterView, 'map'>;
  /** As `confirmState`. */
  readonly confirm: () => Promise<boolean>;
  readonly timers: Pick<Timers, 'after'>;
  readonly monotonicMs: () => number;
}

export interface CutSnapshots {
  /** Begins a snapshot, and its pin. Undefined while another one is under way. */
  readonly take: () => Promise<Snapshot> | undefined;
  readonly discard: (snapshot: Snapshot) => void;
}

const pollMs = 5;

export class CutMember {
  readonly #options: CutMemberOptions;
  #count = 0;

  constructor(options: CutMemberOptions) {
    this.#options = options;
  }

  /** Rejects with `noCut` where another replica of the group would do no better. */
  async take(cut: string, { take, discard }: CutSnapshots): Promise<Snapshot> {
    const { machine, log, cluster, confirm } = this.#options;
    const coordinator = coordinatorOf(cluster.map);
    if (coordinator === undefined) throw new Error(`${noCut}: no group owns slots`);
    const ask = (kind: CutMessage['kind']): Promise<Reply> =>
      this.#ask(coordinator, { kind, cut, group: this.#options.group });
    let taking: Promise<Snapshot> | undefined;
    this.#count += 1;
    try {
      await this.#join(coordinator, ask);
      let problem: string | undefined;
      if (!(await confirm())) problem = 'a replica is behind';
      else if (machine.twoPhase.locks.some((lock) => lock.coordinator !== coordinator)) {
        problem = 'another group leads rounds as well';
      } else taking = take();
      const lastIndex = taking && (await this.#whenFixed(taking));
      // Also after a failure, so that the coordinator resumes.
      if ((await ask('leave')) !== cutAnswers.stood) problem ??= 'the pause of rounds has ended';
      const snapshot = await taking;
      if (snapshot === undefined) problem ??= 'a replica is taking another snapshot';
      else if (snapshot.manifest.index > lastIndex!) problem ??= 'a snapshot has begun too late';
      if (problem === undefined) return snapshot!;
      if (snapshot !== undefined) discard(snapshot);
      throw new Error(`${noCut}: ${problem}`);
    } finally {
      this.#count -= 1;
      if (this.#count === 0 && !log.isServing) log.disconnect();
    }
  }

  async #join(coordinator: number, ask: (kind: 'join') => Promise<Reply>): Promise<void> {
    const { log, monotonicMs } = this.#options;
    let untilMs = monotonicMs() + gatheringMsMax;
    while (monotonicMs() < untilMs) {
      if (log.reaches(coordinator)) {
        const answer = await ask('join');
        if (answer === cutAnswers.go) return;
        if (answer !== cutAnswers.wait) {
          throw new Error(`${noCut}: group ${coordinator} has not paused its rounds for all`);
        }
        untilMs = monotonicMs() + gatheringMsMax;
      }
      await sleep(this.#options.timers, pollMs);
    }
    throw new Error(`${noCut}: the crossing group has no leader`);
  }

  /** Null: there is no answer in time. */
  #ask(coordinator: number, message: CutMessage): Promise<Reply> {
    const { log, timers } = this.#options;
    return new Promise((resolve) => {
      const cancel = timers.after(gatheringMsMax, () => resolve(null));
      log.send(coordinator, message, (answer) => {
        cancel();
        resolve(answer);
      });
    });
  }

  /** Returns an index beyond which the snapshot has no entry. */
  async #whenFixed(taking: Promise<Snapshot>): Promise<number> {
    const { machine } = this.#options;
    let isOver = false;
    const end = (): void => {
      isOver = true;
    };
    taking.then(end, end);
    while (!isOver && !machine.isSnapshotFixed) await sleep(this.#options.timers, pollMs);
    return machine.appliedIndex;
  }
}
