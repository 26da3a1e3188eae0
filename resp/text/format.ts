// Formats replies for people, in pieces, so that the text of a large reply is never held whole.

import { asciiEscapes, escaped, quote, slicesOf, visibleText } from './escapes.js';
import { indentJson } from './indent-json.js';
import { type Aggregate, decode, itemsOf, type Value } from './value.js';

/**
 * `quoted` is the format of redis-cli at a terminal. `pretty` also keeps UTF-8 readable, indents
 * JSON, and cuts strings at 64 KiB.
 */
type Style = 'quoted' | 'pretty';

const marks = { array: ')', push: ')', set: '~', map: '#' };

/** Without a final line end. */
export function* formatReply(value: Value, style: Style, indent = ''): Generator<string> {
  if (value.type === 'null') yield '(nil)';
  else if ('items' in value) yield* formatItems(value, style, indent);
  else if (value.type === 'boolean') yield `(${value.text})`;
  else if ('text' in value) yield `(${value.type}) ${value.text}`;
  else if (value.type !== 'bulk') {
    if (value.type === 'error') yield '(error) ';
    for (const slice of slicesOf(value.bytes)) yield visibleText(slice);
  } else if (style === 'pretty') yield prettyString(value.bytes, indent);
  else {
    yield '"';
    for (const slice of slicesOf(value.bytes)) yield decode(escaped(slice, asciiEscapes));
    yield '"';
  }
}

function* formatItems({ type, items }: Aggregate, style: Style, indent: string): Generator<string> {
  if (items.length === 0) yield `(empty ${type === 'map' ? 'hash' : type})`;
  const step = type === 'map' ? 2 : 1;
  const width = String(items.length / step).length;
  const inner = indent + ' '.repeat(width + 2);
  for (let at = 0; at < items.length; at += step) {
    const number = String(at / step + 1).padStart(width);
    yield `${at === 0 ? '' : `\n${indent}`}${number}${marks[type]} `;
    yield* formatReply(items[at]!, style, inner);
    if (type !== 'map') continue;
    yield hasSeveralLines(items[at + 1]!) ? ` => \n${inner}` : ' => ';
    yield* formatReply(items[at + 1]!, style, inner);
  }
}

function hasSeveralLines(value: Value): boolean {
  const items = itemsOf(value);
  if (items.length === 0) return false;
  return items.length > (value.type === 'map' ? 2 : 1) || hasSeveralLines(items.at(-1)!);
}

function prettyString(bytes: Uint8Array, indent: string): string {
  const [shown = bytes] = slicesOf(bytes);
  if (shown.length < bytes.length) {
    return `${quote(shown)}… (${shown.length} of ${bytes.length} bytes shown)`;
  }
  const text = decode(bytes);
  const json = indentJson(text);
  if (json === undefined || visibleText(bytes) !== text) return quote(bytes);
  return json.replaceAll('\n', `\n${indent}`);
}
