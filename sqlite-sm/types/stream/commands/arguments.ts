// The common parts of the commands on streams: ids among the arguments, and entries in replies.

import type { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, type Reply } from '../../../../resp/internal.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import type { StreamEntry } from '../stream.js';
import {
  formatId,
  idAfter,
  idBefore,
  idMax,
  idMin,
  lastSequence,
  parseId,
  type StreamId,
} from '../stream-ids.js';

export const invalidId = errorReply('ERR Invalid stream ID specified as stream command argument');
const invalidStart = errorReply('ERR invalid start ID for the interval');
const invalidEnd = errorReply('ERR invalid end ID for the interval');

export function noGroupReply(group: Buffer, key: Buffer): ErrorReply {
  return errorReply(`NOGROUP No such consumer group '${group}' for key name '${key}'`);
}

export const idsArgument: arg.Argument = arg.block(
  'ids',
  [arg.integer('numids'), arg.string('id', arg.multiple)],
  { token: 'IDS' },
);

export function entryReply({ id, fields }: StreamEntry): Reply {
  return [formatId(id), fields];
}

/** Undefined when one of them is none. */
export function parseIds(texts: readonly Buffer[]): readonly StreamId[] | undefined {
  const ids = texts.map((text) => parseId(text));
  return ids.every((id) => id !== undefined) ? ids : undefined;
}

/** An id, or `-` and `+` for the lowest and the highest one. */
export function parseAnyId(text: Buffer, missing: number | bigint = 0): StreamId | undefined {
  if (isWord(text, '-')) return idMin;
  return isWord(text, '+') ? idMax : parseId(text, missing);
}

/** The first id of a range; `(` before an id excludes it. */
export function parseStart(text: Buffer): StreamId | ErrorReply {
  const bound = parseBound(text, 0);
  if (bound === undefined) return invalidId;
  return bound.isExcluded ? (idAfter(bound.id) ?? invalidStart) : bound.id;
}

/** The last id of a range. */
export function parseEnd(text: Buffer): StreamId | ErrorReply {
  const bound = parseBound(text, lastSequence);
  if (bound === undefined) return invalidId;
  return bound.isExcluded ? (idBefore(bound.id) ?? invalidEnd) : bound.id;
}

function parseBound(
  text: Buffer,
  missing: number | bigint,
): { readonly id: StreamId; readonly isExcluded: boolean } | undefined {
  const isExcluded = text.length > 1 && text[0] === openingBracket;
  const id = isExcluded ? parseId(text.subarray(1), missing) : parseAnyId(text, missing);
  return id === undefined ? undefined : { id, isExcluded };
}

const openingBracket = 0x28;
