// What samples and slot moves need of a hash, set or sorted set that is too large to be read whole.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import type { Element, NumberRange } from '../../base/element.js';
import { packElements, seekNumber, unpackElementAt } from '../../storage/disk/element-pack.js';
import type { CollectionData } from './collection-data.js';
import type { Collection, Size } from './collection-type.js';
import type { IndexedElements } from './indexed-elements.js';
import type { NamedElements } from './named-elements.js';
import { copiedBytesMax, PagedElements } from './paged/paged-elements.js';

type Walkable = Pick<Collection, 'walk'>;

/**
 * A sample covers a collection of up to so many elements, and so many of a larger one. Archives
 * store samples, so a change of these needs a new apply version.
 */
const wholeCountMax = 32 * 1024;
const excerptCount = 8 * 1024;

/** As `Collection.rangeInMemory`. */
export function rangeInMemory({ many }: NamedElements, from: number): NumberRange {
  return many instanceof PagedElements ? many.rangeInMemory(from) : [from, Infinity];
}

/** As `Collection.excerpts`. */
export function excerpts(
  { many }: NamedElements,
  { owner }: CollectionData,
  beginningCount: number,
  place: number,
): Walkable[] | undefined {
  if (many === undefined || many.count <= wholeCountMax) return undefined;
  if (!owner.budget.features.coldMembers) return undefined;
  const excerptOf = (firstRank: number, count: number): Walkable => {
    const first = many.numberAt(firstRank);
    const end = many.numberAt(Math.min(many.count, firstRank + count) - 1) + 1;
    const copy =
      many instanceof PagedElements ? many.copyBetween(first, end) : copyBetween(many, first, end);
    return {
      walk: (from, onElement) =>
        copy.walk(Math.max(from, first), (element) => element.number < end && onElement(element)),
    };
  };
  const chosen = Math.floor(place * Math.ceil(many.count / excerptCount));
  return [excerptOf(0, beginningCount), excerptOf(chosen * excerptCount, excerptCount)];
}

/** As `PagedElements.copyBetween`, for a collection that is in memory. */
function copyBetween(many: IndexedElements, from: number, to: number): Walkable {
  const elements: Element[] = [];
  let byteLength = 0;
  many.walk(from, (element) => {
    if (element.number >= to) return false;
    elements.push(element);
    byteLength += element.name.length + (element.value?.length ?? 0);
    return byteLength <= copiedBytesMax;
  });
  if (byteLength > copiedBytesMax) return many.copy();
  const packed = packElements(elements);
  return {
    walk(first, onElement) {
      for (let at = seekNumber(packed, 0, first); at < packed.length;) {
        const element = unpackElementAt(packed, at);
        if (!onElement(element)) return;
        at = seekNumber(packed, at, element.number + 1);
      }
    },
  };
}

/** As `Collection.measureFrom`. */
export function measureFrom(
  elements: NamedElements,
  from: number,
): Pick<Size, 'count' | 'byteLength'> {
  const { many } = elements;
  if (many === undefined) return elements.measure();
  const count = many.count - many.countBelow(from);
  const allBytes = many.usedBytes + (many instanceof PagedElements ? many.coldBytes : 0);
  return { count, byteLength: count === 0 ? 0 : (count * allBytes) / many.count };
}

/** As `Collection.patch`. */
export function patch(
  elements: NamedElements,
  data: CollectionData,
  removed: readonly NumberRange[],
  added: readonly Element[],
): void {
  // Packed elements can only be added at the end.
  if (elements.many === undefined) elements.buildIndex();
  const { many } = elements;
  assert(many !== undefined, 'The elements have an index');
  for (const [from, to] of removed) {
    const names: Buffer[] = [];
    const add = ({ number, name }: Element) => number < to && names.push(Buffer.from(name)) > 0;
    if (many instanceof PagedElements) many.walk(from, add, to);
    else many.walk(from, add);
    for (const name of names) {
      many.find(name);
      data.remove(many.number);
      many.remove();
    }
  }
  for (const element of added) {
    const isNew: boolean = !many.find(element.name);
    assert(isNew || many.number === element.number, 'The removal of a name precedes its return');
    many.put(element);
    data.put(element);
  }
}
