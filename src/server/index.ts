// The process: its identity, its replicas, and joining a cluster.

export * from './backups/index.js';
export {
  firstMap,
  type HostedReplica,
  hostedReplica,
  type Identity,
  identityPath,
  initialMembership,
  newIdentities,
  portsOf,
  readIdentity,
  recordInitialized,
  serverOf,
  writeIdentity,
} from './identity.js';
export { assertUnused, founderAddress, ownAddress } from './join.js';
export { lentPortsWarning } from './lent-ports.js';
export { holtVersion, Server } from './server.js';
export { bootId, groupDirectory } from './server-directory.js';
export { startMemoryRelease } from './server-limits.js';
export { sizeThreadPool } from './thread-pool.js';
