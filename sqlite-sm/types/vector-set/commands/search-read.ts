// Runs a search in one state of its set: at once in a script or a transaction, and otherwise in
// slices. Only a search that outlasts its first slice gets a copy of the set.

import type { Buffer } from 'node:buffer';
import { errorReply, errors, type Reply } from '../../../../resp/index.js';
import { finish, type Work } from '../../../base/work.js';
import { SlicedRead } from '../../../keyspace/command-api/table.js';
import type { Keyspace } from '../../../keyspace/keyspace.js';
import { type SetGraph, setGraphs } from '../graph.js';
import { QueryError } from '../query-error.js';
import { type VectorSet, vectorSetType } from '../vector-set.js';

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
 * graph it is exact.
 */
export type Prepared = (graph?: SetGraph) => Work<Reply>;

/** A `Work` yields after half a millisecond. */
const yieldsPerSlice = 4;

function replyOfError(error: unknown): Reply {
  if (error instanceof QueryError) return errorReply(`ERR ${error.message}`);
  throw error;
}

export function searchAtOnce(search: Search, keyspace: Keyspace, args: readonly Buffer[]): Reply {
  const set = keyspace.read(args[1]!, vectorSetType);
  if (!set) return set === null ? errors.wrongType : search.withoutKey;
  const prepared = search.prepare(set, args);
  try {
    return typeof prepared === 'function' ? finish(prepared()) : prepared;
  } catch (error) {
    return replyOfError(error);
  }
}

export class SearchRead extends SlicedRead {
  readonly #search: Search;
  readonly #args: readonly Buffer[];
  #work: Work<Reply> | undefined;

  constructor(search: Search, args: readonly Buffer[]) {
    super();
    this.#search = search;
    this.#args = args;
  }

  override get commandName(): string {
    return this.#search.name;
  }

  override step(keyspace: Keyspace): Reply | undefined {
    if (this.#work !== undefined) return runSlice(this.#work);
    if (this.isInTransaction) return this.#search.run(keyspace, this.#args);
    const set = keyspace.read(this.#args[1]!, vectorSetType);
    if (keyspace.needsNewerStamp) return undefined;
    if (!set) return set === null ? errors.wrongType : this.#search.withoutKey;
    const prepared = this.#search.prepare(set, this.#args);
    if (typeof prepared !== 'function') return prepared;
    const work = prepared(set.data.large && setGraphs.get(set.data.large)?.());
    const reply = runSlice(work);
    if (reply === undefined) this.#work = set.keepView() ? work : prepared();
    return reply;
  }
}

function runSlice(work: Work<Reply>): Reply | undefined {
  try {
    for (let left = yieldsPerSlice; left > 0; left--) {
      const step = work.next();
      if (step.done === true) return step.value;
    }
    return undefined;
  } catch (error) {
    return replyOfError(error);
  }
}
