// The items of an outbox: lists of texts as netstrings, as in the entries of a stream.
//
//   event set key a type string op create time 17…    becomes an entry, behind its `seq`
//   after SOURCE NUMBER time 17…      later items wait until the stream has that item
//   scanned [[0,99]] time 17…         all existing keys of these slots have been sent

import { Buffer } from 'node:buffer';
import type { SlotRange } from '../base/slot-ranges.js';
import type { Feed, FeedCatalog } from '../keyspace/group-state/feed-catalog.js';
import { feedLimits } from './limits.js';

export function packItem(texts: readonly string[]): string {
  // Unlike concatenation, `join` gives a flat string, which does not keep its parts in memory.
  return texts.map(netstring).join('');
}

export function netstring(text: string): string {
  return `${text.length}:${text},`;
}

/** Unlike `unpackTexts`, it ends whatever the bytes are. Throws if they are no netstrings. */
export function unpackItem(bytes: Buffer): Buffer[] {
  const texts: Buffer[] = [];
  for (let at = 0; at < bytes.length;) {
    let length = 0;
    for (; bytes[at]! >= 0x30 && bytes[at]! <= 0x39; at++) length = 10 * length + bytes[at]! - 0x30;
    const end = at + 1 + length;
    if (bytes[at] !== 0x3a || bytes[end] !== 0x2c) throw new Error('A feed item is malformed');
    texts.push(bytes.subarray(at + 1, end));
    at = end + 1;
  }
  return texts;
}

export function timeOfItem(item: string): number {
  const texts = unpackItem(Buffer.from(item, 'latin1')).map((text) =>
    text.toString('latin1', 0, 20),
  );
  const at =
    texts[0] === 'after' ? 3 : texts.findIndex((text, i) => i % 2 === 0 && text === 'time');
  return Number(texts[at + 1]);
}

export function gapItem(reason: string, timeMs: number): string {
  return packItem(['event', 'gap', 'reason', reason, 'time', `${timeMs}`]);
}

export function flushItem(slots: readonly SlotRange[], timeMs: number): string {
  const ranges = slots.map(([first, last]) => `${first}-${last}`).join();
  return packItem(['event', 'flush', 'slots', ranges, 'time', `${timeMs}`]);
}

export function afterItem(source: string, number: number, timeMs: number): string {
  return packItem(['after', source, `${number}`, 'time', `${timeMs}`]);
}

export function scannedItem(slots: readonly SlotRange[], timeMs: number): string {
  return packItem(['scanned', JSON.stringify(slots), 'time', `${timeMs}`]);
}

/** A feed gets half of what the others leave, so stuck feeds never take the space of all others. */
export function outboxLimit({ all }: FeedCatalog, feed: Feed): number {
  const { outboxBytes, outboxBytesMin, allOutboxBytes } = feedLimits;
  let leftBytes = allOutboxBytes;
  for (const other of all) if (other !== feed) leftBytes -= other.outbox.byteLength;
  return Math.min(outboxBytes, Math.max(outboxBytesMin, leftBytes / 2));
}

/** Whether the outbox has reached this share of its limit. */
export function isFilled(catalog: FeedCatalog, feed: Feed, share: number): boolean {
  const { byteLength } = feed.outbox;
  if (byteLength < share * feedLimits.outboxBytesMin) return false;
  return byteLength >= share * outboxLimit(catalog, feed);
}

/** Asked before each event. If it returns false, the event is lost. */
export function takesEvent(catalog: FeedCatalog, feed: Feed): boolean {
  feed.isOverflowing ||= isFilled(catalog, feed, 1);
  return !feed.isOverflowing;
}

/** The gap follows the last lost change, so a reader that copies the keys then misses nothing. */
export function endOverflow(feed: Feed, timeMs: number): void {
  if (feed.isOverflowing) feed.outbox.append(gapItem('overflow', timeMs));
  feed.isOverflowing = false;
}
