// A suggestion dictionary, as commands read and change it. rows.ts describes its elements.

import { Buffer } from 'node:buffer';
import type { Element, OnStored } from '../../base/element.js';
import { suggestionPrices } from '../../base/prices/types.js';
import type { CollectionData } from '../../keyspace/containers/collection-data.js';
import type {
  Collection,
  CollectionType,
  Size,
} from '../../keyspace/containers/collection-type.js';
import type { IndexedElements } from '../../keyspace/containers/indexed-elements.js';
import { NamedElements, walkCounted } from '../../keyspace/containers/named-elements.js';
import { type PackedLayout, packedBytesMax } from '../../keyspace/containers/packed-elements.js';
import { cachedPrefixBytes } from '../../memory/sorted-entries.js';
import { detailOf, nameOf, weightOf } from './rows.js';

export const dictionaryType: CollectionType<Dictionary> = {
  code: 31,
  name: 'trietype0',
  encodings: ['raw'],
  open: (data) => new Dictionary(data),
};

/** The elements in the order of their names. Valid until the next change. */
export type SortedRows = Pick<
  IndexedElements,
  'count' | 'visitRank' | 'prefixBlock' | 'detailBlocks'
>;

const layout: PackedLayout = { hasValues: true, isRankedByName: true };
/** Fewer than in other types, because each query sorts packed elements. */
const packedCountMax = 64;

export class Dictionary implements Collection {
  readonly data: CollectionData;
  readonly #rows: NamedElements;

  constructor(data: CollectionData) {
    this.data = data;
    this.#rows = new NamedElements(data, layout);
  }

  get count(): number {
    return this.#rows.count;
  }

  /** Free of charge, for effects. The payload is a view until the next change. */
  peek(text: Buffer): { weight: number; payload: Buffer } | undefined {
    const rows = this.#rows;
    if (!rows.find(nameOf(text))) return undefined;
    return { weight: weightOf(rows.detail!), payload: rows.value };
  }

  /** An empty payload keeps the old one. Returns false if the weight would be NaN. */
  add(text: Buffer, weight: number, payload: Buffer, isIncrement = false): boolean {
    const rows = this.#rows;
    const name = this.#nameToChange(text);
    const exists = rows.search(name);
    const sum = Math.fround(weight) + (exists && isIncrement ? weightOf(rows.detail!) : 0);
    if (Number.isNaN(sum)) return false;
    // The price depends only on the count, because another replica may have the index already.
    if (!exists && this.count === packedCountMax) {
      this.data.owner.budget.spendFor('indexedSuggestion', packedCountMax);
    }
    const value = exists && payload.length === 0 ? Buffer.from(rows.value) : payload;
    rows.put(name, value, detailOf(text, sum));
    this.#indexIfLarge(value);
    return true;
  }

  /** Returns whether the suggestion existed. */
  delete(text: Buffer): boolean {
    if (!this.#rows.search(this.#nameToChange(text))) return false;
    this.#rows.remove();
    return true;
  }

  sorted(): SortedRows {
    const { indexed, count } = this.#rows;
    if (count <= packedCountMax) this.data.owner.budget.spendFor('packedSort', count);
    if (indexed !== undefined) return indexed;
    const rows: { name: string; stored: Parameters<OnStored> }[] = [];
    this.#rows.visit((...stored) => {
      const [bytes, start, nameEnd] = stored;
      rows.push({ name: (bytes as Buffer).toString('latin1', start, nameEnd), stored });
    });
    rows.sort((a, b) => (a.name < b.name ? -1 : 1));
    const details = new Float64Array(rows.map(({ stored: [, , , , detail] }) => detail!));
    return {
      count,
      visitRank: (rank, onStored) => onStored(...rows[rank]!.stored),
      prefixBlock: () => ({
        firstRank: 0,
        count,
        prefixes: new Uint8Array(count * cachedPrefixBytes),
      }),
      detailBlocks: (firstRank, end) => [
        { firstRank, keys: details, start: firstRank, count: end - firstRank, summary: undefined },
      ],
    };
  }

  walk(from: number, onElement: (element: Element) => boolean): void {
    walkCounted(this.#rows, this.data, from, onElement);
  }

  measure(): Size {
    return this.#rows.measure();
  }

  load(element: Element): void {
    this.#rows.load(element);
    this.#indexIfLarge(element.value!);
  }

  #nameToChange(text: Buffer): Buffer {
    const searchSteps = suggestionPrices.doubling * (32 - Math.clz32(this.count));
    this.data.owner.budget.spend(
      suggestionPrices.lookup + searchSteps + suggestionPrices.textByte * text.length,
    );
    return nameOf(text);
  }

  #indexIfLarge(payload: Uint8Array): void {
    if (this.#rows.indexed !== undefined) return;
    if (this.count > packedCountMax || payload.length > packedBytesMax) this.#rows.buildIndex();
  }
}
