// The members of an intset, in which Redis packs small sets of integers:
//
//   │ u32 bytes of each: 2, 4 or 8 │ u32 number │ integers … │

import type { Buffer } from 'node:buffer';
import { ByteCursor } from '../base/byte-cursor.js';
import { formatInteger } from '../base/integers.js';
import { MalformedRdbError } from './rdb-errors.js';
import type { Texts } from './texts.js';

const headBytes = 8;

export class IntsetTexts extends ByteCursor implements Texts {
  readonly #width: number;

  constructor(bytes: Buffer) {
    super(bytes, headBytes, malformed);
    if (bytes.length < headBytes) throw malformed();
    this.#width = bytes.readUInt32LE(0);
    if (![2, 4, 8].includes(this.#width)) throw malformed();
    if (headBytes + bytes.readUInt32LE(4) * this.#width !== bytes.length) throw malformed();
  }

  next(): Buffer {
    const bytes = this.take(this.#width);
    return formatInteger(
      this.#width === 8 ? bytes.readBigInt64LE() : bytes.readIntLE(0, this.#width),
    );
  }
}

function malformed(): MalformedRdbError {
  return new MalformedRdbError('An intset is damaged');
}
