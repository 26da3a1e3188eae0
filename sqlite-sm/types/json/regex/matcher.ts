// Runs a compiled regular expression by Thompson's simulation, which follows all alternatives at
// once and never backtracks. Unlike the matchers of RE2JS, it can be paused after any character.

import { regexPrices } from '../../../base/prices/types.js';
import type { Work } from '../../../base/work.js';
import { type Instruction, isWordCharacter, type Program } from './program.js';

// The codes of RE2JS. Operations from `rune` on consume a character.
const ops = { alternative: 1, capture: 3, assertion: 4, fail: 5, match: 6, rune: 8 } as const;
const conditions = {
  lineStart: 1,
  lineEnd: 2,
  textStart: 4,
  textEnd: 8,
  wordBoundary: 16,
  noWordBoundary: 32,
} as const;
const newline = 0x0a;
/** Before and after the text. */
const none = -1;

const pauseSteps = 20_000;

function stepsOf({ op, runes: { length } }: Instruction): number {
  const hasLookup = op === ops.assertion || (op === ops.rune && (length === 1 || length > 8));
  return hasLookup ? regexPrices.lookup : regexPrices.executedInstruction;
}

/** Called before each character is compared. It may throw. */
export type OnWork = (steps: number) => void;

/** Where a test goes on after a pause. */
interface Progress {
  readonly at: number;
  readonly previous: number;
  /** A copy, because other tests use the same matcher meanwhile. */
  readonly pending: Int32Array;
}

export class Matcher {
  readonly #instructions: readonly Instruction[];
  readonly #prices: Uint8Array;
  readonly #start: number;
  readonly #hasUnicodeClasses: boolean;
  /** A match can begin only at the start of the text. */
  readonly #isAnchored: boolean;
  /** For each instruction, the last position that has reached it, counted over all texts. */
  readonly #reachedAt: Float64Array;
  #position = 0;
  /** A stack of the instructions to follow before the next character. */
  readonly #pending: Int32Array;
  /** The instructions that wait for that character. */
  readonly #waiting: Int32Array;

  constructor({ inst, start }: Program, hasUnicodeClasses: boolean) {
    this.#instructions = inst;
    this.#prices = Uint8Array.from(inst, stepsOf);
    this.#start = start;
    this.#hasUnicodeClasses = hasUnicodeClasses;
    let first = inst[start]!;
    while (first.op === ops.capture) first = inst[first.out]!;
    this.#isAnchored = first.op === ops.assertion && (first.arg & conditions.textStart) !== 0;
    this.#reachedAt = new Float64Array(inst.length);
    this.#pending = new Int32Array(inst.length + 1);
    this.#waiting = new Int32Array(inst.length);
  }

  get instructionCount(): number {
    return this.#instructions.length;
  }

  /** Whether a part of the text matches. */
  *test(text: string, onWork: OnWork): Work<boolean> {
    let outcome = this.#run(text, onWork, undefined);
    for (; typeof outcome !== 'boolean'; outcome = this.#run(text, onWork, outcome)) yield;
    return outcome;
  }

  #run(text: string, onWork: OnWork, from: Progress | undefined): boolean | Progress {
    const instructions = this.#instructions;
    const reachedAt = this.#reachedAt;
    const pending = this.#pending;
    const waiting = this.#waiting;
    if (from !== undefined) pending.set(from.pending);
    let pendingCount = from?.pending.length ?? 0;
    let previous = from?.previous ?? none;
    for (let at = from?.at ?? 0, totalSteps = 0; ; at += previous > 0xffff ? 2 : 1) {
      if (totalSteps > pauseSteps) return { at, previous, pending: pending.slice(0, pendingCount) };
      const next = at < text.length ? text.codePointAt(at)! : none;
      const position = ++this.#position;
      if (at === 0 || !this.#isAnchored) pending[pendingCount++] = this.#start;
      if (pendingCount === 0) return false;
      let waitingCount = 0;
      let steps: number = regexPrices.character;
      let holding = 0;
      let isMatch = false;
      while (pendingCount > 0) {
        const index = pending[--pendingCount]!;
        if (reachedAt[index] === position) continue;
        reachedAt[index] = position;
        steps += this.#prices[index]!;
        const { op, out, arg } = instructions[index]!;
        if (op >= ops.rune) waiting[waitingCount++] = index;
        else if (op === ops.match) isMatch = true;
        else if (op === ops.assertion) {
          holding ||= this.#conditionsBetween(previous, next);
          if ((arg & ~holding) === 0) pending[pendingCount++] = out;
        } else if (op !== ops.fail) {
          pending[pendingCount++] = out;
          if (op === ops.alternative) pending[pendingCount++] = arg;
        }
      }
      onWork(steps);
      totalSteps += steps;
      if (isMatch || next === none) return isMatch;
      while (waitingCount > 0) {
        const instruction = instructions[waiting[--waitingCount]!]!;
        if (instruction.matchRune(next)) pending[pendingCount++] = instruction.out;
      }
      previous = next;
    }
  }

  #conditionsBetween(previous: number, next: number): number {
    const isUnicode = this.#hasUnicodeClasses;
    const isBoundary = isWordCharacter(previous, isUnicode) !== isWordCharacter(next, isUnicode);
    let holding: number = isBoundary ? conditions.wordBoundary : conditions.noWordBoundary;
    if (previous === none) holding |= conditions.textStart | conditions.lineStart;
    if (previous === newline) holding |= conditions.lineStart;
    if (next === none) holding |= conditions.textEnd | conditions.lineEnd;
    if (next === newline) holding |= conditions.lineEnd;
    return holding;
  }
}
