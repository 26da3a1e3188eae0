// The framer, with each of its layouts.
//
// Checked: it throws only `FrameError`, and finds the same frames however the stream is cut.

import assert from 'node:assert/strict';
import { FrameError, type FrameLayout, FrameReader } from '../../../src/link/frame-reader.js';
import { encodeFrame, numberedFrames } from '../../../src/link/frames.js';
import { encodeMessage, jsonFrames } from '../../../src/metadata/channel.js';
import { partFrames } from '../../../src/migration/export/part-channel.js';
import { randomInteger } from '../../faults/seeded-random.js';
import { mutated, type Random } from '../mutate.js';
import { waysToCut } from '../pieces.js';
import type { FuzzTarget, Verdict } from '../target.js';

const layouts: readonly FrameLayout<unknown>[] = [numberedFrames, jsonFrames, partFrames];

function frameOf(layout: number, random: Random): Buffer {
  const message = { text: 'x'.repeat(randomInteger(random, 0, 60)) };
  const json = encodeMessage(message);
  if (layout === 0) return encodeFrame(randomInteger(random, 1, 25), 7, json);
  if (layout === 1) return json;
  return Buffer.concat([Buffer.from([randomInteger(random, 1, 3), 0, 0, 0]), json]);
}

/** The first byte selects the layout. */
function make(random: Random): Buffer {
  const layout = randomInteger(random, 0, layouts.length - 1);
  const length = randomInteger(random, 1, 5);
  const valid = Buffer.concat(Array.from({ length }, () => frameOf(layout, random)));
  return Buffer.concat([Buffer.from([layout]), random() < 0.3 ? valid : mutated(random, valid)]);
}

function read(layout: FrameLayout<unknown>, pieces: readonly Buffer[]) {
  const reader = new FrameReader(layout);
  const frames: unknown[] = [];
  try {
    for (const piece of pieces) reader.feed(piece, (frame) => frames.push(frame));
  } catch (error) {
    if (!(error instanceof FrameError)) throw error;
    return { frames, error: error.message };
  }
  return { frames, bufferedBytes: reader.bufferedBytes };
}

function check(input: Buffer, random: Random): Verdict {
  const layout = layouts[input[0]!]!;
  const [whole, ...others] = waysToCut(input.subarray(1), random).map((cut) => read(layout, cut));
  for (const other of others) assert.deepEqual(other, whole);
  return whole!.error === undefined ? 'accepted' : 'refused';
}

export const frameReader: FuzzTarget = { name: 'frame-reader', runsInTest: 300, make, check };
