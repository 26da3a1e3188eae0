import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { recordLimits } from '../../../sqlite-sm/base/budget.js';
import { isDamage, MemoryBudget, type StateSample } from '../../../sqlite-sm/index.js';
import { segmentLimits } from '../../../sqlite-sm/keyspace/containers/segment-cache.js';
import { Sqlite } from '../../../sqlite-sm/storage/driver.js';
import { Stream } from '../../../sqlite-sm/types/stream/stream.js';
import { encodeBatch, encodeTransactionRecord, openMachine } from '../machine-fixture.js';
import { ColdMachine } from './fetch-fixture.js';
import { fill, readFetching, useShortSegments } from './stream-fixture.js';

const length = 3000;
const entryOf = (id: number) => [`${id}-0`, ['f', `${id}${'.'.repeat(90)}`]];

describe('A cold stream [slow]', () => {
  const { bytes } = recordLimits;
  let cold: ColdMachine;
  const run = (text: string) => cold.run(...text.split(' '));
  const read = (text: string, advance = () => cold.step()) =>
    readFetching(cold.machine, text.split(' '), cold.nowMs, advance);

  afterEach(() => {
    recordLimits.bytes = bytes;
    mock.restoreAll();
    cold.close();
  });
  useShortSegments();
  beforeEach(() => {
    cold = new ColdMachine();
    cold.run(...fill('s', 1, length));
    run('XGROUP CREATE s g 1000');
    run('XREADGROUP GROUP g c COUNT 50 STREAMS s >');
    cold.evict();
  });

  function fetchFor(payload: Buffer): void {
    const release = cold.machine.cold.fetch(cold.machine.coldForecast.ofRecords(payload), () =>
      release(),
    );
  }

  it('needs little memory, also while its key is always changed', () => {
    const { memory } = cold;
    for (let id = length; id < 2 * length; id += 100) {
      cold.machine.save();
      cold.run(...fill('s', id + 1, id + 100));
      cold.stepped.pass(1);
    }
    assert(
      memory.neededBytes < memory.dataBytes / 4,
      `${memory.neededBytes} of ${memory.dataBytes}`,
    );
    assert(memory.cold.total('coldBytes') > 2 * length * 100);
    assert.equal(cold.blockingReads, 0);
  });

  it('is not read by commands that need no entries, nor by the scrubber', () => {
    cold.machine.audit.scrub(() => assert.fail('a difference'));
    cold.stepped.deliverAll();
    const commands =
      'XLEN s,XADD s * f v,XINFO GROUPS s,XACK s g 1001 1002,XPENDING s g,XGROUP DESTROY s g,COPY s t,RENAME t u,MOVE u 1,EXPIRE s 100,COPY s t,XTRIM t MAXLEN 0,DEL s';
    for (const command of commands.split(',')) {
      assert.doesNotMatch(String(run(command)), /^-/);
      assert.equal(cold.blockingReads, 0, command);
    }
  });

  it('is read only at the end of a trim', () => {
    assert.equal(run('XTRIM s MINID 2500'), 2499);
    assert.equal(cold.blockingReads, 1);
  });

  for (const command of [
    'XREADGROUP GROUP g c COUNT 100 BLOCK 0 STREAMS s >',
    'XREADGROUP GROUP g c STREAMS s 0',
    'XREADGROUP GROUP g d CLAIM 0 COUNT 30 STREAMS s >',
    'XDEL s 5 700 2000',
    'XDELEX s DELREF IDS 2 5 700',
    'XACKDEL s g IDS 1 1010',
    'XCLAIM s g d 0 1001 1049',
    'XAUTOCLAIM s g d 0 0 COUNT 40',
    'XTRIM s MAXLEN 1000',
    'XTRIM s MINID ~ 1990',
    'XTRIM s MAXLEN 2500 ACKED',
    'XADD s MAXLEN 1000 * f v',
    'XRANGE s 500 2500 COUNT 100',
    'XREVRANGE s 2500 500 COUNT 100',
    'XREAD COUNT 100 STREAMS s 500',
    'XINFO STREAM s',
    'DUMP s',
  ]) {
    it(`is fetched ahead of ${command}`, () => {
      const payload = encodeTransactionRecord([encodeBatch([command.split(' ')])]);
      fetchFor(payload);
      cold.deliver();
      cold.machine.apply(cold.entry(payload));
      assert.deepEqual([cold.memory.cold.reads > 0, cold.blockingReads], [true, 0]);
    });
  }

  it('is fetched for all consumers of one entry of the log', () => {
    run('XGROUP SETID s g 0');
    const payload = encodeBatch(
      Array(30).fill('XREADGROUP GROUP g c COUNT 100 NOACK STREAMS s >'.split(' ')),
    );
    fetchFor(payload);
    cold.deliver();
    cold.machine.apply(cold.entry(payload));
    assert.equal(cold.blockingReads, 0);
  });

  it('is read ahead for a client that reads in order, and at once for a long reply', () => {
    let fetches = 0;
    for (let id = 1; id <= 1000; id++) {
      const result = read(`XRANGE s ${id} + COUNT 1`);
      assert.deepEqual(result.reply, [entryOf(id)]);
      fetches += result.fetches;
    }
    assert(fetches < 12, `${fetches} fetches`);
    for (const command of ['XRANGE s - +', 'DUMP s']) {
      cold.evict();
      assert.equal(read(command).fetches, 1);
    }
  });

  /** As a server does, it fetches what it predicts. Returns whether it had to wait. */
  function readPage(first: number): boolean {
    const command = `XRANGE s ${first} + COUNT 50`;
    const needed = cold.machine.coldForecast.ofRecords(encodeBatch([command.split(' ')]));
    let isDone = needed.length === 0;
    const release = isDone ? undefined : cold.machine.cold.fetch(needed, () => (isDone = true));
    while (!isDone) {
      cold.step();
      cold.machine.cold.fetches.goOn();
    }
    assert.deepEqual(
      read(command).reply,
      Array.from({ length: 50 }, (_, at) => entryOf(first + at)),
    );
    release?.();
    return needed.length > 0;
  }

  it('is fetched between the reads of a scan, and evicted behind it', () => {
    let waits = 0;
    for (let first = 1; first < length; first += 50) {
      waits += Number(readPage(first));
      cold.deliver();
    }
    assert(waits <= 2, `${waits} waits`);
    assert(readPage(length / 2));
  });

  it('is read only once by a scan that is faster than the disk', () => {
    cold.memory.limitBytes = Infinity;
    for (let first = 1; first < length; first += 50) readPage(first);
    cold.deliver();
    const counts = cold.memory.cold;
    assert(counts.total('readBytes') < 140 * length, `${counts.total('readBytes')} bytes`);
    assert(counts.reads < 30, `${counts.reads} reads`);
    assert(!readPage(length / 2));
  });

  it('is not prefetched for scattered reads', () => {
    for (const first of [500, 100, 2000, 1500, 1500]) {
      readPage(first);
      assert.equal(cold.steps.length, 0);
    }
  });

  it('may be trimmed during a prefetch', () => {
    for (const first of [1, 51]) readPage(first);
    assert(cold.steps.length > 0);
    run('XTRIM s MINID 200');
    cold.evict();
    for (const first of [200, 250, 300]) readPage(first);
  });

  it('still leaves memory once the scrubber has found a difference', () => {
    run('SET k v');
    cold.evict();
    new Sqlite(`${cold.directory}/live.db`)
      .exec(`UPDATE key_rows SET version = 0 WHERE type = 1`)
      .close();
    const onDifference = mock.fn();
    cold.machine.audit.scrub(onDifference);
    cold.stepped.pass(200);
    assert.equal(onDifference.mock.callCount(), 1);
    const coldBytes = cold.memory.cold.total('coldBytes');
    read('XRANGE s 1 1000');
    cold.evict();
    assert.equal(cold.memory.cold.total('coldBytes'), coldBytes);
  });

  it('does not fill the memory during a script that reads and changes all of it', () => {
    const { usedBytes } = cold.memory;
    const script = `for i = 1, ${length}, 10 do redis.call('XDEL', 's', i) end return #redis.call('XRANGE', 's', '-', '+')`;
    const entries = run('XRANGE s - +');
    assert.match(String(cold.run('EVAL', `${script} + nil`, '1', 's')), /^-ERR/);
    assert.deepEqual(run('XRANGE s - +'), entries);
    assert.equal(cold.run('EVAL', script, '1', 's'), 0.9 * length);
    assert(
      cold.memory.usedBytes < usedBytes + 80_000,
      `${cold.memory.usedBytes - usedBytes} bytes`,
    );
  });

  it('does not keep what a script has trimmed step by step for its undo', () => {
    const { usedBytes } = cold.memory;
    const script = `for i = 1, ${length}, 10 do redis.call('XTRIM', 's', 'MINID', i) end error('x')`;
    assert.match(String(cold.run('EVAL', script, '1', 's')), /^-ERR/);
    assert(cold.memory.usedBytes < usedBytes + 80_000, `${cold.memory.usedBytes} bytes`);
    assert.deepEqual(
      run('XRANGE s - +'),
      Array.from({ length }, (_, at) => entryOf(at + 1)),
    );
  });

  it('is not read for a reply that is beyond the budget', () => {
    recordLimits.bytes = 100_000;
    for (const command of ['XRANGE s - +', 'DUMP s'])
      assert.match(String(run(command)), /more time or memory/);
    assert(cold.blockingReads <= 2);
  });

  it('has a copy whose source is deleted while its rows are fetched', () => {
    for (const command of ['COPY s t', 'COPY t u', 'XTRIM s MAXLEN 0', 'DEL t']) run(command);
    assert.deepEqual(run('XRANGE u 700 700'), [entryOf(700)]);
    const result = read('XRANGE u 70 70', () => {
      cold.evict();
      cold.step();
    });
    assert.deepEqual(result, { reply: [entryOf(70)], fetches: 2 });
  });

  it('may be deleted during a fetch', () => {
    fetchFor(encodeBatch([['XDEL', 's', '5']]));
    run('DEL s');
    cold.evict();
    cold.deliver();
    cold.stepped.pass(10);
    assert.deepEqual([cold.memory.cold.reads, run('XLEN s')], [1, 0]);
  });

  it('has a digest that begins again when a trim deletes its rows', () => {
    for (const [at, command] of ['debug|digest-value - s', 'debug|digest -'].entries()) {
      const { reply } = read(command, () => {
        run(`XTRIM s MAXLEN ${2000 - 1000 * at}`);
        cold.evict();
        cold.step();
      });
      assert.match(String(reply), /^\+[0-9a-f]{40}$/);
      assert.deepEqual(reply, read(command).reply);
    }
  });

  it('has the samples of a stream in memory, and none if a trim deletes their rows', () => {
    const samples: StateSample[] = [];
    const { audit } = cold.machine;
    const sample = (meanwhile = () => {}): void => {
      audit.takeIdleSample(1);
      meanwhile();
      for (let i = 0; i < 200; i++) {
        cold.deliver();
        cold.stepped.pass(20);
      }
    };
    audit.takeSamples({ isWanted: () => false, onSample: (each) => samples.push(each) });
    sample();
    cold.memory.limitBytes = Infinity;
    read('XRANGE s - +');
    sample();
    cold.memory.limitBytes = 1;
    cold.evict();
    sample(() => {
      run('XTRIM s MAXLEN 0');
      cold.evict();
    });
    assert.deepEqual(samples, [samples[0], samples[0]]);
    assert.equal(run('XLEN s'), 0);
  });

  it('is sampled in parts that do not depend on its segments', () => {
    const [first, second] = [5000, 40_000].map((pageBytes) => {
      segmentLimits.pageBytes = pageBytes;
      cold.close();
      cold = new ColdMachine();
      const script = `for i = 1, 6000 do redis.call('XADD', 's', i, 'f', string.rep('x', 2000)) end`;
      cold.run('EVAL', script, '1', 's');
      cold.evict();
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
      assert(cold.memory.cold.total('readBytes') < 12_000_000);
      return hashes;
    });
    assert.deepEqual(first, second);
    assert.equal(new Set(first).size, 2);
  });

  it('starts from its summaries, also with pending entries among its rows', () => {
    for (let id = length; id < 2 * length; id += 10) {
      cold.run(...fill('s', id + 1, id + 10));
      run('XREADGROUP GROUP g c COUNT 1 STREAMS s >');
    }
    cold.evict();
    cold.evict();
    const loads = mock.method(Stream.prototype, 'load');
    const machine = openMachine(cold.stepped.copy(), { memory: new MemoryBudget(1) });
    const entries = loads.mock.calls.filter((call) => call.arguments[0]!.detail === 0);
    assert(entries.length < 20, `${entries.length} entries`);
    assert.equal(machine.digest(), cold.machine.digest());
    machine.close();
  });

  for (const [damage, change] of Object.entries({
    'a flipped bit in a value': `UPDATE stream_entries SET fields = CAST(replace(fields, '700', '701') AS BLOB)`,
    'a flipped bit in an id': `UPDATE stream_entries SET id = CAST('c700-a1' AS BLOB)`,
    'a flipped bit in a part': 'UPDATE stream_entries SET part = 1',
    'a longer value': 'UPDATE stream_entries SET fields = zeroblob(100000)',
    'a missing row': 'DELETE FROM stream_entries',
  })) {
    it(`reports ${damage} as damage, also after a restart`, () => {
      cold.evict();
      const file = new Sqlite(`${cold.directory}/live.db`);
      assert.equal(file.prepare(`${change} WHERE id = CAST('c700-a0' AS BLOB)`).run().changes, 1);
      file.close();
      const restarted = openMachine(cold.stepped.copy());
      assert.deepEqual(read('XRANGE s 5 5').reply, [entryOf(5)]);
      assert.throws(() => read('XRANGE s 700 700'), isDamage);
      assert.throws(
        () => restarted.apply(cold.entry(encodeBatch([['XDEL', 's', '700']]))),
        isDamage,
      );
      restarted.close();
    });
  }
});
