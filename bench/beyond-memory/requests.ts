// The data of the benchmark, as requests with the replies that they must get.
//
// Values are slices of 64 MiB of random bytes, each at an offset of its own. So they cost the
// client nothing to make, and no store can compress them.

import { createCipheriv } from 'node:crypto';
import type { Exchange } from './client.js';

export const valueBytes = 4096;
export const documentBytes = 100_000;
export const entryBytes = 1000;
export const jobBytes = 1024;
export const smallBytes = 72;

const offsets = 2 ** 26;
const zeros = Buffer.alloc(16);
const pool = createCipheriv('aes-128-ctr', zeros, zeros).update(
  Buffer.alloc(offsets + documentBytes),
);
const ok = ['+OK\r\n'];
const keyBytes = 16;

function randomBytes(number: number, length: number): Buffer {
  // An odd step visits every offset before it repeats one.
  const offset = (number * (length | 1)) % offsets;
  return pool.subarray(offset, offset + length);
}

function keyOf(number: number): string {
  return `key:${String(number).padStart(keyBytes - 4, '0')}`;
}

function bulk(text: string): string {
  return `$${text.length}\r\n${text}\r\n`;
}

/** The start of a command that has `more` arguments after these words. */
function words(list: readonly string[], more = 0): string {
  return `*${list.length + more}\r\n${list.map(bulk).join('')}`;
}

export function command(list: readonly string[], reply: string): Exchange {
  return { request: [words(list)], reply: [reply] };
}

/** A value begins with its key, and `version` chooses the rest. */
export function set(number: number, version = number, length = valueBytes): Exchange {
  const key = keyOf(number);
  const head = `*3\r\n$3\r\nSET\r\n${bulk(key)}$${length}\r\n${key}`;
  return { request: [head, randomBytes(version, length - keyBytes), '\r\n'], reply: ok };
}

/** As `set`, with these options. */
export function setWith(
  options: readonly string[],
  number: number,
  version: number,
  length: number,
): Exchange {
  const [head, ...value] = set(number, version, length).request;
  const longerHead = String(head).replace('*3', `*${3 + options.length}`);
  return { request: [longerHead, ...value, ...options.map(bulk)], reply: ok };
}

/** Every tenth of these keys expires after a day. */
export function setSmall(number: number, version = number): Exchange {
  if (number % 10 !== 0) return set(number, version, smallBytes);
  return setWith(['EX', '86400'], number, version, smallBytes);
}

export function getMissing(number: number): Exchange {
  return command(['GET', keyOf(number)], '$-1\r\n');
}

export function get(number: number, length = valueBytes): Exchange {
  const { request, reply } = getAnyVersion(number, length);
  return { request, reply: [reply[0]!, randomBytes(number, length - keyBytes), '\r\n'] };
}

/** For a key that other clients overwrite: checks the length, and the key in the value. */
export function getAnyVersion(number: number, length = valueBytes): Exchange {
  const key = keyOf(number);
  return {
    request: [`*2\r\n$3\r\nGET\r\n${bulk(key)}`],
    reply: [`$${length}\r\n${key}`, length - keyBytes + 2],
  };
}

/** An array of 400 objects. */
function documentOf(number: number): string {
  const text = randomBytes(number, documentBytes * 0.75).toString('base64url');
  const items = Array.from(
    { length: documentBytes / 250 },
    (_, at) => `{"id":${100 + at},"text":"${text.slice(at * 250, at * 250 + 229)}"}`,
  );
  return `[${items.join()}]`;
}

export function setDocument(number: number): Exchange {
  return { request: [words(['JSON.SET', keyOf(number), '$', documentOf(number)])], reply: ok };
}

export function getDocument(number: number): Exchange {
  return command(['JSON.GET', keyOf(number)], bulk(documentOf(number)));
}

export function addEntry(number: number, length = entryBytes): Exchange {
  const id = `${number}-1`;
  const head = `${words(['XADD', 'stream', id, 'data'], 1)}$${length}\r\n`;
  return { request: [head, randomBytes(number, length), '\r\n'], reply: [bulk(id)] };
}

/** For a single producer, on a queue that was empty. */
export function pushJob(number: number): Exchange {
  const head = `${words(['LPUSH', 'queue'], 1)}$${jobBytes}\r\n`;
  return { request: [head, randomBytes(number, jobBytes), '\r\n'], reply: [`:${number + 1}\r\n`] };
}

/** For a single consumer. */
export function popJob(number: number): Exchange {
  const reply = [`$${jobBytes}\r\n`, randomBytes(number, jobBytes), '\r\n'];
  return { request: [words(['RPOP', 'queue'])], reply };
}

export function readEntries(first: number, count: number): Exchange {
  const reply: (string | Buffer)[] = [`*${count}`];
  for (let number = first; number < first + count; number += 1) {
    const head = `\r\n*2\r\n${bulk(`${number}-1`)}*2\r\n$4\r\ndata\r\n$${entryBytes}\r\n`;
    reply.push(head, randomBytes(number, entryBytes));
  }
  reply.push('\r\n');
  return { request: [words(['XRANGE', 'stream', `${first}-1`, '+', 'COUNT', `${count}`])], reply };
}

/** It has 32 bytes, and ends with its number, so that all are different. */
function memberOf(number: number): string {
  return randomBytes(number, 18).toString('base64url') + number.toString(16).padStart(8, '0');
}

function fieldValueOf(version: number): string {
  return randomBytes(version + 1, 24).toString('base64url');
}

/** Scores are scattered, and have fractions. */
function scoreOf(version: number): string {
  return `${(version * 2_654_435_761) % 1_000_000_007}.5`;
}

/** Adds so many new members to the hash, the set or the sorted set. */
export function addMembers(name: 'HSET' | 'SADD' | 'ZADD', first: number, count: number): Exchange {
  const list: string[] = [name, { HSET: 'hash', SADD: 'set', ZADD: 'zset' }[name]];
  for (let number = first; number < first + count; number += 1) {
    if (name === 'ZADD') list.push(scoreOf(number));
    list.push(memberOf(number));
    if (name === 'HSET') list.push(fieldValueOf(number));
  }
  return command(list, `:${count}\r\n`);
}

export function addTiedMembers(first: number, count: number): Exchange {
  const pairs = Array.from({ length: count }, (_, at) => ['0', memberOf(first + at)]);
  return command(['ZADD', 'zset', ...pairs.flat()], `:${count}\r\n`);
}

export const memberRequests = {
  HGET: (number: number) => command(['HGET', 'hash', memberOf(number)], bulk(fieldValueOf(number))),
  SISMEMBER: (number: number) => command(['SISMEMBER', 'set', memberOf(number)], ':1\r\n'),
  ZSCORE: (number: number) => command(['ZSCORE', 'zset', memberOf(number)], bulk(scoreOf(number))),
  HSET: (number: number, version: number) =>
    command(['HSET', 'hash', memberOf(number), fieldValueOf(version)], ':0\r\n'),
  ZADD: (number: number, version: number) =>
    command(['ZADD', 'zset', scoreOf(version), memberOf(number)], ':0\r\n'),
};
