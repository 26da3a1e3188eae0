// Moments at which this server was slow, by kind of event, for LATENCY.
// https://redis.io/docs/latest/operate/oss_and_stack/management/optimization/latency-monitor/

export interface LatencySample {
  /** Seconds since the epoch. */
  readonly at: number;
  readonly milliseconds: number;
}

export interface LatencyEvent {
  readonly name: LatencyEventName;
  /** Oldest first, at most one a second. */
  readonly samples: readonly LatencySample[];
  /** The maximum of all time, in milliseconds. */
  readonly max: number;
}

export type LatencyEventName =
  /** A command took long to execute. */
  | 'command'
  /** The same, for a command that has the flag `fast`. */
  | 'fast-command'
  /** A timer was late, because something blocked the event loop. */
  | 'event-loop'
  /**
   * A write to the log took long to be durable. This is Redis' name for the same event of its log.
   */
  | 'aof-fsync-always';

const samplesMax = 160;

export class LatencyMonitor {
  readonly #thresholdMs: () => number;
  readonly #events = new Map<LatencyEventName, { samples: LatencySample[]; max: number }>();

  /**
   * `thresholdMs` is called for each sample: it counts from this length on. 0 switches the monitor
   * off.
   */
  constructor(thresholdMs: () => number) {
    this.#thresholdMs = thresholdMs;
  }

  get isEnabled(): boolean {
    return this.#thresholdMs() > 0;
  }

  get events(): readonly LatencyEvent[] {
    return [...this.#events].map(([name, event]) => ({ name, ...event }));
  }

  find(name: string): LatencyEvent | undefined {
    return this.events.find((event) => event.name === name);
  }

  /** `at` in seconds since the epoch. */
  add(name: LatencyEventName, at: number, milliseconds: number): void {
    const threshold = this.#thresholdMs();
    if (threshold <= 0 || milliseconds < threshold) return;
    const sample = { at, milliseconds: Math.round(milliseconds) };
    let event = this.#events.get(name);
    if (event === undefined) {
      event = { samples: [], max: 0 };
      this.#events.set(name, event);
    }
    event.max = Math.max(event.max, sample.milliseconds);
    const last = event.samples.at(-1);
    if (last?.at === at) {
      if (last.milliseconds < sample.milliseconds) event.samples[event.samples.length - 1] = sample;
      return;
    }
    event.samples.push(sample);
    if (event.samples.length > samplesMax) event.samples.shift();
  }

  /** Forgets these events, or all; returns how many there were. */
  reset(names: readonly string[]): number {
    if (names.length === 0) {
      const count = this.#events.size;
      this.#events.clear();
      return count;
    }
    return names.filter((name) => this.#events.delete(name as LatencyEventName)).length;
  }
}
