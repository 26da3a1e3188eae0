import assert from 'node:assert/strict';
import { join } from 'node:path';
import { evictArgs, findCommand, SlicedRead } from '../../../sqlite-sm/index.js';
import { wrongNameOf } from '../../../sqlite-sm/internal.js';
import { coldLimits } from '../../../sqlite-sm/machine/cold-limit.js';
import { Sqlite } from '../../../sqlite-sm/storage/driver.js';
import { isDamage } from '../../../sqlite-sm/storage/error-kinds.js';
import { EntryPrefetch } from '../../../src/group/cold/entry-prefetch.js';
import {
  type Argument,
  encodeBatch,
  MachineHarness,
  removeDirectories,
  show,
  toBuffer,
} from '../machine-fixture.js';
import { pageOut, withMemory } from '../restless-machine.js';
import { ColdMachine } from './fetch-fixture.js';
import { readFetching } from './stream-fixture.js';

const coldKeys = { fingerprintBits: 32, keptBytes: 0 };
const names = (count: number, first = 0) =>
  Array.from({ length: count }, (_, at) => `key:${first + at}`);
const mset = (count: number, first = 0) => [
  'MSET',
  ...names(count, first).flatMap((name) => [name, `value of ${name}`]),
];

describe('Keys whose names have left memory', () => {
  const count = 5000;
  let cold: ColdMachine;

  beforeEach(() => {
    cold = new ColdMachine({ coldKeys });
    cold.run(...mset(count));
    cold.evict();
  });

  afterEach(() => {
    cold.close();
    removeDirectories();
  });

  function advance(): void {
    cold.deliver();
    cold.stepped.pass(2);
  }

  const read = (...args: string[]) => readFetching(cold.machine, args, cold.nowMs, advance);

  /** Applies a command as a replica does. */
  function commit(...args: Argument[]) {
    const entry = cold.entry(encodeBatch([args]));
    const prefetch = new EntryPrefetch(cold.machine, () => {});
    while (!prefetch.prepare((index) => (index === entry.index ? entry : undefined))) advance();
    const reply = cold.run(...args);
    prefetch.releaseApplied();
    return reply;
  }

  it('are too many for a KEYS in the log, but not for one that can pause', () => {
    const usual = coldLimits.reads;
    coldLimits.reads = 300;
    try {
      const calls = [{ db: 0, args: ['KEYS', 'key:1'].map(toBuffer) }];
      const refusal = cold.machine.coldForecast.refusalOfTransaction(calls);
      assert.match(String(refusal?.text), /^OOM/);
      assert.deepEqual(read('KEYS', 'key:1').reply, ['key:1']);
    } finally {
      coldLimits.reads = usual;
    }
  });

  it('are too many for one write or transaction, but not for a read', () => {
    const usual = coldLimits.reads;
    coldLimits.reads = 300;
    const { coldForecast } = cold.machine;
    const isRefused = (...words: string[]): boolean => {
      const args = words.map(toBuffer);
      return coldForecast.refusalOf(findCommand(args[0]!)!, 0, args) !== undefined;
    };
    const sets = names(301).map((name) => ({ db: 0, args: ['SET', name, 'v'].map(toBuffer) }));
    try {
      assert(isRefused('DEL', ...names(301)));
      assert(!isRefused('DEL', ...names(300), ...names(100, count)));
      assert(!isRefused('MGET', ...names(301)));
      assert.match(String(coldForecast.refusalOfTransaction(sets)?.text), /^OOM/);
      assert.equal(coldForecast.refusalOfTransaction(sets.slice(1)), undefined);
      assert.equal(cold.memory.cold.reads, 0);
    } finally {
      coldLimits.reads = usual;
    }
  });

  it('are not all collected by KEYS if they do not fit into memory', () => {
    cold.machine.reader.coldMemoryMax = 100_000;
    assert.match(String(read('KEYS', '*').reply), /more time or memory/);
    assert.equal((read('KEYS', 'key:1?').reply as string[]).length, 10);
  });

  it('are counted, and take less than 20 bytes each', () => {
    assert.equal(read('DBSIZE').reply, count);
    assert(cold.memory.neededBytes < 20 * count, `${cold.memory.neededBytes / count} bytes`);
    assert(cold.memory.dataBytes > 60 * count);
    assert.equal(cold.memory.cold.reads, 0);
  });

  it('do not include those with long names, whose values still leave', () => {
    const name = 'n'.repeat(100_000);
    const { neededBytes } = cold.memory;
    cold.run('SET', name, 'v'.repeat(1000));
    cold.evict();
    assert(cold.memory.neededBytes > neededBytes + name.length);
    assert.deepEqual([read('EXISTS', name).fetches, read('GET', name).fetches], [0, 1]);
  });

  it('cost no read for a key that is missing or new', () => {
    for (const name of names(1000, count)) assert.equal(read('GET', name).reply, null);
    commit(...mset(1000, count));
    assert.equal(cold.memory.cold.reads, 0);
  });

  it('are fetched for reads and writes, and their long values afterwards', () => {
    const long = 'v'.repeat(1000);
    commit('MSET', 'key:1', long, 'key:2', long);
    cold.evict();
    assert.deepEqual(read('GET', 'key:0'), { reply: 'value of key:0', fetches: 1 });
    assert.deepEqual(read('GET', 'key:1'), { reply: long, fetches: 2 });
    assert.equal(commit('APPEND', 'key:2', '!'), 1001);
    assert.equal(commit('DEL', 'key:3', 'key:4', 'missing'), 2);
    assert.equal(cold.blockingReads, 0);
  });

  for (const [change, expected] of [
    ['SET key:1 new', 'new'],
    ['DEL key:1', null],
    ['RENAME key:1 other', null],
    ['RENAME key:2 key:1', 'value of key:2'],
    ['FLUSHALL', null],
    ['SWAPDB 0 1', null],
  ] as const) {
    for (const steps of [0, 1]) {
      it(`are not brought back by a fetch that ${change} overtakes after ${steps} steps`, () => {
        const { machine } = cold;
        const needed = machine.coldForecast.ofCommand(0, ['GET', 'key:1'].map(toBuffer));
        assert.equal(needed.length, 1);
        const release = machine.cold.fetch(needed, () => release());
        if (steps === 1) cold.step();
        cold.run(...change.split(' '));
        cold.evict();
        advance();
        assert.equal(read('GET', 'key:1').reply, expected);
      });
    }
  }

  it('are walked through without blocking reads', () => {
    const found: unknown[] = [];
    for (let cursor = '0'; found.length === 0 || cursor !== '0';) {
      const [next, some] = read('SCAN', cursor, 'COUNT', '700').reply as [string, string[]];
      found.push(...some);
      cursor = next;
    }
    assert.deepEqual(found, names(count));
    cold.evict();
    assert.deepEqual(read('KEYS', 'key:499?').reply, names(10, 4990));
    assert.equal(cold.blockingReads, 0);
  });

  it('have the same digests as in memory', () => {
    const digests = () => read('debug|digest-value', '', 'key:1', 'missing', 'key:4000').reply;
    const ofCold = digests();
    assert.match(String(ofCold), /^\+[0-9a-f]{40},\+0{40},\+[0-9a-f]{40}$/);
    cold.memory.limitBytes = Number.POSITIVE_INFINITY;
    cold.run('MGET', 'key:1', 'key:4000');
    assert.deepEqual(digests(), ofCold);
  });

  it('give RANDOMKEY a name after one fetch', () => {
    let draws = 0;
    cold.close();
    cold = new ColdMachine({ coldKeys, random: () => (++draws * 0.618) % 1 });
    cold.run(...mset(count));
    cold.evict();
    const { reply, fetches } = read('RANDOMKEY');
    assert.match(String(reply), /^key:\d+$/);
    assert.equal(fetches, 1);
  });

  it('leave before the keys that clients use when a walk has loaded them', () => {
    cold.memory.limitBytes = cold.memory.usedBytes + 250_000;
    const hot = names(500);
    read('MGET', ...hot);
    for (let cursor = '1'; cursor !== '0'; advance()) {
      [cursor] = read('SCAN', cursor, 'COUNT', '200').reply as [string];
    }
    assert(cold.memory.usedBytes <= cold.memory.limitBytes);
    assert.equal(read('MGET', ...hot).fetches, 0);
  });

  it('expire in order, and are fetched for it', () => {
    for (const [at, name] of names(450).entries()) cold.run('PEXPIRE', name, String(1000 - at));
    cold.evict();
    const { blockingReads } = cold;
    assert(!cold.machine.hasDueKeys(cold.nowMs + 550));
    cold.nowMs += 1000;
    assert(cold.machine.hasDueKeys(cold.nowMs));
    assert.equal(commit('holt|expire-due'), 200);
    assert.equal(commit('DEL', 'key:0'), 0);
    assert.deepEqual([commit('holt|expire-due'), commit('holt|expire-due')], [200, 49]);
    assert.deepEqual([read('DBSIZE').reply, cold.blockingReads], [count - 450, blockingReads]);
  });

  it('keep the time of their last use, by which they are evicted', () => {
    cold.run('FLUSHALL');
    cold.run(...mset(100));
    cold.nowMs += 60_000;
    read('MGET', ...names(90));
    cold.evict();
    assert.equal(read('OBJECT', 'IDLETIME', 'key:95').reply, 60);
    cold.evict();
    const search = { policy: 'allkeys-lru', samples: 5, bytes: 600 } as const;
    assert.deepEqual(cold.machine.usage.chooseVictims(search), []);
    advance();
    const victims = cold.machine.usage.chooseVictims(search);
    assert(victims.length >= 8 && victims.length <= 10, `${victims.length} victims`);
    assert.equal(commit(...evictArgs(victims)), victims.length);
    assert.deepEqual([read('EXISTS', ...names(90)).reply, cold.blockingReads], [90, 0]);
  });

  it('are in a digest as they were when it began, although they change and leave again', () => {
    const digest = () => read('debug|digest', '').reply;
    const before = digest();
    cold.evict();
    const { reader } = cold.machine;
    const sliced = reader.read(0, ['debug|digest', ''].map(toBuffer), cold.nowMs);
    assert(sliced instanceof SlicedRead);
    let reply = reader.readSlice(0, sliced, cold.nowMs);
    for (let at = 0; reply === undefined; at++) {
      for (const name of ['key:0', `key:${count - 1 - at}`, 'key:4000'])
        cold.run('APPEND', name, '!');
      cold.evict();
      reply = reader.readSlice(0, sliced, cold.nowMs);
    }
    assert.equal(show(reply as never), before);
    assert.notEqual(digest(), before);
  });

  for (const [column, value] of [
    ['name', "CAST('kez:7' AS BLOB)"],
    ['name', '7'],
    ['value', "CAST('value of key:6' AS BLOB)"],
    ['expires_ms', '1'],
    ['version', 'version + 1'],
    ['id', '999999'],
  ]) {
    it(`stop the replica if a row has ${value} as its ${column}`, () => {
      const file = new Sqlite(join(cold.directory, 'live.db'));
      file.exec(`UPDATE key_rows SET ${column} = ${value} WHERE name = CAST('key:7' AS BLOB)`);
      file.close();
      assert.throws(
        () => cold.run('SETNX', 'key:7', 'new'),
        (error) => {
          const wrongName = value!.includes('kez') ? 'kez:7' : undefined;
          assert.equal(wrongNameOf(error)?.name.toString(), wrongName);
          return isDamage(error);
        },
      );
    });
  }
});

describe('A machine with more small keys than memory', () => {
  let harness: MachineHarness;

  afterEach(() => {
    harness.machine.close();
    removeDirectories();
  });

  it('starts within its limit', () => {
    harness = new MachineHarness();
    harness.raiseVersion();
    for (let first = 0; first < 100_000; first += 10_000) harness.run(...mset(10_000, first));
    const digest = harness.machine.audit.digest();
    const limited = withMemory(4_000_000);
    harness.reopen(limited);
    assert(limited.memory.usedBytes <= 4_000_000, `${limited.memory.usedBytes} bytes`);
    assert(limited.memory.usedBytes > 3_000_000, `${limited.memory.usedBytes} bytes`);
    assert.equal(harness.machine.audit.digest(), digest);
    assert(limited.memory.usedBytes <= 4_500_000, `${limited.memory.usedBytes} bytes`);
  });

  it('starts within its limit with small hashes, some of which were renamed', () => {
    harness = new MachineHarness();
    harness.raiseVersion();
    for (let first = 0; first < 100_000; first += 10_000) {
      harness.runBatch(names(10_000, first).map((name) => ['HSET', name, 'f', name.repeat(20)]));
    }
    harness.runBatch(names(1000, 500).map((name) => ['RENAME', name, `{${name}} renamed`]));
    const digest = harness.machine.audit.digest();
    const limited = withMemory(4_000_000);
    harness.reopen(limited);
    assert(limited.memory.usedBytes <= 4_000_000, `${limited.memory.usedBytes} bytes`);
    assert.equal(harness.run('HGET', '{key:700} renamed', 'f'), 'key:700'.repeat(20));
    assert.equal(harness.machine.audit.digest(), digest);
  });

  it('keeps the names while long values can make the room', async () => {
    const limited = withMemory(1_000_000);
    harness = new MachineHarness(limited);
    harness.raiseVersion();
    for (const name of names(1000)) harness.run('SET', name, 'v'.repeat(4000));
    await pageOut(harness.machine);
    assert(limited.memory.cold.total('coldBytes') > 3_000_000);
    assert.equal(harness.run('DEL', ...names(1000)), 1000);
    assert.equal(limited.memory.cold.reads, 0);
  });
});
