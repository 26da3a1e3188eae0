// What the thread that has the databases needs. Through `../index.ts` it would load all commands
// and Lua as well, which takes three times as long at every start.

export { type ColdRows, isKeyIds } from '../../base/cold-data.js';
export type { CopyProgress, MachineFiles, MachineTimers } from '../../base/effects.js';
export { FatalMachineError } from '../../base/errors.js';
export { Database } from '../database.js';
export { serveDisk } from './disk-thread.js';
export { findLargeSnapshotDamage, findSnapshotDamage } from './integrity.js';
export type { Answer, Question } from './messages.js';
export { ReadConnection } from './read-connection.js';
export { snapshotPath } from './snapshot.js';
