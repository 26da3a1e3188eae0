// A segment without its padding, for the history. A frame fills whole sectors, so a single small
// write takes 4 KiB in the log, and about a tenth of that here.
//
//   | each sector without its trailing zeros | their lengths, u16 each | sector count u32 | magic |
//
// The integers are little endian. Packing knows nothing of frames and loses no byte, so a packed
// segment is read like any other, and the checksums of its frames also detect damage to this file.

import assert from 'node:assert/strict';
import type { Done, FileHandle, Files } from '../effects/effects.js';
import { withFile } from '../effects/file-access.js';
import { orClose, RaftError } from '../errors.js';
import { frameAlignment as sectorBytes } from './frame.js';

export const packedSuffix = '.packed';

const magic = 0x4b41_5048;
const trailerBytes = 8;
const sliceBytes = 1024 * 1024;
/** A segment of large frames is left as it is, because packing would only write it once more. */
const packedShareMax = 3 / 4;

export interface Packing {
  readonly source: { readonly path: string; readonly byteLength: number };
  /** Must not exist. The caller removes it unless it is complete. */
  readonly targetPath: string;
  /** With the size of the complete and synced target, or undefined if packing saves too little. */
  readonly done: (error: Error | undefined, packedBytes: number | undefined) => void;
}

/** Works in slices, between which the loop goes on. The first slice decides for the segment. */
export function packSegment(files: Files, { source, targetPath, done }: Packing): void {
  const sectorCount = source.byteLength / sectorBytes;
  assert(Number.isInteger(sectorCount), 'A segment consists of whole sectors');
  const tail = Buffer.alloc(2 * sectorCount + trailerBytes);
  tail.writeUInt32LE(sectorCount, 2 * sectorCount);
  tail.writeUInt32LE(magic, 2 * sectorCount + 4);
  const buffer = Buffer.allocUnsafeSlow(sliceBytes);
  let packedBytes: number | undefined;
  const pack = (from: FileHandle, to: FileHandle, finish: Done, read = 0, written = 0): void => {
    if (read === source.byteLength) {
      packedBytes = written + tail.length;
      return to.write([tail], written, (error) => (error ? finish(error) : to.sync(finish)));
    }
    const slice = buffer.subarray(0, Math.min(sliceBytes, source.byteLength - read));
    from.read(slice, read, (readError) => {
      if (readError !== undefined) return finish(readError);
      const packed = packInPlace(slice, tail.subarray((2 * read) / sectorBytes));
      if (read === 0 && packed.length > packedShareMax * slice.length) return finish(undefined);
      to.write([packed], written, (error) => {
        if (error !== undefined) return finish(error);
        pack(from, to, finish, read + slice.length, written + packed.length);
      });
    });
  };
  const withBoth = (from: FileHandle, closeSource: Done): void =>
    withFile(files, targetPath, 'create', (to, finish) => pack(from, to, finish), closeSource);
  withFile(files, source.path, 'read', withBoth, (error) => done(error, packedBytes));
}

/** Returns the packed start of `slice`, and writes the length of each sector to `lengths`. */
function packInPlace(slice: Buffer, lengths: Buffer): Buffer {
  const words = new Int32Array(slice.buffer, slice.byteOffset, slice.length / 4);
  let packedBytes = 0;
  for (let start = 0; start < slice.length; start += sectorBytes) {
    let endWord = (start + sectorBytes) / 4;
    while (4 * endWord > start && words[endWord - 1] === 0) endWord -= 1;
    lengths.writeUInt16LE(4 * endWord - start, (2 * start) / sectorBytes);
    packedBytes += slice.copy(slice, packedBytes, start, 4 * endWord);
  }
  return slice.subarray(0, packedBytes);
}

/** Opens a segment for reading, packed or not. Throws `RaftError`, and the errors of the files. */
export function openSegmentFile(files: Files, path: string): FileHandle {
  const file = files.open(path, 'read');
  if (!path.endsWith(packedSuffix)) return file;
  return orClose(file, () => new PackedFile(file, readStarts(file, files.stat(path)!, path)));
}

/** Where each sector begins in the packed file, and then where the last one ends. */
function readStarts(file: FileHandle, { byteLength }: { byteLength: number }, path: string) {
  const damaged = (): Error => new RaftError('DAMAGED', `Log segment "${path}" is incomplete`);
  const trailer = Buffer.alloc(trailerBytes);
  file.readSync(trailer, Math.max(0, byteLength - trailerBytes));
  const sectorCount = trailer.readUInt32LE(0);
  const tableStart = byteLength - trailerBytes - 2 * sectorCount;
  if (trailer.readUInt32LE(4) !== magic || tableStart < 0) throw damaged();
  const lengths = Buffer.alloc(2 * sectorCount);
  file.readSync(lengths, tableStart);
  const starts = new Uint32Array(sectorCount + 1);
  for (let sector = 0; sector < sectorCount; sector += 1) {
    const length = lengths.readUInt16LE(2 * sector);
    if (length > sectorBytes) throw damaged();
    starts[sector + 1] = starts[sector]! + length;
  }
  if (starts[sectorCount] !== tableStart) throw damaged();
  return starts;
}

/** Reads a packed segment as it was before. */
class PackedFile implements FileHandle {
  readonly #file: FileHandle;
  readonly #starts: Uint32Array;

  constructor(file: FileHandle, starts: Uint32Array) {
    this.#file = file;
    this.#starts = starts;
  }

  readSync(target: Buffer, position: number): number {
    const { packed, from, unpack } = this.#plan(target, position);
    this.#file.readSync(packed, from);
    return unpack();
  }

  read(target: Buffer, position: number, done: Done): void {
    const { packed, from, unpack } = this.#plan(target, position);
    this.#file.read(packed, from, (error) => {
      if (error === undefined) unpack();
      done(error);
    });
  }

  closeSync(): void {
    this.#file.closeSync();
  }

  readonly write = refuse;
  readonly writeSync = refuse;
  readonly sync = refuse;
  readonly syncSync = refuse;

  /** `packed` is to be read at `from`. Then `unpack` fills `target`, and returns how far. */
  #plan(target: Buffer, position: number) {
    const starts = this.#starts;
    const end = Math.min(position + target.length, (starts.length - 1) * sectorBytes);
    const start = Math.min(position, end);
    const [first, after] = [Math.floor(start / sectorBytes), Math.ceil(end / sectorBytes)];
    const from = starts[first]!;
    const packed = Buffer.allocUnsafe(starts[after]! - from);
    const unpack = (): number => {
      target.fill(0, 0, end - start);
      for (let sector = first; sector < after; sector += 1) {
        const stored = packed.subarray(starts[sector]! - from, starts[sector + 1]! - from);
        const offset = sector * sectorBytes - start;
        stored.subarray(Math.max(0, -offset)).copy(target, Math.max(0, offset));
      }
      return end - start;
    };
    return { packed, from, unpack };
  }
}

function refuse(): never {
  assert.fail('A packed segment is only read');
}
