// The changes of keys by applied commands, for notifications and for clients that keep values. They
// are collected only while `onKeyChanges` is set, and no result depends on them.

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../../resp/internal.js';
import type { KeyChange } from '../key-changes.js';
import type { Command } from './table.js';

export interface ExecutedCommand {
  readonly command: Command;
  /** Valid during the call. */
  readonly args: readonly Buffer[];
  readonly database: number;
  readonly reply: Reply;
  /** In order. `all`: the keys of a whole database, or of all databases, are gone. */
  readonly changes: readonly KeyChange[] | 'all';
}
