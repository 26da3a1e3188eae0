// Finds keys without knowing their names: for SCAN, KEYS and RANDOMKEY.
//
// Keys in slots that are on their way here are hidden (keyspace/group-state/slot-moves.ts).

import { Buffer } from 'node:buffer';
import { ColdMiss } from '../base/cold-data.js';
import type { Keys } from '../memory/keys.js';
import type { Keyspace } from './keyspace.js';

export type ScanRow = readonly [id: number, type: number, expiresMs: number | null, name: Buffer];

export interface ScanStep {
  /** In order of id. */
  readonly rows: readonly ScanRow[];
  /** Where the next step continues; 0 at the end. */
  readonly cursor: number;
}

/** How often `readRandomName` draws again when it finds an expired key. */
const drawsMax = 100;
/**
 * Cold keys that were drawn by reads which then waited for them. Such a read runs again from the
 * beginning, and a new draw would most likely hit another cold key.
 */
const drawnIds = new WeakMap<Keys, number[]>();
const drawnIdsMax = 1024;

/**
 * Looks at `limit` keys in order of id, from the first above `afterId`, and returns those that are
 * not hidden, including expired ones.
 */
export function scanKeys(keyspace: Keyspace, afterId: number, limit: number): ScanStep {
  const { keys, slotMoves } = keyspace;
  const rows: ScanRow[] = [];
  let visited = 0;
  let lastId = 0;
  keys.orders.walkById(
    afterId,
    (entry) => {
      visited++;
      lastId = keys.entries.id(entry);
      if (!slotMoves.isHidden(keys.slot(entry))) {
        rows.push([lastId, keys.type(entry), keyspace.endMs(keys, entry), keys.blocks.name(entry)]);
      }
      return visited < limit;
    },
    limit,
  );
  keyspace.budget.visit(visited);
  return { rows, cursor: visited < limit ? 0 : lastId };
}

/** The names wanted that have not expired, ordered by slot and then by name. */
export function readSortedNames(keyspace: Keyspace, isWanted: (name: Buffer) => boolean): Buffer[] {
  const { keys, slotMoves } = keyspace;
  const bySlot = new Map<number, Buffer[]>();
  keyspace.budget.visit(keys.orders.count);
  keyspace.budget.spend(keyspace.budget.prices.allSlots);
  // By id, because that is the order of the rows of cold keys.
  for (const entry of keys.orders.byId()) {
    const slot = keys.slot(entry);
    if (slotMoves.isHidden(slot) || keyspace.isDue(keyspace.endMs(keys, entry))) continue;
    const name = keys.blocks.name(entry);
    if (!isWanted(name)) continue;
    keyspace.budget.copy(name.length);
    bySlot.getOrInsertComputed(slot, () => []).push(name);
  }
  const slots = [...bySlot.keys()].sort((a, b) => a - b);
  return slots.flatMap((slot) => bySlot.get(slot)!.sort(Buffer.compare));
}

/** `undefined` when there are no keys, or almost all of them have expired. */
export function readRandomName(keyspace: Keyspace): Buffer | undefined {
  const { keys, databases, db } = keyspace;
  const count = databases.count(db);
  if (count === 0) return undefined;
  for (let draw = 0; draw < drawsMax; draw++) {
    const entry = takeDrawn(keyspace) ?? drawKey(keyspace, count);
    if (!keyspace.isDue(keyspace.endMs(keys, entry))) return keys.blocks.name(entry);
  }
  return undefined;
}

function drawKey(keyspace: Keyspace, count: number): number {
  const { keys } = keyspace;
  const id = shownIdAt(keyspace, Math.floor(keyspace.random() * count));
  try {
    return keys.orders.findId(id);
  } catch (thrown) {
    if (thrown instanceof ColdMiss) {
      drawnIds.set(keys, [...(drawnIds.get(keys) ?? []), id].slice(-drawnIdsMax));
    }
    throw thrown;
  }
}

/** The entry of one of `drawnIds` that has arrived. */
function takeDrawn({ keys, isOutsideLog, slotMoves }: Keyspace): number | undefined {
  const ids = isOutsideLog ? drawnIds.get(keys) : undefined;
  for (const [at, id] of ids?.entries() ?? []) {
    const entry = keys.orders.findIdInMemory(id);
    if (entry < 0 || slotMoves.isHidden(keys.slot(entry))) continue;
    ids!.splice(at, 1);
    return entry;
  }
  return undefined;
}

/** The keys that are not hidden, in an order that the state determines. */
function shownIdAt({ keys, slotMoves }: Keyspace, rank: number): number {
  if (!slotMoves.hasHidden) return keys.orders.idAt(rank);
  let left = rank;
  for (const slot of keys.usedSlots()) {
    if (slotMoves.isHidden(slot)) continue;
    const count = keys.countInSlot(slot);
    if (left >= count) {
      left -= count;
      continue;
    }
    // In memory, the names of a slot are in another order on each replica.
    return keys.idsInSlot(slot).sort((a, b) => a - b)[left] as number;
  }
  return -1;
}
