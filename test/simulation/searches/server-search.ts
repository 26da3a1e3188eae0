// What search needs of a simulated server: files that outlive its process, and time for its work.

import type { Timers } from '../../../raft/index.js';
import { MemoryBudget, type SqliteStateMachine } from '../../../sqlite-sm/index.js';
import type { SearchSurroundings } from '../../../src/group/search/replica-search.js';
import type { SimWorld } from '../../faults/sim-world.js';
import { MemorySegments } from '../../sqlite-sm/search/memory-segments.js';
import type { SearchPlan } from './plan.js';

/** The files are never synced: at a start this share of the writes and removals is undone. */
const undoneShare = 0.2;
const readMsMax = 2;
const stalledShare = 0.003;
const stallMsMax = 400;

/** Values are left to live.db as usual, but a backfill never waits for memory. */
export class InexhaustibleMemory extends MemoryBudget {
  override get isExhausted(): boolean {
    return false;
  }
}

export class ServerSearch {
  readonly #world: SimWorld;
  readonly #plan: SearchPlan;
  readonly #files = new UnsyncedSegments(() => {});

  constructor(world: SimWorld, plan: SearchPlan) {
    this.#world = world;
    this.#plan = plan;
  }

  get loadedCount(): number {
    return this.#files.readCount;
  }

  /** For a process that starts, before its search engine is opened. */
  start(
    machine: SqliteStateMachine,
    timers: Timers,
  ): Pick<SearchSurroundings, 'files' | 'sizes' | 'graphSizes' | 'yieldsMax'> {
    const { random } = this.#world;
    const { segmentDocumentsMax, backlogMax, yieldsMax, yieldMsMax, hasStalls } = this.#plan;
    this.#files.later = (callback) => timers.after(readMsMax * random(), callback);
    this.#files.undoSome(() => random() < undoneShare);
    // A turn takes no simulated time, so no write would ever come between two slices of a query.
    const atTurnEnd = (callback: () => void): void => {
      const isStalled = hasStalls && random() < yieldsMax * stalledShare;
      timers.after((isStalled ? stallMsMax : yieldsMax * yieldMsMax) * random(), callback);
    };
    const open = machine.openSearch.bind(machine);
    const slowTimers = { after: timers.after.bind(timers), atTurnEnd };
    machine.openSearch = (options) => open({ ...options, timers: slowTimers });
    const graphSizes = { vectorsMin: segmentDocumentsMax };
    return {
      files: this.#files,
      sizes: { segmentDocumentsMax, backlogMax },
      graphSizes,
      yieldsMax,
    };
  }
}

class UnsyncedSegments extends MemorySegments {
  readonly #removed = new Map<string, readonly Uint8Array[]>();
  readCount = 0;

  override read(...args: Parameters<MemorySegments['read']>): void {
    this.readCount += 1;
    super.read(...args);
  }

  override remove(name: string): void {
    const parts = this.saved.get(name);
    if (parts !== undefined) this.#removed.set(name, parts);
    super.remove(name);
  }

  undoSome(isUndone: () => boolean): void {
    for (const name of this.saved.keys()) if (isUndone()) this.saved.delete(name);
    for (const [name, parts] of this.#removed) if (isUndone()) this.saved.set(name, parts);
    this.#removed.clear();
  }
}
