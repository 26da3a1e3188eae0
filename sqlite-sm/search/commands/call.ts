// A command that reads indexes. Its coordinator and each group parse it alike. Each group makes a
// part, and the coordinator merges the parts.

import type { Reply } from '../../../resp/internal.js';
import type { Features } from '../../base/versions.js';
import type { Work } from '../../base/work.js';
import type { CatalogEntry } from '../../keyspace/group-state/index-catalog.js';
import type { WordList } from '../../keyspace/group-state/word-lists.js';
import type { PackedRows } from '../aggregate/packed-rows.js';
import type { Bytes } from '../base/bytes.js';
import type { Keep } from '../documents/kept-values.js';
import type { Indexer } from '../indexing/indexer.js';
import type { TermCounts } from '../matching/scoring.js';
import type { Selection } from '../matching/selection.js';
import type { IndexView } from '../matching/visibility.js';
import type { IndexDefinition } from '../schema/definition.js';
import type { Synonyms } from '../text/synonyms.js';

export type Call = CatalogCall | ContentsCall;

/** What a call can use in a group, besides its index. */
export interface GroupContext {
  readonly synonyms: Synonyms | undefined;
  dictionaryOf(name: Bytes): WordList | undefined;
  readonly monotonicMs: () => number;
}

interface CommonCall {
  /** @internal A group sets it first. */
  group?: GroupContext;
  /** Its name or an alias. */
  readonly index: Bytes | undefined;
  /** Undefined: that of the server. */
  readonly timeoutMs?: number | undefined;
  /**
   * A group runs it before `plan` or `answer`, which cannot be paused. `coordinator`: what the
   * release that merges the parts supports. Throws `SearchError`.
   * @internal
   */
  prepare?(definition: IndexDefinition, coordinator: Features): Work;
  /** @internal Tells the coordinator what `merge` holds besides the parts. It may throw. */
  onMemory?: (bytes: number) => void;
  /** None of the parts is an error. `elapsedMs`: the time since the coordinator began. */
  merge(parts: readonly Reply[], protocol: 2 | 3, elapsedMs: () => number): Work<Reply | PagedRows>;
}

/** Any one group can answer it. */
export interface CatalogCall extends CommonCall {
  readonly kind: 'catalog';
  /** `entries`: that of `index`, or without an `index` all of the database. */
  answer(entries: readonly CatalogEntry[]): Reply;
}

export interface ContentsCall extends CommonCall {
  readonly kind: 'contents';
  readonly index: Bytes;
  /** The error if the index does not exist. Default: "Unknown index name". */
  readonly missing?: string;
  /** Throws `SearchError` if the call does not fit the index. */
  plan(entry: CatalogEntry, indexer: Indexer, isAlone: boolean): Plan;
}

export interface Plan {
  readonly selection?: Selection;
  /** Called at the moment whose state the call reads. */
  begin(keep: Keep): (view: IndexView, counts: TermCounts | undefined) => Work<Reply>;
}

/** The result of a call WITHCURSOR. */
export class PagedRows {
  readonly total: number;
  readonly rows: PackedRows;
  readonly cursor: { readonly count: number; readonly idleMs: number };

  constructor(total: number, rows: PackedRows, cursor: PagedRows['cursor']) {
    this.total = total;
    this.rows = rows;
    this.cursor = cursor;
  }
}
