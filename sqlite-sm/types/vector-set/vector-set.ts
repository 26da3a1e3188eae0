// A vector set, as commands read and change it. shape.ts describes its rows.

import { Buffer } from 'node:buffer';
import { BulkWriter, type Reply } from '../../../resp/internal.js';
import { type Element, makeElement } from '../../base/element.js';
import type { CollectionData } from '../../keyspace/containers/collection-data.js';
import type {
  Collection,
  CollectionType,
  Size,
} from '../../keyspace/containers/collection-type.js';
import { NamedElements } from '../../keyspace/containers/named-elements.js';
import { packedBytesMax, packedCountMax } from '../../keyspace/containers/packed-elements.js';
import { headerName, matrixName, nameOf, type Shape, storedNameOf, writeHeader } from './shape.js';
import { vectorEnd } from './vectors.js';
import { IndexedVectors, VectorSetView } from './view.js';

export const vectorSetType: CollectionType<VectorSet> = {
  code: 23,
  name: 'vectorset',
  encodings: ['raw'],
  open: (data) => new VectorSet(data),
};

const layout = { hasValues: true };
const rankedByName = 0;

export class VectorSet implements Collection {
  readonly data: CollectionData;
  readonly #rows: NamedElements;
  #view: VectorSetView | undefined;

  constructor(data: CollectionData) {
    this.data = data;
    this.#rows = new NamedElements(
      data,
      layout,
      ({ owner }) => new IndexedVectors(owner.hash, owner.undo, layout),
    );
  }

  /**
   * A set that arrives with its slot may have only its shape so far, and must not count as empty.
   */
  get count(): number {
    return this.isNew ? 0 : Math.max(1, this.view.count);
  }

  /** It needs `create`. */
  get isNew(): boolean {
    return this.#rows.count === 0;
  }

  /** Not before `create`. */
  get view(): VectorSetView {
    this.#view ??= new VectorSetView(this.#rows);
    return this.#view;
  }

  /** An element must follow before the set is saved. */
  create(shape: Shape, matrix?: Uint8Array): void {
    this.#put(headerName, writeHeader(shape));
    if (matrix !== undefined) this.#put(matrixName, matrix);
  }

  /** Views until the next change. */
  find(name: Buffer): Element | undefined {
    const storedName = storedNameOf(name);
    const rows = this.#rows;
    this.data.owner.budget.findName(name.length);
    if (!rows.search(storedName)) return undefined;
    return makeElement(rows.number, storedName, rows.value, rankedByName);
  }

  /** A copy of the name with this rank, in the order of the numbers. */
  nameAt(rank: number): Buffer {
    const passCount = this.data.owner.budget.prices.randomVectorPasses;
    if (passCount > 0) this.#rows.chargePasses(passCount);
    const headRows = this.#rows.count - this.view.count;
    return Buffer.from(nameOf(this.#rows.at(headRows + rank).name));
  }

  /** `before`: what `find` has returned for the name. */
  put(name: Buffer, value: Buffer, before: Element | undefined): void {
    const { view } = this;
    const end = vectorEnd(view.shape);
    const storedName = storedNameOf(name);
    const old = before?.value;
    this.data.owner.budget.read(value.length);
    if (old !== undefined && value.equals(old)) return;
    const attributeChange = Number(value.length > end) - Number((old?.length ?? 0) > end);
    const { attributeCount, removedNumber } = view.header;
    if (old !== undefined && value.compare(old, 0, end, 0, end) !== 0) this.#removeRow(storedName);
    this.#put(storedName, value, rankedByName, Math.max(removedNumber, before?.number ?? 0));
    if (attributeChange === 0) return;
    this.#put(headerName, writeHeader(view.shape, attributeCount + attributeChange, removedNumber));
  }

  /** `element`: what `find` has returned. The shape goes with the last one. */
  remove(element: Element): void {
    const { view } = this;
    const { shape, header, highestNumber, count } = view;
    const attributeCount = header.attributeCount - Number(element.value!.length > vectorEnd(shape));
    this.#removeRow(element.name);
    if (count === 1) {
      if (shape.hasMatrix) this.#removeRow(matrixName);
      this.#removeRow(headerName);
    } else if (attributeCount !== header.attributeCount || element.number === highestNumber) {
      this.#put(headerName, writeHeader(shape, attributeCount, highestNumber));
    }
  }

  /** The first names from `start` on and before `end`, in their order. */
  namesBetween(start: Buffer, end: Buffer | undefined, limit: number): Reply {
    const { budget } = this.data.owner;
    const [low, high] = [storedNameOf(start), end && storedNameOf(end)];
    const { indexed, count } = this.#rows;
    if (count <= packedCountMax) budget.spend(budget.prices.packedSort * count);
    const names = new BulkWriter(budget);
    let left = limit;
    const add = ({ name }: Element): boolean => {
      if (left-- === 0 || (high !== undefined && high.compare(name) <= 0)) return false;
      budget.visit(3);
      budget.read(name.length);
      names.add(nameOf(name));
      return true;
    };
    if (indexed !== undefined) indexed.walkRanks(indexed.rankedBefore(rankedByName, low), add);
    else {
      const elements: Element[] = [];
      this.view.walk(0, (element) => low.compare(element.name) > 0 || elements.push(element) > 0);
      elements.sort((a, b) => Buffer.compare(a.name, b.name)).every(add);
    }
    return names.reply('array');
  }

  /**
   * For a packed set: makes `view` show the present state, whatever changes later. The elements
   * that it has given so far do not stay valid.
   */
  keepView(): void {
    const { owner } = this.data;
    const copy = new IndexedVectors(owner.hash, owner.undo, layout);
    this.walk(0, (row) => {
      copy.load(row);
      return true;
    });
    this.view.moveTo(copy);
  }

  walk(from: number, onElement: (element: Element) => boolean): void {
    this.#rows.walk(from, onElement);
  }

  measure(): Size {
    return this.#rows.measure();
  }

  load(element: Element): void {
    this.#makeSpace(element.name, element.value!);
    this.#rows.load(element);
  }

  #put(name: Buffer, value: Uint8Array, detail?: number, lastNumber?: number): void {
    this.#makeSpace(name, value);
    this.#rows.search(name);
    this.#rows.put(name, value, detail, lastNumber);
  }

  #removeRow(name: Uint8Array): void {
    this.#rows.search(name);
    this.#rows.remove();
  }

  /** A long row is never packed, so that `keepView` copies little. */
  #makeSpace(name: Uint8Array, value: Uint8Array): void {
    if (this.data.large === undefined && name.length + value.length > packedBytesMax)
      this.#rows.buildIndex();
  }
}
