// The one source of all figures: INFO, `/metrics`, the dashboard and `docs/metrics.md` are made
// from it.

export type { Buckets, Family } from './families/family.js';
export { metricFamilies } from './families/index.js';
export type { Metric, MetricSection } from './metric.js';
export {
  type MeasuredPort,
  type PortReadings,
  type ReplicaDetails,
  readPort,
  type SlowCommand,
} from './readings.js';
export { metricSections } from './sections.js';
