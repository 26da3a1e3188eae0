// Looks at the stream and the outbox after each log entry. A client would miss the events that a
// flush deletes with the stream, and the checker would then have to excuse any loss.

import assert from 'node:assert/strict';
import { needsNewerStamp, SlicedRead, type SqliteStateMachine } from '../../../sqlite-sm/index.js';
import { slotOfKey } from '../../checkers/databases.js';
import { show } from '../../sqlite-sm/machine-fixture.js';
import type { FeedEvent, State } from './model.js';
import { isHashKey, streamKey } from './writers.js';

/** No event of these runs is larger. */
const itemBytesMax = 400;
const pageSize = 32;

export class FeedObserver {
  readonly events: FeedEvent[] = [];
  /** Changes of the stream's group, and hand-overs of slots by a group that has work left. */
  readonly counts = { streamMoves: 0, movesWithBacklog: 0, movesDuringScan: 0 };
  /** No outbox has been larger, even in the middle of an entry. */
  outboxBytesMax = 0;
  readonly #groups = new Map<number, Record<'index' | 'last' | 'byteLength' | 'moves', number>>();
  #streamGroup: number | undefined;

  onApplied(group: number, machine: SqliteStateMachine): void {
    const before = this.#groups.get(group) ?? { index: 0, last: 0, byteLength: 0, moves: 0 };
    const [feed] = machine.feeds.all;
    if (feed === undefined || machine.appliedIndex <= before.index) return;
    const { last, byteLength, count } = feed.outbox;
    const moves = machine.outgoingMoves.length;
    this.#groups.set(group, { index: machine.appliedIndex, last, byteLength, moves });
    const peak = before.byteLength + (last - before.last) * itemBytesMax;
    this.outboxBytesMax = Math.max(this.outboxBytesMax, peak);
    if (moves > before.moves && count > 0) this.counts.movesWithBacklog += 1;
    if (moves > before.moves && feed.progress.scans.length > 0) this.counts.movesDuringScan += 1;
    const slot = slotOfKey(streamKey);
    if (!machine.ownsSlot(slot) || machine.twoPhase.isHeld(slot)) return;
    if ((this.#streamGroup ?? group) !== group) this.counts.streamMoves += 1;
    this.#streamGroup = group;
    this.events.push(...readEvents(machine, Number(this.events.at(-1)?.seq ?? 0)));
  }
}

/** The entries at the end of the stream that have a higher `seq`. */
export function readEvents(machine: SqliteStateMachine, afterSeq: number): FeedEvent[] {
  const events: FeedEvent[] = [];
  for (let end = '+'; ;) {
    const count = `${Math.min(events.length + 1, pageSize)}`;
    const page = read(machine, 'XREVRANGE', streamKey, end, '-', 'COUNT', count);
    assert(Array.isArray(page), `The stream cannot be read: ${page}`);
    if (page.length === 0) return events;
    for (const [id, fields] of page) {
      const event = recordOf(fields);
      if (Number(event.seq) <= afterSeq) return events;
      events.unshift(event);
      end = `(${id}`;
    }
  }
}

export function readState(machine: SqliteStateMachine, key: string): State {
  const leftMs = read(machine, 'PTTL', key);
  if (leftMs === -2) return undefined;
  const pairs = isHashKey(key)
    ? (read(machine, 'HSCAN', key, '0') as unknown[])[1]
    : ['', read(machine, 'GET', key)];
  return { fields: recordOf(pairs as string[]), expires: leftMs !== -1 };
}

function read(machine: SqliteStateMachine, ...words: string[]): unknown {
  const args = words.map((word) => Buffer.from(word));
  const reply = machine.read(0, args, machine.lastStamp);
  assert(reply !== needsNewerStamp && !(reply instanceof SlicedRead));
  return show(reply);
}

function recordOf(pairs: readonly string[]): Record<string, string> {
  const record: Record<string, string> = {};
  for (let at = 0; at < pairs.length; at += 2) record[pairs[at]!] = pairs[at + 1]!;
  return record;
}
