// FT.DROPINDEX DD at the leader of a group: finds the documents of a dropped index by a walk
// through its database, and has them deleted through the log. After a change of leader, the next
// one walks again from the beginning.

import type { Buffer } from 'node:buffer';
import type { Work } from '../../base/work.js';
import type { Deletion } from '../../keyspace/group-state/index-catalog.js';
import type { Bytes } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import { LongRead } from '../base/long-read.js';
import { awaited, type Scheduler, type Task } from '../base/scheduler.js';
import { DocumentFetcher } from '../documents/document-fetcher.js';
import { DocumentSource } from '../documents/document-source.js';
import type { SearchHost } from '../documents/host.js';
import { compileKeyFilter } from '../expressions/key-filter.js';
import { deleteDocumentsArgs } from '../log-commands.js';
import { definitionAt } from '../schema/definition.js';

/** `done` is called once: when the command was applied, or never will be here. */
export type Propose = (db: number, args: readonly Buffer[], done: () => void) => void;

type KeyVersion = readonly [id: number, version: number];

const keysPerEntry = 500;
const retryMs = 20;

/** Its guard must end it when the leadership, the database or the deletion is another one. */
export function* deleteDocuments(
  host: SearchHost,
  scheduler: Scheduler,
  propose: Propose,
  deletion: Deletion,
): Task {
  const definition = definitionAt(deletion, host.keyspace.features);
  const source = new DocumentSource(host.keyspace, deletion.db, definition);
  const filter = compileKeyFilter(definition);
  const fetcher = new DocumentFetcher(host.keyspace.cold);
  const { orders, entries } = source.keys;
  const send = (keys: readonly KeyVersion[]): Task =>
    awaited<void>((done) => propose(deletion.db, deleteDocumentsArgs(deletion.id, keys), done));

  function* isDocument(entry: number): Work<boolean> {
    const key = source.keyOf(entry);
    // A key that has come from another group has a new id, and may have any version.
    const newest = Math.max(entries.id(entry), entries.version(entry));
    if (key === undefined || newest > deletion.lastVersion) return false;
    if (host.isHidden?.(source.keys.slot(entry)) === true) return false;
    try {
      const passes = filter === undefined || source.read(key, entry, host.stampMs, filter);
      return passes instanceof LongRead ? yield* passes.run() : passes === true;
    } catch (error) {
      if (error instanceof SearchError) return false;
      throw error;
    }
  }

  let afterId = 0;
  function nextKeys(): Bytes[] {
    const keys: Bytes[] = [];
    let count = 0;
    orders.walkCollections(afterId, (entry) => {
      const key = source.keyOf(entry);
      if (key !== undefined) keys.push(key);
      return ++count < keysPerEntry;
    });
    return keys;
  }

  function* find(): Task<KeyVersion[]> {
    const found: KeyVersion[] = [];
    while (found.length < keysPerEntry && afterId < deletion.lastVersion) {
      let next = -1;
      orders.walkCollections(afterId, (entry) => {
        next = entry;
        return false;
      });
      const coldKey = filter && next >= 0 && source.isCold(next) ? source.keyOf(next) : undefined;
      if (coldKey !== undefined) {
        yield fetcher.fetch(source, coldKey, nextKeys());
        continue;
      }
      afterId = next < 0 ? deletion.lastVersion : entries.id(next);
      if (next < 0) break;
      // The key may change while it is read.
      const version = entries.version(next);
      if (yield* isDocument(next)) found.push([afterId, version]);
      yield;
    }
    return found;
  }

  const isLeft = ([id, version]: KeyVersion): boolean => {
    const entry = orders.findId(id);
    return entry >= 0 && entries.version(entry) === version;
  };

  try {
    for (let keys = yield* find(); keys.length > 0; keys = yield* find()) {
      for (;;) {
        while (host.keyspace.importMode.isOn) yield scheduler.sleep(retryMs);
        yield* send(keys);
        // Their slots were locked, or an import has begun.
        keys = keys.filter(isLeft);
        if (keys.length === 0) break;
        yield scheduler.sleep(retryMs);
      }
    }
  } finally {
    fetcher.release();
  }
  yield* send([]);
}
