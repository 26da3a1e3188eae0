import assert from 'node:assert/strict';
import { MovePace } from '../../../../src/group/slots/move-pace.js';

interface Load {
  /** Commands in a millisecond. */
  readonly inRest: number;
  readonly inWork: number;
  readonly batchMs?: number;
  /** After each batch. */
  readonly waitMs?: number;
}

/** A move on a virtual clock. */
class Move {
  nowMs = 1234;
  commands = 0;
  readonly restEndsMs: number[] = [];
  readonly #pace = new MovePace({
    clientCommands: () => Math.floor(this.commands),
    monotonicMs: () => this.nowMs,
    wallMs: () => this.nowMs,
  });

  /** Runs for two minutes, and returns the share of that time in which it worked. */
  run({ inRest, inWork, batchMs = 20, waitMs = 0 }: Load): number {
    const startMs = this.nowMs;
    let workedMs = 0;
    while (this.nowMs < startMs + 120_000) {
      if (this.#pace.needsRest()) {
        this.#pass(this.#pace.beginRest(), inRest);
        this.#pace.endRest();
        this.restEndsMs.push(this.nowMs);
      }
      this.#pass(batchMs, inWork);
      workedMs += batchMs;
      const resume = this.#pace.suspend();
      this.#pass(waitMs, inWork);
      resume();
    }
    return workedMs / (this.nowMs - startMs);
  }

  #pass(ms: number, commandsPerMs: number): void {
    this.nowMs += ms;
    this.commands += ms * commandsPerMs;
  }
}

describe('The pace of a slot move', () => {
  for (const [what, load, least, most] of [
    ['has no rests without clients', { inRest: 0, inWork: 0 }, 1, 1],
    ['has no rests for health checks', { inRest: 0.003, inWork: 0.003 }, 1, 1],
    ['is nearly full if clients lose nothing', { inRest: 5, inWork: 5 }, 0.8, 0.9],
    ['is lower if they lose a little', { inRest: 10, inWork: 7 }, 0.3, 0.5],
    ['is low if they lose much', { inRest: 20, inWork: 5 }, 0.1, 0.2],
    ['is not zero on a slow disk', { inRest: 0.3, inWork: 0.03, batchMs: 900 }, 0.09, 0.2],
    ['needs no rest for waiting', { inRest: 20, inWork: 5, waitMs: 100 }, 0.07, 0.11],
  ] as const) {
    it(what, () => {
      const share = new Move().run(load);
      assert(share >= least && share <= most, String(share));
    });
  }

  it('follows clients that come and go, and a reset of their count', () => {
    const move = new Move();
    move.run({ inRest: 0, inWork: 0 });
    assert(move.run({ inRest: 20, inWork: 5 }) < 0.2);
    move.commands = 0;
    assert(move.run({ inRest: 20, inWork: 0 }) < 0.2);
    assert(move.run({ inRest: 0, inWork: 0 }) > 0.99);
  });

  it('ends rests at the same moments in all groups', () => {
    const move = new Move();
    move.run({ inRest: 20, inWork: 5, batchMs: 33 });
    assert.deepEqual(new Set(move.restEndsMs.map((ms) => ms % 500)), new Set([0]));
  });
});
