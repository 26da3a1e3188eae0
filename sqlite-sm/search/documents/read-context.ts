// The budget for reading one document at a time, and the parsed paths, which charge that budget.

import type { Buffer } from 'node:buffer';
import { Budget } from '../../base/budget.js';
import type { Work } from '../../base/work.js';
import { JsonError } from '../../types/json/errors.js';
import { parseSearchPath, searchPatternStepsMax } from '../../types/json/path/in-search.js';
import type { Step } from '../../types/json/path/syntax.js';
import { Patterns } from '../../types/json/regex/patterns.js';
import { type Bytes, bufferOf } from '../base/bytes.js';

/** They decide which documents are indexed, so a change needs an apply version. */
export const readLimits = { steps: 3_000_000, bytes: 16 * 1024 * 1024 };
const cachedIdentifiersMax = 4096;
const cachedIdentifierBytesMax = 256;

/** Null: the path is invalid. */
type ParsedPath = readonly Step[] | null;

export class ReadContext {
  readonly budget: Budget;
  readonly #patterns: Patterns;
  /** By identifier: the name of a field, or the steps of a path. */
  readonly #names = new Map<Bytes, Buffer>();
  readonly #paths = new Map<Bytes, ParsedPath>();

  constructor(applyVersion: number) {
    this.budget = new Budget(() => applyVersion);
    this.#patterns = new Patterns(this.budget);
  }

  /** For the next document. */
  begin(stepsMax: number): void {
    this.budget.stepsMax = stepsMax;
    this.budget.begin(readLimits.bytes);
    this.#patterns.reset(searchPatternStepsMax(this.budget));
  }

  get spentSteps(): number {
    return this.budget.stepsMax! - this.budget.left.steps;
  }

  nameOf(identifier: Bytes): Buffer {
    return this.#names.get(identifier) ?? remember(this.#names, identifier, bufferOf(identifier));
  }

  /** Undefined: it needs `parsePath`. */
  cachedPath(identifier: Bytes): ParsedPath | undefined {
    return this.#paths.get(identifier);
  }

  *parsePath(identifier: Bytes): Work<ParsedPath> {
    try {
      const { steps } = yield* parseSearchPath(identifier, this.budget, this.#patterns);
      return remember(this.#paths, identifier, steps);
    } catch (error) {
      if (error instanceof JsonError) return remember(this.#paths, identifier, null);
      throw error;
    }
  }
}

function remember<Value>(cache: Map<Bytes, Value>, key: Bytes, value: Value): Value {
  if (key.length > cachedIdentifierBytesMax) return value;
  if (cache.size === cachedIdentifiersMax) cache.clear();
  cache.set(key, value);
  return value;
}
