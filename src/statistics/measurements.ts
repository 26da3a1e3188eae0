// The measurements of a port's commands. INFO, LATENCY and SLOWLOG show them.

import type { Clock, Timers } from '../../raft/internal.js';
import { AccessLog } from './access-log.js';
import { ExecutionTimes, type Thresholds } from './execution-times.js';
import { type LatencyEventName, LatencyMonitor } from './latency-monitor.js';
import { RaftStatistics } from './raft-statistics.js';
import { SlowLog } from './slow-log.js';
import { Statistics } from './statistics.js';

const sampleMs = 1000;

export class Measurements {
  readonly statistics: Statistics;
  readonly slowLog: SlowLog;
  readonly latency: LatencyMonitor;
  readonly accessLog: AccessLog;
  readonly times: ExecutionTimes;
  /** Unused at a proxy. */
  readonly raft = new RaftStatistics();
  /** A monotonic clock. */
  readonly nowMicroseconds: () => number;
  readonly #clock: Clock;

  constructor(
    /** Read for each use, because CONFIG SET changes them. */
    settings: Thresholds & { readonly acllogMaxLen: number; readonly slowlogMaxLen: number },
    clock: Clock,
  ) {
    this.#clock = clock;
    this.statistics = new Statistics(clock.monotonicMs());
    this.slowLog = new SlowLog(() => settings.slowlogMaxLen);
    this.latency = new LatencyMonitor(() => settings.latencyMonitorThreshold);
    this.accessLog = new AccessLog(
      () => settings.acllogMaxLen,
      () => clock.wallMs(),
    );
    this.times = new ExecutionTimes({
      settings,
      slowLog: this.slowLog,
      latency: this.latency,
      nowMs: () => clock.wallMs(),
    });
    this.nowMicroseconds = () => clock.monotonicMs() * 1000;
  }

  /** Takes samples for what INFO shows per second. Returns a function that ends it. */
  start(timers: Pick<Timers, 'every'>): () => void {
    return timers.every(sampleMs, () => this.statistics.sample(this.#clock.monotonicMs()));
  }

  /** Something other than a command took this long. */
  addLatency(event: LatencyEventName, milliseconds: number): void {
    this.latency.add(event, Math.floor(this.#clock.wallMs() / 1000), milliseconds);
  }
}
