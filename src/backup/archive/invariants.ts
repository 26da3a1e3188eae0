// What must be true of a manifest before it is saved, and of objects before they are deleted.
//
// A wrong manifest would replace the right ones, and the next check would delete the objects that
// it has forgotten. A failed assertion stops the upload instead, and the archive stays as it is.

import assert from 'node:assert/strict';
import { archivedIndex, type Chain, type Manifest } from './manifest.js';

export function assertSound(manifest: Manifest): void {
  const { groups, gaps, checkpoint } = manifest;
  const numbers = new Set(groups.map(({ group }) => group));
  assert.equal(numbers.size, groups.length, 'A manifest has one chain for each group');
  for (const chain of groups) {
    assertChain(chain);
    assert(
      (checkpoint?.indexes[chain.group] ?? 0) <= chain.last.index,
      `The checkpoint needs entries of group ${chain.group} that are not archived`,
    );
  }
  for (const { group } of gaps) {
    assert(numbers.has(group), `A gap belongs to group ${group}, which has no chain`);
  }
}

function assertChain({ group, bases, logs, previous, last }: Chain): void {
  assert(bases.length > 0, `Group ${group} has no base`);
  let index = previous?.lastIndex ?? 0;
  for (const { firstIndex, lastIndex } of logs) {
    assert(index < firstIndex, `The log objects of group ${group} overlap at entry ${firstIndex}`);
    index = lastIndex;
  }
  assert(index <= last.index, `Group ${group} has log objects beyond its last entry`);
}

/** Replicas have compacted the entries that `saved` has, so its successor must have them too. */
export function assertContinues(next: Manifest, saved: Manifest): void {
  assert(next.sequence > saved.sequence, 'A manifest has a higher number than its predecessor');
  for (const { group, last } of saved.groups) {
    if (next.removedGroups.includes(group)) continue;
    assert(
      archivedIndex(next, group) >= last.index,
      `The manifest has lost entries of group ${group}`,
    );
  }
}

/**
 * It sees only the objects that the manifest names itself, and not those of its pages and bases.
 */
export function assertUnreferenced(names: readonly string[], { groups, users }: Manifest): void {
  const referenced = new Set([users?.name]);
  for (const { bases, logs } of groups) {
    for (const { contents } of bases) referenced.add(contents?.name);
    for (const { name } of logs) referenced.add(name);
  }
  for (const name of names) assert(!referenced.has(name), `The manifest still needs "${name}"`);
}
