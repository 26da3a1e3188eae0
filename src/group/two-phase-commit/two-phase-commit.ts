// Connects a replica's coordinator and participant for cross-group commands. See README.md.

import type { RaftNode, Snapshot } from '../../../raft/internal.js';
import type { SqliteStateMachine } from '../../../sqlite-sm/internal.js';
import type { GroupReport, SlotReport } from '../../metadata/index.js';
import { confirmState } from '../confirmation.js';
import { type OwnLinkOptions, openOwnLink } from '../own-links.js';
import type { ReplicaGate } from '../replica-gate.js';
import type { CrossGroupCall } from '../sessions/cross-group-requests.js';
import { CommitLog, type CommitLogOptions } from './commit-log.js';
import { Coordinator, type CoordinatorOptions } from './coordinator.js';
import { CutMember, type CutSnapshots } from './cut-member.js';
import { Cuts } from './cuts.js';
import { readMessage } from './messages.js';
import { OrphanedLocks } from './orphaned-locks.js';
import { Participant, type ParticipantOptions } from './participant.js';

export interface TwoPhaseCommitOptions
  extends OwnLinkOptions,
    Pick<ParticipantOptions, 'group' | 'owns' | 'ownerOf' | 'versions' | 'capacity'> {
  readonly machine: SqliteStateMachine;
  readonly listener: CoordinatorOptions['listener'];
  readonly log: CommitLogOptions['log'];
  /** For backups and operators. Without it, cuts fail and locks cannot be freed manually. */
  readonly node?: RaftNode;
  readonly gate: Pick<ReplicaGate, 'held' | 'twoPhase' | 'waiting' | 'links' | 'onSlotsFree'>;
}

const tickMs = 100;
const batchIdBytes = 16;
/** A lock that outlasts an election is shown to operators. */
const reportedMs = 2000;

export class TwoPhaseCommit {
  readonly orphanedLocks: OrphanedLocks | undefined;
  readonly #options: TwoPhaseCommitOptions;
  readonly #log: CommitLog;
  readonly #participant: Participant;
  readonly #coordinator: Coordinator;
  readonly #cuts: Cuts;
  readonly #member: CutMember;
  #cancelTicks: (() => void) | undefined;

  constructor(options: TwoPhaseCommitOptions) {
    this.#options = options;
    const { gate, clock, chance, node } = options;
    const log = new CommitLog({
      ...options,
      connect: (group) => openOwnLink(options, group, 'twoPhase'),
      flush: () => gate.waiting.flush(),
    });
    this.#log = log;
    this.#participant = new Participant({
      ...options,
      log,
      locks: gate.held,
      onFree: () => gate.onSlotsFree(),
    });
    this.#coordinator = new Coordinator({
      ...options,
      log,
      monotonicMs: () => clock.monotonicMs(),
      newBatchId: () => chance.bytes(batchIdBytes).toString('hex'),
    });
    const forCuts = {
      log,
      monotonicMs: () => clock.monotonicMs(),
      confirm: async () => node !== undefined && confirmState(node),
    };
    this.#cuts = new Cuts({ ...forCuts, leader: this.#coordinator });
    this.#member = new CutMember({ ...options, ...forCuts });
    this.orphanedLocks = node && new OrphanedLocks({ ...options, node, log });
    gate.twoPhase = this;
  }

  /** Batches that this replica has decided. */
  get decidedCount(): number {
    return this.#coordinator.decidedCount;
  }

  /** As in `Participant`. */
  get partCount(): number {
    return this.#participant.partCount;
  }

  start(): void {
    this.#cancelTicks = this.#options.timers.every(tickMs, () => this.#tick());
  }

  stop(): void {
    this.#cancelTicks?.();
    this.#log.stop();
  }

  onRequest(call: CrossGroupCall): void {
    this.#cuts.onRequest(call);
  }

  /** As `CutMember.take`. */
  takeAtCut(cut: string, snapshots: CutSnapshots): Promise<Snapshot> {
    return this.#member.take(cut, snapshots);
  }

  onMessage(call: CrossGroupCall): void {
    const message = readMessage(call.body);
    if (message.kind === 'hold') this.#participant.prepare(call, message);
    else if (message.kind === 'retry') this.#participant.retry(call, message);
    else if (message.kind === 'release') this.#participant.commitOrAbort(call, message);
    else if (message.kind === 'ask') this.#coordinator.onAsk(call, message);
    else this.#cuts.onMessage(call, message);
  }

  onLeadershipChange(): void {
    if (this.#log.isServing) return this.#log.atTurnEnd(() => this.#tick());
    this.#coordinator.onDemoted();
    this.#cuts.onDemoted();
    this.#log.disconnect();
  }

  /** Keeps a group without slots from being removed while participants await its commits. */
  addTo(report: SlotReport): SlotReport {
    const { machine, cluster, group } = this.#options;
    if (machine.ownedSlots.length > 0 || !this.#coordinator.hasOpenBatches) return report;
    const others = cluster.map.groups.map((each) => each.group).filter((each) => each !== group);
    return { ...report, openMoves: others };
  }

  /** For the metadata group. */
  get longLocks(): Pick<GroupReport, 'heldSlots'> {
    const { machine, gate } = this.#options;
    const heldSlots = machine.twoPhase.locks
      .filter((lock) => gate.held.ageMs(lock) >= reportedMs)
      .map(({ coordinator, slots }) => ({
        byGroup: coordinator,
        count: slots.length,
      }));
    return heldSlots.length === 0 ? {} : { heldSlots };
  }

  #tick(): void {
    if (!this.#log.isServing) return;
    const { gate } = this.#options;
    this.#coordinator.look();
    this.#participant.tick();
    this.#cuts.look();
    // Links stop waiting for long-held locks.
    if (gate.held.isLong) gate.links.onSpace();
    gate.waiting.flush();
  }
}
