// What the state machine tells `Propagation` (propagation.ts). No call changes the state.

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../resp/internal.js';
import type { Keys } from '../memory/keys.js';
import type { ElementNote } from './containers/collection-data.js';

export interface PropagationHooks {
  readonly notes: ElementNote[] | undefined;
  /** Calls `run`, which executes a write, and records its effects. */
  record(name: string, args: readonly Buffer[], run: () => Reply): Reply;
  /**
   * A record of a run (keyspace/command-api/runs.ts), which differs from `first` in its last
   * arguments.
   */
  onRepeated(first: readonly Buffer[], value: Buffer, name: Buffer | undefined, reply: Reply): void;
  /** With `fields`, it is the first piece of a collection from another group. More may follow. */
  onExpired(keys: Keys, name: Buffer, fields?: readonly Uint8Array[]): void;
  /** Fields of a hash or members of a set, whose key still exists. */
  onExpiredFields(keys: Keys, name: Buffer, fields: readonly Uint8Array[]): void;
  /** The effects since the last call belong together. */
  endRecord(): void;
  settle(): void;
  rollBack(): void;
  onApplied(index: number): void;
}
