// What a server shows of itself at its HTTP port: health, metrics and the dashboard. See README.md.

export { consoleTokenPath } from './console/index.js';
export { LoopWatch } from './loop-watch.js';
export { type MeasuredPort, type PortReadings, readPort } from './metrics/index.js';
export { infoText } from './metrics/info.js';
export { measuredPort } from './metrics/readings.js';
export { Monitor } from './monitor.js';
export { type Diagnosis, diagnosisByStatus } from './page/index.js';
