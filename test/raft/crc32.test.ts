import assert from 'node:assert/strict';
import zlib from 'node:zlib';
import { crc32 } from '../../raft/crc32.js';

describe('The checksum of payloads', () => {
  it("equals zlib's for any length, offset and preceding sum", () => {
    const bytes = Buffer.from(Array.from({ length: 70_000 }, (_, at) => (at * at) % 251));
    for (const length of [0, 1, 1023, 1024, 1025, 4096, 65_537]) {
      for (const offset of [0, 3]) {
        const part = bytes.subarray(offset, offset + length);
        assert.equal(crc32(part), zlib.crc32(part));
        assert.equal(crc32(part, 0xfedc_ba98), zlib.crc32(part, 0xfedc_ba98));
      }
    }
  });
});
