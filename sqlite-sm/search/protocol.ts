// What the coordinator of a search, which is the port of its client, asks of a group.
//
//   request   holt|search, the JSON of a `SearchRequest`, and its arguments
//   answer    an error, or as each request says
//
// A list in an answer begins with a number, because a link would take a list of nothing but strings
// for a finished reply.

import { Buffer } from 'node:buffer';
import { errorReply, type Reply } from '../../resp/internal.js';
import type { SlotRange } from '../base/slot-ranges.js';
import type { Bytes } from './base/bytes.js';
import { searchRequestName } from './log-commands.js';
import type { TermCounts } from './matching/scoring.js';

export type SearchRequest =
  | QueryRequest
  /** Ends the query with this token. */
  | { readonly kind: 'cancel'; readonly token: string }
  /** Answers when the documents of a dropped index are deleted, with the group's slots. */
  | { readonly kind: 'awaitDeletion'; readonly id: string; readonly timeoutMs: number }
  /** Its arguments are the chunks of the rows. */
  | ({ readonly kind: 'keepCursor' } & CursorFacts)
  /** Answers with whether more follows, the total, and the chunks of a page. */
  | {
      readonly kind: 'readCursor';
      readonly id: number;
      readonly user: string;
      readonly count: number | undefined;
      /** A request that a link repeats gets the same page. */
      readonly token: string;
      /** @internal The answer is only the JSON of the cursor's scope. Older groups ignore it. */
      readonly asksForScope?: boolean;
    }
  | { readonly kind: 'dropCursor'; readonly id: number; readonly user: string };

/** Its arguments are those of the calls, and then the record of `readSlots`. */
export interface QueryRequest {
  readonly kind: 'query';
  readonly token: string;
  readonly timeoutMs: number;
  readonly dialect: number;
  /** @internal That of the coordinator's release, from 16 on. The group's may be higher. */
  readonly applyVersionMax?: number;
  readonly calls: readonly {
    readonly db: number;
    readonly argumentCount: number;
    /** No other group is asked, so this one needs no counts, and sends only the page. */
    readonly isAlone: boolean;
    readonly counts?: TermCounts | undefined;
    /** @internal The user's `usablePrefixes`, unless it may read all. Older groups ignore it. */
    readonly readable?: readonly (readonly Bytes[])[] | undefined;
  }[];
  /** For MULTI: a transaction of reads with keys of these slots runs on the same state. */
  readonly readSlots?: readonly number[] | undefined;
}

export interface CursorFacts {
  readonly id: number;
  readonly user: string;
  readonly total: number;
  readonly count: number;
  readonly idleMs: number;
  /** @internal Older coordinators send none. */
  readonly scope?: CursorScope;
}

/** The keys that a user must be allowed to read, for each page of a cursor. */
export interface CursorScope {
  readonly db: number;
  readonly prefixes: readonly Bytes[];
}

export interface QueryAnswer {
  /** Those that the group served in the state that it has read. */
  readonly slots: readonly SlotRange[];
  /** If one of them has `counts`, the query has to be asked again with their sums. */
  readonly results: readonly CallResult[];
  readonly reads: Reply;
}

export interface CallResult {
  /** The JSON of an `IndexLabel`; empty without an index. All groups must have the same. */
  readonly label: string;
  readonly counts: TermCounts | undefined;
  /** The group's part, or an error. */
  readonly part: Reply;
}

export interface IndexLabel {
  readonly id: string;
  /** @internal Of the query. Synonyms are never removed, so equal counts mean equal words. */
  readonly synonymCount?: number;
  readonly prefixes: readonly Bytes[];
}

/** The state or the index was replaced meanwhile, or this replica is a follower that is behind. */
export const askAgain = errorReply('TRYAGAIN The search was interrupted');

export const noPermission = errorReply(
  'NOPERM User does not have the required permissions to query the index',
);

export function packSearchRequest(request: SearchRequest, args: readonly Buffer[] = []): Buffer[] {
  return [searchRequestName, Buffer.from(JSON.stringify(request)), ...args];
}

export function packAnswer({ slots, results, reads }: QueryAnswer): Reply {
  const packed = results.map(({ label, counts, part }) => [0, label, counts ?? null, part]);
  const flat = [0];
  for (const [first, last] of slots) flat.push(first, last);
  return [flat, reads, ...packed];
}

/** A link turns a number that is no safe integer into a double. */
type PackedNumber = number | Extract<Reply, { kind: 'double' }>;

export function readQueryAnswer(answer: Reply): QueryAnswer {
  const [flat, reads, ...packed] = answer as [number[], Reply, ...Reply[][]];
  const slots: SlotRange[] = [];
  for (let at = 1; at < flat.length; at += 2) slots.push([flat[at]!, flat[at + 1]!]);
  const results = packed.map(([, label, counts, part]) => {
    return {
      label: String(label),
      counts: (counts as PackedNumber[] | null)?.map((each) =>
        typeof each === 'number' ? each : each.value,
      ),
      part: part!,
    };
  });
  return { slots, results, reads };
}
