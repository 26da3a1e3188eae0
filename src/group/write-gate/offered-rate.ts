// What clients would write if no follower slowed them, in bytes of log per second.
//
// This rate can be measured only while no follower slows writes, so the last value is remembered
// meanwhile. It may become outdated. While clients are nearly idle, even a very slow follower
// sustains enough of their rate to be awaited, and it would go on slowing a batch job that begins
// later. So now and then followers are ignored for a moment, to measure again. That is a trial.

const averageSeconds = 5;
/** A second, shorter average, so that a rising load shows before a follower is judged. */
const recentSeconds = 1;
const trialSeconds = 2;
/** The time between two trials if the remembered rate is evidently too low. */
const outdatedPauseSeconds = 20;
/** Otherwise a trial begins when writes have been delayed for this long. */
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
      const averageWeight = 1 - Math.exp(-seconds / averageSeconds);
      const recentWeight = 1 - Math.exp(-seconds / recentSeconds);
      this.#average += (rate - this.#average) * averageWeight;
      this.#recent += (rate - this.#recent) * recentWeight;
      this.#delayedSeconds = Math.max(0, this.#delayedSeconds - seconds);
      return;
    }
    this.#delayedSeconds += seconds;
    // If a follower that sustains the remembered rate delays writes, clients now offer more.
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
