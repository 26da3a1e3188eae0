// Strings that count different elements. https://redis.io/docs/latest/commands/?group=hyperloglog
//
// Redis' PFCOUNT stores its estimate in the string. Here it is a read like others, which any
// replica may answer, and estimates anew.

import type { Buffer } from 'node:buffer';
import { errorReply, errors, okReply, type Reply } from '../../../../resp/internal.js';
import { type Integer, narrow } from '../../../base/integers.js';
import { mapKeyOf } from '../../../base/map-key.js';
import { stringType } from '../../../base/type-codes.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { commandRows } from '../../../keyspace/command-api/rows.js';
import { allKeys, type DataCommand, firstKey } from '../../../keyspace/command-api/table.js';
import { typeColumn } from '../../../keyspace/key-head.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { estimate } from '../hyperloglog/estimate.js';
import { DamagedSketchError, isSketch, registerCount, Sketch } from '../hyperloglog/sketch.js';

const noSketch = errorReply('WRONGTYPE Key is not a valid HyperLogLog string value.');
const damaged = errorReply('INVALIDOBJ Corrupted HLL object detected');

/** Damage is met before anything is stored. */
function refusingDamage(run: DataCommand['run']): DataCommand['run'] {
  return (keyspace, args) => {
    try {
      return run(keyspace, args);
    } catch (error) {
      if (error instanceof DamagedSketchError) return damaged;
      throw error;
    }
  };
}

function sketchOf(keyspace: Keyspace, value: Buffer | undefined): Sketch {
  const { budget, features } = keyspace;
  const charge = (byteLength: number) => budget.spend(budget.prices.hyperLogLogByte * byteLength);
  return new Sketch(value, features.hyperLogLogAppendedBytes, charge);
}

function pfadd(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const name = args[1] as Buffer;
  const head = keyspace.strings.findLength(name);
  if (head !== undefined && head[typeColumn] !== stringType) return errors.wrongType;
  const value = head === undefined ? undefined : keyspace.strings.viewOf(head);
  if (value !== undefined && !isSketch(value)) return noSketch;
  const sketch = sketchOf(keyspace, value);
  let isChanged = head === undefined;
  for (let at = 2; at < args.length; at++) {
    if (sketch.add(args[at] as Buffer)) isChanged = true;
  }
  if (!isChanged) return 0;
  keyspace.strings.putWritten(name, head, sketch.changedBytes());
  return 1;
}

/** The registers of all keys together; keys that do not exist have none. */
function merge(
  keyspace: Keyspace,
  names: readonly Buffer[],
): { readonly registers: Uint8Array; readonly isDense: boolean } | ReturnType<typeof errorReply> {
  keyspace.budget.spend(keyspace.budget.prices.hyperLogLogByte * registerCount);
  keyspace.budget.spendFor('mergedRegister', registerCount);
  const registers = new Uint8Array(registerCount);
  let isDense = false;
  const merged = new Set<string>();
  for (const name of names) {
    const value = keyspace.strings.view(name);
    if (value === null) return errors.wrongType;
    const { size } = merged;
    if (value === undefined || merged.add(mapKeyOf(name)).size === size) continue;
    if (!isSketch(value)) return noSketch;
    const sketch = sketchOf(keyspace, value);
    sketch.mergeInto(registers);
    isDense ||= sketch.isDense;
  }
  return { registers, isDense };
}

/**
 * Registers that no element can have raised so high may stand for more than 64 bits can count. The
 * reply is then the lowest number, as in Redis.
 */
function countReply(count: number | bigint): Integer {
  const isWhole = typeof count === 'bigint' || Number.isFinite(count);
  return (isWhole ? narrow(BigInt(count)) : undefined) ?? -(2n ** 63n);
}

function pfcount(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  if (args.length === 2) {
    const value = keyspace.strings.view(args[1] as Buffer);
    if (value === null) return errors.wrongType;
    if (value === undefined) return 0;
    return isSketch(value) ? countReply(sketchOf(keyspace, value).estimate()) : noSketch;
  }
  const merged = merge(keyspace, args.slice(1));
  if ('kind' in merged) return merged;
  const counts = new Uint32Array(64);
  for (let at = 0; at < registerCount; at++) counts[merged.registers[at]!]!++;
  return countReply(estimate(counts));
}

function pfmerge(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const target = args[1] as Buffer;
  const merged = merge(keyspace, args.slice(1));
  if ('kind' in merged) return merged;
  const head = keyspace.strings.findLength(target);
  const sketch = sketchOf(keyspace, head === undefined ? undefined : keyspace.strings.viewOf(head));
  if (merged.isDense) sketch.makeDense();
  for (let register = 0; register < registerCount; register++) {
    const value = merged.registers[register]!;
    if (value > 0) sketch.raise(register, value);
  }
  keyspace.strings.putWritten(target, head, sketch.changedBytes());
  return okReply;
}

const facts = { group: 'hyperloglog', applyVersion: 3, since: '2.8.9' } as const;

export const hyperLogLogCommands = commandRows(facts, [
  {
    name: 'pfadd',
    arity: -2,
    arguments: [arg.key(), arg.string('element', arg.optionalMultiple)],
    flags: ['write', 'denyoom', 'fast'],
    keySpecs: [firstKey('RW', 'insert')],
    summary: 'Have a HyperLogLog count some elements.',
    complexity: 'O(N) for N elements',
    run: refusingDamage(pfadd),
  },
  {
    name: 'pfcount',
    arity: -2,
    arguments: [arg.key('key', arg.multiple)],
    flags: ['readonly'],
    keySpecs: [
      {
        ...allKeys(1, 'RW', 'access'),
        notes: 'The key stays as it is: clients expect the flag of a write',
      },
    ],
    summary: 'Estimate how many different elements HyperLogLogs have counted.',
    complexity: 'O(N) for N keys',
    run: refusingDamage(pfcount),
  },
  {
    name: 'pfmerge',
    arity: -2,
    arguments: [
      arg.key('destkey'),
      arg.key('sourcekey', { keySpecIndex: 1, ...arg.optionalMultiple }),
    ],
    flags: ['write', 'denyoom'],
    keySpecs: [
      firstKey('RW', 'access', 'insert'),
      { ...allKeys(1, 'RO', 'access'), beginIndex: 2 },
    ],
    summary: 'Combine HyperLogLogs, and store the result.',
    complexity: 'O(N) for N keys',
    run: refusingDamage(pfmerge),
    keyEvents: ['pfadd'],
  },
]);
