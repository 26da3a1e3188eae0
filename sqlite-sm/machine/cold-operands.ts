// Predicts which cold members an intersection or a difference reads. Such a command walks through
// one of its operands, and looks each member up in the others. So its reads depend on all operands
// together, and cannot be predicted key by key as for other commands
// (types/shared/cold-members.ts).

import { Buffer } from 'node:buffer';
import type { ColdData } from '../base/cold-data.js';
import { stringType } from '../base/type-codes.js';
import type { Collection } from '../keyspace/containers/collection-type.js';
import { PagedElements } from '../keyspace/containers/paged/paged-elements.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { collectionDefinitionOf } from '../types/registry.js';
import { blockingWeight, coldAmong, walkReads } from '../types/shared/cold-members.js';

const comparing = /^[sz](?<operation>inter|diff)(?<form>store|card)?$/;
/** Looking for more names would delay other clients. */
const predictedNamesMax = 32 * 1024;

export class ColdOperands {
  readonly #keyspace: Keyspace;
  readonly #walked: Collection;
  readonly #searched: readonly PagedElements[];

  /**
   * Undefined for other commands, and if the operand to walk through is missing or has left memory
   * as a whole. Only small collections leave memory as a whole, and such an operand is fetched
   * before the command is examined again.
   */
  static of(keyspace: Keyspace, db: number, commandName: string, keyNames: readonly Buffer[]) {
    const { operation, form } = comparing.exec(commandName)?.groups ?? {};
    if (operation === undefined) return undefined;
    const keys = keyspace.databases.all[db]!;
    const names = form === 'store' ? keyNames.slice(1) : keyNames;
    const entries = new Set(names.map((name) => keys.findInMemory(name)));
    const operands = [...entries].map((entry) => {
      if (entry < 0 || keys.type(entry) === stringType) return undefined;
      if (keys.blocks.isCold(entry)) return undefined;
      const hasMembers = collectionDefinitionOf(keys.type(entry)).coldReads !== undefined;
      return hasMembers ? keyspace.collections.at(keys, entry) : undefined;
    });
    const present = operands.filter((each) => each !== undefined);
    // An intersection walks through its smallest operand, and a difference through its first.
    if (operation === 'inter') {
      if (present.length < operands.length) return undefined;
      present.sort((a, b) => a.count - b.count);
    } else if (operands[0] === undefined) {
      return undefined;
    }
    const [walked, ...others] = present;
    return walked && new ColdOperands(keyspace, walked, others);
  }

  private constructor(keyspace: Keyspace, walked: Collection, others: readonly Collection[]) {
    this.#keyspace = keyspace;
    this.#walked = walked;
    this.#searched = others
      .map((each) => each.data.large)
      .filter((large) => large instanceof PagedElements);
  }

  /**
   * The estimated number of scattered reads, as `CollectionDefinition.coldReads` counts them. It
   * assumes that the other operands have all the members that are looked up.
   */
  get reads(): number {
    const { count, data } = this.#walked;
    const lookups = this.#searched.reduce((sum, each) => sum + coldAmong(each, count), 0);
    if (this.#isPredictable) return lookups;
    const ofWalk = data.large instanceof PagedElements ? walkReads(data.large) : 0;
    return ofWalk + blockingWeight * lookups;
  }

  /** As `CollectionDefinition.coldData`. */
  *coldData(): Generator<ColdData> {
    const { large } = this.#walked.data;
    if (large instanceof PagedElements) yield* large.pages.adjacent(-Infinity, Infinity);
    if (!this.#isPredictable || this.#searched.length === 0) return;
    const names: Buffer[] = [];
    // This may run between two commands of a transaction. Its work budget must not be charged,
    // because replicas with other data in memory do not make the same prediction.
    this.#keyspace.budget.free(() => {
      this.#walked.walk(-Infinity, ({ name }) => {
        names.push(Buffer.from(name));
        return true;
      });
    });
    for (const each of this.#searched) yield* each.coldDataOf(names);
  }

  /** The names that are looked up are in memory, and few enough to go through them twice. */
  get #isPredictable(): boolean {
    const { count, data } = this.#walked;
    return !(data.large instanceof PagedElements) && count <= predictedNamesMax;
  }
}
