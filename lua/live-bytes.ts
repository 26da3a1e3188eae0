// The memory of everything that running Lua code can still reach.

import type { Heap } from './heap.js';
import {
  Closure,
  Coroutine,
  type Frame,
  type Machine,
  Native,
  Userdata,
  Variable,
} from './machine.js';
import { LuaTable } from './table.js';
import { hashedLengthMax } from './text.js';
import { LuaObject, type Value } from './values.js';

const objectBytes = 64;
const stringBytes = 24;
/**
 * Longer strings are counted once, shorter ones wherever they are: looking them up would cost more.
 */
const sharedLengthMin = 64;
/** The length of each sample, taken at the beginning, in the middle and at the end. */
const sampleBytes = 16;

/**
 * Makes the function for `Heap.measure`. Written directly in an assignment to a property, V8 would
 * create it in the old generation, where it keeps all values of a finished run alive until the next
 * full collection.
 */
export function measureOf(machine: Machine): () => number {
  return () => new Walk(machine.heap).measure(machine);
}

class Walk {
  readonly #heap: Heap;
  readonly #seen = new Set<LuaObject | string>();
  /** Very long strings that were seen, by a sample of each. */
  readonly #alike = new Map<string, string[]>();
  readonly #pending: LuaObject[] = [];
  #bytes = 0;
  /**
   * The bytes of long strings whose text was seen before. They may be the same strings, or copies.
   */
  #copiesBytes = 0;
  #valueCount = 0;

  constructor(heap: Heap) {
    this.#heap = heap;
  }

  measure(machine: Machine): number {
    this.#add(machine.globals);
    this.#addIfAny(machine.mainEnvironment);
    this.#addFrames(machine.frame);
    for (let { coroutine } = machine; coroutine !== undefined;) {
      this.#add(coroutine);
      this.#addFrames(coroutine.resumer.frame);
      coroutine = coroutine.resumer.coroutine;
    }
    let count = 0;
    for (let next = this.#pending.pop(); next !== undefined; next = this.#pending.pop()) {
      count++;
      this.#visit(next);
    }
    const { countsCopies, allocatedBytes } = this.#heap;
    this.#heap.spend(4 * count + this.#valueCount);
    if (!countsCopies) return this.#bytes;
    // There cannot be more of them than was ever allocated.
    return this.#bytes + Math.min(this.#copiesBytes, Math.max(0, allocatedBytes - this.#bytes));
  }

  #addFrames(innermost: Frame | undefined): void {
    for (let frame = innermost; frame !== undefined; frame = frame.outer) {
      this.#add(frame.closure);
      this.#addAll(frame.registers);
      this.#addAll(frame.varargs);
    }
  }

  /** Most objects have no such table, and then this costs no steps. */
  #addIfAny(table: LuaTable | undefined): void {
    if (table !== undefined) this.#add(table);
  }

  #addAll(values: readonly Value[]): void {
    this.#bytes += objectBytes + 8 * values.length;
    for (const value of values) this.#add(value);
  }

  #add(value: Value): void {
    this.#valueCount++;
    if (typeof value === 'string') {
      if (value.length > hashedLengthMax) {
        if (this.#isSeen(value)) return this.#addCopy(value);
      } else if (value.length >= sharedLengthMin) {
        if (this.#seen.has(value)) return this.#addCopy(value);
        this.#seen.add(value);
      }
      this.#bytes += stringBytes + value.length;
    } else if (value instanceof LuaObject && !this.#seen.has(value)) {
      this.#seen.add(value);
      this.#pending.push(value);
    }
  }

  #addCopy({ length }: string): void {
    this.#copiesBytes += stringBytes + length;
  }

  /** Marks it as seen. */
  #isSeen(text: string): boolean {
    const { length } = text;
    const places = [0, length >> 1, length - sampleBytes];
    const pieces = places.map((start) => text.slice(start, start + sampleBytes));
    const sample = `${length} ${pieces.join('')}`;
    const alike = this.#alike.get(sample) ?? [];
    // The first is mostly the same string, which costs nothing.
    this.#heap.spend(Math.max(0, alike.length - 1) * (length >> 6));
    if (alike.includes(text)) return true;
    this.#alike.set(sample, alike);
    alike.push(text);
    return false;
  }

  #visit(object: LuaObject): void {
    this.#bytes += objectBytes;
    if (object instanceof LuaTable) {
      this.#bytes += object.byteLength;
      this.#add(object.metatable);
      for (let at = object.after(-1); at >= 0; at = object.after(at)) {
        this.#add(object.keyAt(at));
        this.#add(object.valueAt(at));
      }
    } else if (object instanceof Closure) {
      this.#addAll(object.captured);
      this.#addIfAny(object.environment);
    } else if (object instanceof Userdata) this.#addIfAny(object.metatable);
    else if (object instanceof Variable) this.#add(object.value);
    else if (object instanceof Native) this.#add(object.held);
    else if (object instanceof Coroutine) {
      this.#add(object.body);
      this.#addFrames(object.frame);
      this.#addIfAny(object.environment);
    }
  }
}
