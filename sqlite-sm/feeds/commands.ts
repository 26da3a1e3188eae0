// The commands of change feeds that are in logs or on links. Clients cannot send them.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { okReply, type Reply } from '../../resp/internal.js';
import { featureVersions } from '../base/versions.js';
import { internalCommand } from '../keyspace/command-api/rows.js';
import { type DataCommand, firstKey } from '../keyspace/command-api/table.js';
import type { Feed } from '../keyspace/group-state/feed-catalog.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { changeFeeds, type FeedChange, streamKeyOf } from './definitions.js';
import { deliver, feedDropped } from './delivery.js';
import { scanSome } from './initial-scan.js';
import { endOverflow, isFilled, netstring } from './items.js';
import { feedStatuses } from './status.js';

/** A delivery ends with the item that reaches either limit. A full one takes some milliseconds. */
const batchItemsMax = 512;
const batchBytesMax = 512 * 1024;

function acknowledge({ feeds, stampMs }: Keyspace, args: readonly Buffer[]): Reply {
  const [id, number, problem] = args.slice(1).map(String) as [string, string, string];
  const feed = feeds.find(id);
  if (feed === undefined) return okReply;
  if (problem === feedDropped.text) {
    // A group without slots takes no part in the two-phase commit that drops a feed. It learns of
    // the drop only when the group of the stream refuses a delivery.
    feeds.replace(feeds.all.filter((each) => each !== feed));
    return okReply;
  }
  feeds.update(feed, { problem });
  feed.outbox.removeThrough(Number(number));
  if (!isFilled(feeds, feed, 1 / 2)) endOverflow(feed, stampMs);
  return okReply;
}

function scan(keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const feed = keyspace.feeds.find(String(args[1]));
  if (feed !== undefined) scanSome(keyspace, feed);
  return okReply;
}

function status(keyspace: Keyspace): Reply {
  return Buffer.from(JSON.stringify(feedStatuses(keyspace)));
}

const wordsOf = (...words: (string | number)[]) => words.map((word) => Buffer.from(`${word}`));

export const feedArgs = {
  change: (change: FeedChange) => wordsOf('holt|change-feeds', JSON.stringify(change)),
  /**
   * Some items of the outbox from this number on, and at most `countMax`. The command runs in the
   * feed's database.
   */
  deliver({ definition, progress, outbox }: Feed, first: number, countMax = Infinity): Buffer[] {
    const last = Math.min(outbox.last, first + Math.min(countMax, batchItemsMax) - 1);
    let items = '';
    for (let number = first; number <= last && items.length < batchBytesMax; number++) {
      const item = outbox.at(number);
      assert(item !== undefined, 'A delivery begins with an item that is still in the outbox');
      items += netstring(item);
    }
    return [
      Buffer.from('holt|feed-deliver'),
      streamKeyOf(definition),
      ...wordsOf(definition.id, progress.source, first),
      Buffer.from(items, 'latin1'),
    ];
  },
  acknowledge: (id: string, number: number, problem: string) =>
    wordsOf('holt|feed-ack', id, number, problem),
  scan: (id: string) => wordsOf('holt|feed-scan', id),
  status: () => wordsOf('holt|feed-status'),
} as const;

function row(name: string, arity: number, summary: string, run: DataCommand['run']): DataCommand {
  return internalCommand({
    name: `holt|${name}`,
    arity,
    applyVersion: featureVersions.changeFeeds,
    since: '-',
    summary,
    complexity: 'O(N) for N feeds or events',
    run,
  });
}

/** Frontends and other groups send these over links. */
export const feedLinkCommands: readonly DataCommand[] = [
  row('change-feeds', 2, 'Create or drop a change feed.', changeFeeds),
  {
    ...row('feed-deliver', 6, 'Append events to the stream of a feed.', deliver),
    flags: ['write', 'denyoom'],
    keySpecs: [firstKey('RW', 'update')],
    group: 'stream',
    keyEvents: ['xadd'],
  },
  { ...row('feed-status', 1, "Describe this group's feeds.", status), flags: ['readonly'] },
];

export const feedCommands: readonly DataCommand[] = [
  ...feedLinkCommands,
  row('feed-ack', 4, 'Remove delivered events from the outbox of a feed.', acknowledge),
  row('feed-scan', 2, 'Make events of some keys that existed before a feed.', scan),
];
