import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { Budget, recordLimits } from '../../../sqlite-sm/base/budget.js';
import { raiseVersionArgs } from '../../../sqlite-sm/index.js';
import { segmentLimits } from '../../../sqlite-sm/keyspace/containers/segment-cache.js';
import { MachineHarness } from '../machine-fixture.js';
import { ColdMachine } from './fetch-fixture.js';
import { useShortSegments } from './stream-fixture.js';

type Runner = Pick<ColdMachine, 'run'>;

const loop = (runner: Runner, count: number, body: string) =>
  runner.run('EVAL', `for i = 1, ${count} do ${body} end`, '1', 's');

describe('The price of reading a long stream', () => {
  const { steps } = recordLimits;
  useShortSegments();
  afterEach(() => {
    recordLimits.steps = steps;
    mock.restoreAll();
  });

  it('ends a script that keeps jumping, from apply version 18 on [slow]', () => {
    const harness = new MachineHarness();
    harness.run(...raiseVersionArgs(17));
    for (let id = 1; id <= 600; id++) harness.run('XADD', 's', `${id}`, 'f', Buffer.alloc(65_000));
    harness.run('XGROUP', 'CREATE', 's', 'g', '0');
    recordLimits.steps = 100_000_000;
    const calls = [
      `'XRANGE', 's', id .. '-1', id .. '-2'`,
      `'XDEL', 's', id .. '-1'`,
      `'XCLAIM', 's', 'g', 'c', 0, id, 'FORCE', 'JUSTID'`,
    ];
    const jump = (call: string, among: number) =>
      loop(harness, 3000, `local id = 1 + i * 7 % ${among} redis.call(${call})`);
    for (const call of calls) assert.equal(jump(call, 600), null);
    harness.raiseVersion();
    for (const call of calls) {
      assert.match(String(jump(call, 600)), /^-ERR .*(?:more time|steps)/);
      assert.equal(jump(call, 400), null);
    }
    // Enough for 300 blocks in order, but not with 150 jumps among them.
    recordLimits.steps = 16_000_000;
    const walk = (stride: number) =>
      loop(harness, 150, `local id = i * ${stride} redis.call(${calls[0]})`);
    assert.equal(walk(1), null);
    assert.match(String(walk(4)), /more time/);
    const trim = (count: number) => loop(harness, count, `redis.call('XTRIM', 's', 'MINID', i)`);
    recordLimits.steps = 6_000_000;
    assert.match(String(trim(250)), /more time/);
    assert.equal(trim(50), null);
    harness.machine.close();
  });

  it('is the same on a replica that has to repeat a command', () => {
    const charges = [0, 1].map((failures) => {
      const harness = new MachineHarness({ onCommandFailure: () => {} });
      harness.raiseVersion();
      loop(harness, 600, `redis.call('XADD', 's', i, 'f', string.rep('x', 1000))`);
      let count = 0;
      mock.method(Budget.prototype, 'spendFor', (price: string) => {
        if (price !== 'streamBlock' || ++count !== 5 || failures-- === 0) return;
        count = 0;
        throw new Error('only on this replica');
      });
      assert.equal((harness.run('XRANGE', 's', '-', '+') as unknown[]).length, 600);
      mock.restoreAll();
      harness.machine.close();
      return count;
    });
    assert(charges[0]! > 5);
    assert.equal(charges[1], charges[0]);
  });

  it('does not depend on its segments, nor on which are cold [slow]', () => {
    const spendFor = mock.method(Budget.prototype, 'spendFor');
    const counts = [2048, 30_000, 65_536].map((pageBytes) => {
      segmentLimits.pageBytes = pageBytes;
      const cold = new ColdMachine();
      loop(cold, 1500, `redis.call('XADD', 's', i, 'f', string.rep('x', i * i % 5003))`);
      if (pageBytes < 65_536) cold.evict();
      const blocks = Array.from({ length: 40 }, (_, round) => {
        spendFor.mock.resetCalls();
        loop(
          cold,
          12,
          `local id = (i + ${12 * round}) * 577 % 1500
          redis.call('XDEL', 's', id) redis.call('XRANGE', 's', id, '+', 'COUNT', 9)
          redis.call('XTRIM', 's', 'MINID', i + ${12 * round})
          if i == 12 and ${round % 3 === 0} then error('undone') end`,
        );
        return spendFor.mock.calls.filter((call) => call.arguments[0] === 'streamBlock').length;
      });
      cold.close();
      return blocks;
    });
    assert(counts[0]!.every((count) => count > 0));
    assert.deepEqual(counts, [counts[0], counts[0], counts[0]]);
  });
});
