// What clients would write if no follower slowed them, in bytes of log per second.
//
// That can be seen only while no follower does, so the last value is remembered meanwhile. It may
// become outdated: a follower that is awaited while clients are idle would go on slowing a batch
// job that begins later. So now and then followers are ignored for a moment, to measure again.

const averageSeconds = 5;
/** A rising load has to show before a follower is judged by it. */
const recentSeconds = 1;
const trialSeconds = 2;
/** The pause between two trials if the value is evidently too low, and otherwise. */
const outdatedPauseSeconds = 20;
const usualPauseSeconds = 300;

export class OfferedRate {
  #average = 0;
  #recent = 0;
  #trialSecondsLeft = 0;
  #secondsSinceTrial = outdatedPauseSeconds;
  #delayedSeconds = 0;

  get bytesPerSecond(): number {
    return Math.max(this.#average, this.#recent);
  }

  /** Followers must not slow writes just now. */
  get isMeasuring(): boolean {
    return this.#trialSecondsLeft > 0;
  }

  /** `delayedBy`: the speed of the follower that has made writes wait in this time, if one has. */
  update(seconds: number, writtenBytes: number, delayedBy: number | undefined): void {
    this.#secondsSinceTrial += seconds;
    this.#trialSecondsLeft -= seconds;
    if (delayedBy === undefined) {
      const rate = writtenBytes / seconds;
      this.#average += (rate - this.#average) * (1 - Math.exp(-seconds / averageSeconds));
      this.#recent += (rate - this.#recent) * (1 - Math.exp(-seconds / recentSeconds));
      this.#delayedSeconds = Math.max(0, this.#delayedSeconds - seconds);
      return;
    }
    this.#delayedSeconds += seconds;
    const isOutdated = delayedBy >= this.bytesPerSecond;
    const isDue = isOutdated
      ? this.#secondsSinceTrial >= outdatedPauseSeconds
      : this.#delayedSeconds >= usualPauseSeconds;
    if (!isDue) return;
    this.#trialSecondsLeft = trialSeconds;
    this.#secondsSinceTrial = 0;
    this.#delayedSeconds = 0;
  }
}
