// The regular expressions of one command, or of one document that a search reads. Each is paid for
// once, before it is compiled. docs/decisions/scripts.md#regular-expressions has the reasons.

import type { Buffer } from 'node:buffer';
import type { Budget } from '../../../base/budget.js';
import { regexPrices } from '../../../base/prices/types.js';
import type { Prices } from '../../../base/versions.js';
import type { Work } from '../../../base/work.js';
import { JsonError } from '../errors.js';
import { costOf, type PatternCost, releasedCostOf } from './cost.js';
import { Matcher } from './matcher.js';
import { compile, loadLibrary } from './program.js';

const patternBytesMax = 1024;
const instructionsMax = 100_000;

/** A command pays a surcharge for the steps beyond these, to compile and for each character. */
const usualSteps = { compiling: 250_000, character: 32 };

export class PatternTooLargeError extends JsonError {}

/** A pattern is compiled when it is first used. */
class Pattern {
  readonly source: string;
  readonly cost: PatternCost;
  readonly hasUnicodeClasses: boolean;
  #compiled: { readonly matcher: Matcher | undefined } | undefined;

  constructor(source: string, hasUnicodeClasses: boolean) {
    this.source = source;
    this.cost = costOf(source, hasUnicodeClasses);
    this.hasUnicodeClasses = hasUnicodeClasses;
  }

  get isCompiled(): boolean {
    return this.#compiled !== undefined;
  }

  /** Undefined: the pattern is invalid. */
  compile(): Matcher | undefined {
    if (this.#compiled === undefined) {
      const program = compile(this.source, this.hasUnicodeClasses);
      this.#compiled = { matcher: program && new Matcher(program, this.hasUnicodeClasses) };
    }
    return this.#compiled.matcher;
  }
}

/** It is emptied when it is full. A compiled pattern takes about a byte per step of its price. */
class PatternCache {
  readonly #stepsMax: number;
  readonly #patterns = new Map<string, Pattern>();
  #steps = 0;

  constructor(stepsMax: number) {
    this.#stepsMax = stepsMax;
  }

  get(source: string): Pattern | undefined {
    return this.#patterns.get(source);
  }

  add(pattern: Pattern, steps: number): void {
    if (steps > this.#stepsMax || this.get(pattern.source) === pattern) return;
    if (this.#steps + steps > this.#stepsMax) {
      this.#patterns.clear();
      this.#steps = 0;
    }
    this.#patterns.set(pattern.source, pattern);
    this.#steps += steps;
  }
}

/** Saves time from one command or document to the next. No price may depend on it. */
const recent = new PatternCache(10_000_000);
const keptStepsMax = 100_000_000;

export class Patterns {
  readonly #budget: Budget;
  readonly #surcharge: number;
  #unloggedStepsMax: number | undefined;
  /** Those that are paid for. */
  #kept: PatternCache | undefined;
  #steps = 0;
  #last: Pattern | undefined;

  /**
   * `unloggedStepsMax` limits all patterns together, at every apply version. It is only for work
   * outside the log, which no other replica has to repeat. A search passes no `prices`.
   */
  constructor(budget: Budget, unloggedStepsMax?: number, prices?: Prices) {
    this.#surcharge = prices?.largePatternStep ?? 0;
    this.#budget = budget;
    this.#unloggedStepsMax = unloggedStepsMax;
  }

  /** For the next document. */
  reset(unloggedStepsMax: number): void {
    this.#unloggedStepsMax = unloggedStepsMax;
    this.#kept = undefined;
    this.#steps = 0;
  }

  /** Without the feature `pricedPatterns`, each selection pays again. */
  beginSelection(): void {
    this.#last = undefined;
  }

  /** Pays for a pattern and checks its size, without compiling it. */
  admit(source: Buffer): void {
    this.#admit(textOf(source));
  }

  /** Whether a part of the subject matches. An invalid pattern matches nothing. */
  *test(source: Buffer, readSubject: () => Buffer): Work<boolean> {
    const budget = this.#budget;
    const { pricedPatterns } = budget.features;
    const pattern = this.#admit(textOf(source));
    // Compiling cannot be paused, so it gets a step of its own.
    const isNew = !pattern.isCompiled;
    if (isNew) {
      loadLibrary();
      yield;
    }
    const matcher = pricedPatterns ? pattern.compile() : this.#compileAsReleased(pattern);
    if (isNew) yield;
    if (matcher === undefined) {
      budget.spendFor('invalidPatternTest', 1);
      return false;
    }
    const subject = readSubject();
    budget.spend(
      regexPrices.test + (pricedPatterns ? 0 : subject.length * matcher.instructionCount),
    );
    return yield* matcher.test(subject.toString(), (steps) => {
      if (pricedPatterns) this.#spend(steps, usualSteps.character);
      else budget.noteWork(steps);
    });
  }

  #spend(steps: number, usual: number): void {
    this.#budget.spend(steps + this.#surcharge * Math.max(0, steps - usual));
  }

  #admit(source: string): Pattern {
    this.#kept ??= new PatternCache(keptStepsMax);
    const kept = source === this.#last?.source ? this.#last : this.#kept.get(source);
    if (kept !== undefined) return kept;
    const { features } = this.#budget;
    let pattern = recent.get(source);
    if (pattern?.hasUnicodeClasses !== features.unicodePatterns) {
      pattern = new Pattern(source, features.unicodePatterns);
      recent.add(pattern, pattern.cost.steps);
    }
    if (features.pricedPatterns || this.#unloggedStepsMax !== undefined) this.#checkSize(pattern);
    if (features.pricedPatterns) {
      this.#spend(pattern.cost.steps, usualSteps.compiling);
      this.#kept.add(pattern, pattern.cost.steps);
    }
    return pattern;
  }

  #checkSize({ source, cost }: Pattern): void {
    this.#steps += cost.steps;
    const isAffordable = this.#steps <= (this.#unloggedStepsMax ?? Number.POSITIVE_INFINITY);
    if (isAffordable && cost.instructions <= instructionsMax) return;
    // A script may repeat the refusal.
    this.#budget.spend(regexPrices.test * source.length);
    throw new PatternTooLargeError(
      'ERR the regular expressions are too large. Use fewer, or lower counts of repetitions',
    );
  }

  /** Old entries pay whenever the pattern changes, but do not have to compile it again. */
  #compileAsReleased(pattern: Pattern): Matcher | undefined {
    if (pattern === this.#last) return pattern.compile();
    const { steps, instructionSteps } = releasedCostOf(pattern.source);
    this.#budget.spend(steps);
    const matcher = pattern.compile();
    const programSteps = instructionSteps * (matcher?.instructionCount ?? 0);
    this.#budget.spend(programSteps);
    for (const cache of [this.#kept!, recent]) cache.add(pattern, steps + programSteps);
    this.#last = pattern;
    return matcher;
  }
}

function textOf(source: Buffer): string {
  if (source.length <= patternBytesMax) return source.toString();
  throw new PatternTooLargeError('ERR a regular expression can have at most 1024 bytes');
}
