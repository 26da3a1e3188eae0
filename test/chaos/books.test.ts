import assert from 'node:assert/strict';
import { faultOfBalances, faultsOfBooks } from './books.js';

describe('The books of chaos', () => {
  it('accept money that has moved, and find half a transfer and a lost account', () => {
    assert.equal(faultOfBalances(['-5', '2005', '1000']), undefined);
    assert.match(faultOfBalances(['995', '1000', '1000'])!, /the sum is 2995, not 3000/);
    assert.match(faultOfBalances([null, '2000', '1000'])!, /no number/);
  });

  it('find a transfer that is lost or doubled as a whole, and allow for uncertain ones', () => {
    const tally = { countKey: 'n', acknowledged: 3, uncertain: 1 };
    const faults = (n: number, a = '990'): string[] =>
      faultsOfBooks(new Map(Object.entries({ a, b: '1010', n: String(n) })), ['a', 'b'], [tally]);
    assert.deepEqual(
      [2, 3, 4, 5].map((count) => faults(count).length),
      [1, 0, 0, 1],
    );
    assert.match(faults(3, '1000').join(), /the sum is 2010/);
  });
});
