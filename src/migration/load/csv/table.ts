// Turns the records of a CSV file into documents or hashes.

import { counted } from '../../export/index.js';
import type { KeyTemplate } from '../key-template.js';
import type { LoadArguments } from '../options.js';
import { BadRow, quoted, type Report } from '../report.js';
import type { Row } from '../rows.js';
import {
  type Cell,
  type ColumnType,
  type Decimal,
  inferDecimal,
  inferType,
  literalOf,
  textFlag,
} from './column-types.js';
import { findColumn, type Layout } from './layout.js';
import { type CsvRecord, isFilled } from './records.js';

interface Column {
  readonly name: string;
  /** The name as it begins a member of a JSON object. */
  readonly label: string;
  type: ColumnType;
  decimal: Decimal;
}

/** Testing for these is faster than calling `JSON.stringify`. */
const needsEscape = /[^ !#-[\]-\uffff]/;
const commentStart = /^\s*(?:#|\/\/).*\s/;
const quoteAfterBlank = /^\s+"/;
const totalLabel = /^(?:grand )?totals?:?$/i;

export class Table {
  readonly #columns: readonly Column[];
  readonly #template: KeyTemplate;
  /** Of the columns that the template and --text name. */
  readonly #positions: ReadonlyMap<string, number>;
  readonly #layout: Layout;
  /** Spaces around the names in the header show that those around values are padding too. */
  readonly #isPadded: boolean;
  /** The first column has numbers, so a line that begins like a comment is one. */
  #beginsWithNumbers = false;
  readonly #args: LoadArguments;
  readonly #report: Report;

  constructor(
    names: readonly string[],
    layout: Layout,
    template: KeyTemplate,
    args: LoadArguments,
    report: Report,
  ) {
    this.#columns = names.map((name) => ({
      name,
      label: `${JSON.stringify(name)}:`,
      type: 'text',
      decimal: args.decimal,
    }));
    const named = [...template.fields, ...(args.text ?? [])];
    this.#positions = new Map(named.map((name) => [name, findColumn(names, name)]));
    this.#template = template;
    this.#layout = layout;
    const padded = layout.header?.cells.filter((cell) => cell !== cell.trim()) ?? [];
    this.#isPadded = 2 * padded.length >= names.length;
    this.#args = args;
    this.#report = report;
  }

  /** Throws `DirectoryError` if a column is ambiguous. */
  inferTypes(sample: readonly CsvRecord[]): void {
    const firsts = this.#goodRecords(sample)
      .map(({ cells }) => cells[0]!)
      .filter((cell) => !commentStart.test(cell));
    this.#beginsWithNumbers = firsts.length > 0 && firsts.every((cell) => /^\s*-?\d/.test(cell));
    const records = this.#goodRecords(sample);
    for (const [at, column] of this.#columns.entries()) {
      if (this.#args.text?.some((name) => this.#positions.get(name) === at)) continue;
      const values: Cell[] = [];
      for (const { line, cells } of records) {
        const text = this.#trimmed(cells[at]);
        if (text !== undefined) values.push({ line, text });
      }
      // The ids 1.1 and 1.10 would become the same number.
      const isKey = this.#template.fields.some((name) => this.#positions.get(name) === at);
      if (isKey && values.some(({ text }) => /^\d+\.\d+0$/.test(text))) continue;
      column.decimal ??= inferDecimal(column.name, values, this.#layout.delimiter, this.#report);
      column.type = inferType(column.name, values, column.decimal, this.#report);
    }
  }

  *objectsOf(sample: readonly CsvRecord[]): Iterable<object> {
    for (const record of this.#goodRecords(sample)) yield JSON.parse(this.#documentOf(record));
  }

  rowOf(record: CsvRecord, number: number): Row | BadRow {
    const { line } = record;
    const key = this.#keyOf(record, number);
    if (key instanceof BadRow) return key;
    this.#warnOfDoubts(record);
    const value = this.#args.as === 'hash' ? this.#fieldsOf(record) : this.#documentOf(record);
    return { line, key, value };
  }

  /** What is valid CSV, but probably not what the file means. */
  #warnOfDoubts({ line, lastLine, cells }: CsvRecord): void {
    const warn = (kind: string, describe: () => string): void =>
      this.#report.warnOfRow(kind, line, describe);
    const first = cells[0]!;
    if (totalLabel.test(first))
      warn('total', () => 'it looks like a total, and is loaded as a row');
    if (commentStart.test(first)) {
      warn('comment', () => `${quoted(first)} looks like a comment, and is loaded as a row`);
    }
    if (cells.length < this.#columns.length) {
      warn('short', () => `${this.#widthText(cells)}. The rest is empty`);
    }
    if (lastLine !== undefined && this.#isRowInEachLine(cells)) {
      warn(
        'joined',
        () =>
          `quotes join the lines ${line} to ${lastLine} into one row, although each looks like a ` +
          'row. If the quotes are ordinary characters, give --unquoted',
      );
    }
    const spaced = this.#args.unquoted ? undefined : cells.find(hasQuoteAfterBlank);
    if (spaced !== undefined) {
      warn(
        'spaced',
        () =>
          `${quoted(spaced)} keeps its quote, which therefore protects no delimiter. Remove the ` +
          'blank before it',
      );
    }
  }

  #isRowInEachLine(cells: readonly string[]): boolean {
    const [{ delimiter }, count] = [this.#layout, this.#columns.length];
    const lines = cells.join(delimiter).split('\n');
    return (
      count > 1 && lines.every((text) => text === '' || text.split(delimiter).length === count)
    );
  }

  #goodRecords(records: readonly CsvRecord[]): CsvRecord[] {
    return records.filter((record) => !(this.#keyOf(record, 1) instanceof BadRow));
  }

  #keyOf(record: CsvRecord, number: number): string | BadRow {
    const problem = this.#problemOf(record);
    if (problem !== undefined) return new BadRow(problem);
    const textOf = (name: string) => this.#trimmed(record.cells[this.#positions.get(name)!]);
    return this.#template.keyOf(number, textOf);
  }

  #problemOf({ cells, error }: CsvRecord): string | undefined {
    if (error !== undefined) return error;
    const { header, width } = this.#layout;
    const count = this.#columns.length;
    if (cells.length > count && (cells.length > width || cells.slice(count).some(isFilled))) {
      return `${this.#widthText(cells)}. A value that contains the delimiter needs quotes`;
    }
    // Such as a comment or a footer.
    if (cells.length === 1 && count > 1) return this.#widthText(cells);
    if (this.#beginsWithNumbers && commentStart.test(cells[0]!)) return 'it looks like a comment';
    const isHeader = count > 1 && header?.cells.every((name, at) => name === cells[at]);
    return isHeader ? 'it repeats the header' : undefined;
  }

  #widthText({ length }: readonly string[]): string {
    return `it has ${counted(length, 'field')} for ${counted(this.#columns.length, 'column')}`;
  }

  /** Undefined for a cell without a value. */
  #trimmed(cell: string | undefined): string | undefined {
    const text = cell?.trim();
    return !text || this.#args.null?.includes(text) ? undefined : text;
  }

  #documentOf({ line, cells }: CsvRecord): string {
    let members = '';
    for (let at = 0; at < cells.length; at++) {
      const text = this.#trimmed(cells[at]);
      if (text === undefined) continue;
      const column = this.#columns[at]!;
      const json = this.#literal(column, text, line) ?? jsonOf(this.#isPadded ? text : cells[at]!);
      members += `${members === '' ? '' : ','}${column.label}${json}`;
    }
    return `{${members}}`;
  }

  #fieldsOf({ line, cells }: CsvRecord): string[] {
    const fields: string[] = [];
    for (let at = 0; at < cells.length; at++) {
      const text = this.#trimmed(cells[at]);
      if (text === undefined) continue;
      const column = this.#columns[at]!;
      const value = this.#literal(column, text, line) ?? (this.#isPadded ? text : cells[at]!);
      fields.push(column.name, value);
    }
    return fields;
  }

  /** Undefined for text. */
  #literal({ name, label, type, decimal }: Column, text: string, line: number): string | undefined {
    if (type === 'text') return undefined;
    const literal = literalOf(text, type, decimal);
    if (literal === undefined) this.#report.warnOfRow(label, line, misfitText(name, type, text));
    return literal;
  }
}

function hasQuoteAfterBlank(cell: string): boolean {
  return cell.charCodeAt(0) <= 0x20 && quoteAfterBlank.test(cell);
}

function misfitText(name: string, type: ColumnType, text: string): () => string {
  return () =>
    `${quoted(text)} stays text, although the column ${quoted(name)} began with ${type}s. ` +
    `For a single type, give ${textFlag(name)}, --null or --decimal`;
}

function jsonOf(text: string): string {
  return needsEscape.test(text) ? JSON.stringify(text) : `"${text}"`;
}
