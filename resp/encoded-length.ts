// The length of a reply in RESP2, without copying its strings.

import { Buffer } from 'node:buffer';
import { doubleText } from './double-text.js';
import type { Reply, TaggedReply } from './reply.js';
import { encodeReply } from './reply-encoder.js';

/** A request is an array of bulk strings, so this also measures requests. */
export function encodedLength(reply: Reply): number {
  if (reply instanceof Uint8Array) return bulkLength(reply.length);
  if (typeof reply === 'string') return bulkLength(Buffer.byteLength(reply));
  if (reply === null) return lineLength(-1);
  if (typeof reply === 'boolean') return lineLength(0);
  if (typeof reply !== 'object') return lineLength(reply);
  if ('kind' in reply) return taggedLength(reply);
  return lineLength(reply.length) + sumOf(reply);
}

function taggedLength(reply: TaggedReply): number {
  switch (reply.kind) {
    case 'simple':
      return lineLength(reply.text);
    case 'double':
      return bulkLength(doubleText(reply.value).length);
    case 'set':
      return encodedLength(reply.members);
    case 'map':
      return flatLength(reply.entries);
    case 'pairs':
      return flatLength(reply.pairs);
    case 'pairMap':
      return encodedLength(reply.entries);
    case 'byProtocol':
      return encodedLength(reply.replies[0]);
    case 'bulks':
      return reply.pieces.reduce((sum, { length }) => sum + length, lineLength(reply.count));
    default:
      return encodeReply(reply, 2).length;
  }
}

function flatLength(pairs: readonly (readonly Reply[])[]): number {
  return pairs.reduce((sum, pair) => sum + sumOf(pair), lineLength(2 * pairs.length));
}

function sumOf(replies: readonly Reply[]): number {
  let sum = 0;
  for (const reply of replies) sum += encodedLength(reply);
  return sum;
}

/** With the type byte and CRLF. */
function lineLength(value: number | bigint | string): number {
  return String(value).length + 3;
}

function bulkLength(length: number): number {
  return lineLength(length) + length + 2;
}
