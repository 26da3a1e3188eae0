// Orders cold elements with equal scores as far as that is possible without their names.
//
// Each gets five bytes of its name, from behind the prefix that the names of the collection share.
// Elements with the same score and the same five bytes are a tie group. Their order is not kept: a
// query whose range begins or ends inside a group reads all of it. So that this stays cheap, only
// `tieGroupSize` elements of a group may be cold.

import { Buffer } from 'node:buffer';

export const tieGroupSize = 256;
const keptBytes = 5;
const lastGroup = (256 ** keptBytes - 1) * tieGroupSize;
const prefixBytesMax = 256;

export class TieGroups {
  readonly #prefix: Buffer;

  /** Any sample gives the right order. A typical one gives small groups. */
  constructor(sample: readonly Uint8Array[]) {
    const [first = Buffer.alloc(0)] = sample;
    let length = 0;
    const lengthMax = Math.min(first.length, prefixBytesMax);
    while (length < lengthMax && sample.every((name) => name[length] === first[length])) length++;
    this.#prefix = Buffer.from(first.subarray(0, length));
  }

  /** The first place of the name's group. A greater name never has a lower one. */
  groupOf(name: Uint8Array): number {
    const prefix = this.#prefix;
    for (let at = 0; at < prefix.length; at++) {
      const difference = (name[at] ?? -1) - prefix[at]!;
      if (difference !== 0) return difference < 0 ? 0 : lastGroup;
    }
    let group = 0;
    for (let at = prefix.length; at < prefix.length + keptBytes; at++) {
      group = 256 * group + (name[at] ?? 0);
    }
    return group * tieGroupSize;
  }
}

export function groupOfPlace(place: number): number {
  return Math.floor(place / tieGroupSize) * tieGroupSize;
}
