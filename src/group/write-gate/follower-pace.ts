// Decides whether the group waits for one follower, and how fast it may write meanwhile
// (docs/decisions/flow-control.md#followers). It has no clock: the caller reports what has
// happened.
//
// Three servers with one far behind do not tolerate a failure, because the next leader can commit
// nothing until that one has caught up. But one bad disk must not take the cluster down with it.
// So the decision depends on the share of the clients' rate that the follower sustains:
//
//   0 ── left behind ── 10 % ── as before ── 20 % ── awaited ──▶

export interface FollowerSample {
  readonly seconds: number;
  /** The log that it has yet to store or apply. */
  readonly lagBytes: number;
  /** What it has worked off in this time, of the log or of a snapshot. */
  readonly progressBytes: number;
  /** How fast its own disk account lets its log grow. */
  readonly allowedRate: number;
  /** What clients would write without it, in bytes per second. */
  readonly offeredRate: number;
}

const awaitedShare = 0.2;
const leftShare = 0.1;
/** However its speed varies, a follower never slows the group to less than this. */
const slowestShare = 1 / 16;
/** A follower lags if it lacks this much, and more than this time of writes. */
const lagBytesMin = 256 * 1024;
const lagSecondsMin = 0.5;
/** Its speed is averaged over about this time, because write-backs take its disk for seconds. */
const speedSeconds = 20;
/** Until it has been measured for so long, a follower neither slows writes nor is left behind. */
const measuredSecondsMin = 2;
/**
 * A disk that turns slow would hold writes for half a minute before that average shows it. So a
 * follower is also left behind once it has lost this much time against one that sustains
 * `leftShare`: after three seconds if it hangs, and after six at half of that share.
 */
const lostSecondsMax = 3;
/** The lag is steered to this time of the follower's work. Below half of it, nothing is slowed. */
const targetSeconds = 2;
const correctionSeconds = 4;
/** A follower that is far behind gets the other half of its speed to catch up. */
const catchUpShare = 1 / 2;
/**
 * If it has only just turned slow, half of its average is more than it achieves, and its lag would
 * go on growing. So writes are then also kept below this share of its speed in the last seconds.
 */
const recent = { seconds: 5, share: 0.9 };

export class FollowerPace {
  /** Undefined while the group waits for it. */
  leftBehind: 'slow' | 'silent' | undefined;
  /** The rate of the log that it can follow. */
  bytesPerSecond = Number.POSITIVE_INFINITY;
  isLagging = false;
  /** Sums over the time in which it has worked at its limit, with less weight for older samples. */
  #bytes = 0;
  #seconds = 0;
  /** The same for the last seconds, since it began to lag. */
  #recentBytes = 0;
  #recentSeconds = 0;
  #lostSeconds = 0;
  #silentSeconds = 0;

  /** Bytes per second; undefined until it was measured. */
  get speed(): number | undefined {
    return this.#seconds >= measuredSecondsMin ? this.#bytes / this.#seconds : undefined;
  }

  update(sample: FollowerSample): void {
    const { seconds, lagBytes, progressBytes, allowedRate, offeredRate } = sample;
    // Steering keeps the lag near its target, which must not count as having caught up.
    const usualRate = Math.min(offeredRate, this.speed ?? offeredRate);
    this.isLagging = lagBytes > Math.max(lagBytesMin, lagSecondsMin * usualRate);
    const isAtLimit = this.isLagging || allowedRate < offeredRate;
    // What it has shown earlier fades faster once it keeps up.
    const weight = Math.exp(-seconds / (isAtLimit ? speedSeconds : measuredSecondsMin));
    this.#bytes *= weight;
    this.#seconds *= weight;
    if (isAtLimit) {
      this.#bytes += this.isLagging ? progressBytes : allowedRate * seconds;
      this.#seconds += seconds;
    }
    const recentWeight = this.isLagging ? Math.exp(-seconds / recent.seconds) : 0;
    this.#recentBytes = this.#recentBytes * recentWeight + progressBytes;
    this.#recentSeconds = this.#recentSeconds * recentWeight + seconds;
    this.#silentSeconds = this.isLagging && progressBytes === 0 ? this.#silentSeconds + seconds : 0;
    this.#countLostTime(sample);
    this.leftBehind = isAtLimit ? this.#judge(offeredRate) : undefined;
    const rate = Math.max(
      Math.min(this.#rateFor(lagBytes), allowedRate),
      slowestShare * offeredRate,
    );
    this.bytesPerSecond = this.leftBehind === undefined ? rate : Number.POSITIVE_INFINITY;
  }

  #countLostTime({ seconds, progressBytes, offeredRate }: FollowerSample): void {
    const keptUpSeconds = progressBytes / Math.max(1, leftShare * offeredRate);
    const lostSeconds = this.isLagging ? this.#lostSeconds + seconds - keptUpSeconds : 0;
    this.#lostSeconds = Math.min(Math.max(0, lostSeconds), lostSecondsMax);
    if (this.#lostSeconds < lostSecondsMax || this.leftBehind !== undefined) return;
    // Its speed from before the fault would make the group wait for it again at once.
    this.#bytes = 0;
    this.#seconds = 0;
  }

  #judge(offeredRate: number): FollowerPace['leftBehind'] {
    if (this.#silentSeconds >= lostSecondsMax) return 'silent';
    if (this.#lostSeconds >= lostSecondsMax) return 'slow';
    const { speed } = this;
    if (speed === undefined) return this.leftBehind;
    if (speed >= awaitedShare * offeredRate) return undefined;
    return speed < leftShare * offeredRate || this.leftBehind !== undefined ? 'slow' : undefined;
  }

  #rateFor(lagBytes: number): number {
    const { speed } = this;
    if (!this.isLagging || !speed) return Number.POSITIVE_INFINITY;
    const lagSeconds = lagBytes / speed;
    if (lagSeconds < targetSeconds / 2) return Number.POSITIVE_INFINITY;
    const share = 1 + (targetSeconds - lagSeconds) / correctionSeconds;
    if (share > catchUpShare) return speed * share;
    const recentSpeed = this.#recentSeconds > 0 ? this.#recentBytes / this.#recentSeconds : speed;
    return Math.min(speed * catchUpShare, recentSpeed * recent.share);
  }
}
