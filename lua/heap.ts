// The steps and the memory that a run may use. Both are counted by what the Lua code does, never by
// the clock or by what the process has, so a run ends at the same point everywhere.
//
// A step is about ten nanoseconds of work. Library functions spend steps for long strings, patterns
// and tables, so that nothing can run for long without being counted.
//
// Memory is counted when it is allocated. JavaScript does not say what it has freed. So when more
// was allocated than there may be, everything that the Lua code can still reach is measured, and
// counting goes on from there.

import { BudgetError } from './errors.js';
import { prices } from './prices.js';
import type { LuaObject } from './values.js';

export interface HeapLimits {
  readonly steps: number;
  readonly bytes: number;
  /**
   * Texts that are there several times count as often, and numbers in lists with what they take.
   */
  readonly countsCopies?: boolean;
  /** Steps for each node of a table that is too large for the CPU's caches. Default: 1. */
  readonly largeTableNodeSteps?: number;
}

/** V8 gives each larger piece pages of its own. */
const largeBytesMin = 256 * 1024;
const largeTableNodesMin = 8192;

export class Heap {
  /** Steps that are left. */
  steps = 0;
  /** Returns the size of everything that can be reached. The machine sets this function. */
  measure: () => number = () => 0;
  readonly #unwoundLevelSteps: number;
  /** @internal For each swap of `table.sort`. */
  readonly swapSteps: number;
  readonly #limits: HeapLimits;
  /** The bytes of each value in the list of a table. */
  readonly slotBytes: number;
  readonly countsCopies: boolean;
  /** Bytes that may still be allocated until the next measurement. */
  #room = 0;
  /** All bytes that may be allocated from the beginning until the next measurement. */
  #granted = 0;
  #numbers: Map<LuaObject, number> | undefined;

  constructor(limits: HeapLimits, unwoundLevelSteps = 0, swapSteps = 0) {
    this.swapSteps = swapSteps;
    this.#unwoundLevelSteps = unwoundLevelSteps;
    this.#limits = limits;
    this.steps = limits.steps;
    this.countsCopies = limits.countsCopies === true;
    this.slotBytes = this.countsCopies ? 16 : 8;
    this.#room = limits.bytes;
    this.#granted = limits.bytes;
  }

  /** Since the beginning, with memory that was freed. */
  get allocatedBytes(): number {
    return this.#granted - this.#room;
  }

  get stepsUsed(): number {
    return this.#limits.steps - this.steps;
  }

  spend(steps: number): void {
    this.steps -= steps;
    if (this.steps < 0) throw new BudgetError('steps');
  }

  /**
   * An error leaves so many levels of JavaScript's stack, which takes microseconds for each. This
   * does not replace the error: the next step ends a run that has none left.
   * @internal
   */
  unwind(levels: number): void {
    this.steps -= levels * this.#unwoundLevelSteps;
  }

  /** A table gets so many nodes, and puts its keys into them. */
  spendForNodes(count: number): void {
    const steps = count < largeTableNodesMin ? 1 : (this.#limits.largeTableNodeSteps ?? 1);
    this.spend(8 + steps * count);
  }

  /** To be called before the memory is used. */
  allocate(bytes: number): void {
    this.#room -= bytes;
    if (bytes >= prices.bytesPerStep) {
      const unit = bytes < largeBytesMin ? prices.bytesPerStep : prices.largeBytesPerStep;
      this.spend(Math.floor(bytes / unit));
    }
    if (this.#room < 0) this.#makeRoom(bytes);
  }

  /**
   * @internal Charges the sum of what some work has cost in another heap. Returns false, and
   * charges nothing, if the steps would run out or memory would have to be measured on the way.
   */
  takeAtOnce(steps: number, bytes: number): boolean {
    if (this.steps < steps || this.#room < bytes) return false;
    this.steps -= steps;
    this.#room -= bytes;
    return true;
  }

  #makeRoom(bytes: number): void {
    const limit = this.#limits.bytes;
    const left = limit - bytes - this.measure();
    if (left < 0) throw new BudgetError('memory');
    // Otherwise a run close to its limit would measure all the time.
    const room = Math.max(left, limit / 8);
    this.#granted += room - this.#room;
    this.#room = room;
  }

  /**
   * Stands for the address of an object, which Lua prints, and by which it sorts the keys of a
   * table. Objects are numbered in the order in which the run first needs it.
   */
  numberOf(object: LuaObject): number {
    this.#numbers ??= new Map();
    const known = this.#numbers.get(object);
    if (known !== undefined) return known;
    const number = this.#numbers.size + 1;
    this.#numbers.set(object, number);
    return number;
  }
}
