// Snapshots of the state machine on this replica's disk. Other folders import this file only.

export { isBeyondHeld, SnapshotInstall, type SnapshotInstallOptions } from './install.js';
export {
  decodeManifest,
  encodeManifest,
  type Snapshot,
  type SnapshotManifest,
  snapshotBytes,
} from './manifest.js';
export { openLoneSnapshot, openSnapshotsToRead } from './reading.js';
export { repairInstallation } from './repair.js';
export { checkStateJoinsLog, findRestorable, membershipAtStart } from './restart.js';
export type { PostponesSnapshot } from './schedule.js';
export {
  type SnapshotEvent,
  type SnapshotStatus,
  type SnapshotTaken,
  Snapshotter,
  type SnapshotterConfig,
} from './snapshotter.js';
export { readManifest, SnapshotStore, verifySnapshot, verifySnapshotSync } from './store.js';
export {
  type SnapshotTransfer,
  SnapshotTransfers,
  type SnapshotTransfersOptions,
} from './transfer/transfers.js';
