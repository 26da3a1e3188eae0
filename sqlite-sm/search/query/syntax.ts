// A parsed query. Its names are resolved, its parameters filled in, and its words are in the form
// in which they are indexed. A `field` is a position in `IndexDefinition.fields`.

import type { Bytes } from '../base/bytes.js';
import type { Shape } from '../shapes/geometry.js';
import type { Relation } from '../shapes/relations.js';

export interface ParsedQuery {
  readonly filter: Query;
  /** KNN: only so many of the matches count. */
  readonly nearest?: Nearest;
}

export interface Nearest {
  readonly field: number;
  readonly count: number;
  /** As the client has sent it. Its length is not checked yet. */
  readonly vector: Bytes;
  /** The name under which hits have their distance. */
  readonly alias: Bytes;
  /** EF_RUNTIME. */
  readonly ef?: number;
  /** HYBRID_POLICY: `batches` asks for the graph, and `adhoc_bf` for a scan. */
  readonly policy?: 'batches' | 'adhoc_bf';
}

export type Query =
  | { readonly kind: 'all' | 'none' }
  /** `isExpansion`: the query has only the first of these alternatives. */
  | { readonly kind: 'and' | 'or'; readonly parts: readonly Query[]; readonly isExpansion?: true }
  /** An optional part matches every document, and adds to the score where `part` matches. */
  | { readonly kind: 'not' | 'optional'; readonly part: Query }
  | { readonly kind: 'weighted'; readonly weight: number; readonly part: Query }
  | Near
  | Term
  | Range
  | Circle
  | ShapeQuery
  | VectorRange
  /** The document has no value for the field. */
  | { readonly kind: 'missing'; readonly field: number };

/**
 * Each part matches at a position of its own, with at most `slop` other words between the first and
 * the last. Stop words have no position. A phrase has slop 0, in order. As in Redis, positions run
 * on from one field to the next, and the values of an array are `valueGap` apart.
 */
export interface Near {
  readonly kind: 'near';
  /** Each is a list of alternatives. */
  readonly parts: readonly (readonly TextTerm[])[];
  /** It may be infinite. */
  readonly slop: number;
  readonly isInOrder: boolean;
}

export type Term = TextTerm | TagTerm;

export interface TextTerm {
  /**
   * A word of a document has a stem only if its field is stemmed and the stem differs from it.
   * Phonetic codes and bigrams count as stems.
   */
  readonly kind: 'word' | 'stem';
  /** An empty word matches the empty values of fields with INDEXEMPTY. */
  readonly text: Bytes | Pattern;
  /** Undefined: all text fields. */
  readonly fields: readonly number[] | undefined;
}

export interface TagTerm {
  readonly kind: 'tag';
  readonly text: Bytes | Pattern;
  readonly field: number;
}

/** A prefix, suffix, infix, wildcard pattern or fuzzy word. */
export interface Pattern {
  /** As a query has it, for FT.EXPLAIN. */
  readonly source: Bytes;
  /** Whether it matches a word or tag. */
  matches(bytes: Uint8Array, start: number, end: number): boolean;
  /**
   * Called right after `matches` has refused a term of valid UTF-8. Writes a string to `target`
   * such that no valid term between the two matches, and returns its length. Returns 0 if it knows
   * no such string, and -1 if no greater term matches.
   */
  skip(bytes: Uint8Array, start: number, end: number, target: Uint8Array): number;
}

export interface Range {
  readonly kind: 'range';
  readonly field: number;
  readonly min: number;
  readonly max: number;
  readonly excludesMin: boolean;
  readonly excludesMax: boolean;
}

export interface Circle {
  readonly kind: 'circle';
  readonly field: number;
  readonly longitude: number;
  readonly latitude: number;
  readonly meters: number;
}

/** The shape of a document has this relation to `shape`. */
export interface ShapeQuery {
  readonly kind: 'shape';
  readonly field: number;
  readonly relation: Relation;
  readonly shape: Shape;
}

export interface VectorRange {
  readonly kind: 'vectorRange';
  readonly field: number;
  readonly vector: Bytes;
  readonly radius: number;
  /** Undefined: hits do not have their distance. */
  readonly alias: Bytes | undefined;
}

export const valueGap = 100;
