// Elements in parts: each is found by its name, and those of a part are in the order of their
// names.
//
// The number of the part is the detail of an element, by which `IndexedElements` ranks them. The
// elements of all parts from one number on are also in a list by their names alone.
//
// Those of the first part come at its end only. When there are many, they are in pages
// (`StreamElements`).

import { Buffer } from 'node:buffer';
import { type Body, rangeMin } from './body.js';
import type { Element } from './element.js';
import { NamedElements } from './named-elements.js';
import type { OnCopied, StreamElements } from './stream-elements.js';

/** The part for what a stream knows of itself: see `stream.ts`. */
export const headPart = 1;
/** For a command that searches by rank. Few elements are sorted again after each change. */
export const searchSteps = 10_000;

const noName = Buffer.alloc(0);
/** Fewer elements are deleted one by one. */
const togetherMin = 16;

export class PartedElements {
  readonly #body: Body;
  readonly #elements: NamedElements;
  /** Few elements, in their order, as long as nothing changes. */
  #ordered: readonly Element[] | undefined;

  readonly #listedFrom: number;

  constructor(body: Body, listedFrom: number) {
    this.#body = body;
    this.#listedFrom = listedFrom;
    this.#elements = new NamedElements(body, { hasValues: true, listedFrom });
  }

  get count(): number {
    return this.#elements.count;
  }

  /** The value: a view until the next change. */
  get(name: Uint8Array): Buffer | undefined {
    return this.#elements.find(name) ? this.#elements.value : undefined;
  }

  /** The part of the element that `get` has found just now. */
  get foundPart(): number {
    return this.#elements.detail as number;
  }

  /** Names are unique in all parts. An element of this name may come from another one. */
  put(part: number, name: Uint8Array, value: Uint8Array): void {
    this.#ordered = undefined;
    this.#elements.find(name);
    this.#elements.put(name, value, part);
  }

  /** Returns whether it existed. */
  delete(name: Uint8Array): boolean {
    if (!this.#elements.find(name)) return false;
    this.#ordered = undefined;
    this.#elements.remove();
    return true;
  }

  /** Deletes elements of the first part. Returns the names of those that existed. */
  deleteFromFirst(names: readonly string[]): readonly string[] {
    const indexed = this.#indexed;
    if (indexed === undefined || names.length < togetherMin) {
      return names.filter((name) => this.delete(Buffer.from(name, 'latin1')));
    }
    const deleted: string[] = [];
    indexed.removeEntries(names.toSorted(), (name, number) => {
      this.#body.remove(number);
      deleted.push(name);
    });
    return deleted;
  }

  /** As `delete`, for many that are not of the first part. Returns how many existed. */
  deleteAll(names: Iterable<Uint8Array>, nameCount: number): number {
    this.#ordered = undefined;
    return this.#elements.removeNamed(names, nameCount);
  }

  /** How many elements come before this name of a part, or before the whole part. */
  rankOf(part: number, name: Uint8Array = noName): number {
    const indexed = this.#indexed;
    if (indexed !== undefined) return indexed.rankOf(part, name as Buffer);
    const elements = this.#inOrder();
    const end = elements.findIndex(({ detail, name: other }) =>
      detail === part ? Buffer.compare(other, name) >= 0 : (detail as number) > part,
    );
    return end < 0 ? elements.length : end;
  }

  /** The ranks of a part's elements whose names begin with `prefix`, which ends in ASCII. */
  ranksOf(part: number, prefix: Buffer): [first: number, end: number] {
    const end = Buffer.from(prefix);
    end[end.length - 1]! += 1;
    return [this.rankOf(part, prefix), this.rankOf(part, end)];
  }

  /** Copies of the elements from one rank up to another, which is excluded. */
  slice(first: number, end: number): readonly Element[] {
    const elements: Element[] = [];
    this.visit(first, end, (element) => elements.push(copyOf(element)));
    return elements;
  }

  /** As `slice`, with views until the next change. */
  visit(first: number, end: number, onElement: (element: Element) => void): void {
    const { indexed } = this.#elements;
    if (indexed === undefined) return this.#inOrder().slice(first, end).forEach(onElement);
    let left = end - first;
    if (left <= 0) return;
    indexed.walkRanks(first, (element) => {
      onElement(element);
      return --left > 0;
    });
  }

  /** Copies of elements of the first part: their names, and where their values are. */
  copyFirstPart(first: number, end: number, onCopied: OnCopied): void {
    const indexed = this.#indexed;
    if (indexed !== undefined) return indexed.copyEntries(first, end, onCopied);
    for (const { name, value } of this.#inOrder().slice(first, end)) {
      const bytes = value as Buffer;
      onCopied(String(name), bytes, 0, bytes.length);
    }
  }

  /** As `rankOf`, in the list. */
  listRankOf(name: Uint8Array): number {
    const { indexed } = this.#elements;
    if (indexed !== undefined) return indexed.listedBefore(name);
    const end = this.#inList().findIndex((other) => Buffer.compare(other.name, name) >= 0);
    return end < 0 ? this.#inList().length : end;
  }

  /** As `visit`, in the list. */
  visitList(first: number, end: number, onElement: (element: Element) => void): void {
    const { indexed } = this.#elements;
    if (indexed === undefined) return this.#inList().slice(first, end).forEach(onElement);
    let left = end - first;
    if (left <= 0) return;
    indexed.walkList(first, (element) => {
      onElement(element);
      return --left > 0;
    });
  }

  /** Removes the elements from one rank up to another, which is excluded. */
  removeRanks(first: number, end: number): void {
    if (this.#elements.indexed !== undefined) return this.#elements.removeRanks(first, end);
    for (const { name } of this.slice(first, end)) this.delete(name);
  }

  /** As `removeRanks`, in the list. */
  removeListed(first: number, end: number): void {
    if (this.#elements.indexed !== undefined) return this.#elements.removeListed(first, end);
    for (const { name } of this.#inList().slice(first, end)) this.delete(name);
  }

  /** Removes the first `count` elements of the first part. */
  trim(count: number): void {
    const body = this.#body;
    const indexed = this.#indexed;
    if (indexed === undefined) return this.removeRanks(0, count);
    indexed.trim(count, (from, to) => {
      if (to - from >= rangeMin) body.removeRange(from, to);
      else for (let number = from; number < to; number++) body.remove(number);
    });
  }

  /** Many elements. */
  get #indexed(): StreamElements | undefined {
    return this.#elements.indexed as StreamElements | undefined;
  }

  walk(from: number, onElement: (element: Element) => boolean): void {
    this.#elements.walk(from, onElement);
  }

  load(element: Element): void {
    this.#elements.load(element);
  }

  #inList(): readonly Element[] {
    return this.#inOrder()
      .filter(({ detail }) => (detail as number) >= this.#listedFrom)
      .sort((a, b) => Buffer.compare(a.name, b.name));
  }

  #inOrder(): readonly Element[] {
    if (this.#ordered !== undefined) return this.#ordered;
    const elements: Element[] = [];
    this.walk(Number.NEGATIVE_INFINITY, (element) => elements.push(copyOf(element)) > 0);
    this.#ordered = elements.sort((a, b) => {
      return (a.detail as number) - (b.detail as number) || Buffer.compare(a.name, b.name);
    });
    return this.#ordered;
  }
}

function copyOf({ number, name, value, detail }: Element): Element {
  return { number, name: Buffer.from(name), value: value && Buffer.from(value), detail };
}
