// Opens a JSON file, and turns its objects into documents or hashes.

import { defaultRequestLimits } from '../../../../resp/internal.js';
import { UsageError } from '../../../tooling/exit.js';
import { type Chunks, countNewlines } from '../chunks.js';
import type { KeyTemplate } from '../key-template.js';
import type { LoadArguments } from '../options.js';
import { BadRow, lineError, quoted, type Report, shortened } from '../report.js';
import { checkTemplate, convertRows, type Row, type RowSource, takeSample } from '../rows.js';
import { type ArrayPlace, type JsonRecord, splitLines, splitValues } from './records.js';
import {
  hashFieldsOf,
  parseObject,
  quoteLongIntegers,
  scalarAt,
  scanMembers,
  ValueScanner,
  whyNoDocument,
} from './text.js';

/** `head`: the start of `text`. Throws `DirectoryError`. */
export async function openJson(
  head: string,
  text: Chunks<string>,
  template: KeyTemplate | undefined,
  args: LoadArguments,
  report: Report,
): Promise<RowSource> {
  const fields = template?.fields ?? [];
  const records = isJsonLines(head, args)
    ? splitLines(text, defaultRequestLimits.commandBytesMax)
    : splitValues(
        text,
        args.rows === undefined ? findArray(head, fields, report) : namedArray(head, args.rows),
        report,
      );
  const [first, all] = await takeSample(records, ({ text }) => text.length);
  const sample = first.flatMap(({ text }) => {
    if (parseObject(text) instanceof BadRow) return [];
    return { text, object: JSON.parse(quoteLongIntegers(text)) };
  });
  const isMissing = (field: string): boolean =>
    sample.length > 0 && !sample.some(({ object, text }) => scalarAt(object, text, field));
  const remedy =
    sample.length === 1
      ? '. If the rows are in an array, give its path as in --rows data.items'
      : '';
  checkTemplate(template, fields.find(isMissing), Object.keys(sample[0]?.object ?? {}), remedy);

  const rowOf = ({ line, text }: JsonRecord, number: number): Row | BadRow => {
    const object = parseObject(text);
    if (object instanceof BadRow) return object;
    const key = template.keyOf(number, (field) => scalarAt(object, text, field));
    if (key instanceof BadRow) return key;
    if (args.as === 'hash') return { line, key, value: hashFieldsOf(text) };
    const value = quoteLongIntegers(text);
    if (value.length !== text.length) {
      report.warnOfRow('long', line, () => 'an integer beyond 64 bits becomes a string');
    }
    return whyNoDocument(object, value) ?? { line, key, value };
  };
  return {
    batches: convertRows(all, report, rowOf),
    sample: () => sample.map(({ object }) => object),
  };
}

/** Splitting at line ends is faster, and a damaged row does not affect the next one. */
function isJsonLines(head: string, { format, file, rows }: LoadArguments): boolean {
  if (rows !== undefined) return false;
  if (format !== undefined) return format === 'jsonl';
  const [first = '', second = ''] = head
    .trimStart()
    .split(/\n+/, 2)
    .map((line) => line.trimEnd());
  if (/^\[|[[{,]$/.test(first)) return false;
  if (/\.(jsonl|ndjson)(\.gz)?$/i.test(file)) return true;
  return second !== '' && [first, second].some((line) => /^\{.*\}$/s.test(line));
}

/** The file is an array, or an object around one, as in `{"count": 2, "items": [{…}, {…}]}`. */
function findArray(
  head: string,
  keyFields: readonly string[],
  report: Report,
): ArrayPlace | undefined {
  const start = head.search(/\S/);
  if (head[start] === '[') return { start: start + 1, depth: 0 };
  if (head[start] !== '{') {
    const line = 1 + countNewlines(head.slice(0, start));
    throw lineError(
      line,
      `expected [ or {, and found ${quoted(head.slice(start).split('\n', 1)[0]!)}`,
    );
  }
  const end = new ValueScanner().scan(head, start);
  if (end >= 0 && head.slice(end).trimStart().startsWith('{')) return undefined;
  const members = [...scanMembers(head)];
  // An object with the fields of the key is a row itself.
  const has = (field: string): boolean =>
    members.some(({ name }) => name === `"${field}"`) || memberAt(head, field) !== undefined;
  if (keyFields.length > 0 && keyFields.every(has)) return undefined;
  const array = members.find(({ text }) => /^\[\s*\{/.test(text));
  if (array === undefined) return undefined;
  report.print(`the rows are in the array ${shortened(array.name, 100)}`);
  return { start: array.start + 1, depth: 1 };
}

/** For --rows. Throws `UsageError`. */
function namedArray(head: string, path: string): ArrayPlace {
  const member = memberAt(head, path);
  if (member?.text.startsWith('[') !== true) {
    throw new UsageError(
      `--rows: no array ${quoted(path)} begins in the first 256 KiB of the file`,
    );
  }
  return { start: member.start + 1, depth: member.depth, isNamed: true };
}

/** The member at a path such as `data.items`, in the object with which `head` begins. */
function memberAt(head: string, path: string) {
  let found = { start: head.search(/\S/), text: head.trimStart(), depth: 0 };
  for (const step of path.split('.')) {
    if (!found.text.startsWith('{')) return undefined;
    const member = [...scanMembers(found.text)].find(({ name }) => name === JSON.stringify(step));
    if (member === undefined) return undefined;
    found = { start: found.start + member.start, text: member.text, depth: found.depth + 1 };
  }
  return found;
}
