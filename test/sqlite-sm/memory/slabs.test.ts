import assert from 'node:assert/strict';
import { Slabs, slabBlockBytesMax } from '../../../sqlite-sm/memory/slabs.js';
import { SeededRandom } from '../machine-fixture.js';

describe('Slabs', () => {
  it('keep blocks apart, whatever comes and goes (seed 1) [slow]', () => {
    const random = new SeededRandom(1);
    const slabs = new Slabs();
    const blocks: { reference: number; byteLength: number; mark: number }[] = [];
    const write = (reference: number, byteLength: number, mark: number): void => {
      const { bytes } = slabs.locate(reference, false);
      bytes.fill(mark, slabs.offset, slabs.offset + byteLength);
    };
    for (let step = 0; step < 30_000; step++) {
      const isGrowing = step % 10_000 < 6000;
      if (blocks.length === 0 || random.below(10) < (isGrowing ? 7 : 3)) {
        const byteLength = 1 + random.below(random.below(8) === 0 ? slabBlockBytesMax : 300);
        const reference = slabs.allocate(byteLength);
        const mark = random.below(256);
        write(reference, byteLength, mark);
        blocks.push({ reference, byteLength, mark });
      } else {
        const [block] = blocks.splice(random.below(blocks.length), 1);
        const { reference, byteLength, mark } = block!;
        const { bytes } = slabs.locate(reference, false);
        const found = bytes.subarray(slabs.offset, slabs.offset + byteLength);
        assert(found.every((byte) => byte === mark));
        slabs.free(reference);
      }
    }
  });

  it('give the block that was freed last in a full slab to the next value', () => {
    const slabs = new Slabs();
    const blocks = Array.from({ length: 30_000 }, () => slabs.allocate(100));
    for (const block of [blocks[7]!, blocks[5000]!, blocks[15_000]!]) {
      slabs.free(block);
      assert.equal(slabs.allocate(100), block);
    }
  });

  it('waste no more than a sixteenth of a block', () => {
    for (let byteLength = 129; byteLength <= slabBlockBytesMax; byteLength += 61) {
      const slabs = new Slabs();
      const first = slabs.allocate(byteLength);
      const second = slabs.allocate(byteLength);
      const blockBytes = (second - first) * 8;
      assert(blockBytes >= byteLength && blockBytes <= byteLength * (1 + 1 / 16) + 8);
    }
  });

  it('take little for few blocks of many sizes', () => {
    const slabs = new Slabs();
    for (let byteLength = 10; byteLength < 10_000; byteLength *= 1.1) slabs.allocate(byteLength);
    assert(slabs.byteLength < 2 * 1024 * 1024, `${slabs.byteLength} bytes`);
  });

  it('give memory back when its last block is free', () => {
    const slabs = new Slabs();
    const references = Array.from({ length: 5000 }, () => slabs.allocate(1000));
    const large = slabs.allocateLarge(100_000);
    assert(slabs.byteLength > 5_000_000);
    for (const reference of references) slabs.free(reference);
    slabs.freeLarge(large);
    assert.equal(slabs.byteLength, 1024 * 1024);
  });

  it('count the spare room of a large block when it is used', () => {
    const slabs = new Slabs();
    const large = slabs.allocateLarge(100_000, 50_000);
    assert.equal(slabs.usedBytes, 100_000);
    slabs.extendLarge(large, 120_000);
    slabs.extendLarge(large, 110_000);
    assert.equal(slabs.usedBytes, 120_000);
    assert.equal(slabs.large(large).bytes.length, 150_000);
    slabs.freeLarge(large);
    assert.equal(slabs.usedBytes, 0);
  });
});
