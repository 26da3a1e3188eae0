// Writes a key only if it still is as the comparison saw it.
//
// A script checks and writes a small value. Scripts can be pipelined and repeated, and one busy key
// does not abort the others. The DUMP of a large value would exceed a script's budget and delay all
// replicas, so that is checked under WATCH instead.

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import {
  type Endpoint,
  isError,
  isTransient,
  type Result,
  type Words,
} from '../../migration/import/endpoint.js';
import {
  checksumBytes,
  expiresMsMax,
  type Fingerprint,
  fingerprintOf,
  readPresent,
} from './present-keys.js';

export interface Condition {
  readonly name: Buffer;
  readonly seen: Fingerprint;
}

const scriptedBytesMax = 1024 * 1024;
/** A server waits some seconds for a leader before it answers that there is none. */
const triesMax = 10;
const retryMs = 250;

/** ARGV: the expected checksum, the expected expiry time, and then the command to run. */
const script = `local dump = redis.call('DUMP', KEYS[1])
if not dump or dump:sub(-${checksumBytes}) ~= ARGV[1] then return end
if math.min(redis.call('PEXPIRETIME', KEYS[1]), ${expiresMsMax}) ~= 0 + ARGV[2] then return end
return redis.call(unpack(ARGV, 3))`;

export function fitsScript({ byteLength }: Fingerprint): boolean {
  return byteLength <= scriptedBytesMax;
}

/** Wraps `command` in a script, which returns the command's reply, or null if the key changed. */
export function ifUnchanged({ name, seen }: Condition, command: Words): Words {
  const expected = [Buffer.from(seen.checksum, 'hex'), String(seen.expiresMs)];
  return ['EVAL', script, '1', name, ...expected, ...command];
}

/** Whether the server rolled the command or script back, because it exceeded its budget. */
export function isOverBudget(result: Result): boolean {
  return isError(result) && result.message.includes('It was undone');
}

/** As `Endpoint.transact`: null if the key has changed. */
export async function transactIfUnchanged(
  holt: Endpoint,
  key: Condition,
  commands: readonly Words[],
): Promise<Result> {
  await holt.call('WATCH', key.name);
  const read = await readPresent(holt, [key]).next();
  assert(!read.done, '`readPresent` yields each key');
  const [, present] = read.value;
  const isReadable = present !== undefined && !(present instanceof Error);
  if (isReadable && isDeepStrictEqual(fingerprintOf(present), key.seen)) {
    return holt.transact(commands);
  }
  await holt.call('UNWATCH');
  return present instanceof Error ? present : null;
}

/** Starts a sequence of commands over when it fails for want of a leader. */
export async function withRetries(write: () => Promise<Result>): Promise<Result> {
  for (let tries = 1; ; tries++) {
    const result = await write();
    if (!isTransient(result) || tries === triesMax) return result;
    await sleep(tries * retryMs);
  }
}
