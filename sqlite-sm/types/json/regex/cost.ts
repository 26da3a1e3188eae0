// What it costs at most to compile a regular expression, judged by its text. The size of the result
// says too little: RE2JS expands all repetitions first, and may then discard them.

import { regexPrices } from '../../../base/prices/types.js';
import { tokensOf } from './tokens.js';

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
  let steps = regexPrices.pattern + regexPrices.patternByte * source.length;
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
      steps +=
        regexPrices.nestedInstruction * last + regexPrices.nestedClass * (classes - before.classes);
    } else if (kind === 'repeat') {
      const added = last * Math.max(0, token.max - 1) + Math.max(2, token.max - token.min);
      instructions += added;
      last += added;
    } else if (kind === 'range') {
      if (isFolded) steps += foldingStepsOf(text);
    } else if (kind === 'item') {
      if (hasUnicodeClasses && text === '\\W')
        steps += isFolded ? regexPrices.foldedRange : regexPrices.listedClass;
    } else if (kind !== 'flags' && kind !== 'classEnd') {
      last = text === '|' || text === '^' || text === '\\A' ? 3 : 1;
      instructions += kind === 'quoted' ? text.length : last;
    }
    // No limit is this high, and the counts stay exact.
    if (instructions > 2 ** 32) break;
  }
  steps += regexPrices.instruction * instructions + regexPrices.unicodeClass * classes;
  return { instructions, steps };
}

/** Without the feature `pricedPatterns`: the steps before compiling, and afterwards. */
export function releasedCostOf(source: string): { steps: number; instructionSteps: number } {
  const classCount = source.split(/\\p/i).length - 1;
  const rangeCount = hasFoldFlag(source) ? source.split(wideRangeEnd).length - 1 : 0;
  return {
    steps:
      regexPrices.patternByte * source.length +
      regexPrices.unicodeClass * classCount +
      regexPrices.foldedRange * rangeCount,
    instructionSteps:
      regexPrices.instruction + (classCount > 0 ? regexPrices.unicodeClass / 4 : source.length),
  };
}

/** With `(?i)`, RE2JS looks at every character of a range. */
function hasFoldFlag(source: string): boolean {
  return /\(\?[a-zA-Z]*i/.test(source);
}

const wideRangeEnd = /-(?:[^ -~]|\\x\{)/;

function foldingStepsOf(range: string): number {
  if (!wideRangeEnd.test(range)) return range.includes('-\\') ? regexPrices.shortFoldedRange : 0;
  // The alphabets of Europe are near the start of Unicode.
  return /-[^\u0600-\uffff]$/.test(range)
    ? 3 * regexPrices.shortFoldedRange
    : regexPrices.foldedRange;
}
