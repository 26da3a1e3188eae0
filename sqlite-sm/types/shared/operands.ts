// The operands of commands such as SUNION, which opens any number of collections at once.

import { Buffer } from 'node:buffer';
import type { Collection } from '../../keyspace/containers/collection-type.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Large } from '../../memory/large-values.js';

interface Operand extends Collection {
  /** As in `NamedElements`. */
  release(reload: () => Large): void;
}

/**
 * An operand that has stayed cold gives up its memory, and is looked up again at each use (see
 * recent-loads.ts). Its key must not change until the last one.
 */
export function releaseIfCold({ keys, collections }: Keyspace, operand: Operand): void {
  const { entry, large } = operand.data;
  if (large === undefined || !keys.blocks.isCold(entry)) return;
  operand.release(() => {
    collections.use(keys, entry, true);
    return collections.at(keys, entry).data.large!;
  });
}

/** A view would keep the memory of a cold operand, however few of its members are wanted. */
export function keptName({ data }: Operand, name: Buffer): Buffer {
  const isReleased = data.large === undefined && data.start === data.end;
  return isReleased || data.large?.isPaged ? Buffer.from(name) : name;
}
