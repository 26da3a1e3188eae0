// How long commands take to execute on this server, without waiting for a majority. Each is
// measured once. The statistics (INFO, LATENCY HISTOGRAM), SLOWLOG and the latency monitor use that
// time.

import type { LatencyMonitor } from './latency-monitor.js';
import type { SlowLog, SlowLogEntry } from './slow-log.js';
import type { CommandStatistics, Executed } from './statistics.js';

export interface Thresholds {
  readonly slowlogLogSlowerThan: number;
  readonly latencyMonitorThreshold: number;
}

export class ExecutionTimes {
  readonly #settings: Thresholds;
  readonly #slowLog: SlowLog;
  readonly #latency: LatencyMonitor;
  readonly #nowMs: () => number;

  constructor(options: {
    /** Read at each use: CONFIG SET changes them. */
    readonly settings: Thresholds;
    readonly slowLog: SlowLog;
    readonly latency: LatencyMonitor;
    readonly nowMs: () => number;
  }) {
    this.#settings = options.settings;
    this.#slowLog = options.slowLog;
    this.#latency = options.latency;
    this.#nowMs = options.nowMs;
  }

  /** Called for every command. Returns whether `addSlow` should follow. */
  add(counts: CommandStatistics, microseconds: number): boolean {
    counts.addTime(microseconds);
    const { slowlogLogSlowerThan, latencyMonitorThreshold } = this.#settings;
    if (slowlogLogSlowerThan >= 0 && microseconds >= slowlogLogSlowerThan) return true;
    return latencyMonitorThreshold > 0 && microseconds >= latencyMonitorThreshold * 1000;
  }

  /** At a proxy: a group reports a slow command that it executed. */
  addSlowElsewhere(entry: Omit<SlowLogEntry, 'id'>): void {
    this.#slowLog.addCut(entry);
  }

  /** Returns the time of the entry, in seconds since the epoch. */
  addSlow(
    command: Executed,
    microseconds: number,
    session: { readonly address: string; readonly name: string },
    args: readonly Buffer[],
  ): number {
    const at = Math.floor(this.#nowMs() / 1000);
    const isFast = command.flags.includes('fast');
    this.#latency.add(isFast ? 'fast-command' : 'command', at, microseconds / 1000);
    const threshold = this.#settings.slowlogLogSlowerThan;
    if (threshold < 0 || microseconds < threshold || command.flags.includes('skip_slowlog'))
      return at;
    const { address, name: clientName } = session;
    this.#slowLog.add({ at, microseconds: Math.round(microseconds), address, clientName }, args);
    return at;
  }
}
