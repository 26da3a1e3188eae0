import assert from 'node:assert/strict';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { findCommand } from '../../../sqlite-sm/index.js';
import { coldLimits } from '../../../sqlite-sm/machine/cold-limit.js';
import { Database } from '../../../sqlite-sm/storage/database.js';
import { verifyColdRanges } from '../../../sqlite-sm/storage/disk/cold-range-table.js';
import { Sqlite } from '../../../sqlite-sm/storage/driver.js';
import { isDamage } from '../../../sqlite-sm/storage/error-kinds.js';
import {
  type Argument,
  MachineHarness,
  openMachine,
  toBuffer,
  trustAsAfterKill,
} from '../machine-fixture.js';
import { pageOut, withMemory } from '../restless-machine.js';
import { ColdMachine } from './fetch-fixture.js';
import { usePagedCollections } from './member-fixture.js';
import { readFetching } from './stream-fixture.js';

const nameOf = (id: number) => `member:${String(id).padStart(25, '0')}`;
const ids = (count: number, first = 0) => Array.from({ length: count }, (_, at) => first + at);
/** The scores are a permutation of the ids, so that ranks are scattered over the rows. */
const scoreOf = (id: number, count: number) => String((id * 7919) % count);

function fills(count: number, first = 0, total = count): Argument[][] {
  const some = ids(count, first);
  return [
    ['HSET', 'hash', ...some.flatMap((id) => [nameOf(id), `value ${id}`])],
    ['SADD', 'set', ...some.map(nameOf)],
    ['ZADD', 'zset', ...some.flatMap((id) => [scoreOf(id, total), nameOf(id)])],
  ];
}

function change(directory: string, statement: string): void {
  const file = new Sqlite(join(directory, 'live.db'));
  file.exec(statement);
  file.close();
}

const renamesMember = `UPDATE set_members SET member = CAST('other' AS BLOB) WHERE number = 8`;

describe('Elements that have left memory with their names', () => {
  const count = 5000;
  let cold: ColdMachine;
  afterEach(() => cold.close());
  usePagedCollections();

  beforeEach(() => {
    cold = new ColdMachine();
    for (const args of fills(count)) cold.run(...args);
    evict();
  });

  /** The second write-back is for those that have changed during the first. */
  function evict(): void {
    cold.evict();
    cold.evict();
  }

  function advance(): void {
    cold.deliver();
    cold.stepped.pass(2);
  }

  const read = (...args: string[]) => readFetching(cold.machine, args, cold.nowMs, advance);

  it('are counted, and take less than 64 bytes for one of each type', () => {
    const counts = [read('HLEN', 'hash'), read('SCARD', 'set'), read('ZCARD', 'zset')];
    assert.deepEqual(counts, Array(3).fill({ reply: count, fetches: 0 }));
    assert(cold.memory.neededBytes < 64 * count, `${cold.memory.neededBytes / count} bytes`);
    assert(cold.memory.dataBytes > 200 * count);
  });

  it('cost no read for a name that is missing or new, nor for a count of scores', () => {
    for (const id of ids(500, count)) assert.equal(read('HGET', 'hash', nameOf(id)).reply, null);
    for (const args of fills(500, count, count)) assert.equal(cold.run(...args), 500);
    assert.equal(read('ZCOUNT', 'zset', '-inf', '+inf').reply, count + 500);
    assert.equal(cold.memory.cold.reads, 0);
  });

  it('are fetched for reads and writes, and then stay in memory', () => {
    assert.deepEqual(read('HGET', 'hash', nameOf(7)), { reply: 'value 7', fetches: 1 });
    assert.equal(cold.runFetched('SREM', 'set', nameOf(1), nameOf(4000), 'missing'), 2);
    assert.equal(cold.runFetched('ZADD', 'zset', 'CH', '-1', nameOf(9)), 1);
    const script = `return redis.call('HGET', KEYS[1], ARGV[1])`;
    assert.equal(cold.runFetched('EVAL', script, '1', 'hash', nameOf(8)), 'value 8');
    assert.equal(cold.blockingReads, 0);
    assert.equal(cold.run('HGET', 'hash', nameOf(7)), 'value 7');
    assert.equal(cold.blockingReads, 0);
  });

  it('are found by rank with one fetch, and popped without a blocking read', () => {
    const byScore = ids(count).sort(
      (a, b) => Number(scoreOf(a, count)) - Number(scoreOf(b, count)),
    );
    const range = read('ZRANGE', 'zset', '3000', '3099');
    assert.deepEqual(range, { reply: byScore.slice(3000, 3100).map(nameOf), fetches: 1 });
    assert.deepEqual(read('ZRANK', 'zset', nameOf(byScore[77]!)), { reply: 77, fetches: 1 });
    for (const id of byScore.slice(0, 600)) {
      assert.equal((cold.runFetched('ZPOPMIN', 'zset') as string[])[0], nameOf(id));
    }
    assert.equal(cold.blockingReads, 0);
  });

  it('are moved to another sorted set without a blocking read', () => {
    for (const text of [
      'ZMOVE zset to MIN COUNT 100',
      'BZMOVE zset to MAX 0 COUNT 100',
      'ZMOVE zset to BYSCORE 2000 +inf COUNT 100',
      `ZMOVEMEMBER zset to MEMBERS 1 ${nameOf(1)}`,
    ]) {
      cold.runFetched(...text.split(' '));
    }
    assert.deepEqual([cold.run('ZCARD', 'to'), cold.blockingReads], [301, 0]);
  });

  it('are removed by rank, copied and deleted without a read', () => {
    assert.equal(cold.run('ZREMRANGEBYSCORE', 'zset', '10', '19'), 10);
    assert.equal(cold.run('ZREMRANGEBYRANK', 'zset', '100', '-2'), count - 111);
    assert.equal(cold.run('COPY', 'hash', 'copy'), 1);
    assert.equal(cold.run('DEL', 'hash', 'set'), 2);
    assert.equal(cold.memory.cold.reads, 0);
    assert.equal(read('HGET', 'copy', nameOf(1)).reply, 'value 1');
    evict();
    assert.equal(read('HGET', 'copy', nameOf(2)).reply, 'value 2');
    assert.equal((read('ZRANGE', 'zset', '0', '-1').reply as string[]).length, 101);
  });

  it('are walked through without blocking reads, and stay cold', () => {
    const found: string[] = [];
    for (let cursor = '0'; found.length === 0 || cursor !== '0';) {
      const [next, some] = read('SSCAN', 'set', cursor, 'COUNT', '300').reply as [string, string[]];
      found.push(...some);
      cursor = next;
    }
    assert.deepEqual(found, ids(count).map(nameOf));
    assert.equal((read('HKEYS', 'hash').reply as string[]).length, count);
    assert.equal(cold.blockingReads, 0);
    assert.equal(read('SISMEMBER', 'set', nameOf(0)).fetches, 1);
  });

  it('are refused to a command that needs too many of them', () => {
    const usual = coldLimits.reads;
    coldLimits.reads = 300;
    const isRefused = (text: string): boolean => {
      const args = text.split(' ').map(toBuffer);
      return cold.machine.coldForecast.refusalOf(findCommand(args[0]!)!, 0, args) !== undefined;
    };
    try {
      const refused = `HGETALL hash, SMEMBERS set, SORT set ALPHA STORE to, SUNIONSTORE to a set,
        ZUNIONSTORE to 1 zset, SORT zset, ZRANGE zset 0 -1, ZRANGESTORE to zset 0 400,
        ZRANGEBYSCORE zset 0 400, ZPOPMIN zset 400, ZMPOP 1 zset MAX COUNT 400, SPOP set 30,
        DUMP hash, DUMP zset, COPY zset to, ZREMRANGEBYRANK zset 0 -1, ZREMRANGEBYSCORE zset 0 inf,
        ZINTERSTORE to 2 set zset, SDIFF set a, ZINTERCARD 2 zset set, SUNIONCARD 2 a set,
        SDIFFCARD 2 set a, ZMOVE zset to MAX COUNT 400, ZMOVE zset to BYSCORE 0 400,
        BZMOVE zset to MIN 0 COUNT 400, ZMOVE a zset MIN COUNT 30, ZMOVE a zset BYSCORE 0 1`;
      const taken = `SINTER set missing, SDIFFSTORE set missing set, COPY a set REPLACE,
        HLEN hash, SUNIONSTORE set a, ZUNIONSTORE zset 1 a, ZRANGE zset 0 200,
        SORT zset BY nosort LIMIT 0 9, SORT a STORE zset, ZPOPMAX zset 200, SPOP set, DEL hash,
        ZREMRANGEBYRANK zset 0 4000, ZRANGEBYSCORE zset -inf +inf LIMIT 0 9, ZRANGE zset a b,
        ZMPOP x y z, ZUNIONSTORE to 9 a, SPOP set x, ZMOVE zset to BYSCORE 0 inf COUNT 200,
        ZMOVE a zset BYSCORE 0 1 COUNT 9, ZMOVE zset to x`;
      assert.deepEqual(
        refused.split(/,\s+/).filter((text) => !isRefused(text)),
        [],
      );
      assert.deepEqual(taken.split(/,\s+/).filter(isRefused), []);
      assert.match(String(read('HVALS', 'hash').reply), /^-OOM .* in parts/);
      assert.equal((cold.run('HVALS', 'hash') as string[]).length, count);
    } finally {
      coldLimits.reads = usual;
    }
  });

  it('are refused to a long range of names, which is estimated without a read', () => {
    cold.run('ZADD', 'tied', ...ids(count).flatMap((id) => ['0', `${id}`.padStart(4, '0')]));
    evict();
    const usual = coldLimits.reads;
    coldLimits.reads = 300;
    const isRefused = (text: string): boolean => {
      const args = text.split(' ').map(toBuffer);
      return cold.machine.coldForecast.refusalOf(findCommand(args[0]!)!, 0, args) !== undefined;
    };
    try {
      const refused = `ZRANGEBYLEX tied - +, ZRANGEBYLEX tied [1000 (1400, ZREVRANGEBYLEX tied + [4,
        ZRANGESTORE to tied [2 [3 BYLEX, ZREMRANGEBYLEX tied [0 +`;
      const taken = `ZRANGEBYLEX tied - + LIMIT 0 200, ZRANGEBYLEX tied [1000 (1200,
        ZRANGE tied [4900 [4800 BYLEX REV, ZREMRANGEBYLEX tied [1 +, ZRANGEBYLEX tied + -`;
      const { reads } = cold.memory.cold;
      assert.deepEqual(
        refused.split(/,\s+/).filter((text) => !isRefused(text)),
        [],
      );
      assert.deepEqual(taken.split(/,\s+/).filter(isRefused), []);
      assert.equal(cold.memory.cold.reads, reads);
    } finally {
      coldLimits.reads = usual;
    }
    assert.equal(cold.runFetched('ZRANGESTORE', 'to', 'tied', '[1000', '(1200', 'BYLEX'), 200);
  });

  it('are fetched for a search by place, which is refused if its area has too many', () => {
    const placeOf = (id: number) => [`${(id % 100) / 10}`, `${Math.floor(id / 100) / 10}`];
    cold.run('GEOADD', 'places', ...ids(count).flatMap((id) => [...placeOf(id), nameOf(id)]));
    evict();
    const usual = coldLimits.reads;
    coldLimits.reads = 300;
    const search = (text: string) => read('GEOSEARCH', 'places', ...text.split(' ')).reply;
    try {
      assert.match(String(search('FROMLONLAT 5 2 BYRADIUS 900 km')), /^-OOM/);
      assert.match(String(search(`FROMMEMBER ${nameOf(2050)} BYBOX 900 900 km`)), /^-OOM/);
      const args = 'GEORADIUS places 5 2 900 km STORE to'.split(' ').map(toBuffer);
      assert(cold.machine.coldForecast.refusalOf(findCommand(args[0]!)!, 0, args) !== undefined);
      assert.equal((search('FROMLONLAT 5 2 BYRADIUS 900 km COUNT 5 ANY') as string[]).length, 5);
    } finally {
      coldLimits.reads = usual;
    }
    evict();
    // Its neighbours are 11 km away.
    assert.equal(cold.runFetched('GEORADIUS', 'places', '8', '4', '12', 'km', 'STORE', 'to'), 5);
    assert.equal(cold.blockingReads, 0);
  });

  it('are fetched for an intersection or a difference with a small set', () => {
    const some = [3, 1500, 4999].map(nameOf);
    cold.run('SADD', 'small', ...some, 'other');
    assert.deepEqual(cold.runFetched('SINTER', 'set', 'small'), some);
    assert.equal(cold.runFetched('ZDIFFSTORE', 'rest', '2', 'small', 'zset'), 1);
    assert.equal(cold.blockingReads, 0);
  });

  it('are refused to a transaction whose commands need too many of them together', () => {
    const usual = coldLimits.reads;
    coldLimits.reads = 300;
    const call = { db: 0, args: ['ZRANGE', 'zset', '0', '200'].map(toBuffer) };
    try {
      assert.equal(cold.machine.coldForecast.refusalOfTransaction([call]), undefined);
      const refusal = cold.machine.coldForecast.refusalOfTransaction([call, call]);
      assert.match(String(refusal?.text), /^OOM/);
    } finally {
      coldLimits.reads = usual;
    }
  });

  it('are fetched when they expire', () => {
    const fields = ids(150, 1000).map(nameOf);
    cold.run('HPEXPIRE', 'hash', '10', 'FIELDS', '150', ...fields);
    evict();
    const before = cold.blockingReads;
    cold.nowMs += 20;
    cold.run('SET', 'stamp', '1');
    assert.equal(cold.runFetched('holt|expire-due'), 150);
    assert.equal(cold.blockingReads, before);
  });

  it('are not replaced by an outdated row that has the same checksum', () => {
    // CRC-32 does not change when its own polynomial is added.
    const [older, newer] = [Buffer.alloc(5), Buffer.from('410671db01', 'hex')];
    assert.equal(crc32(older), crc32(newer));
    cold.run('HSET', 'hash', 'field', older);
    evict();
    const { machine } = cold;
    const needed = machine.coldForecast.ofCommand(0, ['HGET', 'hash', 'field'].map(toBuffer));
    const release = machine.cold.fetch(needed, () => release());
    cold.step();
    cold.run('HSET', 'hash', 'field', newer);
    evict();
    // No time passes, or the field would leave memory again, and be read anew.
    cold.deliver();
    machine.cold.fetches.goOn();
    const script = `return string.byte(redis.call('HGET', KEYS[1], 'field'))`;
    assert.equal(cold.run('EVAL', script, '1', 'hash'), newer[0]);
  });

  it('leave memory with equal scores, unless many names begin alike', () => {
    const { neededBytes } = cold.memory;
    cold.run('ZADD', 'equal', ...ids(count).flatMap((id) => ['1', nameOf(id)]));
    evict();
    const equalBytes = cold.memory.neededBytes - neededBytes;
    assert(equalBytes < 32 * count, `${equalBytes / count} bytes`);
    assert.deepEqual(read('ZRANK', 'equal', nameOf(4321)), { reply: 4321, fetches: 1 });
    cold.run('ZADD', 'equal', ...ids(count).flatMap((id) => ['1', `outside the prefix ${id}`]));
    evict();
    assert(cold.memory.neededBytes > neededBytes + equalBytes + 50 * count);
    assert.deepEqual(read('ZRANGE', 'equal', '5000', '5001').reply, [
      'outside the prefix 0',
      'outside the prefix 1',
    ]);
  });

  it('are never missing because of a damaged name', () => {
    change(cold.directory, renamesMember);
    assert.throws(() => cold.run('SADD', 'set', nameOf(7)), isDamage);
  });
});

describe('A machine with larger collections than memory', () => {
  const count = 60_000;
  let harness: MachineHarness;
  afterEach(() => harness.machine.close());
  usePagedCollections();

  it('starts within its limit, and has the same samples [slow]', () => {
    harness = new MachineHarness();
    harness.raiseVersion();
    for (let first = 0; first < count; first += 10_000)
      harness.runBatch(fills(10_000, first, count));
    const digest = harness.machine.audit.digest();
    const sample = harness.machine.audit.quickSample();
    for (const limited of [withMemory(5_000_000), withMemory(5_000_000)]) {
      harness.reopen(limited);
      assert(limited.memory.dataBytes > 12_000_000, `${limited.memory.dataBytes} bytes`);
      assert(limited.memory.usedBytes <= 5_500_000, `${limited.memory.usedBytes} bytes`);
      assert.equal(harness.machine.audit.digest(), digest);
      assert.deepEqual(harness.machine.audit.quickSample(), sample);
    }
  });

  it('notices a damaged name in a snapshot and at a start', async () => {
    const limited = withMemory(1);
    harness = new MachineHarness(limited);
    harness.raiseVersion();
    harness.runBatch(fills(2000));
    for (let round = 0; round < 30; round++) await pageOut(harness.machine);
    assert(limited.memory.cold.total('coldBytes') > 6000 * 60);
    harness.machine.save();
    harness.machine.close();
    const verify = (): void => {
      const database = Database.openReader(join(harness.directory, 'live.db'));
      try {
        verifyColdRanges(database);
      } finally {
        database.close();
      }
    };
    verify();
    change(harness.directory, renamesMember);
    assert.throws(verify, isDamage);
    trustAsAfterKill(harness.directory);
    assert.throws(() => openMachine(harness.directory), /do not match their checksum/);
  });
});
