// Small collections beyond the memory for values. `types/contract.test.ts` has random commands.

import assert from 'node:assert/strict';
import { mock } from 'node:test';
import type { ElementRange } from '../../sqlite-sm/base/cold-data.js';
import { type MemoryBudget, SqliteDisk } from '../../sqlite-sm/index.js';
import { packElements, unpackElements } from '../../sqlite-sm/storage/disk/element-pack.js';
import { MachineHarness, removeDirectories } from './machine-fixture.js';
import { pageOut, withMemory } from './restless-machine.js';

const longValue = (i: number): string => `${i}.`.padEnd(800, 'x');

describe('Small collections beyond the memory for values', () => {
  let budget: MemoryBudget;
  let harness: MachineHarness;

  function open(limitBytes: number): void {
    const options = withMemory(limitBytes);
    budget = options.memory;
    harness = new MachineHarness(options);
    harness.raiseVersion();
  }

  afterEach(() => {
    mock.restoreAll();
    harness.machine.close();
    removeDirectories();
  });

  it('need no memory, also during a start, and still count as data [slow]', async () => {
    const count = 5000;
    open(1024 * 1024);
    for (let i = 0; i < count; i++) harness.run('HSET', `h${i}`, 'a', longValue(i), 'b', `${i}`);
    await pageOut(harness.machine);
    assert(!budget.isExhausted && !budget.isFull, `${budget.usedBytes} bytes in memory`);
    assert(budget.dataBytes > count * 800);
    const digest = harness.machine.digest();
    harness.reopen({ memory: budget });
    // One slice of rows is loaded before the memory is counted again.
    assert(budget.usedBytes < 3 * 1024 * 1024, `${budget.usedBytes} bytes after a start`);
    assert.equal(harness.machine.digest(), digest);
    assert.deepEqual(harness.run('HMGET', 'h4321', 'a', 'b'), [longValue(4321), '4321']);
  });

  it('are not read by the scrubber, which has nothing to compare them with', async () => {
    open(1);
    harness.run('HSET', 'h', 'a', longValue(1));
    await pageOut(harness.machine);
    const reads = mock.method(SqliteDisk.prototype, 'readRange');
    const sums = mock.method(SqliteDisk.prototype, 'sumRows');
    harness.machine.scrub(() => assert.fail('a difference'));
    assert.deepEqual([reads.mock.callCount(), sums.mock.callCount()], [0, 1]);
  });

  it('are read once by a script that has changed something', async () => {
    open(1);
    harness.run('HSET', 'h', 'a', longValue(1));
    await pageOut(harness.machine);
    const reads = mock.method(SqliteDisk.prototype, 'readRange');
    const script = `redis.call('SET', 's', '1') redis.call('PEXPIRE', 'h', 100000)
      for i = 1, 100 do redis.call('HLEN', 'h') end return redis.call('HGET', 'h', 'a')`;
    assert.equal(harness.run('EVAL', script, '0'), longValue(1));
    assert.equal(reads.mock.callCount(), 1);
  });

  it('come back packed when an early element has grown beyond the limit for that', async () => {
    open(1);
    harness.run('HSET', 'h', 'a', '', 'b', '', 'c', '3');
    harness.run('HSET', 'h', 'a', 'x'.repeat(100_000));
    await pageOut(harness.machine);
    const reads = mock.method(SqliteDisk.prototype, 'readRange');
    assert.deepEqual(harness.run('HMGET', 'h', 'b', 'c'), ['', '3']);
    assert.equal(harness.run('HSTRLEN', 'h', 'a'), 100_000);
    assert.equal(reads.mock.callCount(), 1);
  });

  it('are not answered in part when live.db has lost an element', async () => {
    open(1);
    harness.run('SADD', 's', longValue(1), longValue(2));
    await pageOut(harness.machine);
    const { readRange } = SqliteDisk.prototype;
    mock.method(
      SqliteDisk.prototype,
      'readRange',
      function (this: SqliteDisk, range: ElementRange) {
        return packElements(unpackElements(readRange.call(this, range)).slice(1));
      },
    );
    assert.throws(() => harness.run('SCARD', 's'), /has other elements/);
  });
});
