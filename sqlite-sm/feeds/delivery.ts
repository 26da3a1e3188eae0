// Appends the items of a source to the stream of a feed, in the group that owns the stream's slot.
// A source is a group with an outbox for the feed. Items that the stream has already received are
// dropped, so a source may send each item as often as it has to.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { errorReply, errors, type Reply } from '../../resp/internal.js';
import { slotOf } from '../base/slot.js';
import type { SlotRange } from '../base/slot-ranges.js';
import type { FeedDefinition, Received } from '../keyspace/group-state/feed-catalog.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { type Trimming, trim } from '../types/stream/commands/trimming.js';
import { type Stream, streamType } from '../types/stream/stream.js';
import { makeId, nextId } from '../types/stream/stream-ids.js';
import { withoutSlots } from './initial-scan.js';
import { gapItem, packItem, unpackItem } from './items.js';

/**
 * A source that gets this reply drops the feed too. It cannot mean that the creation of the feed
 * has yet to commit here: the slot of the stream is locked until then, which gives `notServed`.
 */
export const feedDropped = errorReply('NOFEED The feed was dropped');
const notServed = errorReply('TRYAGAIN The slot of the stream is moving or locked');
const itemsMissing = errorReply('ERR Earlier events of this group are missing');
const noIdLeft = errorReply('ERR The stream has exhausted the last possible ID');

/** A stream that has reached the last millisecond might run out of ids within a batch. */
const exhaustedId = makeId(2n ** 64n - 1n, 0);
const seqName = Buffer.from('seq');
const gapName = Buffer.from('gap');
const eventName = Buffer.from('event');

/**
 * The arguments are the key of the stream, the id of the feed, the source, the number of the first
 * item, and the items. Returns the number of the last item of this source that the stream has.
 */
export function deliver(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const [id, source, first] = args.slice(2, 5).map(String) as [string, string, string];
  const slot = slotOf(keyspace.db, args[1]!);
  if (!keyspace.ownedSlots.has(slot) || keyspace.twoPhase.isHeld(slot)) return notServed;
  const feed = keyspace.feeds.find(id);
  if (feed === undefined) return feedDropped;
  const { received } = feed.progress;
  let number = received.numbers[source] ?? 0;
  if (Number(first) > number + 1) return itemsMissing;
  const stream = keyspace.edit(args[1]!, streamType);
  if (stream === null) return errors.wrongType;
  if (stream.lastId >= exhaustedId) return noIdLeft;
  const writer = new EventWriter(stream, received, keyspace.stampMs);
  for (const item of unpackItem(args[5]!).slice(number + 1 - Number(first))) {
    if (!writer.take(unpackItem(item))) break;
    number++;
  }
  if (writer.seq > received.seq) {
    trimStream(keyspace, stream, feed.definition);
    keyspace.save(stream);
  }
  const numbers = { ...received.numbers, [source]: number };
  keyspace.feeds.update(feed, { received: { ...writer.received, numbers } });
  return number;
}

function trimStream(keyspace: Keyspace, stream: Stream, definition: FeedDefinition): void {
  for (const threshold of thresholdsOf(definition, keyspace.stampMs)) {
    const trimming = { threshold, isApproximate: false, limit: 0, policy: 'keepref' } as const;
    trim(stream, trimming, keyspace.applyVersion);
  }
}

export function* thresholdsOf(
  { maxLength, maxAgeMs }: FeedDefinition,
  timeMs: number,
): Generator<Trimming['threshold']> {
  if (maxLength > 0) yield { length: maxLength };
  if (maxAgeMs > 0) yield { id: makeId(Math.max(0, timeMs - maxAgeMs), 0) };
}

class EventWriter {
  seq: number;
  readonly #stream: Stream;
  readonly #before: Received;
  readonly #timeMs: number;
  #gaps: number;
  #unscanned: readonly SlotRange[];

  constructor(stream: Stream, before: Received, timeMs: number) {
    this.#stream = stream;
    this.#before = before;
    this.#timeMs = timeMs;
    this.seq = before.seq;
    this.#gaps = before.gaps;
    this.#unscanned = before.unscanned;
    // Appending and trimming never lower these. If one has fallen since the last delivery, a client
    // has deleted or replaced the stream, and readers may have missed events.
    const isReplaced = stream.lastId < before.lastId || stream.addedCount < before.addedCount;
    const reason = before.dueGap || (isReplaced ? 'stream-deleted' : '');
    if (reason !== '') this.#appendOwn(gapItem(reason, timeMs));
  }

  get received(): Received {
    const { seq } = this;
    const counts = { seq, gaps: this.#gaps, unscanned: this.#unscanned };
    if (seq === this.#before.seq) return { ...this.#before, ...counts };
    const { lastId, addedCount } = this.#stream;
    const added = Math.min(Number(addedCount), Number.MAX_SAFE_INTEGER);
    return { ...this.#before, ...counts, lastId, addedCount: added, dueGap: '' };
  }

  /** Returns false if the item has to wait for another source. */
  take(texts: readonly Buffer[]): boolean {
    if (texts[0]!.equals(eventName)) {
      this.#append(texts);
      return true;
    }
    const [kind, subject, number] = texts.map(String) as [string, string, string];
    if (kind === 'after') return (this.#before.numbers[subject] ?? 0) >= Number(number);
    // This is a `scanned` item. The one that covers the last slots ends the initial scan.
    if (this.#unscanned.length === 0) return true;
    this.#unscanned = withoutSlots(this.#unscanned, JSON.parse(subject) as SlotRange[]);
    if (this.#unscanned.length > 0) return true;
    this.#appendOwn(packItem(['event', 'initial-done', 'time', `${this.#timeMs}`]));
    return true;
  }

  /** Appends an event that no source has sent. */
  #appendOwn(item: string): void {
    this.#append(unpackItem(Buffer.from(item, 'latin1')));
  }

  #append(texts: readonly Buffer[]): void {
    if (texts[1]!.equals(gapName)) this.#gaps++;
    this.seq++;
    const fields = [seqName, Buffer.from(`${this.seq}`, 'latin1'), ...texts];
    const id = nextId(this.#stream.lastId, this.#timeMs);
    assert(id !== undefined, 'A stream below `exhaustedId` has enough ids for a delivery');
    this.#stream.add(id, fields);
  }
}
