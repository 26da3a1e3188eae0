// Runs the calls of one request in a group, all on one state.
//
//   plan the calls ─▶ wait for backfills ─▶ the moment ─▶ wait for the views ─▶ run
//
// At the moment, nothing else runs: the reads of a transaction are executed, the slots noted, and
// each index is asked for its view. From then on, keys are read as they were (kept-values.ts).

import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import { errorReply, packedReplyLength, type Reply } from '../../../resp/internal.js';
import { type Features, featuresAt } from '../../base/versions.js';
import type { Work } from '../../base/work.js';
import { coversPrefixes } from '../../keyspace/command-api/permissions.js';
import type { CatalogEntry } from '../../keyspace/group-state/index-catalog.js';
import { SearchError } from '../base/errors.js';
import { LongRead } from '../base/long-read.js';
import { Signal, type Task } from '../base/scheduler.js';
import type { Call, Plan } from '../commands/call.js';
import { parseCall } from '../commands/calls.js';
import type { ContentsView } from '../contents/contents.js';
import { DocumentFetcher } from '../documents/document-fetcher.js';
import { notInMemory } from '../documents/document-source.js';
import { Abort, type SearchHost } from '../documents/host.js';
import { type Keep, KeptValues, type ValueKeeper } from '../documents/kept-values.js';
import type { Indexer } from '../indexing/indexer.js';
import { type IndexView, NeedsNewerStamp } from '../matching/visibility.js';
import {
  askAgain,
  type CallResult,
  type IndexLabel,
  noPermission,
  type QueryAnswer,
  type QueryRequest,
} from '../protocol.js';
import type { LocalIndexes } from './local-indexes.js';

export interface QueryEnvironment {
  readonly host: SearchHost;
  readonly indexes: LocalIndexes;
  readonly keeper: ValueKeeper;
  readonly isLeader: () => boolean;
  readonly monotonicMs: () => number;
  /** An entry was applied, or a query has ended. */
  readonly progress: Signal;
  /** The queries that are past their moment. Each of them slows writes a little. */
  readonly running: Set<GroupQuery>;
}

/** A call that is answered already, or has a plan. */
interface Planned {
  readonly label: string;
  readonly reply?: Reply;
  readonly reading?: { readonly indexer: Indexer; readonly plan: Plan };
}

export const unknownIndex = 'Unknown index name';
/** Beyond this backlog, the leader slows writers, and a follower leaves searches to the leader. */
export const backlogLimit = 10_000;
const runningMax = 16;
/** With more hashes whose fields have expired, a query waits until active expiry has caught up. */
const dueHashesMax = 10_000;
/** Once the parts of a transaction have so much, its other searches are refused. */
const partBytesMax = 64 * 1024 * 1024;
/** The first documents that a query fetches stay in memory like those of any read. */
const cachedDocumentCount = 256;

export class GroupQuery {
  /** The index for whose backfill it waits. */
  awaited: Indexer | undefined;
  readonly #environment: QueryEnvironment;
  readonly #request: QueryRequest;
  readonly #args: readonly Buffer[];
  readonly #clockMs: number;
  #indexers: readonly Indexer[] = [];
  #lacksView = false;
  readonly #fetcher: DocumentFetcher;
  readonly #kept: { close(): void }[] = [];

  /** `clockMs`: the leader's clock that came with the read index. */
  constructor(
    environment: QueryEnvironment,
    request: QueryRequest,
    args: readonly Buffer[],
    clockMs: number,
  ) {
    this.#environment = environment;
    this.#request = request;
    this.#args = args;
    this.#clockMs = clockMs;
    this.#fetcher = new DocumentFetcher(environment.host.keyspace.cold, cachedDocumentCount);
  }

  /** It has to be asked again, for example because an index was dropped. */
  get isObsolete(): boolean {
    return this.#lacksView || this.#indexers.some(({ isStopped }) => isStopped);
  }

  *run(): Task<QueryAnswer> {
    const { host, running, progress } = this.#environment;
    try {
      let planned = yield* this.#prepare();
      if (this.#request.readSlots && (yield* this.#fetchReads())) planned = yield* this.#prepare();
      assert(!host.isMidTransaction, 'A query would see a part of a transaction');
      const { stampMs, ownedSlots, isHidden } = host;
      const nowMs = Math.max(this.#clockMs, stampMs);
      const reads = this.#runReads();
      const runs = planned.map(({ reading }) => {
        return reading?.plan.begin(this.#keep(reading.indexer, stampMs));
      });
      if (this.#indexers.length > 0) running.add(this);
      const contents = yield* this.#awaitViews(stampMs);
      const results: CallResult[] = [];
      const isCounting = planned.some((each, at) => this.#lacksCounts(each, at));
      let partBytes = 0;
      for (const [at, { label, reply = null, reading }] of planned.entries()) {
        const result = { label, counts: undefined, part: reply };
        if (reading === undefined || (isCounting && !this.#lacksCounts(planned[at]!, at))) {
          results.push(result);
          continue;
        }
        const view: IndexView = {
          contents: contents.get(reading.indexer)!,
          stampMs,
          nowMs,
          isHidden,
        };
        const { counts } = this.#request.calls[at]!;
        // An error in the counts ends the request, because no other group could use their sums.
        if (isCounting) {
          const own = yield* this.#fetcher.run(reading.plan.selection!.nextCounts(view, counts));
          // Older coordinators read only integers.
          const sent = this.#coordinator.correctedSearch ? own : own.map(Math.ceil);
          results.push({ ...result, counts: sent });
          continue;
        }
        let part: Reply = tooMuch;
        try {
          if (partBytes <= partBytesMax) part = yield* this.#fetcher.run(runs[at]!(view, counts));
        } catch (error) {
          if (!(error instanceof SearchError)) throw error;
          part = errorReply(error.message);
        }
        results.push({ ...result, part });
        if (at < planned.length - 1) partBytes += packedReplyLength(part);
      }
      return { slots: ownedSlots, results, reads };
    } finally {
      for (const each of this.#kept) each.close();
      this.#fetcher.release();
      if (running.delete(this)) progress.wakeAll();
    }
  }

  get #coordinator(): Features {
    return featuresAt(this.#request.applyVersionMax ?? 0);
  }

  /** Returns at the moment. */
  *#prepare(): Task<readonly Planned[]> {
    const { host, indexes, progress, running } = this.#environment;
    let entries: readonly CatalogEntry[] | undefined;
    let planned: Planned[] = [];
    for (;;) {
      const isPaused = this.#request.readSlots ? host.isMidEntry : host.isMidTransaction;
      if (isPaused) {
        yield progress.wait;
        continue;
      }
      indexes.follow(host.keyspace);
      if (entries !== host.keyspace.indexes.entries) {
        entries = host.keyspace.indexes.entries;
        planned = yield* this.#planAll();
        continue;
      }
      this.#indexers = [...new Set(planned.flatMap(({ reading }) => reading?.indexer ?? []))];
      this.#checkIndexers();
      this.awaited = this.#indexers.find(({ isComplete }) => !isComplete);
      if (this.awaited !== undefined) yield this.awaited.settled.wait;
      else if (this.#indexers.length === 0) return planned;
      else if ((running.size < runningMax || running.has(this)) && this.#noteDueFields())
        return planned;
      else yield progress.wait;
    }
  }

  *#planAll(): Work<Planned[]> {
    const { calls, dialect } = this.#request;
    const planned: Planned[] = [];
    let end = 0;
    for (const each of calls) {
      const { argumentCount } = each;
      end += argumentCount;
      const call = parseCall(this.#args.slice(end - argumentCount, end), dialect);
      planned.push(yield* this.#plan(call, each));
      yield;
    }
    return planned;
  }

  *#plan(call: Call, { db, isAlone, readable }: QueryRequest['calls'][number]): Work<Planned> {
    const { host, indexes, monotonicMs } = this.#environment;
    const catalog = host.keyspace.indexes;
    const entry = call.index === undefined ? undefined : catalog.find(db, call.index);
    const list = entry && catalog.findList(db, 'synonyms', entry.name);
    const synonyms = list && { list, usedCount: 0 };
    const dictionaryOf = (name: string) => catalog.findList(db, 'dictionary', name);
    call.group = { synonyms, dictionaryOf, monotonicMs };
    if (call.kind === 'catalog' && call.index === undefined) {
      return { label: '', reply: call.answer(catalog.entries.filter((each) => each.db === db)) };
    }
    const indexer = entry && indexes.indexers.get(entry.id);
    if (entry === undefined || indexer === undefined) {
      const missing = call.kind === 'contents' ? call.missing : undefined;
      return { label: '', reply: errorReply(missing ?? unknownIndex) };
    }
    let label = labelOf(entry, indexer);
    if (readable !== undefined && !coversPrefixes(readable, indexer.definition.prefixes)) {
      return { label, reply: noPermission };
    }
    try {
      if (call.prepare) yield* call.prepare(indexer.definition, this.#coordinator);
      if (synonyms) label = labelOf(entry, indexer, synonyms.usedCount);
      if (call.kind === 'catalog') return { label, reply: call.answer([entry]) };
      if (indexer.failure !== undefined)
        throw new SearchError(`The index has failed: ${indexer.failure}`);
      return { label, reading: { indexer, plan: call.plan(entry, indexer, isAlone) } };
    } catch (error) {
      if (!(error instanceof SearchError)) throw error;
      return { label, reply: errorReply(error.message) };
    }
  }

  #checkIndexers(): void {
    const { isLeader } = this.#environment;
    for (const { isStopped, isComplete, isOutOfMemory, backlogCount } of this.#indexers) {
      const isBehind = !isComplete || backlogCount > backlogLimit;
      if (isStopped || (isBehind && !isLeader())) throw new Abort(askAgain);
      if (isOutOfMemory) throw new Abort(memoryFull);
    }
  }

  /** Time has changed these hashes, and no write. Returns false if there are too many. */
  #noteDueFields(): boolean {
    const { stampMs } = this.#environment.host;
    let count = 0;
    for (const indexer of this.#indexers) {
      const { source } = indexer;
      source.keys.orders.walkElementsDue(Math.max(stampMs, this.#clockMs), (entry) => {
        const key = source.keyOf(entry);
        if (key !== undefined && this.#clockMs > stampMs) throw new NeedsNewerStamp();
        if (key !== undefined) indexer.note(key);
        return ++count <= dueHashesMax;
      });
    }
    return count <= dueHashesMax && this.#indexers.every(({ isComplete }) => isComplete);
  }

  /** Fetches the keys of the transaction's other reads. Returns whether it had to wait. */
  *#fetchReads(): Task<boolean> {
    const { host, running } = this.#environment;
    const needed = host.coldDataOf?.(this.#args.at(-1)!) ?? [];
    if (needed.length === 0) return false;
    // This limits how many queries hold such data.
    running.add(this);
    yield (resume) => this.#kept.push({ close: host.keyspace.cold.fetch(needed, resume) });
    return true;
  }

  #runReads(): Reply {
    const { host } = this.#environment;
    const { readSlots } = this.#request;
    // The coordinator sees from the slots of the answer that it has to ask again.
    if (!readSlots?.every((slot) => host.keyspace.ownedSlots.has(slot))) return null;
    const reply = host.readTransaction(this.#args.at(-1)!, this.#clockMs);
    if (reply === undefined) throw new NeedsNewerStamp();
    return Array.isArray(reply) ? [0, ...reply] : reply;
  }

  #keep({ source }: Indexer, timeMs: number): Keep {
    return (load) => {
      const values = new KeptValues(source, this.#environment.keeper, (key, entry) =>
        source.read(key, entry, timeMs, load),
      );
      this.#kept.push(values);
      return (key) => {
        const value = values.get(key);
        assert(value !== undefined, 'An index has a document that its database does not have');
        if (value === notInMemory) throw this.#fetcher.coldRead(values, key);
        if (value instanceof LongRead) throw value;
        return value;
      };
    };
  }

  *#awaitViews(timeMs: number): Task<ReadonlyMap<Indexer, ContentsView>> {
    const views = new Map<Indexer, ContentsView>();
    const arrived = new Signal();
    for (const indexer of this.#indexers) {
      indexer.requestView(timeMs, (view) => {
        // This may happen while an entry is applied, so it is left to the guard.
        if (view === undefined) this.#lacksView = true;
        else if (views.set(indexer, view).size === this.#indexers.length) arrived.wakeAll();
      });
    }
    if (views.size < this.#indexers.length) yield arrived.wait;
    return views;
  }

  #lacksCounts({ reading }: Planned, at: number): boolean {
    const { isAlone, counts } = this.#request.calls[at]!;
    return !isAlone && reading?.plan.selection?.lacksCounts(counts) === true;
  }
}

const memoryFull = errorReply(
  'OOM The index is not complete, and there is no memory for more of it. Drop an index, delete ' +
    'keys, or raise value-memory',
);

const tooMuch = errorReply(
  'The earlier searches of a transaction have found more than 64 MiB. Use a smaller LIMIT',
);

const labels = new WeakMap<Indexer, string>();

function labelOf({ id }: CatalogEntry, indexer: Indexer, synonymCount = 0): string {
  const label: IndexLabel = { id, prefixes: indexer.definition.prefixes };
  if (synonymCount > 0) return JSON.stringify({ ...label, synonymCount });
  if (!labels.has(indexer)) labels.set(indexer, JSON.stringify(label));
  return labels.get(indexer)!;
}
