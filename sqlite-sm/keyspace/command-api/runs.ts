// Runs of frequent writes: consecutive records that differ only in their last arguments
// (run-decoder.ts). A run that adds to a collection finds and opens its key once.
//
// Replicas divide an entry into runs differently, so each record must have exactly the effect, the
// reply and the cost that the command's `run` gives it.

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../../resp/internal.js';
import { storedTypeOf } from '../../base/type-codes.js';
import type { Collection, CollectionType } from '../containers/collection-type.js';
import type { Keyspace } from '../keyspace.js';

export interface Run {
  /** Gets the keys or fields of the next records. Left out: only their values differ. */
  readonly prefetch?: (names: readonly Buffer[]) => void;
  /** Executes a record. As `runAlone`, it may skip the undo log for its last change. */
  readonly next: (value: Buffer, name: Buffer | undefined) => Reply;
}

/** For a command whose only argument is its key, and whose reply is not an array. */
export function keyRun(
  run: (keyspace: Keyspace, args: readonly Buffer[]) => Reply,
): (keyspace: Keyspace, args: readonly Buffer[]) => Run | undefined {
  return (keyspace, args) => {
    if (args.length !== 2) return undefined;
    const { prefetch } = keyspace.keys;
    return {
      prefetch: (names) => prefetch.load(names),
      next: (key) => run(keyspace, [args[0]!, key]),
    };
  };
}

/** A small collection cannot stay open, because each change moves it to another block. */
export function openLarge<Value extends Collection>(
  keyspace: Keyspace,
  name: Buffer,
  type: CollectionType<Value>,
): Value | undefined {
  const entry = keyspace.findLive(name);
  const value = entry < 0 ? null : keyspace.collections.open(keyspace.keys, entry, type, name);
  return value?.data.large !== undefined && value.expiring === undefined ? value : undefined;
}

/** As `Keyspace.edit`, for a collection that is open. */
export function editOpen(keyspace: Keyspace, { data }: Collection): void {
  if (!keyspace.isNoTouch) keyspace.keys.use(data.entry);
  keyspace.tellEdit(keyspace.keys, data.entry);
}

/** As `Keyspace.save`, for a collection of `openLarge` that has not lost elements. */
export function saveOpen({ keys, numbers }: Keyspace, { data }: Collection): void {
  keys.overwriteVersion(data.entry, numbers.draw());
  keys.setType(data.entry, storedTypeOf(data.typeCode, data.form));
  keys.large.count(data.number);
}
