import assert from 'node:assert/strict';
import type { Note } from '../../../../src/group/recovery/applying-note.js';
import {
  RecordGuard,
  type RecordGuardOptions,
} from '../../../../src/group/recovery/record-guard.js';

const hourMs = 3_600_000;

/** A log of entries with three records each, and processes that apply it one after the other. */
class World {
  lastIndex = 10;
  /** What live.db has: where each process begins. */
  savedIndex = 2;
  version = '1';
  memoryBytes = 100;
  wallMs = 1e12;
  random = 0;
  file: Note | undefined;
  writes = 0;
  readonly waitedAt: number[] = [];
  /** The process crashes at these records. */
  readonly fatal = new Set<string>();
  readonly slow = new Set<string>();
  guard!: RecordGuard;
  appliedIndex = 0;
  readonly #timers = new Set<{ readonly atMs: number; readonly callback: () => void }>();

  start(): this {
    this.#timers.clear();
    this.appliedIndex = this.savedIndex;
    this.guard = new RecordGuard(this.#options);
    return this;
  }

  /** Applies everything that it may. Returns where the process crashed, or waits. */
  apply(lastIndex = this.lastIndex): string {
    while (this.appliedIndex < lastIndex) {
      const index = this.appliedIndex + 1;
      if (this.guard.held?.index === index) return `waits at ${index}`;
      this.guard.onEntry(index);
      for (const position of [0, 1, 2]) {
        this.guard.onRecord(position);
        if (this.fatal.has(`${index}/${position}`)) return `ends at ${index}/${position}`;
      }
      this.appliedIndex = index;
      this.guard.onApplied(index);
    }
    return 'done';
  }

  pass(ms: number): void {
    this.wallMs += ms;
    for (const timer of this.#timers) {
      if (timer.atMs > this.wallMs) continue;
      this.#timers.delete(timer);
      timer.callback();
    }
  }

  get #options(): RecordGuardOptions {
    return {
      note: {
        read: () => this.file,
        write: (note) => {
          this.writes += 1;
          this.file = structuredClone(note);
        },
        writeInBackground: (note) => this.#options.note.write(note),
        remove: () => {
          this.file = undefined;
        },
        close: () => {},
      },
      appliedIndex: this.savedIndex,
      lastIndex: this.lastIndex,
      version: this.version,
      memoryBytes: this.memoryBytes,
      clock: { wallMs: () => this.wallMs },
      timers: {
        after: (ms, callback) => {
          const timer = { atMs: this.wallMs + ms, callback };
          this.#timers.add(timer);
          return () => this.#timers.delete(timer);
        },
      },
      chance: { random: () => this.random },
      isTooSlow: (index, position) => this.slow.has(`${index}/${position}`),
      onHeld: (record) => this.waitedAt.push(record.index),
    };
  }
}

function waiting(): World {
  const world = new World();
  world.fatal.add('6/1');
  assert.equal(world.start().apply(), 'ends at 6/1');
  assert.equal(world.start().apply(), 'ends at 6/1');
  assert.equal(world.start().apply(), 'waits at 6');
  return world;
}

describe('RecordGuard', () => {
  it('waits at a record where the process has crashed twice, and names it', () => {
    const world = waiting();
    const { index, position, ends } = world.guard.held!;
    assert.deepEqual({ index, position, ends }, { index: 6, position: 1, ends: 2 });
    assert.equal(world.start().apply(), 'waits at 6', 'also after the next start');
    assert.deepEqual(world.waitedAt, [6, 6]);
  });

  it('notes nothing of what came after the start, and leaves no file then', () => {
    const world = new World();
    assert.equal(world.start().apply(), 'done');
    assert.equal(world.file, undefined);
    const { writes } = world;
    assert.equal(world.apply(20), 'done');
    assert.equal(world.writes, writes);
  });

  it('does not wait after ends at different entries, or between two', () => {
    const world = new World();
    for (const place of ['6/1', '7/0', '6/1']) {
      world.fatal.clear();
      world.fatal.add(place);
      assert.equal(world.start().apply(), `ends at ${place}`);
      if (place === '7/0') world.fatal.clear();
    }
    world.fatal.clear();
    for (let start = 0; start < 3; start += 1) assert.equal(world.start().apply(5), 'done');
    assert.equal(world.start().apply(), 'done');
  });

  it('does not blame an entry in whose pauses the process has crashed', () => {
    const world = new World();
    for (let start = 0; start < 3; start += 1) {
      assert.equal(world.start().apply(5), 'done');
      world.guard.onEntry(6);
      world.guard.onRecord(0);
      world.guard.onPause();
    }
    assert.equal(world.start().apply(), 'done');
    for (let start = 0; start < 2; start += 1) {
      assert.equal(world.start().apply(5), 'done');
      world.guard.onEntry(6);
      world.guard.onPause();
      world.guard.onEntry(6);
      world.guard.onRecord(1);
    }
    assert.equal(world.start().apply(), 'waits at 6');
  });

  describe('with a record that is too slow', () => {
    function pausedIn(index: number): World {
      const world = new World();
      world.slow.add(`${index}/1`);
      assert.equal(world.start().apply(index - 1), 'done');
      world.guard.onEntry(index);
      world.guard.onRecord(1);
      world.guard.onPause();
      world.lastIndex = 20;
      return world;
    }

    it('waits there after one restart, also if the record came after the start', () => {
      for (const index of [6, 15]) {
        const world = pausedIn(index);
        assert.equal(world.start().apply(), `waits at ${index}`);
        assert.equal(world.guard.held?.position, 1);
      }
    });

    it('waits there after a kill, although the record never paused', () => {
      for (const index of [6, 15]) {
        const world = new World();
        world.slow.add(`${index}/1`);
        assert.equal(world.start().apply(index - 1), 'done');
        world.guard.onEntry(index);
        world.guard.onRecord(1);
        world.guard.onProgress();
        world.lastIndex = 20;
        assert.equal(world.start().apply(), `waits at ${index}`);
        assert.equal(world.guard.held?.position, 1);
      }
    });

    it('holds the record as soon as the replica stops', () => {
      const world = pausedIn(6);
      assert.equal(world.guard.held, undefined);
      world.guard.onStopping();
      assert.deepEqual(world.waitedAt, [6]);
    });

    it('goes on without a restart, and forgets the record when it is applied', () => {
      const world = pausedIn(15);
      assert.equal(world.apply(), 'done');
      assert.deepEqual([world.file, world.waitedAt], [undefined, []]);
    });
  });

  it('knows the record also when the process crashes earlier meanwhile', () => {
    const world = waiting();
    world.fatal.add('4/0');
    assert.equal(world.start().apply(), 'ends at 4/0');
    world.fatal.delete('4/0');
    assert.equal(world.start().apply(), 'waits at 6');
  });

  it('tries a record that only threw again after a minute, then after twice as long', () => {
    const world = new World();
    world.fatal.add('6/1');
    for (let ends = 0; ends < 2; ends += 1) {
      assert.equal(world.start().apply(), 'ends at 6/1');
      world.guard.onFailed();
    }
    for (const minutes of [1, 2, 4, 8, 16, 32, 60, 60]) {
      assert.equal(world.start().apply(), 'waits at 6');
      world.pass(minutes * 60_000 - 1);
      assert.equal(world.apply(), 'waits at 6', `${minutes}`);
      world.pass(1);
      assert.equal(world.apply(), 'ends at 6/1');
      world.guard.onFailed();
    }
    world.fatal.clear();
    world.start();
    world.pass(hourMs);
    assert.equal(world.apply(), 'done');
  });

  it('tries again with another program, with more memory, and after an hour', () => {
    for (const change of [
      (world: World) => {
        world.version += '1';
      },
      (world: World) => {
        world.memoryBytes += 1;
      },
      (world: World) => {
        world.wallMs += hourMs;
      },
    ]) {
      const world = waiting();
      change(world);
      assert.equal(world.start().apply(), 'ends at 6/1');
      assert.equal(world.start().apply(), 'waits at 6', 'once');
      change(world);
      world.fatal.clear();
      assert.equal(world.start().apply(), 'done');
      assert.equal(world.file, undefined);
    }
    const small = waiting();
    small.memoryBytes -= 1;
    assert.equal(small.start().apply(), 'waits at 6');
  });

  it('tries again while it runs', () => {
    const world = waiting();
    world.pass(hourMs - 1);
    assert.equal(world.apply(), 'waits at 6');
    world.pass(1);
    assert.equal(world.apply(), 'ends at 6/1');
    assert.equal(world.start().apply(), 'waits at 6');
    world.pass(hourMs);
    world.fatal.clear();
    assert.equal(world.apply(), 'done');
  });

  it('does not try again at the time at which other replicas do', () => {
    const world = waiting();
    world.random = 0.5;
    assert.equal(world.start().apply(), 'waits at 6');
    world.pass(1.5 * hourMs - 1);
    assert.equal(world.apply(), 'waits at 6');
    world.pass(1);
    assert.equal(world.apply(), 'ends at 6/1');
  });

  it('goes on when a snapshot has taken the state beyond the record', () => {
    const world = waiting();
    world.appliedIndex = 8;
    world.guard.onApplied(8);
    assert.equal(world.guard.held, undefined);
    assert.equal(world.apply(), 'done');
    assert.equal(world.file, undefined);
  });

  it('waits at the next record of the kind when one is left out', () => {
    const world = waiting();
    world.fatal.clear();
    world.fatal.add('8/2');
    world.guard.release(6);
    assert.equal(world.apply(), 'ends at 8/2');
    assert.equal(world.start().apply(), 'ends at 8/2');
    assert.equal(world.start().apply(), 'waits at 8');
  });

  it('counts an entry that threw while the replica served', () => {
    const world = new World();
    world.start().apply();
    world.lastIndex = 12;
    world.fatal.add('12/0');
    assert.equal(world.apply(), 'ends at 12/0');
    world.guard.onFailed();
    assert.equal(world.start().apply(), 'ends at 12/0');
    assert.equal(world.start().apply(), 'waits at 12');
  });
});

describe('A record whose client may have been answered', () => {
  it('is known by the progress that an earlier start has noted', () => {
    const world = new World().start();
    world.apply(7);
    world.guard.noteExecuted(7);
    world.fatal.add('6/1');
    for (let crash = 0; crash < 2; crash++) assert.equal(world.start().apply(), 'ends at 6/1');
    assert.equal(world.start().apply(), 'waits at 6');
    assert(world.guard.mayHaveExecuted(6));
    assert(!world.guard.mayHaveExecuted(8));
  });

  for (const index of [10, 11]) {
    const isReplayed = index === 10;
    it(`is ${isReplayed ? 'one that lacks memory in a replay' : 'not one that failed at once'}`, () => {
      const world = new World().start();
      world.lastIndex = 11;
      world.fatal.add(`${index}/0`);
      for (let failure = 0; failure < 2; failure++) {
        assert.equal(world.apply(), `ends at ${index}/0`);
        world.guard.onFailed(true);
        world.guard.noteExecuted(index - 1);
        world.start();
      }
      assert.equal(world.apply(), `waits at ${index}`);
      assert.equal(world.guard.mayHaveExecuted(index), isReplayed);
    });
  }

  it('is executed again however long it takes', () => {
    const world = new World().start();
    world.apply();
    world.guard.noteExecuted(10);
    world.slow.add('3/0');
    world.start().guard.onEntry(3);
    world.guard.onProgress();
    assert.equal(world.start().apply(), 'done');
  });
});
