// One replica: Raft, the state machine and their clients. See README.md.

export { readLeftOut } from './left-out.js';
export { Replica } from './replica.js';
export type { ReplicaConfig } from './replica-config.js';
export type { Logger } from './replica-state.js';
export type { SnapshotOffer } from './snapshot-offer.js';
export { startReplica } from './start-replica.js';
export { memoryBudget } from './thread-memory.js';
