// What the types need to turn a value into ordinary commands that rebuild it, for an import.

import type { Buffer } from 'node:buffer';
import { type CopiedElement, copyElement } from '../../base/element.js';
import type { Collection } from '../../keyspace/containers/collection-type.js';

export type Words = (Buffer | string)[];
/** Commands that take a group some milliseconds. */
export type Piece = Words[];

export const pieceBytes = 512 * 1024;
/** Counted for each element, so that short ones do not make a piece too slow. */
export const elementBytes = 50;

export interface Rebuild {
  /** It returns `length` after the commands of `elements`. */
  readonly lengthCommand: string;
  readonly length: number;
  /** The key must not exist. */
  elements(key: Buffer): Iterable<Piece>;
  /** After `elements`. Times that have passed delete their fields or members. */
  fieldTimes(key: Buffer): Iterable<Piece>;
}

/** For a type with a command that adds any number of elements. */
export function rebuildByAdding(
  value: Collection,
  [addCommand, lengthCommand]: readonly [add: string, length: string],
  wordsOf: (element: CopiedElement) => Words,
): Rebuild {
  return {
    lengthCommand,
    length: value.count,
    *elements(key) {
      for (const page of pagesOf(value)) yield [[addCommand, key, ...page.flatMap(wordsOf)]];
    },
    fieldTimes: () => [],
  };
}

/** `Rebuild.fieldTimes` with a command such as `HPEXPIREAT key time FIELDS 1 name`. */
export function timesByExpiring(
  value: Collection,
  command: string,
  listWord: string,
): Rebuild['fieldTimes'] {
  return function* (key) {
    if (value.expiring === undefined) return;
    for (const page of pagesOf(value)) {
      yield page
        .filter(({ detail }) => detail !== undefined)
        .map(({ name, detail }) => [command, key, String(detail), listWord, '1', name]);
    }
  };
}

export function* pagesOf(collection: Collection): Generator<CopiedElement[], void, void> {
  for (let from = Number.NEGATIVE_INFINITY; ;) {
    const page: CopiedElement[] = [];
    let byteLength = 0;
    collection.walk(from, (element) => {
      const { number, name, value } = element;
      byteLength += elementBytes + name.length + (value?.length ?? 0);
      if (byteLength > pieceBytes && page.length > 0) return false;
      page.push(copyElement(element));
      from = number + 1;
      return true;
    });
    if (page.length === 0) return;
    yield page;
  }
}
