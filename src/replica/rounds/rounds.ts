// Commands over several groups: what a replica does for them while it leads. See README.md.

import type { Chance, Clock, Timers } from '../../../raft/index.js';
import type { SqliteStateMachine } from '../../../sqlite-sm/index.js';
import type { ClusterView } from '../../cluster/index.js';
import type { SlotReport } from '../../metadata/index.js';
import type { ServerOptions } from '../../options/index.js';
import { type Connect, GroupCommands, otherIdOf, type RoundCall } from '../../proxy/index.js';
import type { ReplicaGate } from '../replica-gate.js';
import { Lender, type LenderOptions } from './lender.js';
import { readMessage } from './messages.js';
import { RoundLeader } from './round-leader.js';
import { RoundLog, type RoundLogOptions } from './round-log.js';

export interface RoundsOptions
  extends Pick<LenderOptions, 'group' | 'owns' | 'ownerOf' | 'versions' | 'room'> {
  readonly replicaId: string;
  readonly machine: SqliteStateMachine;
  readonly log: RoundLogOptions['log'];
  readonly gate: Pick<ReplicaGate, 'held' | 'rounds' | 'waiting' | 'links' | 'onSlotsFree'>;
  readonly cluster: ClusterView;
  readonly connect: Connect;
  readonly settings: Readonly<Pick<ServerOptions, 'electionHoldMs' | 'slowlogLogSlowerThan'>>;
  readonly timers: Timers;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly chance: Pick<Chance, 'bytes'>;
  readonly onEvent: (level: 'info' | 'warn', text: string, fields: object) => void;
}

const lookMs = 100;
const idBytes = 16;

export class Rounds {
  readonly #options: RoundsOptions;
  readonly #log: RoundLog;
  readonly #lender: Lender;
  readonly #leader: RoundLeader;
  #cancelLooks: (() => void) | undefined;

  constructor(options: RoundsOptions) {
    this.#options = options;
    const { gate, clock, chance } = options;
    const log = new RoundLog({
      ...options,
      connect: (group) => this.#connect(group),
      flush: () => gate.waiting.flush(),
    });
    this.#log = log;
    this.#lender = new Lender({
      ...options,
      log,
      held: gate.held,
      onFree: () => gate.onSlotsFree(),
    });
    this.#leader = new RoundLeader({
      ...{ ...options, log, monotonicMs: () => clock.monotonicMs() },
      drawName: () => chance.bytes(idBytes).toString('hex'),
    });
    gate.rounds = this;
  }

  /** Rounds that this replica has decided. */
  get decidedCount(): number {
    return this.#leader.decidedCount;
  }

  start(): void {
    this.#cancelLooks = this.#options.timers.every(lookMs, () => this.#look());
  }

  stop(): void {
    this.#cancelLooks?.();
    this.#log.stop();
  }

  onRequest(call: RoundCall): void {
    this.#leader.onRequest(call);
  }

  onMessage(call: RoundCall): void {
    const message = readMessage(call.body);
    if (message.kind === 'hold') this.#lender.hold(call, message);
    else if (message.kind === 'release') this.#lender.release(call, message);
    else this.#leader.onAsk(call, message);
  }

  onLeadershipChange(): void {
    if (this.#log.isServing) return this.#log.atTurnEnd(() => this.#look());
    this.#leader.onDemoted();
    this.#log.disconnect();
  }

  /** A group that has given its slots away is not removed while others wait for its releases. */
  addTo(report: SlotReport): SlotReport {
    const { machine, cluster, group } = this.#options;
    if (machine.ownedSlots.length > 0 || !this.#leader.hasOpenRounds) return report;
    const others = cluster.map.groups.map((each) => each.group).filter((each) => each !== group);
    return { ...report, openMoves: others };
  }

  #look(): void {
    if (!this.#log.isServing) return;
    const { gate } = this.#options;
    this.#leader.look();
    this.#lender.look();
    // Links stop waiting for slots that are held for long.
    if (gate.held.isLong) gate.links.onRoom();
    gate.waiting.flush();
  }

  #connect(group: number): GroupCommands {
    const { cluster, connect, settings, replicaId, timers, clock, chance, onEvent } = this.#options;
    return new GroupCommands({
      ...{ group, view: cluster, connect, timers, settings, onEvent },
      incarnation: chance.bytes(idBytes),
      server: otherIdOf(Buffer.from(replicaId, 'hex').subarray(0, idBytes)),
      monotonicMs: () => clock.monotonicMs(),
    });
  }
}
