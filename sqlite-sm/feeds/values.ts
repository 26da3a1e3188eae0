// Reads the value of a key for an event.
//
// All replicas must make the same event, so no result depends on the value's layout in memory or on
// the time. An expired field of a hash is included until it is deleted, and that deletion has an
// event of its own.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { codeOf, stringType } from '../base/type-codes.js';
import type { Collection } from '../keyspace/containers/collection-type.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import type { Keys } from '../memory/keys.js';
import { type Hash, hashType } from '../types/hash/hash.js';
import { type JsonDocument, jsonType } from '../types/json/document.js';
import { feedLimits } from './limits.js';

/** Null for a field that does not exist. */
export type Fields = ReadonlyMap<string, string | null>;

/** Texts are latin1. Undefined if the value is too large, or events omit values of its type. */
export type Value = string | Fields | undefined;

export function isHash(storedType: number): boolean {
  return codeOf(storedType) === hashType.code;
}

/** Whether `readValue` needs the value in memory. */
export function mayHaveValue(keys: Keys, entry: number): boolean {
  const type = keys.type(entry);
  if (type === stringType) return keys.stringLength(entry) <= feedLimits.valueBytes;
  return isHash(type) || type === jsonType.code;
}

export function fieldBytes(name: { length: number }, value: { length: number } | null): number {
  return feedLimits.fieldBytes + name.length + (value?.length ?? 0);
}

export function valueBytes(value: Value): number {
  if (typeof value !== 'object') return value?.length ?? 0;
  let sum = 0;
  for (const [name, text] of value) sum += fieldBytes(name, text);
  return sum;
}

/**
 * `earlier` has the old values of the changed fields of a hash. They take the place of the present
 * ones, so that the result is the hash as it was before these changes.
 */
export function readValue(keyspace: Keyspace, keys: Keys, entry: number, earlier?: Fields): Value {
  if (!mayHaveValue(keys, entry)) return undefined;
  const type = keys.type(entry);
  if (type === stringType) return keys.blocks.peekValue(entry).toString('latin1');
  let value: Value;
  keyspace.budget.free(() => {
    const collection: Collection = keyspace.collections.at(keys, entry);
    value = isHash(type)
      ? allFields(collection as Hash, earlier)
      : textOf(collection as JsonDocument);
  });
  return value;
}

function textOf({ text, memoryBytes }: JsonDocument): Value {
  return memoryBytes > feedLimits.valueBytes ? undefined : text.slice(0).toString('latin1');
}

function allFields(hash: Hash, earlier: Fields = new Map()): Value {
  const fields = new Map([...earlier].filter(([, value]) => value !== null));
  let leftBytes = feedLimits.valueBytes - valueBytes(fields);
  hash.walk(Number.NEGATIVE_INFINITY, ({ name, value }) => {
    const text = latin1(name.subarray(0, feedLimits.valueBytes));
    if (earlier.has(text)) return true;
    assert(value !== undefined, 'Each field of a hash has a value');
    leftBytes -= fieldBytes(name, value);
    if (leftBytes >= 0) fields.set(text, latin1(value));
    return leftBytes >= 0;
  });
  return leftBytes >= 0 ? fields : undefined;
}

/** The present values of some fields of a hash. */
export function readFields(hash: Collection, names: Iterable<string>): Value {
  const fields = new Map<string, string | null>();
  let leftBytes = feedLimits.valueBytes;
  for (const name of names) {
    const value = (hash as Hash).getStored(Buffer.from(name, 'latin1')) ?? null;
    leftBytes -= fieldBytes(name, value);
    if (leftBytes < 0) return undefined;
    fields.set(name, value && latin1(value));
  }
  return fields;
}

export function latin1(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
}
