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
  /** The bytes of the log or of a snapshot that it has processed in this time. */
  readonly progressBytes: number;
  /** How fast its own disk account lets its log grow. */
  readonly allowedRate: number;
  /** What clients would write without it, in bytes per second. */
  readonly offeredRate: number;
}

/** The thresholds of the diagram above. */
const awaitedShare = 0.2;
const leftShare = 0.1;
/**
 * However its speed varies, a follower never slows writes below this share of the clients' rate.
 */
const slowestShare = 1 / 16;
/** A follower lags if it lacks more than this many bytes, and more than this time of writes. */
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
/**
 * A follower with less than this share of the clients' rate may lose more time. Its log waits
 * behind its own snapshot and write-backs, so it often stores nothing for seconds. If it were left
 * behind at each such pause, the clients' bursts would add more to its lag than it can work off.
 */
const slowFollower = { share: 1 / 2, lostSecondsMax: 10 };
/**
 * Writes are paced so that the follower needs this long to work off its lag. Below half of this
 * time, nothing is slowed.
 */
const targetSeconds = 2;
/** The rate is chosen to remove a deviation from the target within this time. */
const correctionSeconds = 4;
/**
 * If a follower is far behind, writes get this share of its speed, and the rest reduces its lag.
 */
const catchUpShare = 1 / 2;
/**
 * If a follower has only just turned slow, half of its average speed is more than it achieves, and
 * its lag would go on growing. So while it is far behind, writes are also kept below this share of
 * its speed in the last seconds.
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
  /** See `lostSecondsMax`. */
  #lostSeconds = 0;
  /** Before it began to lose time. A disk that hangs must not earn patience by doing so. */
  #wasSlow = false;
  /** For how long it has lagged without any progress. */
  #silentSeconds = 0;

  /** Bytes per second; undefined until it was measured. */
  get speed(): number | undefined {
    return this.#seconds >= measuredSecondsMin ? this.#bytes / this.#seconds : undefined;
  }

  update(sample: FollowerSample): void {
    const { seconds, lagBytes, progressBytes, allowedRate, offeredRate } = sample;
    // Pacing keeps the lag at `targetSeconds` of the follower's own speed. For a slow follower that
    // can be less than `lagSecondsMin` of the offered rate, and it would seem to have caught up.
    const usualRate = Math.min(offeredRate, this.speed ?? offeredRate);
    this.isLagging = lagBytes > Math.max(lagBytesMin, lagSecondsMin * usualRate);
    const isAtLimit = this.isLagging || allowedRate < offeredRate;
    // A follower that keeps up does not show how fast it could be, so its old samples fade quickly.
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
    const isSlow = this.speed !== undefined && this.speed < slowFollower.share * offeredRate;
    if (this.#lostSeconds === 0) this.#wasSlow = isSlow;
    const isPatient = this.#wasSlow && this.leftBehind === undefined;
    const patienceSeconds = isPatient ? slowFollower.lostSecondsMax : lostSecondsMax;
    this.#countLostTime(sample, patienceSeconds);
    this.leftBehind = isAtLimit ? this.#judge(offeredRate, patienceSeconds) : undefined;
    const followedRate = Math.min(this.#rateFor(lagBytes, isSlow), allowedRate);
    const rate = Math.max(followedRate, slowestShare * offeredRate);
    this.bytesPerSecond = this.leftBehind === undefined ? rate : Number.POSITIVE_INFINITY;
  }

  #countLostTime(sample: FollowerSample, patienceSeconds: number): void {
    const { seconds, progressBytes, offeredRate } = sample;
    // The time that a follower at the lower threshold would have needed for the same progress.
    const keptUpSeconds = progressBytes / Math.max(1, leftShare * offeredRate);
    const lostSeconds = this.isLagging ? this.#lostSeconds + seconds - keptUpSeconds : 0;
    this.#lostSeconds = Math.min(Math.max(0, lostSeconds), patienceSeconds);
    if (this.#lostSeconds < patienceSeconds || this.leftBehind !== undefined) return;
    // The follower is about to be left behind. Its average speed is reset, because the samples from
    // before the fault would make the group wait for it again at once.
    this.#bytes = 0;
    this.#seconds = 0;
  }

  #judge(offeredRate: number, patienceSeconds: number): FollowerPace['leftBehind'] {
    if (this.#silentSeconds >= patienceSeconds) return 'silent';
    if (this.#lostSeconds >= patienceSeconds) return 'slow';
    const { speed } = this;
    if (speed === undefined) return this.leftBehind;
    if (speed >= awaitedShare * offeredRate) return undefined;
    if (speed < leftShare * offeredRate) return 'slow';
    // Between the thresholds, the previous decision stays.
    return this.leftBehind === undefined ? undefined : 'slow';
  }

  #rateFor(lagBytes: number, isSlow: boolean): number {
    const { speed: average } = this;
    if (!this.isLagging || !average) return Number.POSITIVE_INFINITY;
    const recentSpeed = this.#recentSeconds > 0 ? this.#recentBytes / this.#recentSeconds : average;
    // When its snapshot begins, a slow follower falls to a fraction of its average. A lag that was
    // measured by the average would then take it over ten seconds after a failover.
    const speed = isSlow ? Math.min(average, recentSpeed) : average;
    const lagSeconds = lagBytes / speed;
    if (lagSeconds < targetSeconds / 2) return Number.POSITIVE_INFINITY;
    const share = 1 + (targetSeconds - lagSeconds) / correctionSeconds;
    if (share > catchUpShare) return speed * share;
    return Math.min(speed * catchUpShare, recentSpeed * recent.share);
  }
}
