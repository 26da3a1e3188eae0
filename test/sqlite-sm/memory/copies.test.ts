import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { copyOf } from '../../../sqlite-sm/memory/copies.js';

describe('A copy of a value', () => {
  it('has its bytes at any position and length, whatever is copied or changed later', () => {
    const buffer = new ArrayBuffer(16 * 1024);
    const bytes = Buffer.from(buffer);
    const memory = { bytes, words: new Uint32Array(buffer), numbers: new Float64Array(buffer) };
    const original = randomBytes(bytes.length);
    bytes.set(original);
    const copies = [0, 1, 2, 3, 4, 5, 63, 64, 255, 256, 257, 8191, 8192, 8193].flatMap((length) =>
      [0, 1, 2, 3, 4, 13, bytes.length - length].map((start) => ({
        copy: copyOf(memory, start, length),
        wanted: original.subarray(start, start + length),
      })),
    );
    bytes.fill(0);
    for (const { copy, wanted } of copies) assert.deepEqual(copy, wanted);
  });
});
