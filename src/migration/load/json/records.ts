// Splits JSON Lines and JSON arrays into the texts of their rows, with line numbers.

import { type Chunks, countNewlines } from '../chunks.js';
import { lineError, type Report } from '../report.js';
import { rowCharactersMax } from '../rows.js';
import { skipSeparators, ValueScanner } from './text.js';

export interface JsonRecord {
  readonly line: number;
  readonly text: string;
}

/** Leaves out empty lines. Throws `DirectoryError` for a line that is too long. */
export async function* splitLines(chunks: Chunks<string>, lengthMax: number): Chunks<JsonRecord[]> {
  let line = 1;
  let rest = '';
  for await (const chunk of chunks) {
    const texts = chunk.split('\n');
    texts[0] = rest + texts[0]!;
    if (texts[0].length > lengthMax) {
      throw lineError(line, `it is longer than ${lengthMax / 2 ** 20} MiB`);
    }
    rest = texts.pop()!;
    yield texts.map((text) => ({ line: line++, text: text.trim() })).filter(({ text }) => text);
  }
  if (rest.trim() !== '') yield [{ line, text: rest.trim() }];
}

export interface ArrayPlace {
  /** The position after its opening bracket. */
  readonly start: number;
  /** The number of objects around it. */
  readonly depth: number;
  /** --rows has chosen it, so other arrays may follow. */
  readonly isNamed?: boolean;
}

/**
 * The elements of an array. Without one, the values that follow each other, as `jq` prints them.
 * Throws `DirectoryError` if it cannot tell where one ends.
 */
export async function* splitValues(
  chunks: Chunks<string>,
  array: ArrayPlace | undefined,
  report: Report,
): Chunks<JsonRecord[]> {
  const scanner = new ValueScanner();
  let skipped = array?.start ?? 0;
  let line = 1;
  let text = '';
  for await (const chunk of chunks) {
    const records: JsonRecord[] = [];
    let at = Math.min(skipped, chunk.length);
    skipped -= at;
    line += countNewlines(chunk.slice(0, at));
    while (at < chunk.length) {
      if (text === '') {
        const start = skipSeparators(chunk, at);
        line += countNewlines(chunk.slice(at, start));
        at = start;
        if (chunk[at] === ']' || chunk[at] === '}') break;
      }
      const end = scanner.scan(chunk, at);
      text += chunk.slice(at, end < 0 ? chunk.length : end);
      at = end < 0 ? chunk.length : end;
      if (end < 0 || scanner.isInString) break;
      records.push({ line, text });
      line += countNewlines(text);
      text = '';
    }
    yield records;
    if (text.length > rowCharactersMax) {
      throw lineError(line, 'a quote or bracket is never closed, or the row is longer than 8 MiB');
    }
    if (at === chunk.length) continue;
    if (scanner.isInString) throw lineError(line + countNewlines(text), 'a quote is never closed');
    if (array === undefined || chunk[at] !== ']') throw lineError(line, `unexpected ${chunk[at]}`);
    return await checkTrailer(chunk.slice(at + 1), chunks, line, array, report);
  }
  if (text !== '' || array !== undefined) {
    throw lineError(line, 'the file ends too early: a quote or bracket is never closed');
  }
}

/** Only the rest of the enclosing object may follow the array, and no further rows. */
async function checkTrailer(
  text: string,
  chunks: Chunks<string>,
  line: number,
  { depth, isNamed }: ArrayPlace,
  report: Report,
): Promise<void> {
  for await (const chunk of chunks) {
    text += chunk;
    if (text.length > rowCharactersMax) break;
  }
  const isWhole = text.length <= rowCharactersMax;
  const rest = text.trim();
  if (isWhole && rest.replace(/\s/g, '') === '}'.repeat(depth)) return;
  if (isWhole && /^[\s}]*$/.test(rest) && rest.split('}').length <= depth) {
    throw lineError(line, 'the file ends too early: a "}" is missing');
  }
  const enclosed = '{'.repeat(depth) + rest;
  const closesObjects = depth > 0 && new ValueScanner().scan(enclosed, 0) === enclosed.length;
  if (!isWhole || !closesObjects) {
    throw lineError(line, 'more data follows the array. Give a file with one array, or JSON Lines');
  }
  if (!isNamed && /\[\s*\{/.test(rest)) {
    throw lineError(line, 'more data follows the array. Choose one array with --rows');
  }
  report.warn(`line ${line}: skipped the members after the array`);
}
