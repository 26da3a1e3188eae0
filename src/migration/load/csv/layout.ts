// Finds the delimiter and the header in the first lines of a CSV file.

import { DirectoryError } from '../../../disk/index.js';
import { UsageError } from '../../../tooling/exit.js';
import type { LoadOptions } from '../options.js';
import { type CsvRecord, CsvSplitter, isFilled } from './records.js';

export interface Layout {
  readonly delimiter: string;
  /** Undefined for a file without one. */
  readonly header: CsvRecord | undefined;
  /** The usual number of cells in a row. It exceeds the header's if rows end with a delimiter. */
  readonly width: number;
}

/**
 * The first wins a tie. A space after each comma is a part of the delimiter, so that a quote can
 * follow it. Commas come last, because they are also common within values.
 */
const delimiters = ['\t', '; ', ';', '|', ', ', ','];
const recordsMax = 200;

/** `head`: the start of the file. `keyFields`: names that the header should have. */
export function findLayout(head: string, keyFields: readonly string[], args: LoadOptions): Layout {
  const given = args.delimiter?.replace(/^(\\t|tab)$/, '\t');
  if (given !== undefined && !/^[^"\r\n\ufeff]+$/.test(given)) {
    throw new UsageError('--delimiter needs a character other than a quote or a line end');
  }
  const possible = delimiters.filter((each) => each.length === 1 || isAlwaysSpaced(head, each[0]!));
  const candidates = (given === undefined ? possible : [given]).map((delimiter) =>
    tryLayout(head, delimiter, keyFields, args),
  );
  const best = candidates.reduce((one, other) => (other.score > one.score ? other : one));
  if (best.header !== undefined || !hasHeader(args)) return best;
  if (args.headerLine === undefined) {
    throw new DirectoryError(
      'Found no header. Check its quotes, or give --header-line or --columns',
    );
  }
  throw new UsageError(
    `--header-line: line ${args.headerLine} is empty, malformed or too far down`,
  );
}

/** Ignores the case unless there is an exact match. Returns -1 if there is no such column. */
export function findColumn(names: readonly string[], wanted: string): number {
  if (names.includes(wanted)) return names.indexOf(wanted);
  return names.findIndex((name) => name.trim().toLowerCase() === wanted.toLowerCase());
}

function hasHeader({ columns, headerLine }: LoadOptions): boolean {
  return columns === undefined || headerLine !== undefined;
}

function isAlwaysSpaced(head: string, delimiter: string): boolean {
  const outsideQuotes = head.replace(/"[^"]*"?/g, '"');
  return !new RegExp(`${delimiter}[^ ]`).test(outsideQuotes) && head.includes(`${delimiter} "`);
}

function tryLayout(
  head: string,
  delimiter: string,
  keyFields: readonly string[],
  args: LoadOptions,
): Layout & { readonly score: number } {
  const records = firstRecords(head, delimiter, args);
  const hasKey = ({ cells }: CsvRecord): boolean =>
    keyFields.every((field) => findColumn(cells, field) >= 0);
  let header: CsvRecord | undefined;
  if (args.headerLine !== undefined) header = records.find(({ line }) => line === args.headerLine);
  else if (hasHeader(args)) {
    // A title fills few cells, even if a spreadsheet has padded its line with delimiters.
    const filledOf = ({ cells }: CsvRecord): number => cells.filter(isFilled).length;
    const usual = median(records.map(filledOf));
    const wide = records.filter((record) => 2 * filledOf(record) > usual);
    header = wide.find(hasKey) ?? records.find(hasKey) ?? wide[0];
  }
  const widths = records.slice(header ? records.indexOf(header) : 0).map((r) => r.cells.length);
  const columnCount = header?.cells.length ?? args.columns?.split(',').length ?? 0;
  const width = median(widths);
  // The key's columns count most, then having several columns, then the rows that fit the header.
  const rank = (header && hasKey(header) ? 2 : 0) + (Math.min(columnCount, width) > 1 ? 1 : 0);
  const fitting = widths.filter((each) => each === columnCount).length;
  return { delimiter, header, width, score: rank * (recordsMax + 1) + fitting };
}

function firstRecords(head: string, delimiter: string, args: LoadOptions): CsvRecord[] {
  const { headerLine = 1, unquoted } = args;
  const text = head
    .split('\n')
    .slice(headerLine - 1)
    .join('\n');
  let records: CsvRecord[] = [];
  try {
    for (const batch of new CsvSplitter(delimiter, !unquoted, headerLine).add(text, true)) {
      records = records.concat(batch);
      if (records.length >= recordsMax) break;
    }
  } catch (error) {
    // The delimiter may be wrong, or the head may end within quotes. Loading reports real errors.
    if (!(error instanceof DirectoryError)) throw error;
  }
  return records.slice(0, recordsMax).filter(({ error }) => error === undefined);
}

function median(numbers: readonly number[]): number {
  return numbers.toSorted((a, b) => a - b)[numbers.length >> 1] ?? 0;
}
