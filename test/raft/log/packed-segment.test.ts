import assert from 'node:assert/strict';
import { openSegmentFile, packSegment } from '../../../raft/log/index.js';
import { FaultyFiles } from '../../faults/faulty-files.js';
import { randomBytes, randomInteger, seededRandom } from '../../faults/seeded-random.js';

const sectorBytes = 4096;

/** Each sector begins with `usedOf` random bytes. */
function packed(sectorCount: number, usedOf: (sector: number) => number) {
  const files = new FaultyFiles({ later: (callback) => callback() });
  const random = seededRandom(1);
  const bytes = Buffer.alloc(sectorCount * sectorBytes);
  for (let at = 0; at < sectorCount; at += 1)
    randomBytes(random, usedOf(at)).copy(bytes, at * sectorBytes);
  files.makeDirectory('/history');
  files.open('/history/1.log', 'create').writeSync(bytes, 0);
  let packedBytes: number | undefined;
  packSegment(files, {
    source: { path: '/history/1.log', byteLength: bytes.length },
    targetPath: '/history/1.packed',
    done: (error, result) => {
      assert.equal(error, undefined);
      packedBytes = result;
    },
  });
  return { files, bytes, packedBytes };
}

describe('A packed segment', () => {
  it('is read like the original, from any position', () => {
    const { files, bytes, packedBytes } = packed(300, (at) => [0, 1, 333, 4096, 0, 7][at % 6]!);
    assert(packedBytes! < bytes.length / 5);
    const file = openSegmentFile(files, '/history/1.packed');
    const random = seededRandom(2);
    for (let count = 0; count < 300; count += 1) {
      const position = count === 0 ? 0 : randomInteger(random, 0, bytes.length + 5000);
      const length = count === 0 ? bytes.length + 1 : randomInteger(random, 0, 20_000);
      const target = Buffer.alloc(length, 0xee);
      const found = target.subarray(0, file.readSync(target, position));
      assert(found.equals(bytes.subarray(position, position + length)), `${position} ${length}`);
    }
  });

  it('is not made of large frames', () => {
    assert.equal(packed(8, () => 4000).packedBytes, undefined);
  });

  it('is refused when it is cut short, or its table is damaged', () => {
    for (const damage of ['cut', 'table', 'count'] as const) {
      const { files, packedBytes } = packed(8, () => 300);
      if (damage === 'cut') files.truncate('/history/1.packed', packedBytes! - 1);
      else files.flip('/history/1.packed', packedBytes! - (damage === 'table' ? 12 : 5));
      assert.throws(() => openSegmentFile(files, '/history/1.packed'), /is incomplete/);
    }
  });
});
