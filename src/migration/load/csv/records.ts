// Splits CSV text into records with line numbers. Papa Parse does the parsing. Its own streams
// neither count lines nor limit the length of a row, so its core parser is fed from here.

import Papa from 'papaparse';
import { countNewlines } from '../chunks.js';
import { lineError } from '../report.js';
import { rowCharactersMax } from '../rows.js';

export interface CsvRecord {
  readonly line: number;
  readonly cells: readonly string[];
  /** Left out if that is `line`. */
  readonly lastLine?: number;
  /** Why the line could not be parsed. Then it has no cells. */
  readonly error?: string;
}

const batchRowsMax = 4096;
const windowMin = 128;
const windowUsual = 64 * 1024;
const quoteRemedy = 'Write a quote within quotes as "", or give --unquoted';

export class CsvSplitter {
  readonly #parser: Papa.Parser;
  readonly #hasQuotes: boolean;
  #pending = '';
  #line: number;
  /**
   * How much text is parsed at once. An incomplete row is parsed again, and so is all that follows
   * a malformed one. Doubling the window for the first and shrinking it for the second keeps the
   * time linear.
   */
  #window = windowMin;

  constructor(delimiter: string, hasQuotes: boolean, firstLine = 1) {
    // In its fast mode, which ignores quotes, `preview` would lose a row.
    const mode = hasQuotes ? { fastMode: false, preview: batchRowsMax } : { fastMode: true };
    this.#parser = new Papa.Parser({ delimiter, newline: '\n', ...mode });
    this.#hasQuotes = hasQuotes;
    this.#line = firstLine;
  }

  /** Leaves out empty rows. Throws `DirectoryError` if it cannot tell where a row ends. */
  *add(text: string, isLast: boolean): Generator<CsvRecord[], void, void> {
    this.#pending += isLast ? `${text}\n` : text;
    while (this.#pending.length >= (isLast ? 1 : this.#window)) {
      const end = this.#pending.lastIndexOf('\n', this.#window - 1) + 1;
      const lines = this.#pending.slice(0, end);
      const { data, errors, meta }: Papa.ParseResult<string[]> = this.#parser.parse(lines, 0, true);
      const firstLine = this.#line;
      yield this.#numbered(data.slice(0, errors[0]?.row), this.#hasQuotes && lines.includes('"'));
      if (errors.length > 0) yield [this.#skipMalformed(this.#line - firstLine)];
      else if (data.length > 0) {
        this.#pending = this.#pending.slice(meta.cursor);
        this.#window = Math.min(2 * this.#window, windowUsual);
      } else if (isLast && end === this.#pending.length) {
        throw lineError(this.#line, `a quote is never closed. ${quoteRemedy}`);
      } else if (this.#window >= rowCharactersMax) {
        throw lineError(this.#line, 'a quote is never closed, or the row is longer than 8 MiB');
      } else this.#window *= 2;
    }
  }

  #numbered(rows: readonly string[][], maySpanLines: boolean): CsvRecord[] {
    const records: CsvRecord[] = [];
    for (const cells of rows) {
      const line = this.#line;
      if (maySpanLines) for (const cell of cells) this.#line += countNewlines(cell);
      const lastLine = this.#line++;
      if (!cells.some(isFilled)) continue;
      records.push(lastLine === line ? { line, cells } : { line, cells, lastLine });
    }
    return records;
  }

  #skipMalformed(linesBefore: number): CsvRecord {
    let start = 0;
    for (let line = 0; line < linesBefore; line++) start = this.#pending.indexOf('\n', start) + 1;
    const end = this.#pending.indexOf('\n', start) + 1;
    // After an odd number of quotes, the next line may be a row or a part of this one.
    if (this.#pending.slice(start, end).split('"').length % 2 === 0) {
      throw lineError(this.#line, `a quote is never closed, or text follows it. ${quoteRemedy}`);
    }
    this.#pending = this.#pending.slice(end);
    this.#window = windowMin;
    return { line: this.#line++, cells: [], error: `text follows a closing quote. ${quoteRemedy}` };
  }
}

export function isFilled(cell: string): boolean {
  return cell.trim() !== '';
}
