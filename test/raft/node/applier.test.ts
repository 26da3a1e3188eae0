import assert from 'node:assert/strict';
import { BufferPool } from '../../../raft/buffer-pool.js';
import type { Entry } from '../../../raft/entry.js';
import { Applier } from '../../../raft/node/applier.js';

/** A log of entries 1, 2, 3, …, of which the first are only in the files. */
class World {
  /** The last entry that is committed and durable here. */
  applicableIndex = 0;
  firstCached = 1;
  byteLength = 10;
  isInstalling = false;
  nowMs = 0;
  /** How long the state machine takes for an entry. */
  applyMs = 0;
  failsAt = 0;
  /** The entry that may not be applied yet. */
  heldBack = 0;
  slices = 0;
  /** The state as it was seen between two entries. */
  readonly readableAt: number[] = [];
  failure: Error | undefined;
  readonly loads: (readonly [first: number, last: number])[] = [];
  readonly underWay: (() => void)[] = [];
  readonly pool = new BufferPool(1024 * 1024);
  /** The machine reads the payloads of so many applied entries again. */
  kept = 0;
  readonly machine = {
    appliedIndex: 0,
    flushedIndex: 0,
    isBusy: false,
    contexts: [] as unknown[],
    apply: (entry: { readonly index: number }, contexts: readonly unknown[] | undefined) => {
      assert.equal(entry.index, this.machine.appliedIndex + 1, 'Entries come in order');
      if (entry.index === this.failsAt) throw new Error(`entry ${entry.index} is wrong`);
      this.machine.appliedIndex = entry.index;
      this.machine.flushedIndex = entry.index - this.kept;
      this.machine.contexts.push(...(contexts ?? []));
      this.nowMs += this.applyMs;
    },
  };
  readonly applier: Applier;
  #turnEnd: (() => void)[] = [];

  constructor() {
    const world = this;
    this.applier = new Applier({
      machine: this.machine,
      cache: {
        get firstIndex() {
          return world.firstCached;
        },
        get: (index) => (index < this.firstCached ? undefined : entryAt(index)),
      },
      reader: {
        load: (first, last, done) => {
          this.loads.push([first, last]);
          const entries = Array.from({ length: last - first + 1 }, (_, at) => entryAt(first + at));
          this.underWay.push(() => done(entries, [this.pool.take(8192)]));
        },
      },
      commands: { resolve: (index, term) => [`${index}/${term}`] },
      clock: { monotonicMs: () => this.nowMs },
      timers: { atTurnEnd: (callback) => this.#turnEnd.push(callback) },
      applicableIndex: () => this.applicableIndex,
      byteLengthAt: () => this.byteLength,
      isInstalling: () => this.isInstalling,
      mayApply: (entry) => entry.index !== this.heldBack,
      onApplied: () => {
        this.slices += 1;
        if (!this.machine.isBusy) this.readableAt.push(this.machine.appliedIndex);
      },
      onFailed: (error) => {
        this.failure = error;
        this.applier.stop();
      },
    });
  }

  /** `position`: among the loads that are under way. */
  finishLoad(position = 0): void {
    const [finish] = this.underWay.splice(position, 1);
    assert(finish !== undefined, 'Nothing is being read');
    finish();
  }

  /** Ends the turn. Returns false when nothing was to be done. */
  endTurn(): boolean {
    const callbacks = this.#turnEnd;
    this.#turnEnd = [];
    for (const callback of callbacks) callback();
    return callbacks.length > 0;
  }
}

function entryAt(index: number): Entry {
  return { index, term: 1 } as Entry;
}

describe('Applier', () => {
  let world: World;

  beforeEach(() => {
    world = new World();
  });

  it('applies at the end of the turn what is committed and durable, with its contexts', () => {
    world.applicableIndex = 3;
    world.applier.scheduleIfDue();
    world.applier.scheduleIfDue();
    assert.equal(world.machine.appliedIndex, 0);
    world.endTurn();
    assert.equal(world.machine.appliedIndex, 3);
    assert.deepEqual(world.machine.contexts, ['1/1', '2/1', '3/1']);
    assert.equal(world.slices, 1);
    assert(!world.endTurn());
  });

  it('lets other work run when it has taken long, wherever the entries come from', () => {
    for (const firstCached of [1, 11]) {
      world = new World();
      world.firstCached = firstCached;
      world.applicableIndex = 10;
      world.applyMs = 3;
      world.applier.scheduleIfDue();
      if (firstCached > 1) {
        world.endTurn();
        world.finishLoad();
      }
      const progress: number[] = [];
      while (world.endTurn()) progress.push(world.machine.appliedIndex);
      assert.deepEqual(progress, [2, 4, 6, 8, 10]);
    }
  });

  it('applies what it has read when the machine is not busy any more', () => {
    world.firstCached = 4;
    world.applicableIndex = 3;
    world.applier.scheduleIfDue();
    world.endTurn();
    world.machine.isBusy = true;
    world.finishLoad();
    world.endTurn();
    assert.equal(world.machine.appliedIndex, 0);
    world.machine.isBusy = false;
    world.applier.schedule();
    world.endTurn();
    assert.equal(world.machine.appliedIndex, 3);
    assert.equal(world.loads.length, 1);
  });

  it('stops before an entry for which something has to be done first, and asks again', () => {
    world.applicableIndex = 3;
    world.heldBack = 2;
    world.applier.scheduleIfDue();
    world.endTurn();
    assert.equal(world.machine.appliedIndex, 1);
    world.endTurn();
    assert.equal(world.machine.appliedIndex, 1);
    world.heldBack = 0;
    world.endTurn();
    assert.equal(world.machine.appliedIndex, 3);
  });

  it('waits while the machine is busy, and says when it has gone on', () => {
    world.applicableIndex = 2;
    world.machine.isBusy = true;
    world.applier.scheduleIfDue();
    assert(!world.endTurn());
    // It has applied all of it meanwhile.
    world.machine.isBusy = false;
    world.machine.appliedIndex = 2;
    world.applier.schedule();
    world.endTurn();
    assert.equal(world.slices, 1);
  });

  it('lets the state be read between entries each of which keeps the machine busy', () => {
    const { machine } = world;
    machine.apply = () => {
      machine.isBusy = true;
    };
    world.applicableIndex = 3;
    world.applier.scheduleIfDue();
    while (world.endTurn()) {
      machine.isBusy = false;
      machine.appliedIndex += 1;
      if (machine.appliedIndex <= 3) world.applier.schedule();
    }
    assert.deepEqual(world.readableAt, [1, 2, 3]);
  });

  it('gives back the memory that it read into, when the machine needs it no more', () => {
    const memoryOfLoad = (): unknown => {
      world.applicableIndex += 1;
      world.firstCached = world.applicableIndex + 1;
      world.applier.scheduleIfDue();
      world.endTurn();
      const block = world.pool.take(8192);
      block.release();
      world.finishLoad();
      world.endTurn();
      const next = world.pool.take(8192);
      next.release();
      return next.buffer === block.buffer;
    };
    assert(memoryOfLoad());
    world.kept = 1;
    assert(!memoryOfLoad());
  });

  it('reads from the files what is not cached any more, as much at once as is good', () => {
    world.firstCached = 6;
    world.applicableIndex = 7;
    world.byteLength = 400 * 1024;
    world.applier.scheduleIfDue();
    world.endTurn();
    assert.deepEqual(world.loads, [
      [1, 2],
      [3, 4],
      [5, 5],
    ]);
    world.applier.scheduleIfDue();
    assert(!world.endTurn(), 'Nothing overtakes the entries that are being read');
    for (const position of [2, 1]) {
      world.finishLoad(position);
      world.endTurn();
      assert.equal(world.machine.appliedIndex, 0);
    }
    world.finishLoad();
    world.endTurn();
    assert.equal(world.loads.length, 3);
    assert.equal(world.machine.appliedIndex, 7);
  });

  it('reads ahead while it applies, but not without limit', () => {
    world.firstCached = 100;
    world.applicableIndex = 99;
    world.byteLength = 1024 * 1024;
    world.applier.scheduleIfDue();
    world.endTurn();
    for (let load = 0; load < 4; load += 1) world.finishLoad();
    assert.deepEqual([world.machine.appliedIndex, world.loads.length], [0, 4]);
    world.applyMs = 4;
    world.endTurn();
    assert.deepEqual([world.machine.appliedIndex, world.loads.length], [1, 5]);
    while (world.endTurn());
    assert.equal(world.machine.appliedIndex, 4, 'The fifth is still being read');
  });

  it('drops what it has read when a snapshot replaces the state', () => {
    world.firstCached = 6;
    world.applicableIndex = 5;
    world.applier.scheduleIfDue();
    world.endTurn();
    world.isInstalling = true;
    world.finishLoad();
    world.endTurn();
    assert.equal(world.machine.appliedIndex, 0);
    world.isInstalling = false;
    world.machine.appliedIndex = 8;
    world.firstCached = 9;
    world.applicableIndex = 9;
    world.applier.scheduleIfDue();
    world.endTurn();
    assert.equal(world.machine.appliedIndex, 9);
  });

  it('ends with the first entry that fails', () => {
    for (const firstCached of [1, 10]) {
      world = new World();
      world.firstCached = firstCached;
      world.applicableIndex = 4;
      world.failsAt = 2;
      world.applier.scheduleIfDue();
      world.endTurn();
      if (firstCached > 1) {
        world.finishLoad();
        world.endTurn();
      }
      assert.equal(world.failure?.message, 'entry 2 is wrong');
      assert.equal(world.machine.appliedIndex, 1);
      world.applier.schedule();
      assert(!world.endTurn());
    }
  });
});
