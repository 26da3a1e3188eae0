// Measures the cost of each command on keys in collections of 200,000 elements, beside Redis.
//
//   node --expose-gc dist/bench/command-costs.bench.js [--all] [words that commands begin with]
//
// Prints the commands that take more than 20 times as long as Redis, or more than 50 ms where Redis
// needs 1 ms, or more than 256 MiB of memory while they run; with --all, all of them. The time is
// processor time of the thread for which all clients wait, with the reply as it is sent, and the
// better one of two runs. Redis 7.0 has no fields that expire: these commands are judged alone.
//
// The memory is the most that the process had, without the memory that it had before, and without
// the memory that stays in use after the command. Allocations that fit into free memory of the
// process are not seen. Only Linux tells these figures.

import { Buffer } from 'node:buffer';
import { spawn } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { encodeReply, type Reply } from '../resp/internal.js';
import {
  applyVersionMax,
  findCommand,
  type needsNewerStamp,
  raiseVersionArgs,
  SlicedRead,
  type SqliteStateMachine,
} from '../sqlite-sm/internal.js';
import { applyNext, openMachine, payloadOf } from './lone-machine.js';

const size = 200_000;
const nowMs = 1e12;
const slowRatio = 20;
const slowMs = 50;
const quickMs = 1;
const memoryMax = 256;

const numbers = Array.from({ length: size }, (_, i) => i);
/** Many arguments, by the word that stands for them. */
const lists: Readonly<Record<string, readonly string[]>> = {
  '{members}': numbers.map((i) => `m${i}`),
  '{others}': numbers.map((i) => `m${i + size / 2}`),
  '{integers}': numbers.map((i) => `${i * 7}`),
  '{pairs}': numbers.flatMap((i) => [`m${i}`, `value ${i}`]),
  '{scored}': numbers.flatMap((i) => [`${(i * 7919) % size}`, `m${i}`]),
  '{equal}': numbers.flatMap((i) => ['0', `m${i}`]),
  '{points}': numbers.flatMap((i) => [`${(i % 360) - 180}`, `${(i % 170) - 85}`, `m${i}`]),
  '{ids}': numbers.map((i) => `${i + 1}-1`),
  '{keys}': numbers.map((i) => `key:${i}`),
  '{values}': numbers.flatMap((i) => [`key:${i}`, `value ${i}`]),
  '{1000 sets}': new Array<string>(1000).fill('set'),
  '{1000 GET}': new Array<string>(1000).fill('GET #').join(' ').split(' '),
  '{many}': numbers.slice(0, 1000).map((i) => `few:${i}`),
};

const filling: readonly string[] = [
  'SADD set {members}',
  'SADD other {others}',
  'SADD ints {integers}',
  'SADD small m7 none',
  'ZADD zset {scored}',
  'ZADD zother {scored}',
  'ZADD equal {equal}',
  'ZADD zsmall 1 m7 2 none',
  'GEOADD geo {points}',
  'HSET hash {pairs}',
  'HSET hsmall a b c d',
  'RPUSH list {members}',
  'RPUSH ilist {integers}',
  'RPUSH lsmall a b c',
  'SETRANGE string 20000000 x',
  'SETRANGE short 10000 abcdef',
  'PFADD hll {members}',
  'PFADD hll2 {others}',
];

/** A name with ~ before it is a copy, made anew for each run. */
const commands: readonly string[] = `
SADD new {members}
SADD ~set m1 new
SADD ~set {others}
SCARD set
SDIFF set other
SDIFF small set
SDIFFSTORE new set other
SDIFFSTORE new set {many}
SINTER set small
SINTER set other
SINTER set {1000 sets}
SINTERCARD 2 set other
SINTERCARD 2 set other LIMIT 1
SINTERSTORE new set other
SISMEMBER set m7
SMEMBERS set
SMEMBERS ints
SMISMEMBER set {members}
SMOVE ~set other m7
SPOP ~set
SPOP ~set 1000
SPOP ~set 100000
SPOP ~set 199999
SPOP ~set 200000
SRANDMEMBER set
SRANDMEMBER set 10
SRANDMEMBER set 100000
SRANDMEMBER set 200000
SRANDMEMBER set -100000
SRANDMEMBER small -1000000
SREM ~set m7
SREM ~set {members}
SREM ~set {others}
SSCAN set 0 COUNT 10
SSCAN set 0 COUNT 200000
SSCAN set 0 COUNT 200000 MATCH nothing
SUNION set other
SUNION set {1000 sets}
SUNIONSTORE new set
SUNIONSTORE new set other
SUNIONSTORE new set {1000 sets}
ZADD new {scored}
ZADD ~zset 5 m7
ZADD ~zset {equal}
ZCARD zset
ZCOUNT zset 5 100000
ZDIFF 2 zset small
ZDIFF 2 zset zother
ZDIFFSTORE new 2 zset small
ZINCRBY ~zset 5 m7
ZINTER 2 zset small
ZINTER 2 zset zother
ZINTERCARD 2 zset zother LIMIT 1
ZINTERSTORE new 2 zset zother
ZLEXCOUNT equal - +
ZMPOP 1 ~zset MIN COUNT 100000
ZMSCORE zset {members}
ZPOPMAX ~zset 10
ZPOPMAX ~zset 150000
ZPOPMIN ~zset
ZPOPMIN ~zset 50000
ZRANDMEMBER zset
ZRANDMEMBER zset 100000
ZRANDMEMBER zset -100000 WITHSCORES
ZRANDMEMBER zsmall -1000000
ZRANGE zset 0 -1
ZRANGE zset 0 -1 WITHSCORES
ZRANGE zset 100000 100009
ZRANGE zset 5 +inf BYSCORE LIMIT 100000 10
ZRANGEBYLEX equal - + LIMIT 100000 10
ZRANGEBYLEX equal - +
ZRANGEBYSCORE zset -inf +inf WITHSCORES
ZRANGESTORE new zset 0 -1
ZRANK zset m7
ZREM ~zset m7
ZREM ~zset {members}
ZREMRANGEBYLEX ~equal - [m2
ZREMRANGEBYRANK ~zset 10 100000
ZREMRANGEBYRANK ~zset 10 180000
ZREMRANGEBYSCORE ~zset -inf 50000
ZREMRANGEBYSCORE ~zset -inf +inf
ZREVRANGE zset 0 -1
ZREVRANGEBYLEX equal + -
ZREVRANGEBYSCORE zset +inf -inf
ZREVRANK zset m7
ZSCAN zset 0 COUNT 200000
ZSCORE zset m7
ZUNION 2 zset set
ZUNIONSTORE new 1 zset
ZUNIONSTORE new 2 zset zother
ZUNIONSTORE new 1 set
ZUNIONSTORE new 1000 {1000 sets}
GEOADD new {points}
GEODIST geo m1 m2
GEOHASH geo {members}
GEOPOS geo {members}
GEORADIUS geo 10 10 20000 km
GEORADIUS geo 10 10 100 km WITHDIST
GEOSEARCH geo FROMLONLAT 10 10 BYRADIUS 20000 km ASC
GEOSEARCH geo FROMLONLAT 10 10 BYRADIUS 20000 km ASC COUNT 10
GEOSEARCH geo FROMLONLAT 10 10 BYBOX 20000 20000 km COUNT 10 ANY
GEOSEARCHSTORE new geo FROMLONLAT 10 10 BYRADIUS 20000 km
HDEL ~hash m7
HDEL ~hash {members}
HEXISTS hash m7
HEXPIRE ~hash 100 FIELDS 200000 {members}
HGET hash m7
HGETALL hash
HINCRBY ~hash n 1
HINCRBYFLOAT ~hash n 1.5
HKEYS hash
HLEN hash
HMGET hash {members}
HMSET new {pairs}
HPERSIST ~hash FIELDS 200000 {members}
HRANDFIELD hash
HRANDFIELD hash 100000 WITHVALUES
HRANDFIELD hash -100000
HRANDFIELD hsmall -1000000
HRANDFIELD hsmall -1000000 WITHVALUES
HSCAN hash 0 COUNT 200000
HSCAN hash 0 COUNT 10
HSET new {pairs}
HSET ~hash m7 x
HSET ~hash {pairs}
HSETNX ~hash m7 x
HSTRLEN hash m7
HTTL hash FIELDS 200000 {members}
HVALS hash
LINDEX list 100000
LINSERT ~list BEFORE m100000 new
LINSERT ~list AFTER m199999 new
LLEN list
LMOVE ~list new LEFT RIGHT
LMPOP 1 ~list LEFT COUNT 100000
LPOP ~list
LPOP ~list 100000
LPOS list m199999
LPOS list none
LPOS list m7 COUNT 0
LPUSH new {members}
LPUSH ~list new
LRANGE list 0 -1
LRANGE list 100000 100010
LREM ~list 0 m100000
LREM ~list 0 none
LREM ~list -1 m7
LSET ~list 100000 new
LTRIM ~list 50000 150000
LTRIM ~list 0 99
LTRIM ~list -100 -1
RPOP ~list 150000
RPOPLPUSH ~list new
RPUSH ~list {members}
SORT ilist
SORT list ALPHA
SORT list ALPHA LIMIT 0 10
SORT ilist LIMIT 0 10
SORT set BY nosort LIMIT 0 10
SORT zset BY nosort LIMIT 0 10
SORT list BY nosort LIMIT 0 10
SORT list BY nosort GET key:*
SORT ilist BY key:* ALPHA
SORT ilist DESC STORE new
SORT lsmall ALPHA {1000 GET} STORE new
SORT_RO ilist
XADD ~stream * f v
XADD ~stream MAXLEN 10 * f v
XADD ~stream MAXLEN 150000 * f v
XADD ~stream MAXLEN ~ 150000 * f v
XACK ~stream g 1-1
XACK ~stream g {ids}
XAUTOCLAIM ~stream g me 0 - COUNT 100
XAUTOCLAIM ~stream g me 0 - COUNT 40000 JUSTID
XAUTOCLAIM ~stream many me 0 - COUNT 100 JUSTID
XAUTOCLAIM ~stream many me 0 - COUNT 40000 JUSTID
XAUTOCLAIM ~stream many me 99999999 - COUNT 100 JUSTID
XCLAIM ~stream g me 0 1-1 2-1 3-1
XCLAIM ~stream g me 0 {ids} JUSTID
XDEL ~stream 7-1
XDEL ~stream {ids}
XGROUP CREATE ~stream new 0
XGROUP CREATECONSUMER ~stream g new
XGROUP DELCONSUMER ~stream g c
XGROUP DESTROY ~stream g
XGROUP DESTROY ~stream many
XGROUP SETID ~stream g 0
XINFO STREAM stream
XINFO STREAM stream FULL
XINFO GROUPS stream
XINFO CONSUMERS stream many
XLEN stream
XPENDING stream g
XPENDING stream many
XPENDING stream many - + 10
XPENDING stream g - + 200000
XPENDING stream many - + 10 c7
XRANGE stream - +
XRANGE stream - + COUNT 10
XREAD STREAMS stream 0
XREAD COUNT 10 STREAMS stream 100000
XREADGROUP GROUP fresh me COUNT 10 STREAMS ~stream >
XREADGROUP GROUP fresh me STREAMS ~stream >
XREADGROUP GROUP g c COUNT 10 STREAMS ~stream 0
XREVRANGE stream + -
XREVRANGE stream + - COUNT 10
XSETID ~stream 9999999999999-1
XTRIM ~stream MAXLEN 100000
XTRIM ~stream MAXLEN 10
XTRIM ~stream MINID 150000
APPEND ~string x
BITCOUNT string
BITFIELD ~string SET u8 #7 9
BITOP AND new string string
BITOP NOT new string
BITOP XOR new string short
BITPOS string 1
GETBIT string 9
GETRANGE string 0 -1
GETRANGE string 100 110
SETBIT ~string 9 1
SETRANGE ~string 100 abc
STRLEN string
GET string
GETDEL ~string
GETSET ~string x
LCS short short
PFADD ~hll a
PFADD new {members}
PFCOUNT hll
PFCOUNT hll hll2
PFMERGE new hll hll2
MGET {keys}
MSET {values}
MSETNX {values}
EXISTS {keys}
TOUCH {keys}
DEL {keys}
UNLINK {keys}
KEYS *
KEYS nothing
SCAN 0 COUNT 200000
SCAN 0 COUNT 200000 MATCH nothing
SCAN 0 TYPE stream COUNT 10000
RANDOMKEY
DBSIZE
COPY set new
COPY zset new
COPY hash new
COPY list new
COPY stream new
COPY string new
RENAME ~set new
RENAME ~stream set
DEL ~set
DEL ~zset
DEL ~hash
DEL ~list
DEL ~stream
DEL ~string
SET ~set x
SUNIONSTORE ~set small
DUMP set
DUMP zset
DUMP hash
DUMP list
DUMP stream
DUMP string
OBJECT ENCODING set
TYPE set
EXPIRE ~set 100
PERSIST ~set
TTL set
MOVE ~set 1
FLUSHDB
`
  .trim()
  .split('\n');

function wordsOf(command: string): string[] {
  const words = command.match(/\{[^}]*\}|\S+/g) as string[];
  return words.flatMap((word) => lists[word] ?? [word.replace(/^~(?=\w)/, 'copy:')]);
}

/** Processor time of the first thread of a process, in milliseconds. */
function threadMs(pid: number): number {
  const [nanoseconds] = fs.readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'latin1').split(' ');
  return Number(nanoseconds) / 1e6;
}

function mebibytes(field: 'VmHWM' | 'VmRSS'): number {
  const status = fs.readFileSync('/proc/self/status', 'latin1');
  return Number(status.match(new RegExp(`${field}:\\s*(\\d+)`))![1]) / 1024;
}

/** In V8's heap and outside of it, without garbage. */
function usedMebibytes(): number {
  globalThis.gc?.();
  const { heapUsed, external } = process.memoryUsage();
  return (heapUsed + external) / 2 ** 20;
}

class Holt {
  readonly machine: SqliteStateMachine;

  constructor(directory: string) {
    this.machine = openMachine(directory, { after: () => () => {} }, true);
    this.run(raiseVersionArgs(applyVersionMax).map(String));
  }

  /** Returns the longest time without a pause. */
  run(words: readonly string[]): number {
    const args = words.map((word) => Buffer.from(word));
    // Internal commands are writes, and not found.
    const isWrite = findCommand(args[0]!)?.isWrite !== false;
    const payload = isWrite ? payloadOf([args]) : undefined;
    let longestMs = 0;
    let sliced: SlicedRead | undefined;
    for (;;) {
      const before = threadMs(process.pid);
      let reply: Reply | typeof needsNewerStamp | SlicedRead | undefined;
      if (payload !== undefined) {
        applyNext(this.machine, payload, nowMs, {
          reply(_, given) {
            reply = given;
          },
        });
      } else if (sliced !== undefined) reply = this.machine.reader.readSlice(0, sliced, nowMs);
      else reply = this.machine.reader.read(0, args, nowMs);
      if (reply instanceof SlicedRead) sliced = reply;
      else if (reply !== undefined) encodeReply(reply as Reply, 2);
      longestMs = Math.max(longestMs, threadMs(process.pid) - before);
      if (reply !== undefined && !(reply instanceof SlicedRead)) return longestMs;
    }
  }

  /** As `run`, and how much memory it takes meanwhile. */
  measure(words: readonly string[]): { readonly ms: number; readonly peak: number } {
    const usedBefore = usedMebibytes();
    fs.writeFileSync('/proc/self/clear_refs', '5');
    const before = mebibytes('VmRSS');
    const ms = this.run(words);
    const highest = mebibytes('VmHWM');
    const left = Math.max(0, usedMebibytes() - usedBefore);
    return { ms, peak: Math.max(0, highest - before - left) };
  }
}

async function main(directory: string): Promise<void> {
  const isAll = process.argv.includes('--all');
  const wanted = process.argv.slice(2).filter((word) => word !== '--all');
  const chosen = commands.filter((command) => {
    return wanted.length === 0 || wanted.some((word) => command.startsWith(word));
  });
  const isUsed = (name: string): boolean => {
    return chosen.some((command) => new RegExp(`[ ~]${name}\\b`).test(command));
  };
  const path = join(directory, 'redis.sock');
  const server = spawn('redis-server', ['--port', '0', '--unixsocket', path, '--save', '']);
  const redis = new Redis({ path, maxRetriesPerRequest: null });
  // Until the socket is there.
  redis.on('error', () => {});
  try {
    const holt = new Holt(directory);
    const both = async (words: readonly string[]): Promise<void> => {
      holt.run(words);
      await redis.call(words[0]!, words.slice(1));
    };
    const fill = async (): Promise<void> => {
      for (const command of filling) {
        if (isUsed(command.split(' ')[1]!)) await both(wordsOf(command));
      }
      if (chosen.some((command) => /\{keys|SCAN|KEYS|FLUSH|key:/.test(command))) {
        await both(['MSET', ...lists['{values}']!]);
      }
      if (isUsed('stream')) await Promise.all([...streamFilling()].map(both));
      holt.machine.save();
    };
    await fill();
    console.log(`${'ms'.padStart(8)}${'Redis'.padStart(9)}${'MiB'.padStart(6)}`);
    for (const command of chosen) {
      const words = wordsOf(command);
      let [ms, redisMs, peak] = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY, 0];
      for (let i = 0; i < 2; i++) {
        await both(['DEL', 'new']);
        for (const [, name] of command.matchAll(/~(\w+)/g)) {
          await both(['COPY', name!, `copy:${name}`, 'REPLACE']);
        }
        const taken = holt.measure(words);
        ms = Math.min(ms, taken.ms);
        peak = Math.max(peak, taken.peak);
        const before = threadMs(server.pid!);
        // Redis 7.0 does not know all of them.
        const isKnown = await redis.call(words[0]!, words.slice(1)).then(
          () => true,
          () => false,
        );
        if (isKnown) redisMs = Math.min(redisMs, threadMs(server.pid!) - before);
        if (/^(DEL|UNLINK) \{|FLUSHDB/.test(command)) await fill();
        holt.machine.save();
      }
      const isSlow =
        (ms > slowRatio * redisMs && ms > quickMs) ||
        (ms > slowMs && (redisMs < quickMs || redisMs === Number.POSITIVE_INFINITY));
      if (!isAll && !isSlow && peak < memoryMax) continue;
      const figures = [ms.toFixed(1).padStart(8), redisMs.toFixed(1).padStart(9)];
      console.log(`${figures.join('')}${peak.toFixed(0).padStart(6)}  ${command}`);
    }
    holt.machine.close();
  } finally {
    redis.disconnect();
    server.kill();
  }
}

/** One group has a single consumer, one a thousand, and one has read nothing yet. */
function* streamFilling(): Iterable<readonly string[]> {
  for (const i of numbers) yield ['XADD', 'stream', `${i + 1}-1`, 'field', `value ${i}`];
  for (const group of ['g', 'many', 'fresh']) yield ['XGROUP', 'CREATE', 'stream', group, '0'];
  yield ['XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', 'stream', '>'];
  for (let i = 0; i < 1000; i++) {
    yield ['XREADGROUP', 'GROUP', 'many', `c${i}`, 'COUNT', '40', 'STREAMS', 'stream', '>'];
  }
}

const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-bench-'));
try {
  await main(directory);
} finally {
  fs.rmSync(directory, { recursive: true });
}
