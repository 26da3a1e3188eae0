// The real files, timers and clock, for a thread that should not load the rest of `raft/`.

export { backgroundTimers, nodeClock, nodeTimers } from './nodejs.js';
export { nodeFiles } from './nodejs-files.js';
