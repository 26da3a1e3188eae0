// The rows that FT.AGGREGATE WITHCURSOR has not returned yet. The leader of a group keeps them, so
// that any port can read them. They are not replicated, and a change of leader loses them.

import { Buffer } from 'node:buffer';
import { errorReply, okReply, type Reply } from '../../../resp/internal.js';
import type { Work } from '../../base/work.js';
import { pageRowsMax } from '../aggregate/limits.js';
import { PackedRows } from '../aggregate/packed-rows.js';
import type { SchedulerOptions } from '../base/scheduler.js';
import type { CursorFacts, SearchRequest } from '../protocol.js';

interface Cursor extends CursorFacts {
  readonly rows: PackedRows;
  readonly byteLength: number;
  /** The last page is from `start` up to `end`, and was read with `token`. */
  start: number;
  end: number;
  token: string;
  cancelExpiry: () => void;
}

const cursorsMax = 1024;
const bytesMax = 256 * 1024 * 1024;
const notFound = errorReply('Cursor not found');
const tooMany = errorReply(
  `Too many cursors: a group keeps at most ${cursorsMax}, with 256 MiB. Read or delete some`,
);

export class Cursors {
  byteLength = 0;
  readonly #timers: SchedulerOptions['timers'];
  readonly #onChange: () => void;
  readonly #cursors = new Map<number, Cursor>();

  constructor(timers: SchedulerOptions['timers'], onChange: () => void) {
    this.#timers = timers;
    this.#onChange = onChange;
  }

  get count(): number {
    return this.#cursors.size;
  }

  *keep(facts: CursorFacts, given: readonly Buffer[]): Work<Reply> {
    const chunks: Buffer[] = [];
    for (const chunk of given) {
      chunks.push(Buffer.from(chunk));
      yield;
    }
    // A link may repeat the request.
    if (this.#cursors.has(facts.id)) return okReply;
    const scopeBytes = facts.scope?.prefixes.reduce((sum, { length }) => sum + length, 0) ?? 0;
    const byteLength = chunks.reduce((sum, { length }) => sum + length, scopeBytes);
    if (this.count === cursorsMax || this.byteLength + byteLength > bytesMax) return tooMany;
    const rows = PackedRows.from(chunks);
    const cursor = { ...facts, rows, byteLength, start: 0, end: 0, token: '', cancelExpiry() {} };
    this.#cursors.set(facts.id, cursor);
    this.byteLength += byteLength;
    this.#keepAlive(cursor);
    this.#onChange();
    return okReply;
  }

  read({
    id,
    user,
    count,
    token,
    asksForScope,
  }: Extract<SearchRequest, { kind: 'readCursor' }>): Reply {
    const cursor = this.#cursors.get(id);
    if (cursor?.user !== user) return notFound;
    const { rows, scope } = cursor;
    if (asksForScope === true && scope !== undefined) return Buffer.from(JSON.stringify(scope));
    const pageRows = Math.min(count ?? cursor.count, pageRowsMax);
    if (token !== cursor.token) {
      cursor.token = token;
      cursor.start = cursor.end;
      cursor.end = Math.min(rows.count, cursor.start + pageRows);
    }
    // As in Redis, only a page that is not full is the last.
    const hasMore = cursor.end - cursor.start === pageRows;
    if (hasMore) this.#keepAlive(cursor);
    else this.#remove(cursor);
    const total = cursor.end > cursor.start ? cursor.total : 0;
    return [Number(hasMore), total, ...rows.slice(cursor.start, cursor.end).chunks];
  }

  drop(id: number, user: string): Reply {
    const cursor = this.#cursors.get(id);
    if (cursor?.user !== user) return errorReply('Cursor does not exist');
    this.#remove(cursor);
    return okReply;
  }

  clear(): void {
    for (const cursor of this.#cursors.values()) this.#remove(cursor);
  }

  #keepAlive(cursor: Cursor): void {
    cursor.cancelExpiry();
    cursor.cancelExpiry = this.#timers.after(cursor.idleMs, () => this.#remove(cursor));
  }

  #remove(cursor: Cursor): void {
    cursor.cancelExpiry();
    this.#cursors.delete(cursor.id);
    this.byteLength -= cursor.byteLength;
    this.#onChange();
  }
}
