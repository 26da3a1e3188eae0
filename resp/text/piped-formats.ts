// The formats of `redis-cli --raw` and `--json`, without a final line end. Both pass on bytes that
// are not UTF-8, so they are not safe for a terminal.

import { escaped, jsonEscapes, slicesOf } from './escapes.js';
import type { Value } from './value.js';

export type Piece = string | Uint8Array;

export function* rawReply(value: Value): Generator<Piece> {
  if ('text' in value) yield value.type === 'boolean' ? `(${value.text})` : value.text;
  else if ('bytes' in value) {
    yield* slicesOf(value.bytes);
    if (value.type === 'error') yield '\n';
  } else if ('items' in value) {
    for (const [at, item] of value.items.entries()) {
      if (at > 0) yield value.type === 'map' && at % 2 === 1 ? ' ' : '\n';
      yield* rawReply(item);
    }
  }
}

export function* jsonReply(value: Value): Generator<Piece> {
  if (value.type === 'null') yield 'null';
  else if ('text' in value) yield value.text;
  else if ('bytes' in value) {
    yield value.type === 'error' ? 'error:"' : '"';
    for (const slice of slicesOf(value.bytes)) yield escaped(slice, jsonEscapes);
    yield '"';
  } else {
    const isMap = value.type === 'map';
    yield isMap ? '{' : '[';
    for (const [at, item] of value.items.entries()) {
      const isKey = isMap && at % 2 === 0;
      if (at > 0) yield isMap && !isKey ? ':' : ',';
      const needsQuotes = isKey && !('bytes' in item);
      if (needsQuotes) yield '"';
      yield* jsonReply(item);
      if (needsQuotes) yield '"';
    }
    yield isMap ? '}' : ']';
  }
}
