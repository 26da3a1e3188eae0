// A leader hands over when its own host holds the group back.
//
//   stalled-disk   a write to the log has not ended, although the others have the whole log
//   slow-disk      for seconds, the others store entries much faster (`disk-lag.ts`)
//   bad-link       for seconds, messages to or from most others are late (`link-delays.ts`)
//
// It then tells its ailment in its answers to heartbeats, and campaigns later than the others
// (`hold-down.ts`). With a slow disk or a bad link, a leader hands over only if the voters without
// an ailment are a majority without it. That keeps the leadership from going round when all hosts
// have the same trouble: a leader cannot tell its own bad link from a bad network, but its
// successor knows that the trouble has stayed. docs/decisions/raft.md#sick-leaders has the
// alternatives.

import {
  type Ailment,
  type HeartbeatReply,
  majority,
  type Progress,
  type RaftCore,
  type ReplicaId,
} from '../../core/index.js';
import type { Clock } from '../../effects/effects.js';
import type { LogWriter } from '../../log/index.js';
import type { IncomingMessage } from '../../transport.js';
import type { PeerReports } from '../peer-reports.js';
import { DiskLag } from './disk-lag.js';
import { HoldDown } from './hold-down.js';
import { LinkDelays } from './link-delays.js';
import { type LoopClock, loopClockOf } from './loop-clock.js';

export interface HealthOptions {
  readonly core: RaftCore;
  readonly writer: Pick<LogWriter, 'isWriting'>;
  readonly peerReports: Pick<PeerReports, 'of'>;
  readonly clock: Clock;
  /** Between two calls of `onPeriod`. */
  readonly periodMs: number;
  readonly electionTimeoutMs: number;
  readonly electionTicks: number;
  readonly isTakingSnapshot: () => boolean;
  readonly isSendingSnapshot: () => boolean;
  readonly handOver: (to: ReplicaId) => boolean;
  readonly onWarning: (text: string) => void;
}

/** Another voter that the leader has heard lately. */
interface Voter {
  readonly id: ReplicaId;
  readonly progress: Progress;
  readonly report: ReturnType<PeerReports['of']>;
}

const secondMs = 1000;
/**
 * A snapshot can slow a healthy disk or link for a while. Slowness during a snapshot therefore
 * counts only a quarter, and has to last four times as long before the leader hands over.
 */
const weightBesideSnapshot = 0.25;
/** A stalled follower delays no write, so it is reported only after this many timeouts. */
const followerStallTimeouts = 5;

const sentences: Readonly<Record<Ailment, string>> = {
  'stalled-disk': 'the disk of this server does not finish a write',
  'slow-disk': 'the disk of this server is much slower than those of the others',
  'bad-link': 'messages between this server and the others are lost or late',
};

export class Health {
  readonly #options: HealthOptions;
  readonly #clock: LoopClock;
  readonly #disk: DiskLag;
  readonly #links = new Map<ReplicaId, LinkDelays>();
  readonly #holdDown = new HoldDown();
  /**
   * For how long the present write has lasted, and for how long the others have been ahead of it.
   * They count periods, so that a long command does not look like a stall.
   */
  #stalledMs = 0;
  #awaitedMs = 0;
  /** The duration of a write when this replica handed over. */
  #slowWriteMs = 0;
  /** A handover has not cured this ailment, so it is tolerated for as long as it lasts. */
  #shared: Ailment | undefined;
  #secondBeganMs: number;

  constructor(options: HealthOptions) {
    this.#options = options;
    this.#clock = loopClockOf(options.clock);
    this.#disk = new DiskLag(this.#clock);
    this.#secondBeganMs = this.#clock.monotonicMs();
  }

  /** Why this replica should not lead. */
  get ailment(): Ailment | undefined {
    const isStalled = this.#stalledMs >= followerStallTimeouts * this.#options.electionTimeoutMs;
    return isStalled ? 'stalled-disk' : this.#holdDown.ailmentAt(this.#clock.monotonicMs());
  }

  /** A synchronous operation on the disk would probably block the event loop. */
  get isDiskStalled(): boolean {
    return this.#stalledMs >= this.#options.electionTimeoutMs;
  }

  /** What the leader is told. */
  reportTo(leader: ReplicaId): Pick<HeartbeatReply, 'ailment' | 'hasBadLink'> {
    const { ailment } = this;
    return { ...(ailment && { ailment }), ...(this.#isLate(leader) && { hasBadLink: true }) };
  }

  /** To be called when the message arrives, and not when its turn comes. */
  onMessage({ message, wallMs, block }: IncomingMessage): void {
    let link = this.#links.get(message.from);
    if (link === undefined) {
      link = new LinkDelays(this.#clock);
      this.#links.set(message.from, link);
    }
    link.onMessage(wallMs, block?.buffer.length ?? 0);
  }

  /** A follower has acknowledged entries. */
  onStored(): void {
    const { core, writer } = this.#options;
    if (this.#disk.isOvertaken || !writer.isWriting) return;
    if (core.isOwnWriteAwaited) this.#disk.onOvertaken();
  }

  onWritten(milliseconds: number): void {
    const { core } = this.#options;
    // Only a write with new entries is compared with the followers, who get no empty frames.
    if (core.durableIndex < core.lastIndex) this.#disk.onWritten(milliseconds);
    this.#stalledMs = 0;
    this.#awaitedMs = 0;
  }

  onPeriod(): void {
    const { core, writer, periodMs } = this.#options;
    const nowMs = this.#clock.monotonicMs();
    if (writer.isWriting) this.#stalledMs += periodMs;
    const leads = core.role === 'leader' && !core.isTransferring;
    if (leads) this.#holdDown.end(nowMs);
    if (leads && writer.isWriting) this.#checkStall();
    if (nowMs - this.#secondBeganMs >= secondMs - periodMs / 2) {
      this.#secondBeganMs = nowMs;
      this.#onSecond();
      if (leads && !core.isTransferring) this.#checkSlowness();
      else if (this.#isStillAiling()) this.#holdDown.extend(nowMs);
    }
    core.isReluctant = this.ailment !== undefined;
  }

  #onSecond(): void {
    const { core, isTakingSnapshot, isSendingSnapshot } = this.#options;
    this.#disk.onSecond(isTakingSnapshot() ? weightBesideSnapshot : 1);
    const linkWeight = isSendingSnapshot() ? weightBesideSnapshot : 1;
    for (const [peer, link] of this.#links) {
      link.onSecond(linkWeight);
      if (link.isForgotten) this.#links.delete(peer);
    }
    if (core.role !== 'leader') this.#shared = undefined;
  }

  #isStillAiling(): boolean {
    switch (this.ailment) {
      case 'stalled-disk':
        return this.isDiskStalled;
      case 'slow-disk':
        return this.#disk.writeMs >= this.#slowWriteMs / 2;
      case 'bad-link':
        return this.#isLate(this.#options.core.leaderId);
      case undefined:
        return false;
    }
  }

  #isLate(peer: ReplicaId | undefined): boolean {
    return peer !== undefined && this.#links.get(peer)?.evidence.isConclusive === true;
  }

  // ---------------------------------------------------------------------------- as leader

  /** Any other ailment is better than a stall, so those of the others do not matter here. */
  #checkStall(): void {
    const { core, periodMs, electionTimeoutMs } = this.#options;
    const complete = this.#voters.filter(({ progress }) => progress.match === core.lastIndex);
    if (!this.#isMajority(complete.length)) return;
    this.#awaitedMs += periodMs;
    if (this.#awaitedMs >= electionTimeoutMs) this.#handOver('stalled-disk', complete);
  }

  #checkSlowness(): void {
    const voters = this.#voters;
    const ailment = this.#diagnose(voters);
    if (ailment === undefined) {
      const evidence = [this.#disk, ...this.#links.values()].map((each) => each.evidence);
      if (evidence.every(({ isEmpty }) => isEmpty)) this.#shared = undefined;
      return;
    }
    if (ailment === this.#shared) return;
    const healthy = voters.filter(({ report }) => report?.ailment === undefined);
    if (this.#isMajority(healthy.length)) this.#handOver(ailment, healthy);
    else if (voters.some(({ report }) => report?.ailment === ailment)) this.#shared = ailment;
  }

  #diagnose(voters: readonly Voter[]): Ailment | undefined {
    if (this.#disk.evidence.isConclusive) return 'slow-disk';
    const late = voters.filter(({ id, report }) => this.#isLate(id) || report?.hasBadLink);
    // One bad link may be the fault of its other end.
    const isHeldBack = late.length >= 2 && !this.#isMajority(voters.length - late.length + 1);
    return isHeldBack ? 'bad-link' : undefined;
  }

  #handOver(ailment: Ailment, candidates: readonly Voter[]): void {
    const { handOver, onWarning } = this.#options;
    const rank = ({ progress, report }: Voter): number =>
      report?.ailment === undefined ? progress.match : -1;
    const [best] = candidates
      .filter(({ progress }) => progress.state.kind === 'replicate' && !progress.isBehind)
      .filter(({ report }) => (report?.backlog?.disk ?? 'ok') === 'ok')
      .toSorted((a, b) => rank(b) - rank(a));
    if (best === undefined || !handOver(best.id)) return;
    onWarning(`handing the leadership over, because ${sentences[ailment]}`);
    this.#holdDown.begin(ailment, this.#clock.monotonicMs());
    this.#slowWriteMs = this.#disk.writeMs;
    // Writes wait during a handover, so one that fails must not be repeated at once.
    this.#awaitedMs = 0;
    this.#disk.evidence.clear();
    for (const { evidence } of this.#links.values()) evidence.clear();
  }

  get #voters(): Voter[] {
    const { core, peerReports, electionTicks } = this.#options;
    return core.configuration.voters.flatMap((id) => {
      const progress = core.progressOf(id);
      if (progress === undefined || progress.unheardTicks >= electionTicks) return [];
      return { id, progress, report: peerReports.of(id) };
    });
  }

  #isMajority(count: number): boolean {
    return count >= majority(this.#options.core.configuration.voters.length);
  }
}
