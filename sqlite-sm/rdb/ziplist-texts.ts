// The elements of a ziplist, in which Redis packed small collections before 7.0:
//
//   │ u32 bytes in all │ u32 where the last one begins │ u16 number │ elements … │ 255 │
//
//   element:  length of the one before, in one byte or in 254 and four │ head │ data
//
// The head says how long a string is, or how wide an integer; the smallest integers are in it.

import type { Buffer } from 'node:buffer';
import { ByteCursor } from '../base/byte-cursor.js';
import { formatInteger } from '../base/integers.js';
import { MalformedRdbError } from './rdb-errors.js';
import type { Texts } from './texts.js';

const headBytes = 10;
const listEnd = 0xff;
const longPrevious = 0xfe;

const string14 = 0x40;
const string32 = 0x80;
const integer16 = 0xc0;
const integer32 = 0xd0;
const integer64 = 0xe0;
const integer24 = 0xf0;
const integer8 = 0xfe;
/** The codes from `smallMin` to `smallMax` stand for the numbers 0 to 12. */
const smallMin = 0xf1;
const smallMax = 0xfd;

export class ZiplistTexts extends ByteCursor implements Texts {
  constructor(bytes: Buffer) {
    super(bytes.subarray(0, -1), headBytes, malformed);
    if (bytes.length <= headBytes) throw malformed();
    if (bytes.readUInt32LE(0) !== bytes.length || bytes.at(-1) !== listEnd) throw malformed();
  }

  next(): Buffer {
    if (this.byte() === longPrevious) this.take(4);
    const head = this.byte();
    if (head < string14) return this.take(head);
    if (head < string32) return this.take(((head & 0x3f) << 8) | this.byte());
    if (head === string32) return this.take(this.take(4).readUInt32BE());
    return formatInteger(this.#integer(head));
  }

  #integer(head: number): number | bigint {
    if (head >= smallMin && head <= smallMax) return head - smallMin;
    switch (head) {
      case integer8:
        return this.take(1).readInt8();
      case integer16:
        return this.take(2).readInt16LE();
      case integer24:
        return this.take(3).readIntLE(0, 3);
      case integer32:
        return this.take(4).readInt32LE();
      case integer64:
        return this.take(8).readBigInt64LE();
      default:
        throw malformed();
    }
  }
}

function malformed(): MalformedRdbError {
  return new MalformedRdbError('A ziplist is damaged');
}
