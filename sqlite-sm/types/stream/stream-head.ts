// What a stream knows of itself, as the value of its element `H`.
//
// The value is text with these words: the length, the last id, the number of entries ever added,
// the highest id that XDEL has deleted, and the highest number of a part (stream.ts). If entries
// were removed from what would be the first node in Redis, their number is a sixth word.

import type { Buffer } from 'node:buffer';
import type { Integer } from '../../base/integers.js';
import { idMin, type StreamId } from './stream-ids.js';
import { WordReader, WordWriter } from './stream-texts.js';

/** Consumers have the numbers above, as parts of their own. */
export const lastFixedPart = 3;

export interface Head {
  readonly length: number;
  readonly lastId: StreamId;
  readonly addedCount: Integer;
  readonly deletedId: StreamId;
  readonly lastNumber: number;
  readonly firstNodeGaps: number;
}

const newHead: Head = {
  length: 0,
  lastId: idMin,
  addedCount: 0,
  deletedId: idMin,
  lastNumber: lastFixedPart,
  firstNodeGaps: 0,
};

const writer = new WordWriter();
/** Often the next head that is read has this id too. */
let lastWrittenId = idMin;

/** Undefined stands for a stream that does not exist yet. */
export function readHead(text: Buffer | undefined): Head {
  if (text === undefined) return newHead;
  const words = new WordReader(text);
  return {
    length: words.number(),
    lastId: words.text(lastWrittenId),
    addedCount: words.integer(),
    deletedId: words.text(idMin),
    lastNumber: words.number(),
    firstNodeGaps: words.number(),
  };
}

/** The result is valid until the next call. */
export function writeHead(head: Head): Buffer {
  writer.integer(head.length);
  writer.text(head.lastId);
  writer.integer(head.addedCount);
  writer.text(head.deletedId);
  writer.integer(head.lastNumber);
  if (head.firstNodeGaps !== 0) writer.integer(head.firstNodeGaps);
  lastWrittenId = head.lastId;
  return writer.take();
}
