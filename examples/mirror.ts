// Mirrors the JSON documents whose keys begin with `doc:` into a SQLite table, with a change feed.
//
//   node dist/examples/mirror.js [FILE] [URL]
//
// The position in the feed is committed in the same transaction as the rows. So the program can be
// killed at any moment, and still applies each event exactly once: the column `events` counts them.
// It exits on an error, and continues when it is started again.

import process from 'node:process';
import Database from 'better-sqlite3';
import { Redis } from 'ioredis';

const [file = 'mirror.db', url = 'redis://127.0.0.1:6379'] = process.argv.slice(2);
const feed = 'mirror';
const prefix = 'doc:';
const jsonType = 'ReJSON-RL';

const db = new Database(file);
db.exec(`
  PRAGMA journal_mode = WAL;
  CREATE TABLE IF NOT EXISTS documents (key TEXT PRIMARY KEY, json TEXT, events INTEGER);
  CREATE TABLE IF NOT EXISTS position AS SELECT '0-0' AS id, 0 AS seq;
`);
const upsert = db.prepare(`
  INSERT INTO documents VALUES (?, ?, 1)
  ON CONFLICT DO UPDATE SET json = excluded.json, events = events + 1
`);
const remove = db.prepare('DELETE FROM documents WHERE key = ?');
const readPosition = db.prepare<[], { id: string; seq: number }>('SELECT * FROM position');
const savePosition = db.prepare('UPDATE position SET id = ?, seq = ?');

const holt = new Redis(url);
if (!((await holt.call('HOLT', 'FEED', 'LIST')) as string[]).includes(feed)) {
  const options = ['PREFIX', prefix, 'VALUES', 'NEW', 'INITIAL', 'MAXLEN', 1_000_000];
  await holt.call('HOLT', 'FEED', 'CREATE', feed, ...options);
}
console.log(`mirroring ${prefix}* into ${file}`);

for (;;) {
  const { id, seq } = readPosition.get()!;
  const reply = await holt.xread('COUNT', 500, 'BLOCK', 0, 'STREAMS', feed, id);
  const entries = reply![0]![1];
  const events = entries.map(([, texts]) => fieldsOf(texts));
  // A jump of `seq` means that entries were trimmed before they were read.
  const needsCopy = events.some(
    (each, at) => ['gap', 'flush'].includes(each.event!) || Number(each.seq) !== seq + at + 1,
  );
  db.exec('BEGIN');
  if (needsCopy) await copyAll();
  else for (const event of events) await apply(event);
  savePosition.run(entries.at(-1)![0], Number(events.at(-1)!.seq));
  db.exec('COMMIT');
}

async function apply({ key, type, op, new: json }: Record<string, string>): Promise<void> {
  // `initial-done` has no key.
  if (key === undefined) return;
  if (op === 'delete' || type !== jsonType) store(key, null);
  // A large document is omitted from its event.
  else store(key, json ?? (await read(key)));
}

/** The copy is newer than the events read so far. Later ones bring what changes during the scan. */
async function copyAll(): Promise<void> {
  console.log('copying all documents again');
  db.exec('DELETE FROM documents');
  for await (const keys of holt.scanStream({ match: `${prefix}*`, count: 500 })) {
    await Promise.all((keys as string[]).map(async (key) => store(key, await read(key))));
  }
}

/** Null if the key does not hold a document. */
async function read(key: string): Promise<string | null> {
  const [json] = (await holt.call('JSON.MGET', key, '.')) as [string | null];
  return json;
}

function store(key: string, json: string | null): void {
  if (json === null) remove.run(key);
  else upsert.run(key, json);
}

function fieldsOf(texts: readonly string[]): Record<string, string> {
  const fields: Record<string, string> = {};
  for (let at = 0; at < texts.length; at += 2) fields[texts[at]!] = texts[at + 1]!;
  return fields;
}
