// Sends searches of all kinds, and hands their answers to the checker. Each action returns whether
// an index has answered. The errors that faults may cause are allowed, and no others.

import assert from 'node:assert/strict';
import type { Document, Hit, Index, Query, Result, SearchWindow } from './checker.js';
import { type Action, isRefused, isUncertain, type Port, type Words } from './client.js';
import { colors, type SearchContext, vector } from './context.js';

export const everything: Query = { text: '*', matches: () => true };

const searchOptions = ['RETURN', '2', 'version', 'color', 'LIMIT', '0', '10000', 'DIALECT', '2'];
const noIndex = /^-(?:Unknown index name|\S+: no such index)$/;

export class Searcher {
  readonly #context: SearchContext;
  /** How many answers were checked. */
  readonly counts = {
    searches: 0,
    aggregations: 0,
    hybridSearches: 0,
    searchTransactions: 0,
    documentCounts: 0,
  };

  constructor(context: SearchContext) {
    this.#context = context;
  }

  /** `key`: one that the port probably serves. */
  *search(port: Port, key?: string): Action {
    const context = this.#context;
    const { indexes } = context.checker;
    const likely = indexes.filter(({ timeline }) => timeline.latest > 0);
    if (likely.length === 0) return false;
    const index = context.pick(context.chance(0.9) ? likely : indexes);
    if (context.chance(0.15)) return yield* this.#count(port, index);
    if (context.chance(0.2)) return yield* this.#aggregate(port, index);
    if (context.chance(0.15)) return yield* this.#fuse(port, index);
    if (context.chance(0.3)) return yield* this.#transact(port, index, key);
    return yield* this.find(port, index, this.#drawQuery());
  }

  *find(port: Port, index: Index, query: Query): Action {
    const window = this.#context.checker.begin();
    const reply = yield* this.#ask(port, this.#commandFor(index, query));
    if (!isAnswer(reply, window, index)) return false;
    window.checkResults([resultOf(query, reply)]);
    this.counts.searches += 1;
    return true;
  }

  *#count(port: Port, index: Index): Action {
    const window = this.#context.checker.begin();
    const reply = yield* this.#ask(port, ['FT.INFO', index.name]);
    if (!isAnswer(reply, window, index)) return false;
    const info = fieldsOf(reply);
    window.checkIndex(index, (info.get('attributes') as unknown[]).length);
    window.checkCount(Number(info.get('num_docs')));
    this.counts.documentCounts += 1;
    return true;
  }

  /** The later pages are read at other ports. */
  *#aggregate(port: Port, index: Index): Action {
    const context = this.#context;
    const [window, query] = [context.checker.begin(), this.#drawQuery()];
    const load = ['LOAD', '3', '@__key', '@version', '@color'];
    const options = ['WITHCURSOR', 'COUNT', `${context.world.integer(5, 20)}`, 'DIALECT', '2'];
    let reply = yield* this.#ask(port, [
      'FT.AGGREGATE',
      index.name,
      query.text,
      ...load,
      ...options,
    ]);
    const hits: Hit[] = [];
    let total: number | undefined;
    // A cursor is in the memory of one leader.
    while (reply !== '-Cursor not found' && isAnswer(reply, window, index)) {
      const [[count, ...rows], cursor] = reply as [[number, ...unknown[][]], number];
      total ??= count;
      for (const row of rows) hits.push(hitOf(row));
      if (cursor === 0) {
        window.checkResults([{ query, total, hits }]);
        this.counts.aggregations += 1;
        return true;
      }
      reply = yield* this.#ask(context.anyPort(), ['FT.CURSOR', 'READ', index.name, `${cursor}`]);
    }
    return false;
  }

  /** Both searches of FT.HYBRID must see the same state. */
  *#fuse(port: Port, index: Index): Action {
    const window = this.#context.checker.begin();
    const queries = { text: this.#drawQuery(), near: this.#drawQuery() };
    const reply = yield* this.#ask(port, [
      ...['FT.HYBRID', index.name, 'SEARCH', queries.text.text, 'YIELD_SCORE_AS', 'text'],
      ...['VSIM', '@vector', vector, 'KNN', '2', 'K', '10000', 'FILTER', queries.near.text],
      ...'YIELD_SCORE_AS near COMBINE RRF 2 WINDOW 10000'.split(' '),
      ...'LOAD 3 @__key @version @color LIMIT 0 10000'.split(' '),
    ]);
    if (!isAnswer(reply, window, index)) return false;
    const rows = fieldsOf(reply).get('results') as unknown[][];
    assert.equal(fieldsOf(reply).get('total_results'), rows.length);
    const results = Object.entries(queries).map(([score, query]) => {
      const hits = rows.filter((row) => fieldsOf(row).has(score)).map(hitOf);
      return { query, total: hits.length, hits };
    });
    window.checkResults(results);
    this.counts.hybridSearches += 1;
    return true;
  }

  /** Two searches and the read of a key must see the same state. */
  *#transact(port: Port, index: Index, key: string | undefined): Action {
    const context = this.#context;
    const window = context.checker.begin();
    const queries = [this.#drawQuery(), this.#drawQuery()];
    const commands = queries.map((query) => this.#commandFor(index, query));
    if (key !== undefined) commands.push([context.isJson ? 'JSON.GET' : 'HGETALL', key]);
    const replies = yield* this.#ask(port, ['MULTI'], ...commands, ['EXEC']);
    if (isOfFault(replies)) return false;
    assert(Array.isArray(replies), `A transaction with searches has failed: ${String(replies)}`);
    if (!queries.every((_, at) => isAnswer(replies[at], window, index))) return false;
    const results = queries.map((query, at) => resultOf(query, replies[at]));
    if (key !== undefined) results.push(resultOfRead(key, replies.at(-1)));
    window.checkResults(results);
    this.counts.searchTransactions += 1;
    return true;
  }

  /** Without READONLY, a follower would leave its part to the leader. */
  *#ask(port: Port, ...commands: Words[]): Action<unknown> {
    return yield { port, commands: port.kind === 'proxy' ? commands : [['READONLY'], ...commands] };
  }

  #commandFor({ name }: Index, { text }: Query): Words {
    const order = this.#context.chance(0.3) ? ['SORTBY', 'version'] : [];
    return ['FT.SEARCH', name, text, ...order, ...searchOptions];
  }

  #drawQuery(): Query {
    const context = this.#context;
    const wanted = context.pick(colors);
    const least = context.world.integer(0, context.version);
    return context.pick<Query>([
      everything,
      everything,
      { text: `@color:{${wanted}}`, matches: ({ color }) => color === wanted },
      { text: `-@color:{${wanted}}`, matches: ({ color }) => color !== wanted },
      // The groups are asked twice for it, first for the counts of its word.
      { text: `@word:${wanted}`, matches: ({ color }) => color === wanted },
      { text: `@version:[${least} +inf]`, matches: ({ version }) => version >= least },
    ]);
  }
}

function isOfFault(reply: unknown): boolean {
  return typeof reply === 'string' && (isRefused(reply) || isUncertain(reply));
}

/** Also checks what the reply says about the existence of the index. */
function isAnswer(reply: unknown, window: SearchWindow, index: Index): reply is unknown[] {
  if (isOfFault(reply)) return false;
  const exists = Array.isArray(reply);
  assert(exists || noIndex.test(String(reply)), `A search has failed: ${String(reply)}`);
  window.checkIndex(index, exists ? undefined : 0);
  return exists;
}

function resultOf(query: Query, [total, ...rest]: readonly unknown[]): Result {
  const hits: Hit[] = [];
  for (let at = 0; at < rest.length; at += 2) {
    hits.push([String(rest[at]), documentOf(rest[at + 1] as unknown[])]);
  }
  return { query, total: Number(total), hits };
}

/** To the checker, HGETALL and JSON.GET are queries that match one key. */
function resultOfRead(key: string, reply: string | unknown[] | null): Result {
  const fields = typeof reply === 'string' ? Object.entries(JSON.parse(reply)).flat() : reply;
  const hits: Hit[] = fields === null || fields.length === 0 ? [] : [[key, documentOf(fields)]];
  const query: Query = { text: 'its read', matches: (_, each) => each === key };
  return { query, total: hits.length, hits };
}

function hitOf(row: readonly unknown[]): Hit {
  return [String(fieldsOf(row).get('__key')), documentOf(row)];
}

function documentOf(list: readonly unknown[]): Document {
  const fields = fieldsOf(list);
  return { version: Number(fields.get('version')), color: fields.get('color')?.toString() };
}

/** From names and values in turn. */
function fieldsOf(list: readonly unknown[]): ReadonlyMap<unknown, unknown> {
  return new Map(list.flatMap((name, at) => (at % 2 === 0 ? [[name, list[at + 1]]] : [])));
}
