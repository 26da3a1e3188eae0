// `holt export --format csv` converts the RDB file of an ordinary export into one table. The file
// is read twice, because the header needs the fields of all keys.

import { isUtf8 } from 'node:buffer';
import fs from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { matchesGlob, type RdbKey, textValueOf } from '../../../sqlite-sm/internal.js';
import type { Progress } from '../../tooling/progress.js';
import { counted, ExportRefusal, type ExportSummary } from '../export/index.js';
import { recordsOf } from '../import/import-file.js';
import { keyText } from '../import/target.js';
import { hashFieldsOf } from './json/text.js';
import { printable } from './report.js';

/** The most that spreadsheets open. */
const columnsMax = 16_384;
const valueBytesMax = 65 * 2 ** 20;
const chunkCharacters = 64 * 1024;
/** Spreadsheets also take the full-width signs, and skip blanks before them. */
const formulaStart = /^(?:[\t\r\n]|\s*[=+\-@＝＋－＠])/;
const negativeNumber = /^-\d+(?:\.\d+)?(?:[eE][+-]?\d+)?$/;

type Summary = Pick<ExportSummary, 'keys' | 'libraries' | 'byteLength' | 'warnings'>;

/** With `patterns`, it writes only the keys that match one. */
export async function writeCsv(
  rdbPath: string,
  path: string,
  patterns: readonly string[] | undefined,
  progress: Progress,
): Promise<Summary> {
  const globs = patterns?.map((pattern) => Buffer.from(pattern));
  async function* keys(step: string): AsyncGenerator<RdbKey, void, void> {
    progress.begin(step, fs.statSync(rdbPath).size);
    for await (const record of recordsOf(rdbPath, (length) => progress.add(length))) {
      if (record.kind === 'module' || record.kind === 'functions') continue;
      if (globs?.some((glob) => matchesGlob(glob, record.name)) ?? true) yield record;
    }
  }
  const { fields, hasDatabases, rowCount, warnings } = await survey(keys('finding the columns'));
  const ownNames = (hasDatabases ? ['key', 'db'] : ['key']).map((name) => unused(name, fields));
  const names = [...fields];
  async function* chunks(): AsyncGenerator<string, void, void> {
    let chunk = lineOf([...ownNames, ...names]);
    for await (const key of keys('converting to CSV')) {
      const cells = cellsOf(key);
      if (cells === undefined) continue;
      const own = hasDatabases ? [String(key.name), String(key.db)] : [String(key.name)];
      chunk += lineOf([...own, ...names.map((name) => cells.get(name) ?? '')]);
      if (chunk.length < chunkCharacters) continue;
      yield chunk;
      chunk = '';
    }
    yield chunk;
  }
  await pipeline(chunks, fs.createWriteStream(path, { flags: 'wx', mode: 0o600, flush: true }));
  return { keys: rowCount, libraries: 0, byteLength: fs.statSync(path).size, warnings };
}

async function survey(keys: AsyncIterable<RdbKey>) {
  const fields = new Set<string>();
  let [rowCount, leftOutCount, hasDatabases] = [0, 0, false];
  let example = '';
  for await (const key of keys) {
    const cells = cellsOf(key);
    if (cells === undefined) {
      leftOutCount++;
      example ||= printable(keyText(key));
      continue;
    }
    rowCount++;
    hasDatabases ||= key.db !== 0;
    for (const name of cells.keys()) fields.add(name);
    if (fields.size + 2 > columnsMax) {
      throw new ExportRefusal(
        `with the key ${printable(keyText(key))} there are more than ${columnsMax} columns. ` +
          'Choose similar keys with --match, or give --format jsonl',
      );
    }
  }
  const warning =
    `left out ${counted(leftOutCount, 'key')}, such as ${example}: only hashes, documents and ` +
    'strings with text can be rows. --format jsonl writes all keys';
  return { fields, hasDatabases, rowCount, warnings: leftOutCount === 0 ? [] : [warning] };
}

/** By column. Undefined if the key cannot be a row. */
function cellsOf({ name, contents }: RdbKey): Map<string, string> | undefined {
  if (!isUtf8(name) || contents.length > valueBytesMax) return undefined;
  const { type, texts = [] } = textValueOf(contents) ?? {};
  const [text = ''] = texts;
  if (type === 'hash') return pairsOf(texts);
  if (type === 'json' && text.startsWith('{')) return pairsOf(hashFieldsOf(text));
  if (type === 'json') return pairsOf(hashFieldsOf(`{"value":${text}}`));
  return type === 'string' ? new Map([['value', text]]) : undefined;
}

function pairsOf(texts: readonly string[]): Map<string, string> {
  const pairs = new Map<string, string>();
  for (let at = 0; at < texts.length; at += 2) pairs.set(texts[at]!, texts[at + 1]!);
  return pairs;
}

function unused(name: string, taken: ReadonlySet<string>): string {
  return taken.has(name) ? unused(`_${name}`, taken) : name;
}

/** As in RFC 4180. */
export function lineOf(cells: readonly string[]): string {
  return `${cells.map(cellOf).join(',')}\r\n`;
}

/**
 * A spreadsheet would run `=HYPERLINK(…)`, which any user of an application may have stored. An
 * apostrophe before it keeps it text. Other delimiters are quoted too, because a spreadsheet that
 * splits at them would begin a cell behind one.
 */
function cellOf(text: string): string {
  const isFormula = formulaStart.test(text) && !negativeNumber.test(text);
  const safe = isFormula ? `'${text}` : text;
  return /[",;\t\r\n]|^\s|\s$/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe;
}
