// Ranks among the packed elements of a small stream (parted-elements.ts).
//
// A rank is counted in one pass, so no order has to be kept up to date. The entries are stored in
// their order. Only other elements are sorted to be visited, and a packed stream has few of them.

import { compareName } from '../../base/bytes.js';
import type { Element } from '../../base/element.js';
import type { NamedElements } from '../../keyspace/containers/named-elements.js';

/** A stream with more elements besides its entries gets an index. */
export const packedOthersMax = 64;

/** Its detail is the part. */
export type PartedElement = Omit<Element, 'number'>;

/** How many elements come before this name of a part. */
export function rankOf(elements: NamedElements, part: number, name: Uint8Array): number {
  let rank = 0;
  elements.visit((bytes, start, valueStart, _, other) => {
    if (other! < part || (other === part && compareName(bytes, start, valueStart, name) < 0))
      rank++;
  });
  return rank;
}

/** How many elements of the parts from `firstPart` on have a lower name. */
export function listRankOf(elements: NamedElements, firstPart: number, name: Uint8Array): number {
  let rank = 0;
  elements.visit((bytes, start, valueStart, _, part) => {
    if (part! >= firstPart && compareName(bytes, start, valueStart, name) < 0) rank++;
  });
  return rank;
}

/** Views of the elements from one rank up to another, which is excluded. */
export function sliceRanks(elements: NamedElements, first: number, end: number): PartedElement[] {
  const entries: PartedElement[] = [];
  if (first >= end) return entries;
  let entryCount = 0;
  elements.visit((bytes, start, valueStart, valueEnd, part) => {
    if (part !== 0) return;
    const rank = entryCount++;
    if (rank >= first && rank < end) entries.push(viewOf(bytes, start, valueStart, valueEnd, part));
  });
  if (end <= entryCount) return entries;
  const others = partsFrom(elements, 1).sort((a, b) => a.detail! - b.detail! || byName(a, b));
  return entries.concat(others.slice(Math.max(0, first - entryCount), end - entryCount));
}

/** As `sliceRanks`, among the parts from `firstPart` on and by names alone. */
export function sliceList(
  elements: NamedElements,
  firstPart: number,
  first: number,
  end: number,
): PartedElement[] {
  return first < end ? partsFrom(elements, firstPart).sort(byName).slice(first, end) : [];
}

function partsFrom(elements: NamedElements, firstPart: number): PartedElement[] {
  const found: PartedElement[] = [];
  elements.visit((bytes, start, valueStart, end, part) => {
    if (part! >= firstPart) found.push(viewOf(bytes, start, valueStart, end, part));
  });
  return found;
}

function viewOf(
  bytes: Uint8Array,
  start: number,
  valueStart: number,
  end: number,
  detail: number | undefined,
): PartedElement {
  return {
    name: bytes.subarray(start, valueStart),
    value: bytes.subarray(valueStart, end),
    detail,
  };
}

function byName(a: PartedElement, b: PartedElement): number {
  return compareName(a.name, 0, a.name.length, b.name);
}
