import assert from 'node:assert/strict';
import fs from 'node:fs';
import { mock } from 'node:test';
import { checksumOfElement } from '../../../sqlite-sm/base/cold-range.js';
import { makeElement } from '../../../sqlite-sm/base/element.js';
import {
  keySlot,
  MemoryBudget,
  raiseVersionArgs,
  SqliteDisk,
  takeSlotsArgs,
} from '../../../sqlite-sm/index.js';
import { twoPhaseArgs } from '../../../sqlite-sm/internal.js';
import { loadLimits } from '../../../sqlite-sm/keyspace/containers/recent-loads.js';
import { convertToSnapshot } from '../../../sqlite-sm/machine/inspect.js';
import { findSnapshotDamage } from '../../../sqlite-sm/storage/disk/integrity.js';
import { PageFile } from '../../../sqlite-sm/storage/disk/page-file.js';
import { snapshotPath } from '../../../sqlite-sm/storage/disk/snapshot.js';
import { Sqlite } from '../../../sqlite-sm/storage/driver.js';
import { isDamage } from '../../../sqlite-sm/storage/error-kinds.js';
import {
  encodeBatch,
  encodeTransactionRecord,
  MachineHarness,
  removeDirectories,
} from '../machine-fixture.js';
import { pageOut, withMemory } from '../restless-machine.js';
import { takeSnapshot } from '../snapshot-fixture.js';
import { options, scriptOf } from '../types/random-entries.js';
import { ColdMachine } from './fetch-fixture.js';
import { largeValues } from './large-values.js';

const usualLimits = { ...loadLimits };
const makeHash = largeValues.hash!;
const makeDocument = largeValues['ReJSON-RL']!;

describe('Large collections beyond the memory for values', () => {
  let budget: MemoryBudget;
  let harness: MachineHarness;
  let readCount: () => number;

  beforeEach(() => {
    const limited = withMemory(1);
    budget = limited.memory;
    harness = new MachineHarness({ ...options, ...limited, isShared: true });
    harness.run(...raiseVersionArgs(16));
    const reads = mock.method(SqliteDisk.prototype, 'readRange');
    readCount = () => reads.mock.callCount();
  });

  afterEach(() => {
    Object.assign(loadLimits, usualLimits);
    mock.restoreAll();
    harness.machine.close();
    removeDirectories();
  });

  async function makeCold(...commands: string[][]): Promise<void> {
    harness.raiseVersion();
    harness.runBatch(commands);
    await pageOut(harness.machine);
  }

  const many = (count: number, make: (key: string) => string[]) =>
    Array.from({ length: count }, (_, at) => make(`k${at}`));

  function query(sql: string, path = `${harness.directory}/live.db`): unknown {
    const file = new Sqlite(path);
    try {
      const statement = file.prepare(sql);
      return statement.reader ? statement.pluck().get() : statement.run().changes;
    } finally {
      file.close();
    }
  }

  for (const [type, make] of Object.entries(largeValues)) {
    it(`need no memory, and still count as data: ${type}`, async () => {
      harness.raiseVersion();
      harness.runBatch(many(20, make));
      const { dataBytes, neededBytes } = budget;
      const digest = harness.machine.digest();
      assert(neededBytes < 5000 && dataBytes > 700_000, `${neededBytes} of ${dataBytes}`);
      await pageOut(harness.machine);
      for (const _ of ['before a restart', 'after it']) {
        assert(budget.usedBytes < 100_000, `${budget.usedBytes} bytes in memory`);
        assert(Math.abs(budget.dataBytes - dataBytes) < 1000);
        assert.equal(harness.machine.digest(), digest);
        harness.reopen({ memory: budget });
      }
      harness.runBatch(many(20, (key) => ['DEL', key]));
      assert.equal(budget.dataBytes, 0);
    });
  }

  it('stay in memory when loading them would take too long', async () => {
    await makeCold(['BF.RESERVE', 'k', '0.01', '10000000']);
    assert(budget.neededBytes > 10_000_000);
    assert.deepEqual([harness.run('BF.EXISTS', 'k', 'a'), readCount()], [false, 0]);
  });

  it('are not read by commands that need only the key', async () => {
    await makeCold(...many(6, makeHash));
    const lines = ['TYPE k0', 'EXPIRE k0 1', 'TTL k0', 'DEL k1', 'SET k2 v', 'RENAME k2 k3'];
    const replies = harness.runBatch(lines.map((line) => line.split(' ')));
    assert.deepEqual(replies, ['+hash', 1, 1, 1, '+OK', '+OK']);
    harness.nowMs += 2000;
    assert.equal(harness.run('PERSIST', 'k0'), 0);
    assert.deepEqual(harness.run('SCAN', '0', 'TYPE', 'hash'), ['0', ['k4', 'k5']]);
    assert.deepEqual([harness.run('HLEN', 'k4'), harness.run('FLUSHALL')], [40, '+OK']);
    assert.equal(readCount(), 1);
  });

  it('are unchanged after a command that loaded them was undone, and after a dry run', async () => {
    await makeCold(makeDocument('{a}1'), ['HSET', '{a}2', 'f', 'x'.repeat(200)]);
    const commands = [
      ['EXPIRE', '{a}1', '9'],
      ['JSON.ARRPOP', '{a}1', '$.texts'],
      ['EXPIRE', '{a}2', '9'],
      ['HSET', '{a}2', 'g', '1'],
    ];
    const before = harness.machine.digest();
    assert.match(String(harness.run('undone', ...scriptOf(commands))), /internal error/);
    assert.equal(harness.machine.digest(), before);
    const parts = [encodeTransactionRecord(commands.map((each) => encodeBatch([each])))];
    harness.run(...takeSlotsArgs([[0, 16383]]));
    const slots = [keySlot(Buffer.from('a'))];
    harness.run(...twoPhaseArgs.hold({ batchId: 'r', coordinator: 1, slots, parts }));
    const { twoPhase } = harness.machine;
    const [locked, inMemory] = [harness.machine.digest(), twoPhase.dryRun(twoPhase.locks[0]!, 0)];
    await pageOut(harness.machine);
    const { contents, outcomes } = twoPhase.dryRun(twoPhase.locks[0]!, 0);
    assert.deepEqual([contents, outcomes], [inMemory.contents, inMemory.outcomes]);
    assert.deepEqual([harness.machine.digest(), readCount()], [locked, 4]);
  });

  it('are not all kept by a script that reads them, nor loaded again without end', async () => {
    Object.assign(loadLimits, { admittedBytes: 100_000, cachedBytes: 100_000 });
    await makeCold(...many(30, makeHash));
    const script = `local sum = 0
      for pass = 1, tonumber(ARGV[1]) do
        for at = 0, 299 do sum = sum + redis.call('HLEN', 'k' .. math.floor(at / 10)) end
      end return sum`;
    assert.deepEqual([harness.run('EVAL', script, '0', '1'), readCount()], [12_000, 30]);
    assert(budget.usedBytes < budget.dataBytes / 5, `${budget.usedBytes} bytes in memory`);
    assert.equal(harness.run('EVAL', script, '0', '20'), 240_000);
    assert(readCount() <= 4 * 30, `${readCount()} reads`);
  });

  it('make writers wait until their changes are written back [slow]', async () => {
    await makeCold(makeHash('k'));
    harness.runBatch(many(100, makeHash));
    assert(!harness.machine.awaitsWriteBack);
    harness.runBatch(many(500, makeHash));
    assert(harness.machine.awaitsWriteBack);
    await new Promise((resolve) => setImmediate(resolve));
    assert(!harness.machine.awaitsWriteBack);
  });

  it('make a follower wait for the write-back, too [slow]', () => {
    const cold = new ColdMachine();
    const { machine, stepped } = cold;
    const done = mock.fn();
    cold.run(...makeHash('k'));
    assert(!machine.waitsForMemory(done));
    for (const command of many(700, makeHash)) cold.run(...command);
    assert(machine.waitsForMemory(done) && machine.waitsForMemory(done));
    stepped.pass(1000);
    assert.deepEqual([done.mock.callCount(), machine.waitsForMemory(done)], [1, false]);
    cold.close();
  });

  it('leave memory during a write-back, unless it has their changes', () => {
    const memory = new MemoryBudget(2 ** 30);
    const cold = new ColdMachine({ memory });
    const reads = () => memory.cold.total('blockingReads');
    cold.run(...makeHash('saved'));
    cold.evict();
    // Its rows are few enough to be handed over at once.
    cold.run('HSET', 'changed', 'f', 'x'.repeat(200));
    cold.machine.save();
    memory.limitBytes = 1;
    for (const reclaim of memory.reclaimers) reclaim();
    cold.stepped.fireTimers(20);
    assert.deepEqual([cold.run('HLEN', 'changed'), reads()], [1, 0]);
    assert.deepEqual([cold.run('HLEN', 'saved'), reads()], [40, 1]);
    cold.close();
  });

  const names = Array.from({ length: 20 }, (_, at) => `k${at}`);
  for (const [command, ...args] of [
    ['SUNIONSTORE', 'new', ...names],
    ['SINTERCARD', '20', ...names],
    ['SDIFFSTORE', 'k0', ...names],
    ['ZUNIONSTORE', 'k3', '21', 'z', ...names],
    ['ZINTER', '21', 'z', ...names, 'WITHSCORES'],
  ]) {
    it(`are not all held by ${command}, which has the same result and price`, async () => {
      Object.assign(loadLimits, { admittedBytes: 0, cachedBytes: 0 });
      const sets = [...many(20, (key) => [...largeValues.set!(key), key]), largeValues.zset!('z')];
      harness.raiseVersion();
      harness.runBatch(sets);
      const inMemory = harness.run('metered', command!, ...args);
      await makeCold(['FLUSHALL'], ...sets);
      assert.deepEqual(harness.run('metered', command!, ...args), inMemory);
      assert(readCount() > 30 && readCount() <= 4 * 21, `${readCount()} reads`);
    });
  }

  describe('at a start', () => {
    it('are skipped with their pages, unless they have changed since', async () => {
      await makeCold(...many(60, makeDocument));
      for (const key of ['k0', 'k31']) harness.run('JSON.ARRPOP', key, '$.texts');
      const digest = harness.machine.digest();
      const pages = mock.method(PageFile.prototype, 'find');
      harness.reopen();
      const pageCount = fs.statSync(`${harness.directory}/live.db`).size / 4096;
      assert(pages.mock.callCount() < pageCount / 10, `${pages.mock.callCount()} of ${pageCount}`);
      assert.equal(harness.machine.digest(), digest);
    });

    it('still have the times of their fields', async () => {
      await makeCold(makeHash('k'), ['HPEXPIRE', 'k', '50', 'FIELDS', '1', 'f7']);
      harness.reopen();
      const due = [49, 50].map((ms) => harness.machine.hasDueKeys(harness.nowMs + ms));
      assert.deepEqual([due, readCount()], [[false, true], 0]);
    });

    it('leave memory while a file of an older apply version is loaded', async () => {
      harness.runBatch(many(20, makeDocument));
      await pageOut(harness.machine);
      harness.reopen({ memory: budget, isShared: true });
      assert(budget.usedBytes < budget.dataBytes / 5, `${budget.usedBytes} bytes in memory`);
      assert.equal(query(`SELECT count(*) FROM sqlite_schema WHERE name = 'cold_ranges'`), 0);
    });
  });

  it('leave no ranges behind in live.db', async () => {
    await makeCold(...many(3, makeHash));
    harness.run('DEL', 'k0');
    harness.machine.save();
    assert.equal(query('SELECT count(*) FROM cold_ranges'), 2);
    harness.run('FLUSHALL');
    await takeSnapshot(harness.machine);
    assert.equal(query('SELECT count(*) FROM cold_ranges'), 0);
  });

  it('have checksums that no release may change', () => {
    const checksums = [1, 300].map((length) =>
      checksumOfElement(makeElement(3, Buffer.from('f'), Buffer.alloc(length, 'v'), 0.5)),
    );
    assert.deepEqual(checksums, [647120916, 127725877]);
  });

  const damages = {
    'a flipped bit': `UPDATE hash_fields_rows SET field = CAST('g0' AS BLOB) WHERE number = 1`,
    'a missing row': 'DELETE FROM hash_fields_rows WHERE number = 1',
    'no rows': 'DELETE FROM hash_fields_rows',
    'another number': 'UPDATE hash_fields_rows SET number = 65 WHERE number = 1',
    'another time': 'UPDATE hash_fields_rows SET expires_ms = 0 WHERE number = 1',
    'another summary': 'UPDATE cold_ranges SET summary = zeroblob(13)',
  };
  const values = { large: makeHash('k'), packed: makeHash('k').slice(0, 6) };

  for (const [damage, sql] of Object.entries(damages)) {
    for (const [size, make] of Object.entries(values)) {
      it(`are neither served nor accepted in a snapshot with ${damage}: ${size}`, async () => {
        await makeCold(make);
        const { directory } = await takeSnapshot(harness.machine);
        assert.equal(findSnapshotDamage(directory), undefined);
        query(sql, snapshotPath(directory));
        assert.match(findSnapshotDamage(directory) ?? '', /collection \d+ do.* checksum/);
        // Only the recovery of a last copy accepts them.
        const named: string[] = [];
        convertToSnapshot(snapshotPath(directory), (name) => named.push(name));
        assert.deepEqual(named, damage === 'another summary' ? [] : ['k']);
        assert.equal(findSnapshotDamage(directory), undefined);
        query(sql);
        assert.throws(() => {
          harness.reopen();
          harness.run('HLEN', 'k');
        }, isDamage);
      });
    }
  }

  it('stay in memory, and get into no snapshot, once the scrubber has found a difference', async () => {
    await makeCold(makeDocument('cold'));
    harness.run(...makeHash('k'));
    harness.machine.save();
    query(damages['a flipped bit']);
    await new Promise<void>((resolve) => harness.machine.scrub(resolve));
    for (const count of [1, 2]) {
      await pageOut(harness.machine);
      assert.equal(harness.run('HEXISTS', 'k', 'f0'), 1);
      assert.deepEqual([harness.run('JSON.OBJLEN', 'cold'), readCount()], [2, count]);
    }
    await assert.rejects(takeSnapshot(harness.machine), /differs from the data in memory/);
  });
});
