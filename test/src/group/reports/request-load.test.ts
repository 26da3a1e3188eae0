import assert from 'node:assert/strict';
import { okReply } from '../../../../resp/internal.js';
import { keySlot } from '../../../../sqlite-sm/internal.js';
import { chargeCalls } from '../../../../src/group/reports/request-load.js';
import { SlotLoad } from '../../../../src/statistics/index.js';

const callOf = (line: string) => ({ db: 0, args: line.split(' ').map((it) => Buffer.from(it)) });
const slotOf = (key: string) => keySlot(Buffer.from(key));
const once = { weight: 1, microseconds: 8, reply: okReply };

describe('The load of slots', () => {
  it('is estimated from a small sample, and has every slow command', () => {
    const load = new SlotLoad();
    const [hot, warm, slow] = ['GET a', 'GET b', 'GET c'].map(callOf);
    let picks = 0;
    for (let at = 1; at <= 1_000_000; at++) {
      const call = at % 100_000 === 0 ? slow : at % 5 === 0 ? warm : hot;
      const microseconds = call === slow ? 900 : 1;
      const weight = load.pick(microseconds);
      if (weight === 0) continue;
      picks += 1;
      chargeCalls(load, [call!], { ...once, weight, microseconds });
      if (call === slow) load.endPeriod();
    }
    const { reads, cpuUsec } = load.counters;
    assert(picks < 20_000, `${picks} picks`);
    assert(Math.abs(reads[slotOf('a')]! - 800_000) < 15_000);
    assert(Math.abs(reads[slotOf('b')]! - 200_000) < 15_000);
    assert.equal(cpuUsec[slotOf('c')], 9000);
  });

  it('is divided among commands and keys', () => {
    const load = new SlotLoad();
    chargeCalls(load, ['MSET a 1 b 2', 'GET b', 'DBSIZE', 'GET'].map(callOf), once);
    const { reads, writes, cpuUsec } = load.counters;
    const of = (key: string) => [reads, writes, cpuUsec].map((counts) => counts[slotOf(key)]);
    assert.deepEqual(of('a'), [0, 0.5, 1]);
    assert.deepEqual(of('b'), [1, 0.5, 3]);
  });

  it('is extrapolated for a very large transaction', () => {
    const load = new SlotLoad();
    chargeCalls(load, new Array(20_000).fill(callOf('SET a 1')), once);
    assert.equal(Math.round(load.counters.writes[slotOf('a')]!), 20_000);
  });
});
