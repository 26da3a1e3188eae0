// Parses the replies of RESP2 and RESP3 and keeps their types, which client libraries discard.
// Attributes and streamed replies are not supported: Holt sends neither.

import { type Aggregate, decode, type Value } from './value.js';

const types: Readonly<Record<string, Value['type']>> = {
  _: 'null',
  $: 'bulk',
  '+': 'status',
  '-': 'error',
  '=': 'verbatim',
  ':': 'integer',
  ',': 'double',
  '(': 'bignum',
  '#': 'boolean',
  '*': 'array',
  '~': 'set',
  '>': 'push',
  '%': 'map',
};

/** Formatting is recursive. The replies of scripts have at most half as many levels. */
const levelsMax = 1000;
const lineFeed = 0x0a;
const notResp = 'it does not speak the Redis protocol';

export class ReplyParser {
  readonly #onReply: (value: Value) => void;
  /** Unfinished aggregates, the innermost last. */
  readonly #open: { readonly value: Aggregate; readonly length: number }[] = [];
  /** The type of the value that is being read, and the parts of its current line or string. */
  #type: Value['type'] | undefined;
  #parts: Uint8Array[] = [];
  /** The bytes that a string still lacks, including its line end. 0 while a line is read. */
  #missing = 0;

  constructor(onReply: (value: Value) => void) {
    this.#onReply = onReply;
  }

  /** Replies may be views of the chunk. Throws if the bytes are not RESP. */
  feed(chunk: Uint8Array): void {
    for (let at = 0; at < chunk.length;) {
      this.#type ??= types[String.fromCharCode(chunk[at++]!)];
      const type = this.#type;
      if (type === undefined) throw new Error(notResp);
      const end = this.#missing > 0 ? at + this.#missing : chunk.indexOf(lineFeed, at) + 1;
      const part = chunk.subarray(at, end === 0 ? chunk.length : end);
      this.#parts.push(part);
      at += part.length;
      if (this.#missing > 0) {
        this.#missing -= part.length;
        if (this.#missing === 0) this.#onString(type, this.#takeParts());
      } else if (end > 0) this.#onLine(type, this.#takeParts());
    }
  }

  /** Without the line end. */
  #takeParts(): Uint8Array {
    const bytes = joined(this.#parts);
    this.#parts = [];
    if (bytes.at(-2) !== 0x0d || bytes.at(-1) !== lineFeed) throw new Error(notResp);
    return bytes.subarray(0, -2);
  }

  #onString(type: Value['type'], bytes: Uint8Array): void {
    if (type === 'verbatim') this.#add({ type, bytes: bytes.subarray('txt:'.length) });
    else this.#add({ type: 'bulk', bytes });
  }

  #onLine(type: Value['type'], bytes: Uint8Array): void {
    if (type === 'null') return this.#add({ type });
    if (type === 'status' || type === 'error') return this.#add({ type, bytes });
    const text = decode(bytes);
    if (type === 'boolean') return this.#add({ type, text: String(text === 't') });
    if (type === 'integer' || type === 'double' || type === 'bignum')
      return this.#add({ type, text });
    if (text === '-1') return this.#add({ type: 'null' });
    if (!/^\d{1,10}$/.test(text)) throw new Error(notResp);
    const length = Number(text) * (type === 'map' ? 2 : 1);
    if (type === 'bulk' || type === 'verbatim') this.#missing = length + 2;
    else if (length === 0) this.#add({ type, items: [] });
    else {
      if (this.#open.length === levelsMax) throw new Error('its reply is nested too deeply');
      this.#open.push({ value: { type, items: [] }, length });
      this.#type = undefined;
    }
  }

  #add(value: Value): void {
    this.#type = undefined;
    for (let parent = this.#open.at(-1); parent !== undefined; parent = this.#open.at(-1)) {
      if (parent.value.items.push(value) < parent.length) return;
      value = this.#open.pop()!.value;
    }
    this.#onReply(value);
  }
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  if (parts.length === 1) return parts[0]!;
  const bytes = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}
