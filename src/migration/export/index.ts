// The data of the cluster as an RDB file, for Redis and Valkey. See README.md.

export { type ExportRequest, Exports, exportsMax } from './exports.js';
export type { RedisReplica, RedisReplicaLink } from './follow/redis-replica.js';
export { RedisReplicas, redisReplicasMax } from './follow/redis-replicas.js';
export type { ExportsOptions } from './gathering.js';
export { exportTopic } from './messages.js';
export {
  counted,
  ExportRefusal,
  type ExportSummary,
  type Part,
  slotsLackedBy,
  type WriteChunk,
  writeRdbFile,
} from './rdb-file.js';
export { type KeptSnapshot, servePart, type TakeSnapshot } from './served-part.js';
