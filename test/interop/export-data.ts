// Random keys of all types for the tests of exports, and a Redis that has loaded a file.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { basename, dirname } from 'node:path';
import { randomBytes, randomInteger, seededRandom } from '../faults/seeded-random.js';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { RespConnection } from './resp-connection.js';
import { runProgram } from './run-program.js';

type Words = (string | number | Buffer)[];

/** `HOLT_REDIS_SERVER` names another Redis or Valkey to load the files. */
const redisServer = process.env.HOLT_REDIS_SERVER ?? '/usr/bin/redis-server';

export const librarySource =
  "#!lua name=greetings\nredis.register_function('greet', function() return 'hello' end)";

const databases = [0, 1, 15, 16, 31];
/** Few of them stay packed, and many do not. */
const sizes = [1, 2, 5, 130, 700];
/** Redis 7.0 prints others with more digits than 7.2, and has another digest for them. */
const scores = ['1', '-2.5', '0', '1000000', 'inf', '-inf', '0.25'];
const texts = ['', '0', '-7', '007', '300', '70000', '2147483648', '1.5', 'x'.repeat(100)];
const farMs = 4_000_000_000_000;

export interface RandomData {
  readonly writes: readonly Words[];
  /** For what DEBUG DIGEST leaves out: times of expiry, and the groups of streams. */
  readonly reads: readonly Words[];
  readonly keyCount: number;
}

export function randomData(seed: number, keysOfDatabase: number): RandomData {
  const random = seededRandom(seed);
  const below = (end: number): number => randomInteger(random, 0, end - 1);
  const pick = <Item>(items: readonly Item[]): Item => items[below(items.length)]!;
  const text = (): string | Buffer =>
    below(2) === 0 ? pick(texts) : randomBytes(random, below(30));
  const some = (make: () => Words): Words => Array.from({ length: pick(sizes) }, make).flat();
  const stream = (key: Buffer): Words[] => {
    const ids = Array.from({ length: pick(sizes) }, (_, at) => `${at + 1}-${below(3)}`);
    const fields = (): Words =>
      pick([
        ['field', text()],
        ['a', text(), text(), text()],
      ]);
    const groups = ['one', 'two words', 'three'].slice(below(4));
    return [
      ...ids.map((id) => ['XADD', key, id, ...fields()]),
      ...groups.flatMap((group) => [
        ['XGROUP', 'CREATE', key, group, '0'],
        // A consumer that finds nothing would need Redis 7.2.
        ...['zoe', 'a b', 'zoe', 'max'].slice(0, Math.ceil(ids.length / 40)).map((consumer) => {
          return ['XREADGROUP', 'GROUP', group, consumer, 'COUNT', 30, 'STREAMS', key, '>'];
        }),
        ['XACK', key, group, pick(ids)],
        ...(ids.length > 40 ? [['XCLAIM', key, group, 'a b', 0, ...ids.slice(0, 3)]] : []),
      ]),
      ...pick([[], [['XDEL', key, pick(ids)]], [['XTRIM', key, 'MAXLEN', pick([0, 3])]]]),
    ];
  };
  const makers: readonly ((key: Buffer) => Words[])[] = [
    (key) => [['SET', key, text()]],
    (key) => [['SET', key, randomBytes(random, pick([100, 20_000, 20_000, 300_000]))]],
    (key) => [
      ['RPUSH', key, ...some(() => [text()])],
      ['LPUSH', key, text()],
    ],
    (key) => [['SADD', key, ...some(() => [text()])]],
    (key) => [['SADD', key, ...some(() => [below(10_000)])]],
    (key) => [['ZADD', key, ...some(() => [pick(scores), text()])]],
    (key) => [['HSET', key, ...some(() => [text(), text()])]],
    (key) => [['PFADD', key, ...some(() => [text()])]],
    stream,
  ];
  const writes: Words[] = [['FUNCTION', 'LOAD', librarySource]];
  const reads: Words[] = [['FCALL', 'greet', 0]];
  for (const db of databases) {
    writes.push(['SELECT', db], ['SET', 'flushed', 'value'], ['FLUSHDB']);
    reads.push(['SELECT', db]);
    for (let at = 0; at < keysOfDatabase; at++) {
      const key = Buffer.concat([Buffer.from(String(at)), randomBytes(random, below(2) * 4)]);
      const make = makers[at % makers.length]!;
      writes.push(...make(key));
      if (below(3) === 0) writes.push(['PEXPIREAT', key, farMs + below(1_000_000)]);
      reads.push(['PEXPIRETIME', key]);
      if (make === stream) reads.push(['XINFO', 'STREAM', key, 'FULL', 'COUNT', 0]);
    }
  }
  return {
    writes: [...writes, ['SELECT', 0]],
    reads: [...reads, ['SELECT', 0]],
    keyCount: databases.length * keysOfDatabase,
  };
}

/** They tell how memory is laid out, or are missing or computed otherwise in some versions. */
const unstableFields = ['radix-tree-keys', 'radix-tree-nodes', 'active-time', 'lag'];

function comparable(reply: unknown): unknown {
  if (!Array.isArray(reply)) return reply;
  const isLeftOut = (at: number): boolean => unstableFields.includes(reply[at - (at % 2)]);
  return reply.filter((_, at) => !isLeftOut(at)).map(comparable);
}

/** Equal for servers with the same data. */
export async function contentsOf(
  connection: RespConnection,
  { reads }: Pick<RandomData, 'reads'>,
): Promise<unknown[]> {
  const replies = await connection.pipeline([['DEBUG', 'DIGEST'], ...reads]);
  assert.match(String(replies[0]), /^[0-9a-f]{40}$/);
  return replies.map(comparable);
}

/** Starts a Redis, with `file` if there is one, and stops it after `use`. */
export async function withRedis<Result>(
  file: string,
  use: (connection: RespConnection, log: () => string) => Promise<Result>,
): Promise<Result> {
  const [port] = await freeBasePorts(1, 0);
  const child = spawn(redisServer, [
    '--port',
    String(port),
    '--bind',
    '127.0.0.1',
    '--save',
    '',
    '--databases',
    '32',
    '--dir',
    dirname(file),
    '--dbfilename',
    basename(file),
    '--enable-debug-command',
    'yes',
    '--sanitize-dump-payload',
    'yes',
  ]);
  const exited = once(child, 'exit');
  let log = '';
  child.stdout.on('data', (chunk) => {
    log += chunk;
  });
  let connection: RespConnection | undefined;
  try {
    await eventually('Redis has loaded the file', () => {
      return log.includes('Ready to accept connections') || child.exitCode !== null;
    });
    assert.equal(child.exitCode, null, log);
    connection = await RespConnection.open(port!);
    return await use(connection, () => log);
  } finally {
    connection?.close();
    child.kill('SIGKILL');
    await exited;
  }
}

export async function checkFile(file: string): Promise<void> {
  const { code, stdout } = await runProgram('redis-check-rdb', [file]);
  assert.equal(code, 0, stdout);
  assert.match(stdout, /Checksum OK/);
}
