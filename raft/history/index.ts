// Earlier snapshots and log segments of a replica. Other folders import this file only.

export { type AcquiredHistory, History } from './history.js';
export { listHistory } from './reading.js';
export { segmentsAfter, withoutGap } from './retention.js';
