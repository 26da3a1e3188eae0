// Frames come whole, however their bytes are cut into chunks.

import assert from 'node:assert/strict';
import { FrameReader } from '../../../src/link/frame-reader.js';
import {
  type Frame,
  frameHeadBytes,
  numberedFrames,
  writeFrameHead,
} from '../../../src/link/frames.js';

const lengths = [0, 1, 20, 0, 70_000, 3, 0];
const bytes = Buffer.concat(
  lengths.map((length, at) => {
    const frame = Buffer.alloc(frameHeadBytes + length, at);
    writeFrameHead(frame, 0, 18, at, length, 7);
    return frame;
  }),
);

function assertWhole(frames: readonly Frame[]): void {
  assert.deepEqual(
    frames.map(({ kind, number, detail, body }) => [kind, number, detail, body.length]),
    lengths.map((length, at) => [18, at, 7, length]),
  );
  for (const { number, body } of frames) assert(body.every((byte) => byte === number));
}

describe('A FrameReader', () => {
  it('finds the frames in chunks of any length', () => {
    for (const length of [1, 2, 15, 16, 17, 18, 33, 50, 1000, 65_536, bytes.length]) {
      const reader = new FrameReader(numberedFrames);
      const frames: Frame[] = [];
      for (let at = 0; at < bytes.length; at += length) {
        reader.feed(bytes.subarray(at, at + length), (frame) => frames.push(frame));
      }
      assertWhole(frames);
      assert.equal(reader.bufferedBytes, 0);
    }
  });

  it('finds them wherever they are cut in two', () => {
    for (let at = 0; at < 100; at++) {
      const reader = new FrameReader(numberedFrames);
      const frames: Frame[] = [];
      reader.feed(bytes.subarray(0, at), (frame) => frames.push(frame));
      reader.feed(bytes.subarray(at), (frame) => frames.push(frame));
      assertWhole(frames);
    }
  });

  it('keeps no chunk of an incomplete frame', () => {
    const reader = new FrameReader(numberedFrames);
    const frames: Frame[] = [];
    const chunk = Buffer.alloc(10);
    const long = bytes.subarray(bytes.length - 70_000 - 3 - 3 * frameHeadBytes);
    for (let at = 0; at < 70_000; at += chunk.length) {
      long.copy(chunk, 0, at);
      reader.feed(chunk, (frame) => frames.push(frame));
      assert.equal(reader.bufferedBytes, at + chunk.length);
    }
    reader.feed(long.subarray(70_000), (frame) => frames.push(frame));
    assert(frames[0]!.body.equals(Buffer.alloc(70_000, 4)));
    assert.equal(frames.length, 3);
  });

  it('copies little of a long frame twice', () => {
    const chunk = Buffer.alloc(65_536);
    const chunkCount = 200;
    const { copy } = Buffer.prototype;
    const copied: number[] = [];
    Buffer.prototype.copy = function (this: Buffer, ...args: Parameters<typeof copy>) {
      copied.push(copy.apply(this, args));
      return copied.at(-1)!;
    };
    try {
      const reader = new FrameReader(numberedFrames);
      const frames: Frame[] = [];
      for (let at = 0; at < chunkCount; at++) {
        if (at === 1) chunk.fill(1);
        if (at === 0) writeFrameHead(chunk, 0, 18, 1, chunkCount * chunk.length - frameHeadBytes);
        reader.feed(chunk, (frame) => frames.push(frame));
      }
      assert.equal(frames[0]!.body.length, chunkCount * chunk.length - frameHeadBytes);
    } finally {
      Buffer.prototype.copy = copy;
    }
    const sum = copied.reduce((all, length) => all + length, 0);
    assert(sum <= 1.4 * chunkCount * chunk.length, `${sum} bytes`);
    assert(Math.max(...copied) <= (chunkCount / 7) * chunk.length);
  });

  it('refuses a frame of an impossible length', () => {
    const none = (): void => assert.fail('there is a frame');
    for (const length of [0, frameHeadBytes - 1, 2 ** 32 - 1]) {
      const frame = Buffer.alloc(frameHeadBytes);
      frame.writeUInt32LE(length);
      for (const cut of [0, 5]) {
        const reader = new FrameReader(numberedFrames);
        reader.feed(frame.subarray(0, cut), none);
        assert.throws(() => reader.feed(frame.subarray(cut), none), { name: 'FrameError' });
      }
    }
  });
});
