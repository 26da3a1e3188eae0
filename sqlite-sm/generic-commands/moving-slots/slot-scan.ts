// One call of SCAN in slot order. A key's place in this order depends only on its name, so
// the cursor stays valid wherever its slot moves.

import type { Buffer } from 'node:buffer';
import type { Reply } from '../../../resp/internal.js';
import { ColdMiss } from '../../base/cold-data.js';
import { singleShardSlot, slotCount } from '../../base/slot.js';
import { parseScanOptions } from '../../keyspace/command-api/scan-options.js';
import { SlicedRead } from '../../keyspace/command-api/table.js';
import type { ScanRow } from '../../keyspace/key-walks.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { wantedNames } from '../scan.js';
import { formatSlotCursor, positionCount, type SlotCursor } from './slot-cursor.js';
import { SlotIndex } from './slot-index.js';

/** A call that would return more cold keys ends earlier. */
const loadedMax = 4096;

export class SlotScan extends SlicedRead {
  override readonly commandName = 'scan';
  readonly #cursor: SlotCursor;
  readonly #args: readonly Buffer[];
  /** Kept between slices, because other scans may evict it from the cache. */
  #index: SlotIndex | undefined;

  constructor(cursor: SlotCursor, args: readonly Buffer[]) {
    super();
    this.#cursor = cursor;
    this.#args = args;
  }

  /**
   * Stops before the first slot that the group does not own. The reply is null if that is the slot
   * of the cursor. Earlier slices only build an index, so the reply is of one moment.
   */
  override step(keyspace: Keyspace): Reply | undefined {
    const options = parseScanOptions(keyspace, this.#args, 2, { hasTypes: true });
    if ('kind' in options) return options;
    const onlySlot = singleShardSlot(keyspace.db);
    const endSlot = onlySlot === undefined ? slotCount : onlySlot + 1;
    let slot = onlySlot ?? this.#cursor.slot;
    let { position } = this.#cursor;
    if (!keyspace.ownedSlots.has(slot)) return null;
    loadWholeSlots(keyspace, position === 0 ? slot : slot + 1, options.count);
    const rows: ScanRow[] = [];
    for (; slot < endSlot && keyspace.ownedSlots.has(slot); slot += 1, position = 0) {
      if (keyspace.keys.countInSlot(slot) === 0) continue;
      if (rows.length >= options.count) break;
      const next = this.#scanUntilCold(keyspace, { slot, position }, rows, options.count);
      if (next === undefined && rows.length === 0) return undefined;
      position = next ?? position;
      if (position < positionCount) break;
    }
    const cursor = slot === endSlot ? '0' : formatSlotCursor({ slot, position });
    return [cursor, wantedNames(keyspace, rows, options)];
  }

  /** As `#scanSlot`. A call that has found keys ends before a slot that it would have to fetch. */
  #scanUntilCold(
    keyspace: Keyspace,
    cursor: SlotCursor,
    rows: ScanRow[],
    limit: number,
  ): number | undefined {
    const { length } = rows;
    try {
      return this.#scanSlot(keyspace, cursor, rows, limit);
    } catch (thrown) {
      if (length === 0 || !(thrown instanceof ColdMiss)) throw thrown;
      rows.length = length;
      return undefined;
    }
  }

  /** Fills `rows` up to `limit`. Returns the next position, or undefined for another slice. */
  #scanSlot(
    keyspace: Keyspace,
    { slot, position }: SlotCursor,
    rows: ScanRow[],
    limit: number,
  ): number | undefined {
    const { keys } = keyspace;
    const add = (entry: number, name = keys.blocks.name(entry)): boolean =>
      rows.push([keys.entries.id(entry), keys.type(entry), keyspace.endMs(keys, entry), name]) > 0;
    if (position === 0 && rows.length + keys.countInSlot(slot) <= limit) {
      keys.walkSlot(slot, add);
      return positionCount;
    }
    const known = this.#index;
    // Each slice would otherwise begin again with the empty rest of the cursor's slot.
    if (rows.length === 0 && known !== undefined && known.slot !== slot) return position;
    const index = known?.keys === keys && known.slot === slot ? known : SlotIndex.of(keys, slot);
    this.#index = index;
    if (!index.update()) return undefined;
    for (let from = position; from < positionCount;) {
      const { found, end } = index.read(from, Math.max(1, limit - rows.length));
      for (const [at, key] of found.entries()) {
        // A cursor cannot point between keys with the same position.
        if (rows.length >= limit && key.position !== found[at - 1]?.position) return key.position;
        add(key.entry, key.name);
      }
      from = end;
    }
    index.release();
    return positionCount;
  }
}

/** Loads the cold keys of the next slots with one fetch, as far as they fit into a call. */
function loadWholeSlots({ keys, ownedSlots }: Keyspace, firstSlot: number, limit: number): void {
  const { cold } = keys.paging;
  if (cold.count === 0) return;
  const ids: number[] = [];
  let left = Math.min(limit, loadedMax);
  for (let slot = firstSlot; slot < slotCount && ownedSlots.has(slot); slot++) {
    left -= keys.countInSlot(slot);
    if (left < 0) break;
    if (cold.countInSlot(slot) > 0) ids.push(...cold.idsInSlot(slot, loadedMax));
  }
  keys.paging.load(ids, 'scattered');
}
