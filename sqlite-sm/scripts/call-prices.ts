// The Lua steps that a script pays for a command, besides the price of every call.
//
// They are charged before the command runs, by the size of its keys. Changing one needs a new apply
// version.

import type { Buffer } from 'node:buffer';
import type { Heap } from '../../lua/index.js';
import { callPrices } from '../base/prices/scripts.js';
import type { Command } from '../keyspace/command-api/table.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { slabBlockBytesMax } from '../memory/slabs.js';

/** A sorted set with so few elements may have to be sorted for each command. */
const unsortedMax = 512;

type Charge = (heap: Heap, keyspace: Keyspace, keys: readonly Buffer[]) => void;

/** The first row that matches the name of a command applies. */
const charges: readonly (readonly [RegExp, Charge])[] = [
  [/^copy$/, both(perByte(callPrices.bytesPerStep), perElement(callPrices.visit))],
  [/^(?:move|rename|renamenx)$/, perByte(callPrices.bytesPerStep)],
  [/^geo(?:radius|search)/, perElement(callPrices.distance)],
  [/^(?:[sz](?:union|inter|diff)|zremrange|zrangestore$|[hsz]scan)/, perElement(callPrices.visit)],
  [/^(?:sort|lrem|lpos|linsert|ltrim|memory\|usage$)/, perElement(callPrices.visit)],
  [/^h(?:getall|keys|vals|randfield)$/, perKey(stepsOfExpiredFields)],
  [/^z(?:rev)?range/, perKey(stepsOfSorting)],
  [/^bit(?:count|op|pos)/, perByte(callPrices.bytesPerStep)],
  [/^pf/, perByte(callPrices.registerBytesPerStep)],
  [/^lcs$/, chargeComparison],
  [/^(?:keys|scan|flushall|flushdb)$/, chargeAllKeys],
  [/^h?incrbyfloat$/, fixed(200)],
  [/^x(?:pending|autoclaim|claim|info)/, fixed(600)],
  [/^x/, fixed(200)],
];
const noCharge = fixed(0);
const chargesByName = new Map<string, Charge>();

export function chargeCall(
  heap: Heap,
  keyspace: Keyspace,
  { name }: Command,
  keys: readonly Buffer[],
): void {
  let charge = chargesByName.get(name);
  if (charge === undefined) {
    charge = charges.find(([pattern]) => pattern.test(name))?.[1] ?? noCharge;
    chargesByName.set(name, charge);
  }
  charge(heap, keyspace, keys);
}

/** Whether the command can make a string longer by more than its arguments. */
export function canGrowString({ name }: Command): boolean {
  return name === 'append' || name === 'bitfield' || name === 'setbit' || name === 'setrange';
}

/** A short string is copied for the undo log when a part of it changes. */
export function stepsOfStringCopy(byteLength: number): number {
  return byteLength <= slabBlockBytesMax ? Math.floor(byteLength / callPrices.bytesPerStep) : 0;
}

export function stepsOfGrowth(addedBytes: number): number {
  return Math.floor(Math.max(0, addedBytes) / callPrices.newBytesPerStep);
}

function fixed(steps: number): Charge {
  return (heap) => heap.spend(steps);
}

function both(first: Charge, second: Charge): Charge {
  return (heap, keyspace, keys) => {
    first(heap, keyspace, keys);
    second(heap, keyspace, keys);
  };
}

function perKey(stepsOf: (keyspace: Keyspace, key: Buffer) => number): Charge {
  return (heap, keyspace, keys) => {
    for (const key of keys) heap.spend(stepsOf(keyspace, key));
  };
}

function perByte(byteLength: number): Charge {
  return perKey(({ strings }, key) => Math.ceil(strings.peekLength(key) / byteLength));
}

function perElement(steps: number): Charge {
  return perKey((keyspace, key) => {
    const collection = keyspace.peekCollection(key);
    return steps * ((collection?.count ?? 0) + (collection?.expiring?.dueCount ?? 0));
  });
}

function stepsOfExpiredFields(keyspace: Keyspace, key: Buffer): number {
  return callPrices.visit * (keyspace.peekCollection(key)?.expiring?.dueCount ?? 0);
}

function stepsOfSorting(keyspace: Keyspace, key: Buffer): number {
  const count = keyspace.peekCollection(key)?.count ?? 0;
  return count <= unsortedMax ? callPrices.sort * count : 0;
}

function chargeComparison(heap: Heap, { strings }: Keyspace, keys: readonly Buffer[]): void {
  const cells = keys.reduce((product, key) => product * strings.peekLength(key), 1);
  heap.spend(Math.ceil(cells / callPrices.cellsPerStep));
}

function chargeAllKeys(heap: Heap, { databases, db }: Keyspace): void {
  heap.spend(callPrices.allSlots + callPrices.visit * databases.count(db));
}
