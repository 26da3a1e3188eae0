import assert from 'node:assert/strict';
import { HotKeys, hottestOf } from '../../../src/statistics/hot-keys.js';

/** Seconds `from` to `to`, with `perSecond` commands in each. */
function use(
  keys: HotKeys,
  from: number,
  to: number,
  perSecond: number,
  name: (at: number) => string,
) {
  for (let second = from; second < to; second++) {
    for (let at = 0; at < perSecond; at++)
      keys.see(0, [Buffer.from(name(second * perSecond + at))]);
    keys.endPeriod((second + 1) * 1000);
  }
}

describe('HotKeys', () => {
  it('finds the key with a tenth of the uses among ever new ones', () => {
    const keys = new HotKeys(0);
    use(keys, 0, 8, 20_000, (at) => (at % 10 === 0 ? 'hot' : `cold:${at}`));
    const [first, second] = hottestOf([keys.uses(8000)]);
    assert.equal(first!.name, 'hot');
    assert(Math.abs(first!.share - 0.1) < 0.03, `${first!.share}`);
    assert(Math.abs(first!.perSecond - 2000) < 600, `${first!.perSecond}`);
    assert((second?.share ?? 0) < 0.01);
  });

  it('forgets a key ten seconds after its last use', () => {
    const keys = new HotKeys(0);
    use(keys, 0, 3, 100, () => 'once');
    use(keys, 3, 13, 0, () => '');
    assert.deepEqual(keys.uses(13_000), { perSecond: 0, keys: [] });
  });

  it('tells databases apart, cuts long names, and ignores commands without keys', () => {
    const keys = new HotKeys(0);
    keys.see(0, []);
    keys.see(3, [Buffer.from('a b')]);
    keys.see(4, [Buffer.from('a b')]);
    keys.see(0, [Buffer.alloc(60_000, 'x')]);
    assert.deepEqual(keys.uses(1000), {
      perSecond: 3,
      keys: [
        { database: 3, name: 'a b', perSecond: 1 },
        { database: 4, name: 'a b', perSecond: 1 },
        { database: 0, name: `${'x'.repeat(200)}…`, perSecond: 1 },
      ],
    });
  });

  it('adds up the uses of a key at several ports', () => {
    const key = (name: string, perSecond: number) => ({ database: 0, name, perSecond });
    const ports = [
      { perSecond: 60, keys: [key('a', 30), key('b', 20)] },
      { perSecond: 40, keys: [key('b', 20)] },
    ];
    assert.deepEqual(hottestOf(ports), [
      { ...key('b', 40), share: 0.4 },
      { ...key('a', 30), share: 0.3 },
    ]);
  });
});
