// The definition of an index. Its JSON is stored in the state, so the names of its members stay.

import type { Features } from '../../base/versions.js';
import type { CatalogEntry, FeatureMarks } from '../../keyspace/group-state/index-catalog.js';
import type { Bytes } from '../base/bytes.js';
import { languages } from '../text/stems.js';
import type { TagOptions } from '../text/tags.js';

export interface IndexDefinition {
  readonly keyType: 'HASH' | 'JSON';
  /** At least one. An empty one covers all keys. */
  readonly prefixes: readonly Bytes[];
  /** An expression. Only keys for which it holds are indexed. */
  readonly filter?: Bytes;
  /** In lower case. */
  readonly language: string;
  /** The identifier of a value that overrides `language` for its document. */
  readonly languageField?: Bytes;
  /** From 0 to 1. It multiplies the scores of a document. */
  readonly score: number;
  readonly scoreField?: Bytes;
  /** @internal The identifier of the value for WITHPAYLOADS and the scorer HAMMING. */
  readonly payloadField?: Bytes;
  /**
   * @internal Words are cut by the Unicode rules instead of those of Redis (text/words.ts). It is
   * stored only if it is true. `parseCreate` sets it only if FT.CREATE names the rules.
   */
  readonly hasUnicodeWords?: boolean;
  /** In lower case. Left out: the default ones. */
  readonly stopWords?: readonly Bytes[];
  /** Flags of FT.CREATE, for FT.INFO. */
  readonly options: readonly string[];
  /** Queries and segments name a field by its position here. */
  readonly fields: readonly Field[];
  /**
   * The group lacks the feature `correctedSearch`, so it may have replicas of release 0.14, and
   * this replica must index and find what they do. It is not stored: `definitionAt` sets it.
   * @internal
   */
  readonly isLegacy?: true;
  /** @internal The same for the feature `extendedSearch` and release 0.19. */
  readonly lacksExtensions?: true;
}

/** The definition as a group with these features interprets it. */
export function definitionAt(entry: CatalogEntry, features: Features): IndexDefinition {
  const definition = JSON.parse(entry.definition) as IndexDefinition;
  if (features.extendedSearch) return definition;
  const older = { ...definition, lacksExtensions: true } as const;
  return features.correctedSearch ? older : { ...older, isLegacy: true };
}

/** The features that a group needs for such an index. */
export function featureMarksOf(definition: IndexDefinition): FeatureMarks {
  const { language, fields, payloadField, hasUnicodeWords } = definition;
  const isExtended =
    !languages.has(language) || fields.some((field) => 'phonetic' in field || 'vamana' in field);
  const hasShapesOrPayloads = payloadField !== undefined || fields.some(isShapeField);
  return {
    ...(isExtended && { isExtended }),
    ...(hasShapesOrPayloads && { hasShapesOrPayloads }),
    ...(hasUnicodeWords && { hasUnicodeWords }),
  };
}

export function isShapeField(field: Field): boolean {
  return field.type === 'GEO' && field.isShape === true;
}

/** The type as clients name it. */
export function typeOf(field: Field): Field['type'] | 'GEOSHAPE' {
  return isShapeField(field) ? 'GEOSHAPE' : field.type;
}

export type Field = TextField | TagField | NumericField | GeoField | VectorField;

interface CommonField {
  /** The field of a hash, or a JSONPath. */
  readonly identifier: Bytes;
  /** What queries call it. */
  readonly name: Bytes;
  readonly isSortable?: true;
  /** UNF: it is sorted by its value as it is, and not in lower case. */
  readonly isUnnormalized?: true;
  /** NOINDEX: no query matches it. */
  readonly isUnindexed?: true;
  readonly indexesMissing?: true;
}

export interface TextField extends CommonField {
  readonly type: 'TEXT';
  readonly weight: number;
  readonly isUnstemmed?: true;
  /** @internal The argument of PHONETIC. */
  readonly phonetic?: string;
  readonly indexesEmpty?: true;
  /** It changes nothing but FT.INFO: suffix queries work on every field. */
  readonly hasSuffixTrie?: true;
}

export interface TagField extends CommonField, TagOptions {
  readonly type: 'TAG';
  readonly hasSuffixTrie?: true;
}

export interface NumericField extends CommonField {
  readonly type: 'NUMERIC';
}

export interface GeoField extends CommonField {
  readonly type: 'GEO';
  /** @internal GEOSHAPE FLAT. A type of its own would break programs that switch on `type`. */
  readonly isShape?: true;
}

export interface VectorField extends CommonField {
  readonly type: 'VECTOR';
  readonly algorithm: 'FLAT' | 'HNSW';
  readonly elementType: 'FLOAT32' | 'FLOAT64' | 'FLOAT16' | 'BFLOAT16' | 'INT8' | 'UINT8';
  readonly dimensions: number;
  readonly metric: 'L2' | 'IP' | 'COSINE';
  /** The settings of a graph, by their names in upper case, such as `M`. */
  readonly settings: Readonly<Record<string, number>>;
  /** @internal The field was created as SVS-VAMANA with these settings, and has an HNSW graph. */
  readonly vamana?: Readonly<Record<string, number | string>>;
}
