import assert from 'node:assert/strict';
import type { EffectMark } from '../../../../sqlite-sm/index.js';
import { Merge, stalledTicksMax } from '../../../../src/migration/export/follow/merge.js';

describe('The merge of effects for a follower', () => {
  let merge: Merge;
  let written: string;
  let index: number;
  const ranges = [
    [0, 9],
    [10, 19],
    [20, 16383],
  ] as const;
  const add = (group: number, ...items: (string | EffectMark)[]) => {
    const lengths = items.map((item) => (typeof item === 'string' ? item.length : item));
    const bytes = Buffer.from(items.filter((item) => typeof item === 'string').join(''));
    merge.add(group, [[++index, ...lengths]], bytes);
  };
  const commit = (lock: number) => ({ kind: 'commit', loan: lock }) as const;
  const decision = (lock: number) =>
    ({
      kind: 'decision',
      commits: [
        [2, lock],
        [3, lock],
      ],
    }) as const;
  const barrier = (slotCount: number) => ({ kind: 'barrier', slotCount }) as const;
  const separate = { kind: 'separate' } as const;
  const move = { number: 7, slots: [[0, 4]] } as const;

  beforeEach(() => {
    written = '';
    index = 5;
    const snapshots = ranges.map((range, at) => ({ group: at + 1, index, at: { slots: [range] } }));
    merge = new Merge(snapshots, (bytes) => {
      written += bytes.includes('MULTI') ? '(' : bytes.includes('EXEC') ? ')' : bytes;
    });
  });

  it('leaves out what the snapshot has', () => {
    merge.add(
      1,
      [
        [5, 1],
        [6, 1],
      ],
      Buffer.from('ab'),
    );
    assert.equal(written, '(b)');
    assert.equal(merge.byteLength, 0);
  });

  it('sends the commits of a decision as one transaction, without other writes', () => {
    add(2, commit(1), 'A');
    add(2, 'c');
    add(1, decision(1));
    add(3, 'b');
    add(3, commit(1), 'B');
    assert.equal(written, '(b)(AB)(c)');
  });

  it('wraps only transactions', () => {
    add(1, separate, 'ab');
    add(1, 'cd');
    add(1, barrier(10), 'F');
    add(2, barrier(10), 'F');
    add(3, separate, 'e');
    add(3, barrier(16364), 'F');
    add(3, separate, 'g');
    assert.equal(written, 'ab(cd)e(F)g');
    assert.equal(merge.byteLength, 0);
  });

  it('keeps the order of a group whose writes lie between two joined transactions', () => {
    add(1, decision(1), decision(2));
    add(2, commit(1), 'A');
    add(2, separate, 'b');
    add(2, commit(2), 'C');
    add(3, separate, 'd');
    add(3, commit(2), 'E');
    add(3, commit(1), 'F');
    assert.equal(written, 'd(AEbCF)');
  });

  it('joins transactions that two groups commit in different orders', () => {
    add(1, decision(1), decision(2));
    for (const [group, lock] of [
      [2, 1],
      [3, 2],
      [3, 1],
      [2, 2],
    ])
      add(group!, commit(lock!), `${lock}`);
    assert.equal(written, '(1212)');
  });

  it('counts a transaction as acknowledged from its decision on', () => {
    add(1, decision(1));
    merge.whenWritten(() => {
      written += '!';
    });
    add(2, commit(1), 'A');
    add(3, commit(1), 'B');
    assert.equal(written, '(AB)!');
  });

  it("sends the source's writes before those of the target of a move", () => {
    add(2, 'x', { kind: 'takeOver', group: 1, ...move }, 'b');
    add(1, 'a');
    add(1, { kind: 'handOver', group: 2, ...move });
    assert.equal(written, '(a)(xb)');
  });

  it('gives up at a move that does not fit the snapshots', () => {
    assert.throws(() => add(3, { kind: 'handOver', group: 2, ...move }), /during the snapshot/);
    assert.throws(() => add(1, { kind: 'handOver', group: 4, ...move }), /group 4 is new/);
  });

  it('sends a flush once, between the writes before and after it in all groups', () => {
    add(1, barrier(10), 'F', 'c');
    add(2, 'a');
    add(2, barrier(10), 'F');
    add(3, 'b', barrier(16364), 'F', 'd');
    assert.equal(written, '(a)(bFdc)');
  });

  it('gives up when only one group is flushed', () => {
    add(1, barrier(10), 'F');
    for (let ticks = 0; ticks < stalledTicksMax; ticks++) merge.tick();
    assert.throws(() => merge.tick(), /group 1 cannot be ordered/);
    assert.equal(written, '');
  });
});
