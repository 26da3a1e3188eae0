// The fields and values of a zipmap, in which Redis packed small hashes before 2.6:
//
//   │ number │ length │ field │ length │ u8 free bytes │ value │ free … │ length │ … │ 255 │
//
// A length is one byte, or 254 and four.

import type { Buffer } from 'node:buffer';
import { ByteCursor } from '../base/byte-cursor.js';
import { MalformedRdbError } from './rdb-errors.js';
import type { Texts } from './texts.js';

const mapEnd = 0xff;
const longLength = 0xfe;

export class ZipmapTexts extends ByteCursor implements Texts {
  #isValueNext = false;

  constructor(bytes: Buffer) {
    super(bytes.subarray(0, -1), 1, malformed);
    if (bytes.length <= 1 || bytes.at(-1) !== mapEnd) throw malformed();
  }

  next(): Buffer {
    let byteLength = this.byte();
    if (byteLength === mapEnd) throw malformed();
    if (byteLength === longLength) byteLength = this.take(4).readUInt32LE();
    const freeBytes = this.#isValueNext ? this.byte() : 0;
    this.#isValueNext = !this.#isValueNext;
    const text = this.take(byteLength);
    this.take(freeBytes);
    return text;
  }
}

function malformed(): MalformedRdbError {
  return new MalformedRdbError('A zipmap is damaged');
}
