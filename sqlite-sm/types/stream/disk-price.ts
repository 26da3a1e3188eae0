// Charges a record for the parts of long streams that it reads, as if they were cold.
//
// Other cold data stays in memory until the record ends, but segments do not, so a script could
// read the disk for hours. Replicas have different segments, and different ones in memory. So the
// price is for blocks at fixed offsets among the bytes of the entries.

import type { Budget } from '../../base/budget.js';
import { packedCountMax } from '../../keyspace/containers/packed-elements.js';
import type { StreamPages } from './stream-pages.js';

/** More than packed elements have before their last one. The first block of a stream is free. */
const blockBytes = 64 * 1024;
/** So many blocks are not charged again, because `SegmentCache` keeps pages that are reread. */
const paidBlocksMax = 512;
/** The kernel has not read ahead for a block that follows none of them. */
const jumpFactor = 3;
/** A record's first accesses of few entries are free, which spares usual commands this work. */
const freeAccesses = 16;
const freeEntriesMax = 512;

/** Counts an access of so many entries, also of packed ones. Returns whether to charge it. */
export function countAccess({ left, prices }: Budget, entryCount: number): boolean {
  if (left.steps === Infinity || prices.streamBlock === 0) return false;
  left.streamAccesses = (left.streamAccesses ?? 0) + 1;
  return left.streamAccesses > freeAccesses || entryCount > freeEntriesMax;
}

/** For the entries from one rank up to another, which is excluded. It reads two pages at most. */
export function chargeBlocks(
  budget: Budget,
  collection: number,
  pages: StreamPages,
  [first, end]: readonly [number, number],
): void {
  if (first >= end || end > pages.length) return;
  // Another replica may have these entries packed.
  if (pages.length <= packedCountMax && pages.offsetOf(end - 1) < blockBytes) return;
  const firstBlock = Math.max(1, Math.floor(pages.offsetOf(first) / blockBytes));
  const endOffset = pages.offsetOf(end);
  budget.left.paidBlocks ??= new Set();
  const paid = budget.left.paidBlocks;
  for (let block = firstBlock; block * blockBytes < endOffset; block++) {
    const name = `${collection} ${block}`;
    if (paid.has(name)) continue;
    const isJump = paid.size > 0 && block > 1 && !paid.has(`${collection} ${block - 1}`);
    budget.spendFor('streamBlock', isJump ? jumpFactor : 1);
    if (paid.size === paidBlocksMax) paid.delete(paid.values().next().value!);
    paid.add(name);
  }
}

/** A trim reads the page at which it stops, and moves other entries into the paid blocks. */
export function chargeTrim(budget: Budget, pages: StreamPages, count: number): void {
  if (pages.length <= packedCountMax) return;
  const { left } = budget;
  const trimmedBytes = (left.trimmedBytes ?? 0) + pages.offsetOf(count);
  left.trimmedBytes = trimmedBytes % blockBytes;
  if (trimmedBytes < blockBytes) return;
  left.paidBlocks = undefined;
  budget.spendFor('streamBlock', Math.min(jumpFactor, Math.floor(trimmedBytes / blockBytes)));
}
