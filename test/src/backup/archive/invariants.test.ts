import assert from 'node:assert/strict';
import {
  assertContinues,
  assertSound,
  assertUnreferenced,
} from '../../../../src/backup/archive/invariants.js';
import { type Manifest, newChain, newManifest } from '../../../../src/backup/archive/manifest.js';

describe('The invariants of a manifest', () => {
  const logOf = (firstIndex: number, lastIndex: number) => {
    return {
      name: `log-${lastIndex}`,
      storedBytes: 1,
      firstIndex,
      lastIndex,
      firstStamp: 1,
      byteLength: 1,
    };
  };

  function manifestWith(change: (manifest: Manifest) => unknown = () => {}): Manifest {
    const manifest = newManifest('id', 1);
    const last = { index: 9, term: 1, stamp: 5 };
    manifest.groups.push({ ...newChain(1, 1), logs: [logOf(1, 4), logOf(5, 9)], last });
    manifest.checkpoint = { ms: 5, indexes: { 1: 9 } };
    change(manifest);
    return manifest;
  }

  it('refuse one from which a restore would fail', () => {
    assertSound(manifestWith());
    const faults: [RegExp, (manifest: Manifest) => unknown][] = [
      [/one chain/, ({ groups }) => groups.push(groups[0]!)],
      [/no base/, ({ groups }) => groups[0]!.bases.pop()],
      [/overlap/, ({ groups }) => groups[0]!.logs.push(logOf(9, 9))],
      [/beyond its last/, ({ groups }) => groups[0]!.logs.push(logOf(10, 12))],
      [/not archived/, (it) => Object.assign(it, { checkpoint: { ms: 6, indexes: { 1: 10 } } })],
      [/no chain/, ({ gaps }) => gaps.push({ group: 2, reason: 'start', fromMs: 0, index: 1 })],
    ];
    for (const [message, change] of faults) {
      assert.throws(() => assertSound(manifestWith(change)), message);
    }
  });

  it('refuse a successor that lacks a group, unless that was removed', () => {
    const next = (more: Partial<Manifest>) => ({ ...manifestWith(), sequence: 1, ...more });
    assertContinues(next({}), manifestWith());
    assertContinues(next({ groups: [], removedGroups: [1] }), manifestWith());
    assert.throws(() => assertContinues(next({ groups: [] }), manifestWith()), /lost entries/);
    assert.throws(() => assertContinues(next({ sequence: 0 }), manifestWith()), /higher number/);
  });

  it('refuse the deletion of an object that it names', () => {
    assertUnreferenced(['log-3'], manifestWith());
    assert.throws(() => assertUnreferenced(['log-3', 'log-4'], manifestWith()), /needs "log-4"/);
  });
});
