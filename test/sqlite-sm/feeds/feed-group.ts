// A state machine with feeds, whose events the test delivers by hand.

import assert from 'node:assert/strict';
import {
  deferExpiryArgs,
  type Feed,
  type FeedDefinition,
  feedArgs,
  type SlotRange,
  slotMoveArgs,
  takeSlotsArgs,
} from '../../../sqlite-sm/internal.js';
import { parseDefinition } from '../../../src/frontend/feeds/definition.js';
import { MachineHarness, type ShownReply, toBuffer } from '../machine-fixture.js';
import { options } from '../types/random-entries.js';

export type FeedEvent = Record<string, string>;

/** `words`: as for HOLT FEED CREATE. */
export function creation(words: string, db = 0): Buffer[] {
  const args = words.split(' ').map(toBuffer);
  const definition = parseDefinition(`${args[0]}-${db}`, db, args) as FeedDefinition;
  return feedArgs.change({ kind: 'create', definition });
}

export function eventsOf(entries: unknown): FeedEvent[] {
  return (entries as [string, string[]][]).map(([, texts]) => objectOf(texts));
}

export function objectOf(texts: readonly string[]): Record<string, string> {
  return Object.fromEntries(texts.flatMap((text, at) => (at % 2 ? [] : [[text, texts[at + 1]!]])));
}

export class FeedGroup extends MachineHarness {
  constructor(slots: readonly SlotRange[] = [[0, 16_383]]) {
    super(options);
    this.raiseVersion();
    if (slots.length > 0) this.run(...takeSlotsArgs(slots));
  }

  get feed(): Feed {
    return this.machine.feeds.all[0]!;
  }

  /** Each line is a command. */
  do(...lines: string[]): ShownReply {
    return this.runBatch(lines.map((line) => line.split(' '))).at(-1)!;
  }

  create(words: string, db = 0): void {
    assert.equal(this.run(...creation(words, db)), '+OK');
  }

  /** One batch, without an acknowledgement. */
  send(target: FeedGroup = this, feed = this.feed): ShownReply {
    return target.runIn(feed.definition.db, ...feedArgs.deliver(feed, feed.outbox.first));
  }

  /** As far as the target takes them. */
  deliver(target: FeedGroup = this, feed = this.feed): void {
    while (feed.outbox.count > 0) {
      const number = this.send(target, feed) as number;
      assert.equal(typeof number, 'number', `${number}`);
      if (number < feed.outbox.first) return;
      this.run(...feedArgs.acknowledge(feed.definition.id, number, ''));
    }
  }

  scan(): void {
    this.run(...feedArgs.scan(this.feed.definition.id));
  }

  /** Delivers its own outbox, and removes all events from the stream. */
  take(feed = this.feed): FeedEvent[] {
    const { db, name } = feed.definition;
    this.deliver(this, feed);
    const events = eventsOf(this.runIn(db, 'XRANGE', name, '-', '+'));
    this.runIn(db, 'XTRIM', name, 'MAXLEN', '0');
    return events;
  }

  /** As `take`, with each event as a line, without its number and time. */
  lines(feed = this.feed): string[] {
    return this.take(feed).map(({ seq: _, time: __, event, key, type, op, ...rest }) =>
      [event, key, type, op, ...Object.entries(rest).map((pair) => pair.join('='))]
        .filter((word) => word !== undefined)
        .join(' '),
    );
  }

  /** `meanwhile` runs when the keys are hidden in both groups. Returns the target's decision. */
  move(target: FeedGroup, slots: readonly SlotRange[], meanwhile = () => {}): ShownReply {
    const number = target.run(...slotMoveArgs.begin(1, slots)) as number;
    if (this.machine.feeds.all.length > 0) target.run(...deferExpiryArgs(number));
    const copy = this.machine.copySlots(slots);
    let batch = 0;
    const sendKeys = () => {
      for (let keys = copy.next(1e6); keys !== undefined; keys = copy.next(1e6))
        assert.equal(target.run(...slotMoveArgs.takeKeys(number, ++batch, keys)), batch);
    };
    sendKeys();
    assert.equal(this.run(...slotMoveArgs.handOver(2, number, slots)), 1);
    meanwhile();
    sendKeys();
    copy.end();
    const { timeMs, counter, feeds } = this.machine;
    const state = [this.machine.packScripts(), toBuffer('[]'), feeds.pack(slots)];
    const done = target.run(...slotMoveArgs.finish(number, batch, timeMs, counter + 1, ...state));
    this.run(...slotMoveArgs.endHandOver(2, number, done === 1));
    while (this.machine.hasKeysToPurge) this.run(...slotMoveArgs.purge());
    return done;
  }
}
