// What the leaders of groups say to each other about two-phase commits.
//
// Checked: a message is refused with a `FrameError`, which ends only its link, or it is read as one
// that can be sent again and then says the same.

import assert from 'node:assert/strict';
import {
  type LeaderMessage,
  packMessage,
  readMessage,
} from '../../../src/group/two-phase-commit/messages.js';
import { FrameError } from '../../../src/link/frame-reader.js';
import { randomBytes, randomInteger } from '../../faults/seeded-random.js';
import { mutated, pick, type Random } from '../mutate.js';
import type { FuzzTarget, Verdict } from '../target.js';

function make(random: Random): Buffer {
  const number = (): number => pick(random, [0, 1, 300, 2 ** 40]);
  const bytes = (): Buffer => randomBytes(random, randomInteger(random, 0, 20));
  const parts = Array.from({ length: randomInteger(random, 0, 3) }, () => {
    const locked = random() < 0.5 ? [] : [[0, randomInteger(random, 0, 16383)] as const];
    return { record: bytes(), isGrowing: random() < 0.5, locked, written: [number()] };
  });
  const [batchId, group, stampMs] = [bytes().toString('hex'), number(), number()];
  const hasGuesses = random() < 0.5;
  const corrected = new Map(parts.map(({ record }) => [number(), record]));
  const messages: LeaderMessage[] = [
    {
      kind: 'hold',
      batchId,
      coordinator: group,
      stampMs,
      fetchedFrom: number(),
      parts,
      hasGuesses,
    },
    { kind: 'retry', lock: number(), fetchedFrom: number(), corrected },
    { kind: 'release', stampMs, release: bytes() },
    { kind: 'ask', batchId, group, lock: number() },
    { kind: 'join', cut: batchId, group },
    { kind: 'leave', cut: batchId, group },
  ];
  const valid = packMessage(pick(random, messages));
  return random() < 0.1 ? valid : mutated(random, valid);
}

function check(input: Buffer): Verdict {
  let message: LeaderMessage;
  try {
    message = readMessage(input);
  } catch (error) {
    if (error instanceof FrameError) return 'refused';
    throw error;
  }
  assert.deepEqual(readMessage(packMessage(message)), message);
  return 'accepted';
}

export const twoPhaseMessage: FuzzTarget = {
  name: 'two-phase-message',
  runsInTest: 2000,
  make,
  check,
};
