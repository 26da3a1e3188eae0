// The replicated part of search: indexes, synonyms and dictionaries (sqlite-sm/search/README.md).
//
// Every group with slots has the same indexes, because they change only by two-phase commit, and
// come to a new group with its first slots. Only those of a single-shard database are in one group,
// and move with its slot. A definition is opaque here, so applying never depends on its syntax.

import type { Buffer } from 'node:buffer';
import { singleShardSlot } from '../../base/slot.js';
import { type SlotRange, slotsIn } from '../../base/slot-ranges.js';
import { versionIf } from '../../base/versions.js';
import type { Undo } from '../../memory/undo.js';
import type { WordList } from './word-lists.js';

/** Names are latin1. Its JSON is in live.db, so the names of its members stay. */
export interface CatalogEntry {
  /** Random, and another one after each change of the definition. */
  readonly id: string;
  readonly db: number;
  readonly name: string;
  readonly aliases: readonly string[];
  /** The JSON of an `IndexDefinition`. */
  readonly definition: string;
  /** @internal The definition needs the feature `extendedSearch`. */
  readonly isExtended?: true;
  /** @internal The same for `shapesAndPayloads`. */
  readonly hasShapesOrPayloads?: true;
  /** @internal The same for `unicodeWords`. */
  readonly hasUnicodeWords?: true;
}

/** As in `CatalogEntry`. */
export interface FeatureMarks {
  readonly isExtended?: true;
  readonly hasShapesOrPayloads?: true;
  readonly hasUnicodeWords?: true;
}

/** What belongs to a database. */
export type CatalogItem = CatalogEntry | WordList;

/** A dropped index whose documents this group has yet to delete. */
export interface Deletion extends CatalogEntry {
  /** Keys with a higher version were written after the drop, and stay. */
  readonly lastVersion: number;
}

/** Never changed in place. */
interface Catalog {
  readonly entries: readonly CatalogEntry[];
  readonly deletions: readonly Deletion[];
  /** @internal Left out if empty, so that the text is that of earlier releases. */
  readonly lists?: readonly WordList[];
}

const empty: Catalog = { entries: [], deletions: [] };

export function readCatalog(text: string): Catalog {
  return text === '' ? empty : (JSON.parse(text) as Catalog);
}

export function isInAllGroups(entry: CatalogEntry): boolean {
  return isShared(entry);
}

/** Whether all groups have it. */
export function isShared({ db }: CatalogItem): boolean {
  return singleShardSlot(db) === undefined;
}

/** For the JSON of items or of a change. Within a string, these quotes would be escaped. */
export function applyVersionOfItems(json: Buffer | undefined): number {
  const has = (mark: string): boolean => json?.includes(mark) === true;
  return Math.max(
    versionIf(has('"isExtended":true') || has('"words":['), 'extendedSearch'),
    versionIf(has('"hasShapesOrPayloads":true'), 'shapesAndPayloads'),
    versionIf(has('"hasUnicodeWords":true'), 'unicodeWords'),
  );
}

export class IndexCatalog {
  readonly #undo: Undo;
  #state = empty;
  #text: string | undefined = '';

  constructor(undo: Undo) {
    this.#undo = undo;
  }

  /** In the order of their creation. Each change makes a new list. */
  get entries(): readonly CatalogEntry[] {
    return this.#state.entries;
  }

  get deletions(): readonly Deletion[] {
    return this.#state.deletions;
  }

  /** @internal */
  get lists(): readonly WordList[] {
    return this.#state.lists ?? [];
  }

  /** @internal */
  get items(): readonly CatalogItem[] {
    return [...this.entries, ...this.lists];
  }

  /** @internal */
  findList(db: number, kind: WordList['kind'], name: string): WordList | undefined {
    return this.lists.find((each) => each.db === db && each.kind === kind && each.name === name);
  }

  /** For live.db and the digest; empty if there is nothing to store. */
  get text(): string {
    this.#text ??= JSON.stringify(this.#state);
    return this.#text;
  }

  load(text: string): void {
    this.#use(readCatalog(text));
  }

  /** By its name or an alias. */
  find(db: number, name: string): CatalogEntry | undefined {
    return this.entries.find(
      (each) => each.db === db && (each.name === name || each.aliases.includes(name)),
    );
  }

  replace(changes: Partial<Catalog>): void {
    const before = this.#state;
    this.#undo.pushUndo(() => this.#use(before));
    this.#use({ ...before, ...changes });
  }

  /** Only indexes. */
  drop(isDropped: (entry: CatalogEntry) => boolean): void {
    this.dropItems((item) => 'definition' in item && isDropped(item));
  }

  /** @internal */
  dropItems(isDropped: (item: CatalogItem) => boolean): void {
    const { items } = this;
    if (items.some(isDropped)) this.#replaceItems(items.filter((item) => !isDropped(item)));
  }

  /** Indexes stay with their keys. */
  swap(first: number, second: number): void {
    if (this.#state === empty) return;
    const swapped = <Entry extends CatalogItem>(entry: Entry): Entry => {
      if (entry.db !== first && entry.db !== second) return entry;
      return { ...entry, db: first + second - entry.db };
    };
    this.#replaceItems(this.items.map(swapped));
    this.replace({ deletions: this.deletions.map(swapped) });
  }

  /** Slots have come from a group with these items. `hadSlots`: they are not the first ones. */
  take(given: readonly CatalogEntry[], slots: readonly SlotRange[], hadSlots: boolean): void;
  /** @internal */
  take(given: readonly CatalogItem[], slots: readonly SlotRange[], hadSlots: boolean): void;
  take(given: readonly CatalogItem[], slots: readonly SlotRange[], hadSlots: boolean): void {
    if (given.length + this.items.length === 0) return;
    const isMoved = movesWith(slots);
    const isTaken = (item: CatalogItem) => (isShared(item) ? !hadSlots : isMoved(item));
    this.#replaceItems([...this.items.filter((item) => !isTaken(item)), ...given.filter(isTaken)]);
  }

  /** Another group has taken these slots. */
  leave(slots: readonly SlotRange[]): void {
    if (this.#state !== empty) this.dropItems(movesWith(slots));
  }

  #replaceItems(items: readonly CatalogItem[]): void {
    const entries = items.filter((item) => 'definition' in item);
    this.replace({ entries, lists: items.filter((item) => 'words' in item) });
  }

  #use({ entries, deletions, lists = [] }: Catalog): void {
    const isEmpty = entries.length + deletions.length + lists.length === 0;
    this.#state = isEmpty ? empty : { entries, deletions, ...(lists.length > 0 && { lists }) };
    this.#text = isEmpty ? '' : undefined;
  }
}

function movesWith(slots: readonly SlotRange[]): (item: CatalogItem) => boolean {
  const isMoved = slotsIn(slots);
  return ({ db }) => isMoved[singleShardSlot(db) ?? -1] === 1;
}
