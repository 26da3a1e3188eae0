// Reads keys of the running cluster, and compares them with those of the past.

import assert from 'node:assert/strict';
import { PayloadComparer, type SnapshotValue } from '../../../sqlite-sm/internal.js';
import { AdminReplyError } from '../../cluster/index.js';
import { type Endpoint, isError } from '../../migration/import/endpoint.js';
import { batchesOf } from './batches.js';

export interface PresentValue {
  readonly payload: Buffer;
  /** -1: never. At most `expiresMsMax`. */
  readonly expiresMs: number;
}

/** Undefined: the key does not exist. An error: it cannot be read. */
export type Present = PresentValue | AdminReplyError | undefined;

/** Enough to tell later whether a key has changed. */
export interface Fingerprint {
  /** The CRC-64 at the end of its payload, in hexadecimal. */
  readonly checksum: string;
  readonly byteLength: number;
  readonly expiresMs: number;
}

/** Expiry times are capped for comparison: neither JavaScript nor Lua has exact larger numbers. */
export const expiresMsMax = Number.MAX_SAFE_INTEGER;
export const checksumBytes = 8;
/** A server closes a connection that has 256 MiB of unread replies. */
const comparedMebibytesMax = 200;

const tooLarge = new AdminReplyError(`ERR it has over ${comparedMebibytesMax} MiB`);
const payloads = new PayloadComparer(Math.random);

/**
 * Reads keys of the selected database, and yields them in any order. An `ERR` reply concerns one
 * key, and is yielded in place of its value. Other error replies are thrown.
 */
export async function* readPresent<Key extends { readonly name: Buffer }>(
  holt: Endpoint,
  keys: readonly Key[],
): AsyncGenerator<readonly [Key, Present], void, void> {
  const sizes = await holt.callAll(keys.map(({ name }) => ['MEMORY', 'USAGE', name]));
  const readable: { key: Key; size: number }[] = [];
  for (const [at, key] of keys.entries()) {
    const size = sizes[at] as number | null;
    if (size === null) yield [key, undefined];
    else if (size > comparedMebibytesMax * 2 ** 20) yield [key, tooLarge];
    else readable.push({ key, size });
  }
  for (const batch of batchesOf(readable, ({ size }) => size)) {
    const results = await holt.attempt([
      ...batch.map(({ key }) => ['DUMP', key.name]),
      ...batch.map(({ key }) => ['PEXPIRETIME', key.name]),
    ]);
    for (const [at, { key }] of batch.entries()) {
      const replies = [results[at]!, results[batch.length + at]!];
      const error = replies.find(isError);
      if (error !== undefined) {
        if (error.code !== 'ERR') throw error;
        yield [key, error];
        continue;
      }
      const [payload, ms] = replies as [Buffer | null, number];
      // The key may have been deleted since MEMORY USAGE. PEXPIRETIME then replies -2.
      if (payload === null || ms === -2) yield [key, undefined];
      else yield [key, { payload, expiresMs: Math.min(ms, expiresMsMax) }];
    }
  }
}

export function fingerprintOf({ payload, expiresMs }: PresentValue): Fingerprint {
  const checksum = payload.subarray(-checksumBytes).toString('hex');
  return { checksum, byteLength: payload.length, expiresMs };
}

export function isSameValue(past: SnapshotValue, present: Present, nowMs: number): boolean {
  if (present === undefined || present instanceof Error) return false;
  const pastExpiresMs = Math.min(Number(past.expiresMs ?? -1), expiresMsMax);
  if (pastExpiresMs !== present.expiresMs) return false;
  const payload = past.dump();
  if (payload === undefined) return false;
  return payload.equals(present.payload) || payloads.areEqual(payload, present.payload, nowMs);
}

/** Selects the database, and returns the server's time, since the local clock may be wrong. */
export async function enterDatabase(holt: Endpoint, db: number): Promise<number> {
  const [, time] = await holt.callAll([['SELECT', String(db)], ['TIME']]);
  const [seconds, microseconds] = (time as Buffer[]).map(Number);
  assert(seconds !== undefined && microseconds !== undefined, 'TIME replies with two numbers');
  return seconds * 1000 + Math.floor(microseconds / 1000);
}
