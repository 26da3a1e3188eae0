import assert from 'node:assert/strict';
import { SortedEntries } from '../../../sqlite-sm/memory/sorted-entries.js';
import { SeededRandom } from '../machine-fixture.js';

describe('SortedEntries', () => {
  for (const [how, isRising, ranksPerKey] of [
    ['mostly at the end', true, undefined],
    ['anywhere', false, undefined],
    ['anywhere, with sort keys that are often equal', false, 1],
    ['anywhere, with sort keys that are equal over several arrays', false, 4000],
  ] as const) {
    it(`are in order, whatever comes and goes ${how}`, () => {
      const random = new SeededRandom(7);
      const ranks: number[] = [];
      const keyOf = ranksPerKey && ((entry: number) => Math.floor(ranks[entry]! / ranksPerKey));
      const sorted = new SortedEntries((a, b) => ranks[a]! - ranks[b]!, keyOf);
      const present = new Set<number>();
      for (let step = 0; step < 20_000; step++) {
        if (present.size === 0 || random.below(10) < (step < 12_000 ? 8 : 2)) {
          const entry = ranks.length;
          ranks.push((isRising ? step : random.below(10_000)) + entry / 1e6);
          present.add(entry);
          sorted.add(entry);
        } else {
          const entry = random.pick([...present].slice(0, 50));
          present.delete(entry);
          sorted.remove(entry);
        }
        // What is counted for a rank must not outlive a change.
        if (step % 100 === 0 && present.size > 0) {
          const rank = random.below(present.size);
          const entry = sorted.at(rank);
          assert.equal(
            sorted.countBefore((other) => ranks[other]! < ranks[entry]!),
            rank,
          );
          const before = [...present].filter((other) => ranks[other]! < ranks[entry]!);
          assert.equal(before.length, rank);
          assert.equal(sorted.rankOf(entry), rank);
        }
      }
      const expected = [...present].sort((a, b) => ranks[a]! - ranks[b]!);
      assert.deepEqual([...sorted], expected);
      assert.equal(sorted.length, expected.length);
      assert.equal(sorted.first, expected[0]);
      assert.equal(sorted.at(10), expected[10]);
      const middle = ranks[expected[100]!]!;
      const walked: number[] = [];
      sorted.walk(
        (entry) => ranks[entry]! <= middle,
        (entry) => walked.push(entry) < 5,
      );
      assert.deepEqual(walked, expected.slice(101, 106));
      const all: number[] = [];
      sorted.walkFrom(50, (entry) => all.push(entry) < 3000);
      assert.deepEqual(all, expected.slice(50, 3050));
      const back: number[] = [];
      sorted.walkBackFrom(expected.length - 1, (entry) => back.push(entry) > 0);
      assert.deepEqual(back, expected.toReversed());
      const copy = sorted.copy((a, b) => ranks[a]! - ranks[b]!, keyOf);
      const kept = expected.filter((entry) => entry % 3 === 0);
      const marks = Uint8Array.from(ranks, (_, entry) => entry % 3);
      copy.removeMarked(marks, expected.length - kept.length);
      assert.deepEqual([...copy], kept);
      assert.deepEqual([copy.length, copy.at(50)], [kept.length, kept[50]]);
      for (const entry of expected) if (entry % 3 !== 0) copy.add(entry);
      assert.deepEqual([...copy], expected);
      assert.deepEqual([...sorted], expected);
      assert.equal(
        sorted.countBefore(() => true),
        expected.length,
      );
    });
  }

  it('keep their ranks while they shrink and grow, however seldom a rank is read', () => {
    const random = new SeededRandom(11);
    const sorted = new SortedEntries((a, b) => a - b);
    const expected: number[] = [];
    let next = 0;
    for (let step = 0; step < 300; step++) {
      const count = random.below(expected.length + 1);
      const rest = expected.length - count;
      const removed = expected.splice(random.pick([0, rest, random.below(rest + 1)]), count);
      for (const entry of random.pick([removed, removed.toReversed()])) {
        if (random.below(100) === 0) assert.equal(sorted.at(sorted.length - 1), sorted.last);
        sorted.remove(entry);
      }
      for (let left = random.below(3000); left > 0; left--) {
        expected.push(next);
        sorted.add(next++);
      }
      if (expected.length === 0 || random.below(3) === 0) continue;
      const rank = random.below(expected.length);
      assert.equal(sorted.at(rank), expected[rank]);
      assert.equal(
        sorted.countBefore((entry) => entry < expected[rank]!),
        rank,
      );
    }
  });

  it('find equal sort keys, also at the border of two arrays', () => {
    const keyOf = (entry: number) => (entry === 1024 ? 1023 : entry);
    const sorted = new SortedEntries((a, b) => a - b, keyOf);
    for (let entry = 0; entry < 2048; entry++) sorted.add(entry);
    const found = (key: number) => [sorted.hasKey(key, 1), sorted.hasKey(key, 2)];
    assert.deepEqual(found(1023), [true, true]);
    for (const key of [0, 1022, 2047]) assert.deepEqual(found(key), [true, false]);
    for (const key of [-1, 1024, 2048]) assert.deepEqual(found(key), [false, false]);
  });
});
