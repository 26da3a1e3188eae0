// The coordinator's side of reads of indexes: one command, or those of a read-only transaction.
//
//   ask the groups ─▶ counts of words ─▶ ask again with their sums ─▶ parts ─▶ merge
//
// Counts are needed only for scores, and only with several groups. It begins anew if the answers do
// not cover every slot exactly once, or are of different definitions of an index.

import assert from 'node:assert/strict';
import {
  type ErrorReply,
  errorReply,
  isErrorReply,
  packedReplyLength,
  type Reply,
} from '../../resp/internal.js';
import {
  applyVersionMax,
  askAgain,
  type Call,
  type CallResult,
  type IndexLabel,
  noPermission,
  PagedRows,
  packSearchRequest,
  parseCall,
  type QueryAnswer,
  type QueryRequest,
  readQueryAnswer,
  SearchError,
  singleShardSlot,
  type Task,
} from '../../sqlite-sm/internal.js';
import { crossSlotReply } from '../link/index.js';
import {
  type CrossGroupTransaction,
  type Division,
  divide,
  recordOf,
} from '../transactions/index.js';
import { type ClientCall, randomToken, type SearchClient, type SearchContext } from './context.js';
import { covers } from './coverage.js';
import { firstPage } from './cursors.js';

export interface QueryResult {
  /** For each call. */
  readonly replies: readonly Reply[];
  /** The reply to the transaction of reads; an empty list without one. */
  readonly reads: Reply;
}

interface Asked extends ClientCall {
  readonly call: Call;
  counts: readonly number[] | undefined;
  /** In the present attempt: the one slot that is needed, and the groups that are asked. */
  slot: number | undefined;
  groups: readonly number[];
}

const timedOut = errorReply('Timeout limit was reached');
/** For TIMEOUT 0, and the most that can be asked for. */
const timeoutMsMax = 3_600_000;
const retryMsMax = 50;

export class Query {
  /** On the monotonic clock. */
  untilMs = Number.POSITIVE_INFINITY;
  heldBytes = 0;
  readonly #context: SearchContext;
  readonly #client: SearchClient;
  readonly #reads: CrossGroupTransaction | undefined;
  readonly #dialect: number;
  readonly #startMs: number;
  #asked: Asked[] = [];

  constructor(context: SearchContext, client: SearchClient, reads?: CrossGroupTransaction) {
    this.#context = context;
    this.#client = client;
    this.#reads = reads;
    this.#dialect = context.settings.searchDefaultDialect;
    this.#startMs = context.monotonicMs();
  }

  /** An error is the reply to all of it. */
  *run(calls: readonly ClientCall[]): Task<QueryResult | ErrorReply> {
    try {
      return yield* this.#run(calls);
    } finally {
      this.#context.memory.release(this);
    }
  }

  *#run(calls: readonly ClientCall[]): Task<QueryResult | ErrorReply> {
    const { monotonicMs, settings } = this.#context;
    const parsed: (Asked | ErrorReply)[] = [];
    for (const each of calls) {
      if (parsed.push(this.#parse(each)) > 1) yield;
    }
    this.#asked = parsed.filter((each) => 'call' in each);
    const timeouts = this.#asked.map(({ call }) => call.timeoutMs ?? settings.searchTimeout);
    const timeoutMs = Math.max(
      ...(timeouts.length > 0 ? timeouts : [settings.searchTimeout]).map(
        (ms) => ms || timeoutMsMax,
      ),
    );
    this.untilMs = monotonicMs() + Math.min(timeoutMs, timeoutMsMax);
    const found = yield* this.#gather();
    if ('kind' in found) return found;
    const replies: Reply[] = [];
    for (const each of parsed) {
      replies.push('call' in each ? yield* this.#merge(each, found.results.get(each)!) : each);
    }
    return { replies, reads: found.reads };
  }

  #parse({ db, args }: ClientCall): Asked | ErrorReply {
    try {
      const call = parseCall(args, this.#dialect);
      return { db, args, call, counts: undefined, slot: undefined, groups: [] };
    } catch (error) {
      if (error instanceof SearchError) return errorReply(error.message);
      throw error;
    }
  }

  *#gather(): Task<{ results: Map<Asked, CallResult[]>; reads: Reply } | ErrorReply> {
    const { access, scheduler, monotonicMs } = this.#context;
    let labels: string | undefined;
    for (let failures = 0; monotonicMs() <= this.untilMs;) {
      if (failures > 1) yield scheduler.sleep(Math.min(retryMsMax, 2 * failures));
      const division = this.#reads && divide(this.#reads, access.view);
      if (division?.refusal !== undefined) return division.refusal;
      if (division?.needsContents === true) return crossSlotReply;
      const isAssigned = this.#assign(failures) && (division !== undefined || !this.#reads);
      const answers = isAssigned ? yield* this.#askAll(division) : askAgain;
      if ('kind' in answers && answers.text !== askAgain.text) return answers;
      const results = 'kind' in answers ? undefined : this.#resultsOf(answers, division);
      const present = results && [...results.values()].map(([first]) => first!.label).join();
      // Counts belong to the words of one definition.
      if (results === undefined || present !== (labels ?? present)) {
        for (const each of this.#asked) each.counts = undefined;
        labels = undefined;
        failures++;
      } else if (addCounts(results)) labels = present;
      else return { results, reads: readsOf(answers as Map<number, QueryAnswer>, division) };
    }
    return timedOut;
  }

  /** Chooses the groups for each call. Returns false if a slot has no owner. */
  #assign(failures: number): boolean {
    const { access } = this.#context;
    const { view } = access;
    // The map may not know yet that a group has got its first slots.
    const all = failures % 4 === 3 ? view.map.groups.map(({ group }) => group) : access.owners;
    for (const each of this.#asked) {
      const isOfCatalog = each.call.kind === 'catalog';
      const anySlot = isOfCatalog ? (view.slotsOf(access.ownGroup ?? 0)[0]?.[0] ?? 0) : undefined;
      each.slot = singleShardSlot(each.db) ?? anySlot;
      const owner = each.slot === undefined ? undefined : view.ownerOf(each.slot);
      each.groups = each.slot === undefined ? all : owner === undefined ? [] : [owner.group];
    }
    return this.#asked.every(({ groups }) => groups.length > 0);
  }

  *#askAll(division: Division | undefined): Task<Map<number, QueryAnswer> | ErrorReply> {
    const { access, memory } = this.#context;
    // The answers to an earlier attempt are dropped.
    memory.release(this);
    const groups = new Set([
      ...this.#asked.flatMap((each) => each.groups),
      ...(division?.parts.keys() ?? []),
    ]);
    const token = randomToken(this.#context);
    const replies = new Map<number, Reply>();
    let refusal: ErrorReply | undefined;
    let isOver = false;
    try {
      yield (resume) => {
        if (groups.size === 0) resume();
        for (const group of groups) {
          access.readNearby(
            group,
            this.#requestFor(group, token, division),
            this.#client,
            (reply) => {
              assert(!replies.has(group), 'A group answers a search twice');
              if (isOver) return;
              refusal ??= this.#hold(reply);
              replies.set(group, refusal ?? reply);
              if (refusal !== undefined || replies.size === groups.size) resume();
            },
          );
        }
      };
    } finally {
      isOver = true;
      // The client has left, the time is up, or memory is short.
      for (const group of replies.size < groups.size ? groups : []) {
        if (!replies.has(group))
          access.read(group, packSearchRequest({ kind: 'cancel', token }), () => {});
      }
    }
    if (refusal !== undefined) return refusal;
    const answers = new Map<number, QueryAnswer>();
    for (const [group, reply] of replies) {
      if (!isErrorReply(reply)) answers.set(group, readQueryAnswer(reply));
      else if (access.view.slotsOf(group).length > 0) return reply;
    }
    return answers;
  }

  /** An answer counts twice, because the reply is a copy of it. */
  #hold(answer: Reply): ErrorReply | undefined {
    try {
      this.#context.memory.add(this, 2 * packedReplyLength(answer));
      return undefined;
    } catch (error) {
      if (error instanceof SearchError) return errorReply(error.message);
      throw error;
    }
  }

  #requestFor(group: number, token: string, division: Division | undefined): Buffer[] {
    const own = this.#asked.filter(({ groups }) => groups.includes(group));
    const part = division?.parts.get(group);
    const request: QueryRequest = {
      kind: 'query',
      token,
      timeoutMs: Math.ceil(this.untilMs - this.#context.monotonicMs()),
      dialect: this.#dialect,
      applyVersionMax,
      calls: own.map(({ db, args, groups, counts }) => {
        const readable = this.#client.readablePrefixes({ db, args });
        return { db, argumentCount: args.length, isAlone: groups.length === 1, counts, readable };
      }),
      readSlots: part && [...new Set(part.slots)],
    };
    return packSearchRequest(request, [
      ...own.flatMap(({ args }) => args),
      ...(part ? [recordOf(part)] : []),
    ]);
  }

  /** For each call, the results of its groups. Undefined if they do not fit together. */
  #resultsOf(
    answers: ReadonlyMap<number, QueryAnswer>,
    division: Division | undefined,
  ): Map<Asked, CallResult[]> | undefined {
    for (const [group, { slots }] of division?.parts ?? []) {
      const owned = answers.get(group)?.slots ?? [];
      if (![...new Set(slots)].every((slot) => covers([owned], slot))) return undefined;
    }
    const all = new Map(this.#asked.map((each): [Asked, CallResult[]] => [each, []]));
    for (const [group, { slots, results }] of answers) {
      const own =
        slots.length === 0 ? [] : this.#asked.filter(({ groups }) => groups.includes(group));
      assert(own.length <= results.length, 'A group has not answered each call');
      for (const [at, each] of own.entries()) all.get(each)!.push(results[at]!);
    }
    for (const [{ groups, slot }, results] of all) {
      const isWhole = covers(
        groups.map((group) => answers.get(group)?.slots ?? []),
        slot,
      );
      if (!isWhole || results.some(({ label }) => label !== results[0]!.label)) return undefined;
    }
    return all;
  }

  *#merge(asked: Asked, results: readonly CallResult[]): Task<Reply> {
    const client = this.#client;
    const { label } = results[0]!;
    const prefixesOf = () => (JSON.parse(label) as IndexLabel).prefixes;
    // A group of an older release has not checked it.
    if (label !== '' && !client.mayUse(asked, prefixesOf, false)) return noPermission;
    const parts = results.map(({ part }) => part);
    const failure = parts.find(isErrorReply);
    if (failure !== undefined) return failure;
    try {
      const elapsedMs = () => this.#context.monotonicMs() - this.#startMs;
      const { call, db, groups } = asked;
      call.onMemory = (bytes) => this.#context.memory.add(this, bytes);
      const merged = yield* call.merge(parts, client.protocol, elapsedMs);
      if (!(merged instanceof PagedRows)) return merged;
      return yield* firstPage(this.#context, client, merged, groups[0]!, {
        db,
        prefixes: prefixesOf(),
      });
    } catch (error) {
      if (error instanceof SearchError) return errorReply(error.message);
      throw error;
    }
  }
}

/** Gives the calls the sums of the counts among their results. Returns whether there were any. */
function addCounts(all: ReadonlyMap<Asked, readonly CallResult[]>): boolean {
  let isCounted = false;
  for (const [asked, results] of all) {
    const counts = results.flatMap((result) => (result.counts ? [result.counts] : []));
    if (counts.length === 0) continue;
    // For BM25STD.NORM, the groups return the sums once more, each with its highest score.
    const combine = asked.counts === undefined ? (a: number, b: number) => a + b : Math.max;
    asked.counts = counts.reduce((all, each) => all.map((value, at) => combine(value, each[at]!)));
    isCounted = true;
  }
  return isCounted;
}

function readsOf(answers: ReadonlyMap<number, QueryAnswer>, division: Division | undefined): Reply {
  if (division === undefined) return [];
  const parts = [...division.parts.keys()].map((group) => answers.get(group)!.reads);
  // A watched key has changed.
  const abort = parts.find((part) => !Array.isArray(part));
  if (abort !== undefined) return abort;
  return division.merge((group) => (answers.get(group)!.reads as Reply[]).slice(1));
}
