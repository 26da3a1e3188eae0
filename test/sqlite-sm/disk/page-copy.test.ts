import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import type { FileDone, MachineFile } from '../../../sqlite-sm/index.js';
import { pageBytes } from '../../../sqlite-sm/storage/database.js';
import { PageCopy } from '../../../sqlite-sm/storage/disk/page-copy.js';
import { SeededRandom } from '../machine-fixture.js';

/** In memory. */
class MemoryFile implements MachineFile {
  bytes: Buffer;
  writeCount = 0;
  /** Carries out the write that is under way. */
  endWrite: (() => void) | undefined;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }

  readSync(target: Buffer, position: number): number {
    return this.bytes.copy(target, 0, position, position + target.length);
  }

  writeSync(source: Buffer, position: number): void {
    this.writeCount++;
    const missing = position + source.length - this.bytes.length;
    if (missing > 0) this.bytes = Buffer.concat([this.bytes, Buffer.alloc(missing)]);
    source.copy(this.bytes, position);
  }

  read(): void {
    assert.fail('The copy works in its own thread');
  }

  write(sources: readonly Buffer[], position: number, done: FileDone): void {
    assert.equal(this.endWrite, undefined);
    this.endWrite = () => {
      this.endWrite = undefined;
      this.writeSync(Buffer.concat(sources), position);
      done(undefined);
    };
  }

  sync(): void {
    assert.fail('Its owner syncs');
  }

  closeSync(): void {
    assert.fail('Its owner closes the files');
  }
}

class CopyUnderTest {
  readonly pageCount: number;
  readonly original: Buffer;
  readonly source: MemoryFile;
  readonly target = new MemoryFile(Buffer.alloc(0));
  readonly copy: PageCopy;

  constructor(pageCount: number) {
    this.pageCount = pageCount;
    this.original = Buffer.alloc(pageCount * pageBytes);
    for (let page = 0; page < pageCount; page++) fillPage(this.original, page, page);
    this.source = new MemoryFile(Buffer.from(this.original));
    const { source, target } = this;
    this.copy = new PageCopy({ source, target, pageCount, amend });
  }

  get isWhole(): boolean {
    return this.copy.nextSliceBytes === 0;
  }

  copySlice(meanwhile: () => void = () => {}): void {
    let calls = 0;
    this.copy.copySlice((error) => {
      assert.equal(error, undefined);
      calls++;
    });
    meanwhile();
    this.target.endWrite?.();
    assert.equal(calls, 1);
  }

  /** Returns how many pages had to be kept. */
  overwrite(pages: ReadonlySet<number>, value: number): number {
    const keptBytes = this.copy.keep(pages);
    for (const page of pages) {
      if ((page + 1) * pageBytes <= this.source.bytes.length) {
        fillPage(this.source.bytes, page, value);
      }
    }
    return keptBytes / pageBytes;
  }

  assertWhole(): void {
    assert(this.isWhole);
    const wanted = Buffer.from(this.original);
    amend(wanted);
    assert(this.target.bytes.equals(wanted));
    assert.equal(this.copy.crc32, crc32(wanted));
  }
}

function amend(slice: Buffer): void {
  slice.writeUInt32LE(0xabcd_ef01, 20);
}

function fillPage(bytes: Buffer, page: number, value: number): void {
  const start = page * pageBytes;
  for (let offset = start; offset < start + pageBytes; offset += 4) {
    bytes.writeUInt32LE(value, offset);
  }
}

describe('PageCopy', () => {
  for (const pageCount of [1, 2, 255, 256, 257, 512, 513, 1000]) {
    it(`copies a file of ${pageCount} pages that stays as it is`, () => {
      const test = new CopyUnderTest(pageCount);
      while (!test.isWhole) test.copySlice();
      test.assertWhole();
    });
  }

  for (let seed = 1; seed <= 12; seed++) {
    it(`copies the first state of a file that changes all the time (seed ${seed})`, () => {
      const random = new SeededRandom(seed);
      const test = new CopyUnderTest(1 + random.below(1200));
      const burst = random.pick([1, 20, 300]);
      for (let value = 1_000_000; !test.isWhole; value++) {
        const pages = new Set<number>();
        const first = random.below(test.pageCount);
        for (let i = random.below(burst + 1); i > 0; i--) {
          // Some lie behind the copy's end: the file has grown.
          pages.add(random.below(2) === 0 ? first + i : random.below(test.pageCount + 50));
        }
        test.overwrite(pages, value);
        if (random.below(3) === 0) test.copySlice();
      }
      test.assertWhole();
    });
  }

  it('keeps a page once, and only before it is copied', () => {
    const test = new CopyUnderTest(600);
    test.copySlice();
    assert.equal(test.overwrite(new Set([0, 255]), 7), 0);
    assert.equal(test.overwrite(new Set([255, 256, 257, 599, 600]), 7), 3);
    assert.equal(test.overwrite(new Set([256, 599]), 8), 0);
    while (!test.isWhole) test.copySlice();
    test.assertWhole();
  });

  it('keeps pages while a slice is being written', () => {
    const test = new CopyUnderTest(600);
    test.copySlice(() => {
      assert(test.target.endWrite !== undefined);
      assert.equal(test.overwrite(new Set([0, 255, 300, 301]), 7), 2);
    });
    while (!test.isWhole) test.copySlice();
    test.assertWhole();
  });

  it('keeps scattered pages with one write for each slice', () => {
    const test = new CopyUnderTest(600);
    test.overwrite(new Set([599, 3, 300, 9, 10, 200, 280]), 7);
    assert.equal(test.target.writeCount, 3);
    test.overwrite(new Set([1, 9, 100]), 8);
    assert.equal(test.target.writeCount, 4);
    while (!test.isWhole) test.copySlice();
    test.assertWhole();
  });

  it('writes all slices past the page cache, also those with kept pages', () => {
    const test = new CopyUnderTest(600);
    test.overwrite(new Set([511]), 7);
    const arePast: boolean[] = [];
    while (!test.isWhole) test.copySlice(() => arePast.push(test.target.endWrite !== undefined));
    assert.deepEqual(arePast, [true, true, true]);
    test.assertWhole();
  });

  it('tells when the file has become shorter', () => {
    const test = new CopyUnderTest(1000);
    test.source.bytes = test.source.bytes.subarray(0, 999 * pageBytes + 100);
    assert.throws(() => test.copy.keep(new Set([999])), /shorter/);
  });
});
