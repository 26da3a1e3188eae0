// The change feeds of a group in live.db. A file has these tables once there has been a feed.

import { Buffer } from 'node:buffer';
import type { Database } from '../database.js';
import { hasTable } from '../schema.js';

export interface FeedRow {
  readonly id: string;
  readonly state: string;
  /** The numbers of the items in its outbox. */
  readonly first: number;
  readonly last: number;
  /** They end with number `last`. A write-back has only those that the file lacks. */
  readonly items: readonly string[];
}

const tables = [
  `CREATE TABLE IF NOT EXISTS feeds ( -- change feeds
  position INTEGER PRIMARY KEY, -- in the order of their creation
  id TEXT NOT NULL,
  first INTEGER NOT NULL, -- the number of its first or next row in feed_outbox
  state TEXT NOT NULL -- JSON: its definition, and its progress in this group
)`,
  `CREATE TABLE IF NOT EXISTS feed_outbox ( -- events that may not be in their stream yet
  feed TEXT NOT NULL, -- its id
  number INTEGER NOT NULL,
  item BLOB NOT NULL, -- fields and values, as netstrings
  PRIMARY KEY (feed, number)
)`,
];

export function saveFeeds(database: Database, feeds: readonly FeedRow[]): void {
  for (const table of tables) database.execute(table);
  const put = database.prepareWrite('INSERT INTO feeds VALUES (?, ?, ?, ?)');
  const append = database.prepareWrite('INSERT INTO feed_outbox VALUES (?, ?, ?)');
  const remove = database.prepareWrite('DELETE FROM feed_outbox WHERE feed = ? AND number < ?');
  for (const id of database.prepareColumn<string>('SELECT id FROM feeds').all()) {
    remove.run(id, feeds.find((feed) => feed.id === id)?.first ?? Number.MAX_SAFE_INTEGER);
  }
  database.execute('DELETE FROM feeds');
  for (const [position, { id, state, first, last, items }] of feeds.entries()) {
    put.run(position, id, first, state);
    let number = last - items.length;
    for (const item of items) append.run(id, ++number, Buffer.from(item, 'latin1'));
  }
}

export function readFeeds(database: Database): FeedRow[] {
  if (!hasTable(database, 'feeds')) return [];
  const ofFeed = database.prepareColumn<Buffer>(
    'SELECT item FROM feed_outbox WHERE feed = ? ORDER BY number',
  );
  return database
    .prepareRow<[string, number, string]>('SELECT id, first, state FROM feeds ORDER BY position')
    .all()
    .map(([id, first, state]) => {
      const items = ofFeed.all(id).map((item) => item.toString('latin1'));
      return { id, state, first, last: first + items.length - 1, items };
    });
}
