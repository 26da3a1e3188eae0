// https://www.lua.org/manual/5.1/manual.html#5.5

import { CallError } from '../errors.js';
import type { Machine } from '../machine.js';
import { isLess, rawSet, toText } from '../operations.js';
import type { LuaTable } from '../table.js';
import { isTrue, typeNameOf, type Value } from '../values.js';
import {
  type Arguments,
  checkFunction,
  checkInt,
  checkTable,
  optional,
  optionalText,
} from './arguments.js';
import { makeLibrary } from './library.js';

function concat({ heap }: Machine, args: Arguments): Value {
  const separator = optionalText(heap, args, 2, '');
  const table = checkTable(args, 1);
  const first = optional(args, 3, checkInt, 1);
  const last = optional(args, 4, checkInt, table.length);
  const parts: string[] = [];
  let length = 0;
  for (let at = first; at <= last; at++) {
    const value = table.get(at);
    const text = toText(heap, value);
    if (text === undefined) {
      throw new CallError(
        `invalid value (${typeNameOf(value)}) at index ${at} in table for 'concat'`,
      );
    }
    heap.spend(2);
    length += text.length + separator.length;
    parts.push(text);
  }
  heap.allocate(length);
  return parts.join(separator);
}

function insert({ heap }: Machine, args: Arguments): Value[] {
  const table = checkTable(args, 1);
  const end = table.length + 1;
  if (args.length === 2) {
    rawSet(table, end, args[1]);
    return [];
  }
  if (args.length !== 3) throw new CallError("wrong number of arguments to 'insert'");
  const position = checkInt(args, 2);
  for (let at = Math.max(end, position); at > position; at--) {
    heap.spend(1);
    rawSet(table, at, table.get(at - 1));
  }
  rawSet(table, position, args[2]);
  return [];
}

function remove({ heap }: Machine, args: Arguments): Value | Value[] {
  const table = checkTable(args, 1);
  const last = table.length;
  const position = optional(args, 2, checkInt, last);
  if (position < 1 || position > last) return [];
  const removed = table.get(position);
  for (let at = position; at < last; at++) {
    heap.spend(1);
    rawSet(table, at, table.get(at + 1));
  }
  rawSet(table, last, undefined);
  return removed;
}

// ------------------------------------------------------------------------------ sort

type Comparator = (a: Value, b: Value) => boolean;

function sort(machine: Machine, args: Arguments): Value[] {
  const table = checkTable(args, 1);
  const given = args[1] === undefined ? undefined : checkFunction(args, 2);
  const comesBefore: Comparator =
    given === undefined
      ? (a, b) => isLess(machine, a, b)
      : (a, b) => isTrue(machine.call(given, [a, b])[0]);
  sortRange(machine, table, 1, table.length, comesBefore);
  return [];
}

/**
 * Quicksort, with the pivots that Lua chooses: elements that are equal stay in no order, and a
 * script shows in which one they came out.
 */
function sortRange(
  { heap }: Machine,
  table: LuaTable,
  from: number,
  to: number,
  comesBefore: Comparator,
): void {
  const swapIf = (a: number, b: number): void => {
    const [first, second] = [table.get(a), table.get(b)];
    if (comesBefore(second, first)) swap(table, a, b);
  };
  /** Ranges that are still to be sorted: the next one is the last. */
  const ranges: [number, number][] = [[from, to]];
  for (let range = ranges.pop(); range !== undefined; range = ranges.pop()) {
    const [low, high] = range;
    if (low >= high) continue;
    heap.spend(2);
    swapIf(low, high);
    if (high - low === 1) continue;
    const middle = Math.floor((low + high) / 2);
    if (comesBefore(table.get(middle), table.get(low))) swap(table, middle, low);
    else swapIf(middle, high);
    if (high - low === 2) continue;
    const pivot = table.get(middle);
    swap(table, middle, high - 1);
    const split = partition(heap, table, low, high, pivot, comesBefore);
    swap(table, high - 1, split);
    const [left, right]: [number, number][] = [
      [low, split - 1],
      [split + 1, high],
    ];
    // The shorter range is sorted first.
    const isLeftShorter = split - low < high - split;
    ranges.push(isLeftShorter ? right! : left!, isLeftShorter ? left! : right!);
  }
}

/** Returns where the second part begins. */
function partition(
  heap: Machine['heap'],
  table: LuaTable,
  low: number,
  high: number,
  pivot: Value,
  comesBefore: Comparator,
): number {
  let i = low;
  let j = high - 1;
  for (;;) {
    for (i++; comesBefore(table.get(i), pivot); i++) {
      heap.spend(2);
      if (i > high) throw new CallError('invalid order function for sorting');
    }
    for (j--; comesBefore(pivot, table.get(j)); j--) {
      heap.spend(2);
      if (j < low) throw new CallError('invalid order function for sorting');
    }
    if (j < i) return i;
    if (heap.swapSteps > 0) heap.spend(heap.swapSteps);
    swap(table, i, j);
  }
}

function swap(table: LuaTable, a: number, b: number): void {
  const value = table.get(a);
  rawSet(table, a, table.get(b));
  rawSet(table, b, value);
}

// ------------------------------------------------------------------------------ older functions

function foreach(machine: Machine, args: Arguments): Value | Value[] {
  const table = checkTable(args, 1);
  const visit = checkFunction(args, 2);
  for (let at = table.after(-1); at >= 0;) {
    const key = table.keyAt(at);
    const [result] = machine.call(visit, [key, table.valueAt(at)]);
    if (result !== undefined) return result;
    at = table.after(table.positionOf(key));
  }
  return [];
}

function foreachi(machine: Machine, args: Arguments): Value | Value[] {
  const table = checkTable(args, 1);
  const visit = checkFunction(args, 2);
  const { length } = table;
  for (let at = 1; at <= length; at++) {
    const [result] = machine.call(visit, [at, table.get(at)]);
    if (result !== undefined) return result;
  }
  return [];
}

function maxn({ heap }: Machine, args: Arguments): Value {
  const table = checkTable(args, 1);
  let most = 0;
  for (let at = table.after(-1); at >= 0; at = table.after(at)) {
    heap.spend(1);
    const key = table.keyAt(at);
    if (typeof key === 'number' && key > most) most = key;
  }
  return most;
}

export const tableLibrary = makeLibrary({
  concat,
  foreach,
  foreachi,
  getn: (_, args) => checkTable(args, 1).length,
  insert,
  maxn,
  remove,
  setn: (_, args) => {
    checkTable(args, 1);
    throw new CallError("'setn' is obsolete");
  },
  sort,
});
