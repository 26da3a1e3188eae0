// The hits of FT.SEARCH and FT.HYBRID: their order, and their form between a group and the
// coordinator.

import type { Buffer } from 'node:buffer';
import type { BulksReply } from '../../../resp/internal.js';
import { type Packer, Unpacker } from '../aggregate/packing.js';
import type { Bytes } from '../base/bytes.js';
import type { Best } from '../base/sorting.js';
import type { Matches } from '../matching/matches.js';

/** What a hit is sorted by: its score, a distance, or a field. Null: it lacks the field. */
export type Rank = number | Bytes | null;

export interface Hit {
  readonly key: Bytes;
  readonly rank: Rank;
  readonly score: number;
  /** As in `Matches`. Only the first is sent, for KNN. */
  readonly distances: readonly (number | undefined)[];
}

/** In its group. */
export interface FoundHit extends Hit {
  readonly segment: Matches['segment'];
  readonly document: number;
}

export interface LoadedHit extends Hit {
  /** The lines of EXPLAINSCORE. */
  readonly explanation: Bytes | undefined;
  readonly payload: Bytes | undefined;
  /** Empty with NOCONTENT. */
  readonly contents: BulksReply;
}

/** A group's part of FT.SEARCH. */
export type HitsPart = readonly [
  total: number,
  /** KNN: of all groups together, only so many hits count. */
  nearestCount: number | null,
  isDescending: 0 | 1,
  /** WITHSORTKEYS marks a rank with `#` if this is 1, and otherwise with `$`. */
  isNumeric: 0 | 1,
  /** So many of its first hits are left out. */
  skippedCount: number,
  /** Its hits, packed in their order. */
  ...chunks: Buffer[],
];

/** Hits without a rank come last in both directions. */
export function compareRanks(a: Rank, b: Rank, isDescending: boolean): number {
  if (a === b) return 0;
  if (a === null || b === null) return a === null ? 1 : -1;
  return a < b === isDescending ? 1 : -1;
}

/** Equal ranks are ordered by key, so that the order is the same for every replica and sharding. */
export function hitOrder(isDescending: boolean): (a: Hit, b: Hit) => number {
  return (a, b) => compareRanks(a.rank, b.rank, isDescending) || (a.key < b.key ? -1 : 1);
}

/** For `offerHits`, if ranks are at hand. */
export const hitsPerYield = 2048;

/** Most matches are worse than all that are kept, and get no object. */
export function offerHits(
  best: Best<FoundHit>,
  { segment, documents, scores, distancesAt }: Matches,
  from: number,
  count: number,
  rankAt: (at: number) => Rank,
  isDescending: boolean,
): void {
  const { keys } = segment.documents;
  let { worst } = best;
  for (let at = from, end = Math.min(from + count, documents.length); at < end; at++) {
    const rank = rankAt(at);
    if (worst !== undefined) {
      const order = compareRanks(rank, worst.rank, isDescending);
      if (order > 0 || (order === 0 && !keys.isBefore(documents[at]!, worst.key))) continue;
    }
    const [key, score] = [keys.at(documents[at]!), scores?.[at] ?? 0];
    best.offer({ key, rank, score, distances: distancesAt(at), segment, document: documents[at]! });
    ({ worst } = best);
  }
}

export function packHit(
  packer: Packer,
  hit: Hit,
  contents: BulksReply | undefined,
  explanation?: Bytes,
  payload?: Bytes,
): void {
  packer.text(hit.key);
  packer.cell(hit.rank);
  if (explanation !== undefined) packer.cell(explanation);
  packer.cell(hit.score);
  if (payload !== undefined) packer.cell(payload);
  packer.cell(hit.distances[0] ?? 0);
  packer.count(contents?.count ?? 0);
  packer.bytes(contents?.pieces ?? []);
  packer.endRecord();
}

export function* unpackHits(chunks: readonly Buffer[]): Generator<LoadedHit, undefined> {
  for (const chunk of chunks) {
    for (const unpacker = new Unpacker(chunk); !unpacker.isAtEnd;) {
      const key = unpacker.text();
      const rank = unpacker.cell() as Rank;
      const [explanation, score] = optionalTextAndNumber(unpacker);
      const [payload, distance] = optionalTextAndNumber(unpacker);
      const [count, piece] = [unpacker.count(), unpacker.bytes()];
      const textBytes = piece.length;
      const contents = { kind: 'bulks', as: 'map', count, textBytes, pieces: [piece] } as const;
      yield { key, rank, score, distances: [distance], contents, explanation, payload };
    }
  }
}

function optionalTextAndNumber(unpacker: Unpacker): [Bytes | undefined, number] {
  const next = unpacker.cell();
  return typeof next === 'string' ? [next, unpacker.cell() as number] : [undefined, next as number];
}

/** Merges the hits of the groups, and holds only one of each at a time. */
export function* mergedHits(
  parts: readonly (readonly Buffer[])[],
  order: (a: Hit, b: Hit) => number,
): Generator<LoadedHit> {
  const readers = parts.map(unpackHits);
  const heads = readers.map((reader) => reader.next().value);
  for (;;) {
    let first = 0;
    for (const [at, head] of heads.entries()) {
      if (head !== undefined && (heads[first] === undefined || order(head, heads[first]!) < 0)) {
        first = at;
      }
    }
    if (heads[first] === undefined) return;
    yield heads[first]!;
    heads[first] = readers[first]!.next().value;
  }
}
