// Maps from values, which stay fast for many keys and for long ones.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import type { Scalar } from '../expressions/values.js';

/** V8 hashes strings from 16 KiB on only by their length, so longer keys would all collide. */
const identityBytesMax = 256;

/** A short string that is the same exactly for the same values. */
export function identityOf(values: readonly Scalar[]): string {
  const pieces: string[] = [];
  for (const value of values) {
    if (typeof value === 'string') pieces.push(`${value.length}"`, value);
    else pieces.push(String(value), ';');
  }
  // Joining makes a flat string, which is smaller than a concatenation.
  const identity = pieces.join('');
  if (identity.length <= identityBytesMax) return identity;
  return `#${createHash('sha256').update(identity, 'latin1').digest('base64')}`;
}

/** Of an entry of a `Map`, with the room that it keeps for growth. */
export const entryBytes = 48;

/** A `Map` grows by copying all its entries, which takes some milliseconds at this size. */
const segmentSizeMax = 128 * 1024;

export class LargeMap<Item> {
  readonly #segments = [new Map<string, Item>()];

  get size(): number {
    return (this.#segments.length - 1) * segmentSizeMax + this.#segments.at(-1)!.size;
  }

  get(identity: string): Item | undefined {
    for (const segment of this.#segments) {
      const item = segment.get(identity);
      if (item !== undefined) return item;
    }
    return undefined;
  }

  /** The identity must be new. */
  add(identity: string, item: Item): void {
    if (this.#segments.at(-1)!.size === segmentSizeMax) this.#segments.push(new Map());
    const last = this.#segments.at(-1)!;
    const { size } = last;
    last.set(identity, item);
    assert(last.size > size, 'The identity is not new');
  }

  *[Symbol.iterator](): Generator<[string, Item]> {
    for (const segment of this.#segments) yield* segment;
  }
}
