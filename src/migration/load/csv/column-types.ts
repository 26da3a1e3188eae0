// Infers the types of CSV columns. A column has numbers only if all of its sampled values are ones.

import { shellWord } from '../../../tooling/shell-word.js';
import type { LoadOptions } from '../options.js';
import { lineError, quoted, type Report, shortened } from '../report.js';

export type ColumnType = 'text' | 'number' | 'boolean';
/** Undefined: a point, and no groups of digits. `unknown`: the same, but 1.234 is not a number. */
export type Decimal = LoadOptions['decimal'] | 'unknown';

export interface Cell {
  readonly line: number;
  /** Trimmed, and not empty. */
  readonly text: string;
}

/** Codes and phone numbers do not match: 007, +4930123 and 12E3. */
const jsonNumber = /^-?(?:0|[1-9]\d*)(?![eE]\d)(?:\.\d+)?(?:[eE][+-]?\d\d?)?$/;
/** Digits in groups of three. */
const groupedNumbers = {
  point: /^-?[1-9]\d{0,2}(?:[,'’ \u00a0\u202f]\d{3})+(?=\.|$)/,
  comma: /^-?[1-9]\d{0,2}(?:[.'’ \u00a0\u202f]\d{3})+(?=,|$)/,
};
const numberLengthMax = 64;
/** A double holds every number of 15 digits, and is printed with up to 17. */
const exactDigits = 15;
const printedDigits = 17;

/** The value as JSON, or undefined if it is not of that type. */
export function literalOf(
  text: string,
  type: 'number' | 'boolean',
  decimal: Decimal,
): string | undefined {
  if (type === 'number') return numberOf(text, decimal);
  return /^(?:true|false)$/i.test(text) ? text.toLowerCase() : undefined;
}

function numberOf(text: string, decimal: Decimal): string | undefined {
  if (text.length > numberLengthMax) return undefined;
  if (decimal === 'unknown') {
    if (groupedNumbers.comma.test(text)) return undefined;
  } else if (decimal !== undefined) {
    text = text.replace(groupedNumbers[decimal], (whole) => whole.replace(/[^\d-]/g, ''));
  }
  if (decimal === 'comma') {
    if (text.includes('.')) return undefined;
    text = text.replace(',', '.');
  }
  if (!jsonNumber.test(text)) {
    text = text.replace(/^\u2212/, '-').replace(/^-?(?=\.)/, (sign) => `${sign}0`);
    if (!jsonNumber.test(text)) return undefined;
  }
  return text.length <= exactDigits || fitsDouble(text) ? text : undefined;
}

function fitsDouble(text: string): boolean {
  if (!text.includes('.') || /\.0+$/.test(text)) return Number.isSafeInteger(Number(text));
  return /e/i.test(text) || text.replace(/^[-0.]+|\.|0+$/g, '').length <= printedDigits;
}

/** Throws `DirectoryError` if the numbers can be read in two ways. */
export function inferDecimal(
  name: string,
  cells: readonly Cell[],
  delimiter: string,
  report: Report,
): Decimal {
  const fits = (mark: Decimal): boolean => cells.every(({ text }) => numberOf(text, mark));
  const withComma = cells.find(({ text }) => text.includes(','));
  if (withComma !== undefined) {
    if (fits('point') && cells.some(({ text }) => /,\d{3}\./.test(text))) return 'point';
    // 24,5 has no separator of thousands. But between commas it may be a list of two numbers.
    if (fits('comma') && !fits('point') && !delimiter.startsWith(',')) return 'comma';
    if (fits('point') || fits('comma')) throw ambiguityError(name, withComma);
  }
  if (delimiter.startsWith(',') || !fits('comma')) return undefined;
  const withPoint = cells.find(({ text }) => text.includes('.'));
  if (withPoint === undefined) return 'unknown';
  // Spreadsheets use semicolons where 1.234 is more than a thousand. Tabs are used everywhere.
  if (delimiter.startsWith(';')) throw ambiguityError(name, withPoint);
  report.warn(
    `line ${withPoint.line}: if the point in ${quoted(withPoint.text)} separates thousands, ` +
      'give --decimal comma',
  );
  return undefined;
}

export function inferType(
  name: string,
  cells: readonly Cell[],
  decimal: Decimal,
  report: Report,
): ColumnType {
  if (cells.length === 0) return 'text';
  if (cells.every(({ text }) => literalOf(text, 'boolean', decimal))) return 'boolean';
  const others = cells.filter(({ text }) => numberOf(text, decimal) === undefined);
  const [other] = others;
  if (other === undefined) return 'number';
  const looksNumeric =
    2 * others.length <= cells.length || others.every(({ text }) => isAmount(text));
  if (looksNumeric && !/^\d+$/.test(other.text)) {
    const remedy = /\d/.test(other.text) ? '' : '. If that means no value, give it with --null';
    report.warn(
      `the column ${quoted(name)} is text, because line ${other.line} has ` +
        `${quoted(other.text)}${remedy}`,
    );
  }
  return 'text';
}

/** A number with a currency, a percent sign, or the digits of another script. */
function isAmount(text: string): boolean {
  return (
    /^[-\p{Sc} ]*\p{Nd}[\p{Nd}.,]*[\p{Sc}% ]*$/u.test(text.normalize('NFKC')) && /[^\d.]/.test(text)
  );
}

function ambiguityError(name: string, { line, text }: Cell): Error {
  return lineError(
    line,
    `${quoted(text)} in the column ${quoted(name)} is ambiguous. Give --decimal comma for ` +
      `numbers like 1.234,5, --decimal point for 1,234.5, or ${textFlag(name)}`,
  );
}

export function textFlag(name: string): string {
  return `--text ${shellWord(shortened(name, 200))}`;
}
