import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { recordLimits } from '../../../sqlite-sm/base/budget.js';
import { findCommand, isDamage, MemoryBudget, raiseVersionArgs } from '../../../sqlite-sm/index.js';
import { segmentLimits } from '../../../sqlite-sm/keyspace/containers/segment-cache.js';
import { coldLimits } from '../../../sqlite-sm/machine/cold-limit.js';
import { LiveState } from '../../../sqlite-sm/machine/live-state.js';
import { Sqlite } from '../../../sqlite-sm/storage/driver.js';
import { List } from '../../../sqlite-sm/types/list/list.js';
import {
  encodeBatch,
  encodeTransactionRecord,
  MachineHarness,
  openMachine,
  removeDirectories,
  toBuffer,
} from '../machine-fixture.js';
import { pageOut, withMemory } from '../restless-machine.js';
import { ColdMachine } from './fetch-fixture.js';
import { fillList, jobOf, useShortListSegments } from './list-fixture.js';
import { readFetching } from './stream-fixture.js';

const length = 5000;
const jobs = (first: number, count: number) =>
  Array.from({ length: count }, (_, at) => jobOf(first + at));

describe('A cold list', () => {
  const usual = { ...recordLimits };
  let cold: ColdMachine;
  const run = (text: string) => cold.run(...text.split(' '));
  const read = (text: string, advance = () => cold.step()) =>
    readFetching(cold.machine, text.split(' '), cold.nowMs, advance);
  const storedRanges = (): number => {
    const file = new Sqlite(`${cold.directory}/live.db`);
    const count = file.prepare('SELECT count(*) FROM cold_ranges').pluck().get() as number;
    file.close();
    return count;
  };

  afterEach(() => {
    Object.assign(recordLimits, usual);
    mock.restoreAll();
    cold.close();
  });
  useShortListSegments();
  beforeEach(() => {
    cold = new ColdMachine();
    cold.run(...fillList('q', 0, length - 1));
    cold.evict();
  });

  it('needs little memory, also while it is always pushed to', () => {
    const { memory } = cold;
    for (let id = length; id < 2 * length; id += 100) {
      cold.machine.save();
      cold.run(...fillList('q', id, id + 99));
      cold.stepped.pass(1);
    }
    assert(memory.neededBytes < memory.dataBytes / 10, `${memory.neededBytes} bytes`);
    assert(memory.cold.total('coldBytes') > 1.9 * length * 200);
    assert.equal(cold.blockingReads, 0);
  });

  it('does not get a segment for each write-back of a slow producer [slow]', () => {
    cold.evict();
    const before = storedRanges();
    for (let id = length; id < length + 60; id++) {
      run(`RPUSH q ${jobOf(id)}`);
      cold.evict();
    }
    cold.evict();
    assert(storedRanges() <= before + 2, `${storedRanges()} ranges after ${before}`);
    assert.deepEqual(read('LRANGE q -70 -1').reply, jobs(length - 10, 70));
  });

  it('is not read by commands that need no elements, nor by the scrubber', () => {
    cold.machine.audit.scrub(() => assert.fail('a difference'));
    cold.stepped.deliverAll();
    const commands =
      'LLEN q,LPUSH q a,RPUSH q b,COPY q t,RENAME t u,MOVE u 1,EXPIRE q 100,COPY q t,LTRIM t 1 0,DEL q';
    for (const command of commands.split(',')) {
      assert.doesNotMatch(String(run(command)), /^-/);
      assert.equal(cold.blockingReads, 0, command);
    }
  });

  it('is read only where a trim cuts it', () => {
    assert.equal(run('LTRIM q 2001 3001'), '+OK');
    assert.equal(cold.blockingReads, 2);
    assert.deepEqual(run('LRANGE q 0 -1'), jobs(2001, 1001));
  });

  for (const command of [
    'LPOP q',
    'RPOP q 500',
    'BRPOP other q 0',
    'LMPOP 1 q RIGHT COUNT 300',
    'BLMPOP 0 2 other q LEFT COUNT 300',
    'LMOVE q t RIGHT LEFT',
    'LMOVEM q t LEFT LEFT COUNT 500 OBO',
    'BLMOVEM q t RIGHT LEFT 0 EXACTLY 500 BULK',
    'BRPOPLPUSH q t 0',
    'LINDEX q -2000',
    'LSET q 2000 x',
    'LRANGE q 1000 1500',
    'LTRIM q 1001 -1001',
    `LREM q 1 ${jobOf(100)}`,
    `LREM q -1 ${jobOf(length - 100)}`,
    `LINSERT q AFTER ${jobOf(100)} x`,
    `LPOS q ${jobOf(length - 100)} RANK -1`,
    'SORT q ALPHA LIMIT 0 1',
    'DUMP q',
  ]) {
    it(`is fetched ahead of ${command.replace(/\.+/, '')}`, () => {
      const payload = encodeTransactionRecord([encodeBatch([command.split(' ')])]);
      const { cold: reader, coldForecast } = cold.machine;
      const release = reader.fetch(coldForecast.ofRecords(payload), () => {});
      cold.deliver();
      reader.fetches.goOn();
      cold.machine.apply(cold.entry(payload));
      release();
      assert.deepEqual([cold.memory.cold.reads > 0, cold.blockingReads], [true, 0]);
    });
  }

  it('is fetched for all consumers of one entry of the log', () => {
    const payload = encodeBatch(Array(1000).fill(['RPOP', 'q']));
    cold.machine.cold.fetch(cold.machine.coldForecast.ofRecords(payload), () => {});
    cold.deliver();
    cold.machine.cold.fetches.goOn();
    cold.machine.apply(cold.entry(payload));
    assert.deepEqual([cold.blockingReads, run('LLEN q')], [0, length - 1000]);
  });

  it('is read ahead of a consumer in a script, and only once while memory is full', () => {
    const script = `local jobs = {}
      for i = 1, 50 do jobs[i] = redis.call('LPOP', KEYS[1]) end return jobs`;
    for (let first = 0; first < length; first += 50) {
      cold.machine.save();
      assert.deepEqual(cold.run('EVAL', script, '1', 'q'), jobs(first, 50));
      cold.deliver();
      cold.stepped.pass(1);
    }
    assert(cold.blockingReads <= 2, `${cold.blockingReads} blocking reads`);
    const readBytes = cold.memory.cold.total('readBytes');
    assert(readBytes < 240 * length, `${readBytes} bytes`);
  });

  it('is fetched at once for a long reply', () => {
    assert.deepEqual(read('LRANGE q 0 -1'), { reply: jobs(0, length), fetches: 1 });
  });

  it('keeps only the changed nodes of a script that changes it everywhere', () => {
    const { usedBytes, dataBytes } = cold.memory;
    const script = `for i = 0, ${length - 1}, 100 do redis.call('LSET', 'q', i, i) end`;
    assert.match(String(cold.run('EVAL', `${script} error('undone')`, '1', 'q')), /undone/);
    assert.deepEqual(run('LRANGE q 0 -1'), jobs(0, length));
    cold.run('EVAL', script, '1', 'q');
    assert(cold.memory.usedBytes < usedBytes + dataBytes / 3, `${cold.memory.usedBytes} bytes`);
    cold.evict();
    const expected = jobs(0, length).map((job, at) => (at % 100 === 0 ? String(at) : job));
    assert.deepEqual(run('LRANGE q 0 -1'), expected);
  });

  it('takes thousands of insertions at one place between cold nodes [slow]', () => {
    const expected = jobs(0, length);
    for (let round = 0; round < 12; round++) {
      const script = `for i = 1, 40 do
        redis.call('LINSERT', 'q', 'BEFORE', ARGV[1], i .. string.rep('+', 2100)) end`;
      cold.run('EVAL', script, '1', 'q', jobOf(300));
      const inserted = Array.from({ length: 40 }, (_, at) => `${at + 1}${'+'.repeat(2100)}`);
      expected.splice(300 + 40 * round, 0, ...inserted);
      cold.evict();
    }
    assert.deepEqual(run('LRANGE q 0 -1'), expected);
    const restarted = openMachine(cold.stepped.copy());
    assert.equal(restarted.digest(), cold.machine.digest());
    restarted.close();
  });

  it('does not join neighbours before the rows between them are deleted', () => {
    run('DEL q');
    cold.run(...fillList('q', 0, 99, 'RPUSH', 1100));
    cold.memory.limitBytes = Infinity;
    cold.evict();
    run(`LREM q 1 ${jobOf(51, 1100)}`);
    cold.memory.limitBytes = 1;
    cold.machine.save();
    cold.machine.apply(cold.entry(encodeBatch([['LREM', 'q', '1', jobOf(23, 1100)]])));
    const save = mock.method(LiveState.prototype, 'save', () => {});
    cold.stepped.pass(1);
    assert(cold.machine.savedIndex < cold.machine.appliedIndex, 'The removal is not saved');
    assert(cold.memory.cold.total('coldBytes') > 90 * 1100, 'Its neighbours have left memory');
    save.mock.restore();
    const left = Array.from({ length: 100 }, (_, id) => id).filter((id) => id !== 23 && id !== 51);
    assert.deepEqual(
      run('LRANGE q 0 -1'),
      left.map((id) => jobOf(id, 1100)),
    );
  });

  it('has a copy whose source is deleted while its rows are fetched', () => {
    for (const command of ['COPY q t', 'COPY t u', 'LTRIM q 1 0', 'DEL t']) run(command);
    assert.equal(run('LINDEX u 700'), jobOf(700));
    const result = read('LINDEX u 70', () => {
      cold.evict();
      cold.step();
    });
    assert.deepEqual(result, { reply: jobOf(70), fetches: 2 });
  });

  it('has a digest that begins again when a trim deletes its rows', () => {
    const { reply } = read('debug|digest-value - q', () => {
      run('LTRIM q -2000 -1');
      cold.evict();
      cold.step();
    });
    assert.match(String(reply), /^\+[0-9a-f]{40}$/);
    assert.deepEqual(reply, read('debug|digest-value - q').reply);
  });

  it('is sampled in parts that do not depend on its segments [slow]', () => {
    const [first, second] = [5000, 40_000].map((pageBytes) => {
      segmentLimits.pageBytes = pageBytes;
      cold.close();
      cold = new ColdMachine();
      cold.run(...fillList('q', 1, 20_000, 'RPUSH', 1000));
      cold.evict();
      assert(cold.memory.cold.total('coldBytes') > 19_000_000);
      const hashes: string[] = [];
      cold.machine.audit.takeSamples({
        isWanted: () => false,
        onSample: ({ hash }) => hashes.push(hash),
      });
      for (const period of [1, 2]) {
        cold.machine.audit.takeIdleSample(period);
        for (let i = 0; i < 1000 && hashes.length < period; i++) {
          cold.deliver();
          cold.stepped.pass(20);
        }
      }
      // Each sample has an excerpt of 4 MiB and the beginning, and both are read ahead.
      assert(cold.memory.cold.total('readBytes') < 2 * 6_500_000);
      return hashes;
    });
    assert.deepEqual(first, second);
    assert.equal(new Set(first).size, 2);
  });

  it('starts from its summaries, also after changes in its middle', () => {
    for (const command of ['LSET q 1000 x', `LREM q 1 ${jobOf(3000)}`, 'LPOP q 7', 'RPOP q 7'])
      run(command);
    cold.deliver();
    cold.evict();
    cold.evict();
    const loads = mock.method(List.prototype, 'load');
    const machine = openMachine(cold.stepped.copy(), { memory: new MemoryBudget(1) });
    assert.equal(loads.mock.callCount(), 0);
    assert.equal(machine.digest(), cold.machine.digest());
    machine.close();
  });

  for (const [damage, change] of Object.entries({
    'a flipped bit': `UPDATE list_items SET item = CAST(replace(item, '700', '701') AS BLOB)`,
    'a longer element': 'UPDATE list_items SET item = zeroblob(100000)',
    'a missing row': 'DELETE FROM list_items',
  })) {
    it(`reports ${damage} as damage, also after a restart`, () => {
      cold.evict();
      const file = new Sqlite(`${cold.directory}/live.db`);
      const { changes } = file.prepare(`${change} WHERE item = ?`).run(Buffer.from(jobOf(700)));
      file.close();
      assert.equal(changes, 1);
      const restarted = openMachine(cold.stepped.copy());
      assert.equal(read('LINDEX q 5').reply, jobOf(5));
      assert.throws(() => read('LINDEX q 700'), isDamage);
      const entry = cold.entry(encodeBatch([['LSET', 'q', '700', 'x']]));
      assert.throws(() => restarted.apply(entry), isDamage);
      restarted.close();
    });
  }

  describe('that is too long to be searched', () => {
    const usualLimits = { ...coldLimits };
    const callOf = (text: string) => ({ db: 0, args: text.split(' ').map(toBuffer) });
    const isRefused = (text: string): boolean => {
      const { args } = callOf(text);
      return cold.machine.coldForecast.refusalOf(findCommand(args[0]!)!, 0, args) !== undefined;
    };
    // A job has about 200 bytes.
    beforeEach(() => Object.assign(coldLimits, { searchedBytes: 500_000, triedBytes: 50_000 }));
    afterEach(() => Object.assign(coldLimits, usualLimits));

    it('is searched only near the end at which the search begins', () => {
      const [near, far, last] = [jobOf(200), jobOf(300), jobOf(length - 200)];
      const refused = `LREM q 0 ${near}, LREM q 2 ${near}, LREM q 1 ${far}, LREM q -1 ${near},
        LINSERT q BEFORE ${far} x, LPOS q missing, LPOS q ${near} COUNT 0, LPOS q ${near} RANK 2,
        LPOS q missing MAXLEN 300`;
      const taken = `LREM q 1 ${near}, LREM q -1 ${last}, LINSERT q AFTER ${near} x,
        LPOS q ${last} RANK -1, LPOS q missing COUNT 0 MAXLEN 200, LREM q x y, LPOS q x RANK 0,
        LREM missing 0 x`;
      assert.deepEqual(
        refused.split(/,\s+/).filter((text) => !isRefused(text)),
        [],
      );
      assert.deepEqual(taken.split(/,\s+/).filter(isRefused), []);
      assert(cold.memory.cold.total('readBytes') < length * 200, 'Less than one whole search');
    });

    it('refuses a transaction with such a search, and a read without waiting for the disk', () => {
      assert.match(String(read('LPOS q missing').reply), /^-OOM .* too far into a list/);
      assert.equal(read(`LPOS q ${jobOf(length - 100)} RANK -1`).reply, length - 100);
      assert.equal(cold.blockingReads, 0);
      const calls = ['SET a b', 'LREM q 0 missing'].map(callOf);
      assert.match(String(cold.machine.coldForecast.refusalOfTransaction(calls)?.text), /^OOM/);
    });

    it('counts the bytes that trials have searched, whether or not they end', () => {
      const { coldForecast } = cold.machine;
      assert(isRefused('LREM q 1 missing'));
      assert.equal(coldForecast.triedBytes, 50_000);
      assert.equal(coldForecast.refusalOfTransaction([callOf(`LPOS q ${jobOf(100)}`)]), undefined);
      assert(coldForecast.triedBytes > 60_000 && coldForecast.triedBytes < 100_000);
    });

    it('refuses a transaction whose short searches add up', () => {
      coldLimits.reads = 100;
      const { coldForecast } = cold.machine;
      const searches = (count: number) => Array(count).fill(callOf(`LPOS q ${jobOf(200)}`));
      assert.equal(coldForecast.refusalOfTransaction(searches(10)), undefined);
      assert.match(String(coldForecast.refusalOfTransaction(searches(30))?.text), /^OOM/);
    });

    it('completes a search that was logged, and does not affect a shorter list', () => {
      assert.equal(run(`LREM q 0 ${jobOf(3000)}`), 1);
      cold.run(...fillList('short', 0, 1500));
      cold.evict();
      assert.deepEqual(['LREM short 0 x', 'LREM q 0 x'].map(isRefused), [false, true]);
    });
  });

  describe('of 40 MB [slow]', () => {
    beforeEach(() => {
      segmentLimits.pageBytes = 65_536;
      cold.run(...fillList('long', 1, 40_000, 'RPUSH', 1000));
      cold.evict();
      cold.evict();
    });

    it('is not read for a reply that is beyond the budget', () => {
      recordLimits.bytes = 5_000_000;
      for (const command of ['LRANGE long 0 -1', 'LPOP long 39000', 'SORT long ALPHA'])
        assert.match(String(run(command)), /more time or memory/);
      assert(cold.blockingReads <= 2, `${cold.blockingReads} reads`);
      assert.equal(run('LLEN long'), 40_000);
    });

    it('ends a search that is beyond the budget on its way, with nothing changed', () => {
      run('LSET long 5 x');
      recordLimits.steps = 4_000_000;
      for (const command of ['LREM long 0 x', 'LPOS long y', 'LINSERT long AFTER y z']) {
        const before = cold.memory.cold.total('readBytes');
        assert.match(String(run(command)), /more time or memory/);
        assert(cold.memory.cold.total('readBytes') - before < 14_000_000);
      }
      assert.deepEqual([run('LREM long 1 x'), run('LLEN long')], [1, 39_999]);
    });

    it('ends a removal that would make too much of it hot', () => {
      cold.run('EVAL', `for i = 0, 39999, 4 do redis.call('LSET', 'long', i, 'x') end`, '0');
      recordLimits.bytes = 10_000_000;
      assert.match(String(run('LREM long 0 x')), /more time or memory/);
      assert.equal(run('LREM long 4000 x'), 4000);
    });
  });
});

describe('A long list at apply version 21 [slow]', () => {
  const { steps } = recordLimits;
  afterEach(() => {
    removeDirectories();
    recordLimits.steps = steps;
  });

  it('leaves memory without summaries, which 0.23.2 could not load, and has the old prices', async () => {
    const options = withMemory(1);
    const harness = new MachineHarness(options);
    harness.run(...raiseVersionArgs(21));
    harness.run(...fillList('q', 1, 12_000, 'RPUSH', 1000));
    await pageOut(harness.machine);
    assert(options.memory.cold.total('coldBytes') > 11_000_000);
    recordLimits.steps = 1_000_000;
    assert.equal(harness.run('LREM', 'q', '0', 'x'), 0);
    harness.raiseVersion();
    assert.match(String(harness.run('LREM', 'q', '0', 'x')), /more time or memory/);
    harness.machine.close();
    const file = new Sqlite(`${harness.directory}/live.db`);
    assert.equal(file.prepare('SELECT count(*) FROM cold_ranges').pluck().get(), 0);
    file.close();
  });
});
