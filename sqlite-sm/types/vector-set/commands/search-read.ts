// Runs a search in one state of its set: at once in a script or a transaction, and otherwise in
// slices. Only a search that outlasts its first slice gets a copy of the set. If it cannot have
// one (kept-copies.ts), it waits, and then begins anew in the state of that time.

import type { Buffer } from 'node:buffer';
import { errorReply, errors, type Reply } from '../../../../resp/internal.js';
import { recordLimits } from '../../../base/budget.js';
import { finish, type Work } from '../../../base/work.js';
import { SlicedRead } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { type SetGraph, setGraphs } from '../graph.js';
import { type CopyReader, KeptCopies, type KeptCopy, onSearchSlice } from '../kept-copies.js';
import { QueryError } from '../query-error.js';
import { type VectorSet, vectorSetType } from '../vector-set.js';
import { IndexedVectors } from '../view.js';

export interface Search {
  readonly name: string;
  /** In a script or a transaction. */
  run(keyspace: Keyspace, args: readonly Buffer[]): Reply;
  readonly withoutKey: Reply;
  /** Returns the reply if there is nothing to search for. */
  prepare(set: VectorSet, args: readonly Buffer[]): Reply | Prepared;
}

/**
 * Each call begins the search anew. It reads only `set.view`, and may throw `QueryError`. Without a
 * graph it is exact. Only a search that does not pause pays `attributeByteSteps`.
 */
export type Prepared = (graph?: SetGraph, attributeByteSteps?: number) => Work<Reply>;

/** A `Work` yields after half a millisecond, or ten times that before V8 has optimized it. */
const yieldsPerSlice = 4;
const tooLong = errorReply('ERR the search takes too long');
/** A search that loses its copy begins anew, but not without end. */
const lostCopiesMax = 2;
const tooManyChanges = errorReply('TRYAGAIN Too many elements have changed while the search ran');

function replyOfError(error: unknown): Reply {
  if (error instanceof QueryError) return errorReply(`ERR ${error.message}`);
  throw error;
}

export function searchAtOnce(search: Search, keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const set = keyspace.read(args[1]!, vectorSetType);
  if (!set) return set === null ? errors.wrongType : search.withoutKey;
  const prepared = search.prepare(set, args);
  if (typeof prepared !== 'function') return prepared;
  keyspace.budget.spendFor('scannedVector', set.count);
  try {
    return finish(prepared(undefined, keyspace.budget.prices.filteredAttributeByte));
  } catch (error) {
    return replyOfError(error);
  }
}

export class SearchRead extends SlicedRead implements CopyReader {
  readonly #search: Search;
  readonly #args: readonly Buffer[];
  #work: Work<Reply> | undefined;
  #copy: KeptCopy | undefined;
  #waiting: Work | undefined;
  #lostCopyCount = 0;
  /** All slices together get the steps of one command. */
  #stepsLeft = recordLimits.steps;

  constructor(search: Search, args: readonly Buffer[]) {
    super();
    this.#search = search;
    this.#args = args;
  }

  override get commandName(): string {
    return this.#search.name;
  }

  override step(keyspace: Keyspace): Reply | undefined {
    if (this.isInTransaction) return this.#search.run(keyspace, this.#args);
    if (this.#lostCopyCount > lostCopiesMax) return tooManyChanges;
    onSearchSlice();
    if (this.#waiting?.next().done === false) return undefined;
    this.#waiting = undefined;
    const { left } = keyspace.budget;
    const stepsBefore = left.steps;
    let goesOn = false;
    try {
      if (this.#copy !== undefined) this.#copy.sliceCount++;
      const reply = this.#work === undefined ? this.#begin(keyspace) : this.#runSlice(this.#work);
      if (reply !== undefined) return reply;
      this.#stepsLeft -= stepsBefore - left.steps;
      if (this.#stepsLeft < 0) return tooLong;
      goesOn = true;
      return undefined;
    } finally {
      if (!goesOn) this.#copy?.readers.delete(this);
    }
  }

  onCopyLost(): void {
    this.#lostCopyCount++;
    this.#work = undefined;
    this.#copy = undefined;
  }

  #begin(keyspace: Keyspace): Reply | undefined {
    const set = keyspace.read(this.#args[1]!, vectorSetType);
    if (keyspace.needsNewerStamp) return undefined;
    if (!set) return set === null ? errors.wrongType : this.#search.withoutKey;
    const prepared = this.#search.prepare(set, this.#args);
    if (typeof prepared !== 'function') return prepared;
    const { large } = set.data;
    const work = prepared(large && setGraphs.get(large)?.());
    const reply = this.#runSlice(work);
    if (reply !== undefined) return reply;
    if (large instanceof IndexedVectors) this.#continueInCopy(work, set, KeptCopies.of(large));
    else {
      set.keepView();
      this.#work = prepared();
    }
    return undefined;
  }

  #continueInCopy(work: Work<Reply>, { view }: VectorSet, copies: KeptCopies): void {
    this.#copy = copies.keep(this);
    if (this.#copy === undefined) this.#waiting = copies.waitForPlace();
    else {
      view.moveTo(this.#copy.rows);
      this.#work = work;
    }
  }

  #runSlice(work: Work<Reply>): Reply | undefined {
    try {
      for (let left = yieldsPerSlice; left > 0; left--) {
        const step = work.next();
        if (step.done === true) return step.value;
        if (this.isSliceOver?.() === true) break;
      }
      return undefined;
    } catch (error) {
      return replyOfError(error);
    }
  }
}
