// The part of an aggregation that runs in each Raft group, so that little is sent:
//
//   hits ─▶ leading APPLY and FILTER ─▶ partial GROUPBY, first rows of SORTBY or LIMIT, or all rows

import assert from 'node:assert/strict';
import type { Work } from '../../base/work.js';
import type { Bytes } from '../base/bytes.js';
import type { Document } from '../base/document.js';
import type { IndexDefinition } from '../schema/definition.js';
import { DocumentColumns, type Loaded } from './document-columns.js';
import { Groups } from './groups.js';
import { HeldMemory } from './limits.js';
import { Packer } from './packing.js';
import { packHeader, packRow } from './part.js';
import { type LimitStage, planOf, type Transform } from './plan.js';
import type { AggregateRequest } from './request.js';
import { Sorter } from './sorter.js';

export class GroupPart {
  /** False: `add` needs nothing from `load`. */
  readonly needsDocuments: boolean;
  readonly #columns: DocumentColumns;
  readonly #groupsByArrays: boolean;
  readonly #packer = new Packer();
  /** Undefined after `keepAllRows`. */
  #leading: Transform | undefined;
  /** Without either of these, rows are packed as they come. */
  #collector: Groups | Sorter | undefined;
  #limit: LimitStage | undefined;
  /** The rows that have passed the leading filters. */
  #count = 0;

  /**
   * `yielded` has the names of the distances that the query yields. It checks the whole pipeline,
   * and throws `SearchError`.
   */
  constructor(
    request: AggregateRequest,
    definition: IndexDefinition,
    yielded: readonly Bytes[],
    groupsByArrays = !definition.isLegacy,
  ) {
    this.#groupsByArrays = groupsByArrays;
    this.#columns = new DocumentColumns(request, definition, yielded);
    const { leading, stages } = planOf(request, this.#columns);
    this.needsDocuments = this.#columns.needsDocuments;
    this.#leading = leading;
    const [stage] = stages;
    if (stage?.kind === 'limit') this.#limit = stage;
    else if (stage?.kind === 'group')
      this.#collector = new Groups(stage, new HeldMemory(), groupsByArrays);
    else if (stage !== undefined && Number.isFinite(stage.count)) {
      this.#collector = new Sorter(stage, new HeldMemory());
    }
  }

  /** Leaves all steps to the coordinator, which first chooses the nearest rows. Before `add`. */
  keepAllRows(): void {
    assert(this.#count === 0, 'Steps have already run on some rows');
    this.#leading = undefined;
    this.#collector = undefined;
    this.#limit = undefined;
  }

  /**
   * Copies what the pipeline needs. It has no side effects, and throws only if the document does.
   */
  load(document: Document): Loaded {
    return this.#columns.load(document);
  }

  /** Returns false if it needs no more rows. */
  add(
    key: Bytes,
    score: number,
    distances: readonly (number | undefined)[],
    loaded: Loaded | undefined,
  ): boolean {
    if (this.#isComplete) return false;
    const row = this.#columns.rowOf(key, score, distances, loaded);
    if (this.#leading?.run(row) === false) return true;
    this.#count++;
    if (this.#collector !== undefined) this.#collector.add(row);
    else if (this.#count <= (this.#limit?.end ?? this.#count)) packRow(this.#packer, row);
    return !this.#isComplete;
  }

  get #isComplete(): boolean {
    return this.#limit?.endsSearch === true && this.#count >= this.#limit.end;
  }

  /** The packed part, for `mergeParts`. The chunks must arrive there as they are. */
  *finish(): Work<Buffer[]> {
    const collector = this.#collector;
    let keptCount = Math.min(this.#count, this.#limit?.end ?? this.#count);
    if (collector instanceof Groups) yield* collector.pack(this.#packer);
    else if (collector !== undefined) {
      for (const row of collector.held) {
        packRow(this.#packer, row);
        yield;
      }
      keptCount = collector.held.length;
    }
    const header = packHeader({
      columns: this.#columns.names,
      hasRunSteps: this.#leading !== undefined,
      droppedCount: this.#count - keptCount,
      groupsByArrays: this.#groupsByArrays,
    });
    return [header, ...this.#packer.finish()];
  }
}
