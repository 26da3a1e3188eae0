// The process: starting and stopping, its replicas, and joining a cluster.

export { assertUnused, founderAddress, ownAddress } from './join.js';
export { watchNpmParent } from './process/npm-parent.js';
export { serve } from './process/serve.js';
export { holtVersion, Server } from './server.js';
export { sizeThreadPool } from './thread-pool.js';
