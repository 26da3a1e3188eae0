// GROUPBY. Each Raft group packs its groups with the states of their reducers, and the coordinator
// merges them:
//
//   0 [values of the keys]    begins a group
//   n [piece]                 belongs to the state of its n-th reducer

import type { Work } from '../../base/work.js';
import { SearchError } from '../base/errors.js';
import { RowBudget } from '../expressions/row-budget.js';
import {
  type Cell,
  JsonMatches,
  List,
  objectBytes,
  type Scalar,
  scalarsOf,
  sizeOf,
  type Value,
  valueIn,
} from '../expressions/values.js';
import type { Accumulator } from './accumulators/accumulator.js';
import { entryBytes, identityOf, LargeMap } from './large-map.js';
import { groupsMax, type HeldMemory } from './limits.js';
import { type Packer, Unpacker } from './packing.js';
import type { GroupStage } from './plan.js';
import type { Row, Rows } from './rows.js';

type Key = Scalar | JsonMatches;

interface Group {
  readonly keys: readonly Key[];
  readonly accumulators: readonly Accumulator[];
}

const groupBytes = entryBytes + 4 * objectBytes;
const accumulatorBytes = 3 * objectBytes;

export class Groups {
  readonly #stage: GroupStage;
  readonly #memory: HeldMemory;
  readonly #groupsByArrays: boolean;
  readonly #groups = new LargeMap<Group>();
  readonly #budget = new RowBudget();

  /**
   * `groupsByArrays`: in dialect 3 a key is all the values of its path, and not only the first. It
   * is false until the coordinator and all Raft groups have the feature `correctedSearch`.
   */
  constructor(stage: GroupStage, memory: HeldMemory, groupsByArrays: boolean) {
    this.#groupsByArrays = groupsByArrays;
    this.#stage = stage;
    this.#memory = memory;
  }

  /** As in Redis, a row with a list in a key belongs to the group of each item. */
  add(row: Row): void {
    this.#budget.reset();
    const values = this.#stage.keys.map((position) =>
      this.#budget.spendOn(this.#keyOf(row.cells[position])),
    );
    if (!values.some((value) => value instanceof List)) return this.#addTo(values as Key[], row);
    const choices = values.map((value) => (value instanceof List ? scalarsOf(value) : [value]));
    const combinations = choices.reduce((count, { length }) => count * (length || 1), 1);
    for (let combination = 0; combination < combinations; combination++) {
      let rest = combination;
      const keys = choices.map((scalars) => {
        const count = scalars.length || 1;
        const key = scalars[rest % count] ?? null;
        rest = Math.floor(rest / count);
        return this.#budget.spendOn(key);
      });
      this.#addTo(keys, row);
    }
  }

  #addTo(keys: readonly Key[], row: Row): void {
    const { reducers } = this.#stage;
    this.#budget.spend(groupBytes + objectBytes * keys.length);
    const { accumulators } = this.#groupOf(keys);
    for (let at = 0; at < reducers.length; at++) {
      const { property, by } = reducers[at]!;
      const order = this.#budget.spendOn(row.order);
      accumulators[at]!.add(this.#read(row, property), order, this.#read(row, by));
    }
  }

  #read({ cells }: Row, position: number | undefined): Value {
    const value = position === undefined ? undefined : valueIn(cells[position]);
    return this.#budget.spendOn(value ?? null);
  }

  #keyOf(cell: Cell): Key | List {
    return (this.#groupsByArrays ? cell : valueIn(cell)) ?? null;
  }

  #groupOf(keys: readonly Key[]): Group {
    const identity = identityOf(keys.map((key) => (key instanceof JsonMatches ? key.text : key)));
    const found = this.#groups.get(identity);
    if (found !== undefined) return found;
    if (this.#groups.size === groupsMax) {
      throw new SearchError(`GROUPBY may make at most ${groupsMax} groups`);
    }
    const { reducers } = this.#stage;
    let bytes = groupBytes + sizeOf(identity) + accumulatorBytes * reducers.length;
    for (const key of keys) bytes += sizeOf(key);
    this.#memory.add(bytes);
    const group = { keys, accumulators: reducers.map(({ create }) => create(this.#memory)) };
    this.#groups.add(identity, group);
    return group;
  }

  *pack(packer: Packer): Work {
    for (const [, { keys, accumulators }] of this.#groups) {
      packRecord(packer, 0, keys);
      yield;
      for (const [at, accumulator] of accumulators.entries()) {
        for (const piece of accumulator.pieces()) {
          packRecord(packer, at + 1, piece);
          yield;
        }
      }
    }
  }

  /** Adds what `pack` has made. */
  *merge(chunks: readonly Buffer[]): Work {
    let group: Group | undefined;
    for (const chunk of chunks) {
      for (const unpacker = new Unpacker(chunk); !unpacker.isAtEnd; yield) {
        const kind = unpacker.count();
        const values = unpacker.cells() as Value[];
        if (kind === 0) group = this.#groupOf(values.map((cell) => this.#keyOf(cell) as Key));
        else group!.accumulators[kind - 1]!.merge(values);
      }
    }
  }

  /** A row for each group, with the values of its keys and the results of its reducers. */
  *rows(): Rows {
    for (const [identity, { keys, accumulators }] of this.#groups) {
      const cells: Cell[] = [...keys];
      for (const accumulator of accumulators) {
        if (accumulator.prepare !== undefined) yield* accumulator.prepare();
        cells.push(accumulator.result());
      }
      yield { cells, order: identity };
    }
  }
}

function packRecord(packer: Packer, kind: number, values: readonly Cell[]): void {
  packer.count(kind);
  packer.cells(values);
  packer.endRecord();
}
