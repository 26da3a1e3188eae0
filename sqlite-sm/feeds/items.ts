// The items of an outbox: lists of texts as netstrings, as in the entries of a stream.
//
// There are three kinds:
//
//   event set key a type string op create time 17…
//     Becomes an entry of the stream. The delivery puts the field `seq` in front.
//   after SOURCE NUMBER time 17…
//     The later items wait until the stream has received item NUMBER of the group named SOURCE.
//   scanned [[0,99]] time 17…
//     The initial scan has reported all existing keys of these slots.

import { Buffer } from 'node:buffer';
import type { SlotRange } from '../base/slot-ranges.js';
import type { Feed, FeedCatalog } from '../keyspace/group-state/feed-catalog.js';
import { feedLimits } from './limits.js';

const digitZero = 0x30;
const digitNine = 0x39;
const colon = 0x3a;
const comma = 0x2c;

export function packItem(texts: readonly string[]): string {
  // Unlike concatenation, `join` gives a flat string, which does not keep its parts in memory.
  return texts.map(netstring).join('');
}

export function netstring(text: string): string {
  return `${text.length}:${text},`;
}

/** Throws if the bytes are not netstrings. Unlike `unpackTexts`, it terminates for any input. */
export function unpackItem(bytes: Buffer): Buffer[] {
  const texts: Buffer[] = [];
  for (let at = 0; at < bytes.length;) {
    let length = 0;
    while (bytes[at]! >= digitZero && bytes[at]! <= digitNine) {
      length = 10 * length + bytes[at]! - digitZero;
      at++;
    }
    const end = at + 1 + length;
    if (bytes[at] !== colon || bytes[end] !== comma) throw new Error('A feed item is malformed');
    texts.push(bytes.subarray(at + 1, end));
    at = end + 1;
  }
  return texts;
}

export function timeOfItem(item: string): number {
  const parts = unpackItem(Buffer.from(item, 'latin1'));
  // Values can be long, and the first 20 bytes are enough for a time.
  const texts = parts.map((part) => part.toString('latin1', 0, 20));
  if (texts[0] === 'after') return Number(texts[4]);
  // The other kinds are pairs of name and value. A value, such as a key, may also be "time".
  const nameAt = texts.findIndex((text, at) => at % 2 === 0 && text === 'time');
  return Number(texts[nameAt + 1]);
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

/**
 * To be called before each event. If it returns false, the event is lost. Once the outbox has been
 * full, that goes for all events until `endOverflow`.
 */
export function takesEvent(catalog: FeedCatalog, feed: Feed): boolean {
  feed.isOverflowing ||= isFilled(catalog, feed, 1);
  return !feed.isOverflowing;
}

/**
 * Appends the gap for the lost events. It comes after the last lost change, not in place of the
 * first. Otherwise a reader that copies the keys when it sees the gap could miss later losses.
 */
export function endOverflow(feed: Feed, timeMs: number): void {
  if (feed.isOverflowing) feed.outbox.append(gapItem('overflow', timeMs));
  feed.isOverflowing = false;
}
