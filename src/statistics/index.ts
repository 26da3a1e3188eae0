// Counters, histograms and logs of a port. `src/monitoring/` reports them.

export { AccessLog } from './access-log.js';
export { Durations, durationBoundsMs } from './durations.js';
export { ExecutionTimes } from './execution-times.js';
export { type HotKey, hottestOf, type KeyUses } from './hot-keys.js';
export { KeyProfile, type ProfileOptions, type Ranking } from './key-profile.js';
export { type LatencyEvent, LatencyMonitor } from './latency-monitor.js';
export { Measurements } from './measurements.js';
export { quoted } from './quoted.js';
export { RaftStatistics } from './raft-statistics.js';
export { byMetric, type LoadMetric, SlotLoad } from './slot-load.js';
export { asSent, cutArguments, SlowLog, type SlowLogEntry } from './slow-log.js';
export { CommandStatistics, type Executed, Statistics } from './statistics.js';
export { timeBoundsMicroseconds } from './time-histogram.js';
