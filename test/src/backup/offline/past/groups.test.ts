// What is taken of several groups, and what is not.

import assert from 'node:assert/strict';
import {
  checkTime,
  checkWhole,
  furthestOfEach,
  leftOut,
} from '../../../../../src/backup/offline/past/groups.js';
import type { OpenSource } from '../../../../../src/backup/offline/source.js';

const noon = Date.parse('2026-03-01T12:00:00Z');

/** A source whose entry `index` is of that many seconds after noon. */
function sourceWith({ snapshot, log }: { snapshot?: number; log?: [number, number] }): OpenSource {
  const stampOf = (index: number): number => noon + index * 1000;
  const [baseIndex, lastIndex] = log ?? [];
  return {
    group: 1,
    title: 'server 1',
    close() {},
    snapshots:
      snapshot === undefined
        ? []
        : [{ manifest: { index: snapshot, term: 1, stamp: stampOf(snapshot) } }],
    log: log && {
      baseIndex,
      lastIndex,
      termAt: () => 1,
      *entries(from: number) {
        for (let index = from; index <= lastIndex!; index += 1) yield { stamp: stampOf(index) };
      },
    },
  } as unknown as OpenSource;
}

/** As several replicas of a group may have it: each entry is one term. */
function replicaWith(
  title: string,
  terms: readonly number[],
  snapshot?: { readonly index: number; readonly term: number },
): OpenSource {
  return {
    group: 1,
    title,
    close() {},
    snapshots: snapshot === undefined ? [] : [{ manifest: snapshot }],
    log: { baseIndex: 0, lastIndex: terms.length, termAt: (index: number) => terms[index - 1] },
  } as unknown as OpenSource;
}

describe('The replica of a group that counts', () => {
  const furthest = (...sources: OpenSource[]): string[] => {
    const orders = [sources, sources.toReversed()].map((order) => {
      return furthestOfEach(order).map(({ title }) => title);
    });
    assert.deepEqual(orders[0], orders[1]);
    return orders[0]!;
  };

  it('has the newest term, even with a shorter log, and then the longer log', () => {
    const refused = replicaWith('refused', [1, 1, 1, 1, 1]);
    const acknowledged = replicaWith('acknowledged', [1, 1, 2]);
    assert.deepEqual(furthest(refused, acknowledged), ['acknowledged']);
    const longer = replicaWith('longer', [1, 1, 2, 2]);
    assert.deepEqual(furthest(refused, longer, acknowledged), ['longer']);
    const other = { ...replicaWith('of group 2', [1]), group: 2 };
    assert.deepEqual(furthest(refused, other, longer), ['longer', 'of group 2']);
  });

  it('does not get further by entries that its own snapshot has overruled', () => {
    const installing = replicaWith('installing', [1, 2, 2, 2], { index: 2, term: 3 });
    const ahead = replicaWith('ahead', [1, 3, 3]);
    assert.deepEqual(furthest(installing, ahead), ['ahead']);
    const behind = replicaWith('behind', [1, 2, 2, 2, 2]);
    assert.deepEqual(furthest(installing, behind), ['installing']);
  });
});

describe('A moment of several groups', () => {
  it('is none after the last entry of all', () => {
    const sources = [
      sourceWith({ log: [0, 5] }),
      sourceWith({ snapshot: 9, log: [3, 7] }),
      sourceWith({ snapshot: 2 }),
    ];
    for (const ms of [noon, noon + 8000, noon + 9000]) checkTime(sources, { kind: 'time', ms });
    checkTime(sources, { kind: 'all' });
    assert.throws(
      () => checkTime(sources, { kind: 'time', ms: noon + 9001 }),
      /Cannot go to 2026-03-01T12:00:09\.001Z: the data ends at 2026-03-01T12:00:09\.000Z/,
    );
  });

  it('says what came later', () => {
    const source = sourceWith({ snapshot: 3, log: [2, 7] });
    assert.equal(leftOut(source, 7), '');
    assert.equal(leftOut(source, 6), '; left out: 1 later entry, from 2026-03-01T12:00:07.000Z on');
    assert.equal(
      leftOut(source, 4),
      '; left out: 3 later entries, from 2026-03-01T12:00:05.000Z on',
    );
    assert.equal(leftOut(sourceWith({ snapshot: 3 }), 3), '');
  });

  it('is none before all groups have their slots', () => {
    const owning = (...slots: [number, number][]) => ({
      title: 'server 1',
      files: '',
      at: { index: 2, term: 1, stamp: noon, slots },
    });
    const bound = { kind: 'time', ms: noon } as const;
    checkWhole([owning([0, 8000]), owning([8001, 16383])], bound);
    // One that was added later, and has none.
    checkWhole([owning([0, 16383]), owning()], bound);
    assert.throws(
      () => checkWhole([owning([0, 8000]), owning()], bound),
      /^DirectoryError: Cannot go back that far: at index 2, of 2026-03-01T12:00:00\.000Z, group 2 had /,
    );
    const moved = owning([0, 8000]);
    Object.assign(moved.at, { moves: { incoming: [], outgoing: [], counter: 1 } });
    assert.throws(
      () => checkWhole([moved], { kind: 'all' }),
      ({ message }: Error) => /lack 8001-16383/.test(message) && !/moving|--until/.test(message),
    );
    // A part is missing, whenever it was.
    assert.throws(() => checkWhole([owning([0, 8000])], bound), /have 8001 of 16384 slots/);
    assert.throws(
      () => checkWhole([owning([0, 8000]), owning()], { kind: 'all' }),
      /have 8001 of 16384 slots/,
    );
  });
});
