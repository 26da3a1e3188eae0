// A JSON value: indented if it is small, and otherwise a page of its members or elements.

import { indentJson } from '../../../../../resp/text/index.js';
import { bytesText } from '../../../page/wording.js';
import { type Bytes, fromText, jsonText, shown } from '../bytes.js';
import { type Command, checked, chunks } from '../connection.js';
import { pageSize } from '../scan.js';
import { deletion, textBytesMax } from './edits.js';
import { type PageRequest, rangeOf, type ValuePage } from './value-page.js';

export async function readJson(request: PageRequest): Promise<ValuePage> {
  const { connection, key, path } = request;
  const types = await connection.call<string[]>('JSON.TYPE', key, path);
  if (types?.length !== 1) throw new Error('The path does not select one value.');
  const [bytes] = await connection.call<[number]>('JSON.DEBUG', 'MEMORY', key, path);
  const isLarge = bytes > textBytesMax;
  if (isLarge && types[0] !== 'string') return readChildren(request, types[0] === 'array');
  // The reply is an array with the one match.
  const json = (await connection.call<Bytes>('JSON.GET', key, path)).slice(1, -1);
  if (isLarge)
    return {
      note: `The beginning of a string of ${bytesText(bytes)}`,
      formats: { Text: shown(json.slice(1, -1), textBytesMax) },
    };
  const compact = jsonText(json);
  const text = indentJson(compact) ?? compact;
  const commands = (value: Bytes) => [setJson(key, value, path)];
  return {
    formats: { JSON: text },
    edits: [{ title: 'Edit', subject: key, fields: { JSON: fromText(text) }, commands }],
  };
}

/** Throws unless the value is JSON. */
export function setJson(key: Bytes, value: Bytes, path = '$'): Command {
  // Only a check: parsing rounds long numbers.
  JSON.parse(value);
  return ['JSON.SET', key, path, value];
}

/** A path has no escapes but those of a quote and a backslash, so a tab stands for itself. */
function stepText(step: number | Bytes): Bytes {
  return typeof step === 'number' ? `[${step}]` : `["${step.replace(/["\\]/g, '\\$&')}"]`;
}

async function readChildren(request: PageRequest, isArray: boolean): Promise<ValuePage> {
  const { connection, key, path, cursor } = request;
  const [all] = await connection.call<[number | Bytes[]]>(
    isArray ? 'JSON.ARRLEN' : 'JSON.OBJKEYS',
    key,
    path,
  );
  const length = typeof all === 'number' ? all : all.length;
  const { first, next } = rangeOf(cursor, pageSize, length);
  const children = Array.from({ length: Math.min(pageSize, length - first) }, (_, at) => {
    const step = typeof all === 'number' ? first + at : all[first + at]!;
    return { name: `${step}`, path: path + stepText(step) };
  });
  const facts = await connection.pipeline(
    children.flatMap((child) => [
      ['JSON.TYPE', key, child.path],
      ['JSON.DEBUG', 'MEMORY', key, child.path],
    ]),
  );
  const rows = chunks(facts.map(checked), 2).map(([type, bytes], at) => {
    const child = children[at]!;
    return {
      cells: [
        { name: child.name, to: { path: child.path } },
        { note: `${type}` },
        { note: bytesText(Number(bytes)) },
      ],
      edits: [deletion('Delete', child.path, ['JSON.DEL', key, child.path])],
    };
  });
  return { heads: [isArray ? 'Index' : 'Member', 'Type', 'Size'], rows, next };
}
