// What it costs at most to compile a regular expression, judged by its text. The size of the result
// says too little: RE2JS expands all repetitions first, and may then discard them.

import { tokensOf } from './tokens.js';

// Prices in steps. Changing one needs a new apply version.
const patternSteps = 3000;
const patternByteSteps = 300;
const instructionSteps = 250;
const unicodeClassSteps = 20_000;
const foldedRangeSteps = 500_000;
/** One that ends with an escape of at most nine bits. */
const shortFoldedRangeSteps = 10_000;
/** `\W` within brackets becomes a list of its ranges. */
const listedClassSteps = 200_000;
/** Closing a group copies its instructions, and may sort its classes again. */
const nestedInstructionSteps = 4;
const nestedClassSteps = 5000;

/** The sizes of the classes, where `\pL` is 1. */
const classSizes = new Map(Object.entries({ '\\w': 2, '\\W': 2, '\\d': 0.125, '\\D': 0.125 }));

export interface PatternCost {
  /** With all repetitions expanded. */
  readonly instructions: number;
  readonly steps: number;
}

export function costOf(source: string, hasUnicodeClasses: boolean): PatternCost {
  const isFolded = hasFoldFlag(source);
  /** The counts before each open group. */
  const groups: { instructions: number; classes: number }[] = [];
  let steps = patternSteps + patternByteSteps * source.length;
  let [instructions, classes] = [0, 0];
  /** The instructions that a repetition would repeat. */
  let last = 0;
  for (const token of tokensOf(source)) {
    const { kind, text } = token;
    if (/^\\p/i.test(text)) classes++;
    else if (hasUnicodeClasses) classes += classSizes.get(text) ?? 0;
    if (kind === 'open') groups.push({ instructions, classes });
    else if (kind === 'close') {
      const before = groups.pop() ?? { instructions, classes };
      // Two for a capture, and one if it ends with nothing.
      instructions += 3;
      last = instructions - before.instructions;
      steps += nestedInstructionSteps * last + nestedClassSteps * (classes - before.classes);
    } else if (kind === 'repeat') {
      const added = last * Math.max(0, token.max - 1) + Math.max(2, token.max - token.min);
      instructions += added;
      last += added;
    } else if (kind === 'range') {
      if (isFolded) steps += foldingStepsOf(text);
    } else if (kind === 'item') {
      if (hasUnicodeClasses && text === '\\W')
        steps += isFolded ? foldedRangeSteps : listedClassSteps;
    } else if (kind !== 'flags' && kind !== 'classEnd') {
      last = text === '|' || text === '^' || text === '\\A' ? 3 : 1;
      instructions += kind === 'quoted' ? text.length : last;
    }
    // No limit is this high, and the counts stay exact.
    if (instructions > 2 ** 32) break;
  }
  steps += instructionSteps * instructions + unicodeClassSteps * classes;
  return { instructions, steps };
}

/** Without the feature `pricedPatterns`: the steps before compiling, and afterwards. */
export function releasedCostOf(source: string): { steps: number; instructionSteps: number } {
  const classCount = source.split(/\\p/i).length - 1;
  const rangeCount = hasFoldFlag(source) ? source.split(wideRangeEnd).length - 1 : 0;
  return {
    steps:
      patternByteSteps * source.length +
      unicodeClassSteps * classCount +
      foldedRangeSteps * rangeCount,
    instructionSteps: instructionSteps + (classCount > 0 ? unicodeClassSteps / 4 : source.length),
  };
}

/** With `(?i)`, RE2JS looks at every character of a range. */
function hasFoldFlag(source: string): boolean {
  return /\(\?[a-zA-Z]*i/.test(source);
}

const wideRangeEnd = /-(?:[^ -~]|\\x\{)/;

function foldingStepsOf(range: string): number {
  if (!wideRangeEnd.test(range)) return range.includes('-\\') ? shortFoldedRangeSteps : 0;
  // The alphabets of Europe are near the start of Unicode.
  return /-[^\u0600-\uffff]$/.test(range) ? 3 * shortFoldedRangeSteps : foldedRangeSteps;
}
