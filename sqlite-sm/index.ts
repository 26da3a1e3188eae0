// The exports of `holt/sqlite-sm`: Redis commands on a keyspace in memory, which SQLite follows.
//
// README.md explains these names. A name that only the server needs goes to internal.ts.

export type { ReplySink } from './apply/command-runner.js';
export type { MachineEntry } from './apply/entry-runner.js';
export { expireDueCommand } from './apply/internal-commands/expire-due.js';
export { raiseVersionArgs } from './apply/internal-commands/raise-version.js';
export { commandByteLength, encodeCommand, readKind, writeKind } from './base/command-codec.js';
export type { MachineFiles } from './base/effects.js';
export { FatalMachineError } from './base/errors.js';
export { keySlot } from './base/slot.js';
export { applyVersionMax } from './base/versions.js';
export * from './compat/deprecated.js';
export { SqliteStateMachine } from './compat/released-machine.js';
export type { DataCommand } from './keyspace/command-api/table.js';
export type { MachineOptions } from './state-machine.js';
