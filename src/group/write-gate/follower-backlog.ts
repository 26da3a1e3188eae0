// The backlog of a leader's followers: the log that they have yet to store and apply, and the room
// that their disks have for it.
//
// The lag comes from their acknowledgements, so it is known for followers of any release. Those
// from 0.24.0 on also report how far they have applied, and what their disks can take.

import assert from 'node:assert/strict';
import type {
  BacklogReport,
  Clock,
  FollowerProgress,
  LogIndex,
  RaftNode,
  ReplicaId,
  Storage,
} from '../../../raft/internal.js';
import { FollowerPace } from './follower-pace.js';
import { OfferedRate } from './offered-rate.js';
import type { Backlog } from './write-gate.js';

export type LeftBehindCause = 'slow' | 'silent' | 'disk';

/** A voter that the group does not wait for. */
export interface LeftBehind {
  readonly replicaId: ReplicaId;
  readonly cause: LeftBehindCause;
  /** The share of the clients' rate that it sustains. */
  readonly share: number;
}

export interface FollowerBacklogOptions {
  readonly node: Pick<RaftNode, 'appliedIndex' | 'followers' | 'proposedBytes'>;
  readonly journal: Pick<Storage['journal'], 'bytesBehind'>;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** A running total of the time for which this backlog has made writes wait. */
  readonly delayedMs: () => number;
  /** `left` is undefined when the group waits for that voter again. */
  readonly onChange: (replicaId: ReplicaId, left: LeftBehind | undefined) => void;
}

interface Follower {
  readonly pace: FollowerPace;
  progress: FollowerProgress;
  /**
   * The group waits for a learner only until it has caught up once, so that it can be promoted. No
   * commit depends on a learner, so there is no reason to wait for it afterwards.
   */
  hasCaughtUp: boolean;
  /** For how long this voter has been left behind without a break. */
  leftSeconds: number;
  /** What is reported about it, once it has been left behind for `toldAfterSeconds`. */
  told: LeftBehind | undefined;
}

/** A long command or a large value can make any follower seem silent for a moment. */
const toldAfterSeconds = 5;
/**
 * A new leader may hear first from a voter with a low disk, and would take it for one that the
 * majority needs. So the other voters get this long to answer before `shortVoter` is set.
 */
const firstAnswerSeconds = 2;

export class FollowerBacklog implements Backlog {
  readonly name = 'followers';
  bytesPerSecond = Number.POSITIVE_INFINITY;
  /** A voter without which there is no majority, and whose disk is low or full. */
  shortVoter: { readonly replicaId: ReplicaId; readonly isFull: boolean } | undefined;
  /** The voter whose limit is `bytesPerSecond`. */
  slowest: ReplicaId | undefined;
  readonly #options: FollowerBacklogOptions;
  #followers = new Map<ReplicaId, Follower>();
  #offered = new OfferedRate();
  #ledSeconds = 0;
  #last: { readonly atMs: number; readonly bytes: number; readonly delayedMs: number } | undefined;

  constructor(options: FollowerBacklogOptions) {
    this.#options = options;
  }

  /** This backlog has no limit in bytes. To stop writes, it sets `bytesPerSecond` to 0. */
  roomBytes(): number {
    return Number.POSITIVE_INFINITY;
  }

  isHeard(member: ReplicaId): boolean {
    return this.#followers.get(member)?.progress.isHeard === true;
  }

  isAwaited(member: ReplicaId): boolean {
    const follower = this.#followers.get(member);
    return follower !== undefined && isAwaited(follower);
  }

  get leftBehind(): LeftBehind[] {
    return [...this.#followers.values()].flatMap(({ told }) => told ?? []);
  }

  /** The estimated time until the awaited members have the snapshots that they are being sent. */
  get transferSeconds(): number {
    const seconds = [...this.#followers.values()].filter(isAwaited).map(({ progress, pace }) => {
      const { transfer } = progress;
      return transfer && pace.speed ? (transfer.totalBytes - transfer.doneBytes) / pace.speed : 0;
    });
    return Math.max(0, ...seconds);
  }

  /** To be called several times a second. */
  look(): void {
    const { node, clock, delayedMs } = this.#options;
    const all = node.followers;
    if (all.length === 0) return this.#forget();
    const last = this.#last;
    const now = { atMs: clock.monotonicMs(), bytes: node.proposedBytes, delayedMs: delayedMs() };
    this.#last = now;
    const seconds = last === undefined ? 0 : (now.atMs - last.atMs) / 1000;
    this.#ledSeconds += seconds;
    if (last !== undefined && seconds > 0) {
      const speed = this.#followers.get(this.slowest ?? '')?.pace.speed ?? 0;
      const isDelayed = now.delayedMs > last.delayedMs;
      this.#offered.update(seconds, now.bytes - last.bytes, isDelayed ? speed : undefined);
    }
    this.#followers = new Map(all.map((each) => [each.replicaId, this.#follow(each, seconds)]));
    this.#decide();
  }

  #forget(): void {
    if (this.#last === undefined) return;
    this.#last = undefined;
    this.#ledSeconds = 0;
    this.#followers.clear();
    this.#offered = new OfferedRate();
    this.#decide();
  }

  #follow(progress: FollowerProgress, seconds: number): Follower {
    const { journal, node } = this.#options;
    const follower = this.#followers.get(progress.replicaId) ?? {
      pace: new FollowerPace(),
      progress,
      hasCaughtUp: false,
      leftSeconds: 0,
      told: undefined,
    };
    const before = follower.progress;
    const { transfer } = progress;
    const behindBytes = journal.bytesBehind(doneIndexOf(progress));
    const ofLog = journal.bytesBehind(doneIndexOf(before)) - behindBytes;
    const ofSnapshot = (transfer?.doneBytes ?? 0) - (before.transfer?.doneBytes ?? 0);
    // Entries that the leader has not applied either do not count as the follower's lag.
    const lagBytes = behindBytes - journal.bytesBehind(node.appliedIndex);
    follower.progress = progress;
    follower.pace.update({
      seconds,
      lagBytes: lagBytes + (transfer?.totalBytes ?? 0),
      progressBytes: Math.max(0, ofLog, ofSnapshot),
      allowedRate: allowedRateOf(progress),
      offeredRate: this.#offered.bytesPerSecond,
    });
    follower.hasCaughtUp ||= progress.matchIndex > 0 && !follower.pace.isLagging;
    this.#tell(follower, seconds);
    return follower;
  }

  /** A voter that is not heard at all is reported as down elsewhere. */
  #tell(follower: Follower, seconds: number): void {
    const { pace, progress, told } = follower;
    const { replicaId, isVoter, isHeard } = progress;
    const isLeft = isVoter && isHeard && pace.leftBehind !== undefined;
    follower.leftSeconds = isLeft ? follower.leftSeconds + seconds : 0;
    const cause = diskOf(progress) === 'ok' ? pace.leftBehind : 'disk';
    const share = Math.min(1, (pace.speed ?? 0) / Math.max(1, this.#offered.bytesPerSecond));
    const isLasting = follower.leftSeconds >= toldAfterSeconds;
    follower.told = isLasting && cause !== undefined ? { replicaId, cause, share } : undefined;
    const isNews = (told === undefined) !== (follower.told === undefined);
    if (isNews && isHeard) this.#options.onChange(replicaId, follower.told);
  }

  #decide(): void {
    const all = [...this.#followers.values()];
    const limits = all
      .filter((each) => isAwaited(each) && each.progress.transfer === undefined)
      .filter(() => !this.#offered.isMeasuring)
      .map(({ progress, pace }) => ({ progress, rate: pace.bytesPerSecond }));
    // The disks of a majority are waited for however slow they are, or no entry could be committed.
    const voters = all.flatMap(({ progress }) => (progress.isVoter ? progress : []));
    // `voters` lacks the leader, and this many of them form a majority together with it.
    const neededCount = Math.floor((voters.length + 1) / 2);
    const bestFirst = voters
      .filter(({ isHeard }) => isHeard)
      .sort((one, other) => byDisk(one, other) || byRate(one, other));
    // The voter with the worst disk in the best majority.
    const needed = bestFirst[neededCount - 1];
    if (needed !== undefined) limits.push({ progress: needed, rate: allowedRateOf(needed) });
    const areAllKnown =
      this.#ledSeconds >= firstAnswerSeconds || voters.every(({ isHeard }) => isHeard);
    const isShort = areAllKnown && needed !== undefined && diskOf(needed) !== 'ok';
    this.shortVoter = isShort
      ? { replicaId: needed.replicaId, isFull: diskOf(needed) === 'full' }
      : undefined;
    this.bytesPerSecond = Math.min(...limits.map(({ rate }) => rate));
    if (this.bytesPerSecond === Number.POSITIVE_INFINITY) return;
    const lowest = limits.find(({ rate }) => rate === this.bytesPerSecond);
    assert(lowest !== undefined, 'A finite rate is the limit of some follower');
    this.slowest = lowest.progress.replicaId;
  }
}

function isAwaited({ pace, progress, hasCaughtUp }: Follower): boolean {
  return progress.isHeard && pace.leftBehind === undefined && (progress.isVoter || !hasCaughtUp);
}

/** The last entry that the follower has stored and, if it reports that, applied. */
function doneIndexOf({ matchIndex, backlog }: FollowerProgress): LogIndex {
  return Math.min(matchIndex, backlog?.appliedIndex ?? matchIndex);
}

function allowedRateOf({ backlog }: FollowerProgress): number {
  return backlog?.logBytesPerSecond ?? Number.POSITIVE_INFINITY;
}

function diskOf({ backlog }: FollowerProgress): BacklogReport['disk'] {
  return backlog?.disk ?? 'ok';
}

const diskOrder = ['ok', 'low', 'full'];

function byDisk(one: FollowerProgress, other: FollowerProgress): number {
  return diskOrder.indexOf(diskOf(one)) - diskOrder.indexOf(diskOf(other));
}

/** The fastest first. Rates may be infinite, so they cannot be subtracted. */
function byRate(one: FollowerProgress, other: FollowerProgress): number {
  const ofOne = allowedRateOf(one);
  const ofOther = allowedRateOf(other);
  return Number(ofOther > ofOne) - Number(ofOther < ofOne);
}
