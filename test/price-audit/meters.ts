// Two ways to measure what a command takes, both in steps of ten nanoseconds.

import { Buffer } from 'node:buffer';
import { registerHooks } from 'node:module';
import { load } from './instrument.js';

export interface Meter {
  /** A count that only rises. */
  now(): number;
  /** Whether a measurement that is too high is tried again. `steps`: of all attempts so far. */
  mayRetry(attempts: number, steps: number): boolean;
  /** Whether every option runs in every mode. */
  readonly isThorough: boolean;
}

export const timeMeter: Meter = {
  now: () => performance.now() * 100_000,
  // V8 optimizes a short command only after many calls, and only many calls can stop a group.
  mayRetry: (attempts, steps) => attempts < 30 || steps < 20_000_000,
  isThorough: true,
};

/** Averages over all commands, from a comparison with `timeMeter`. */
const countsPerStep = 3;
const nativeCallCounts = 12;
const bytesPerCount = 64;

/**
 * Counts calls, iterations, and the bytes that native functions work on, so it is the same on every
 * machine. To be called before the state machine is imported.
 */
export function startWorkMeter(): Meter {
  const work = new Float64Array(1);
  Object.assign(globalThis, { auditedWork: work });
  registerHooks({ load });

  // biome-ignore lint/suspicious/noExplicitAny: the native functions have many signatures
  type Call = (target: any, args: any[], result: any) => number;
  const countBytes = (owner: object, names: string, bytesOf: Call): void => {
    const functions = owner as Record<string, (...args: unknown[]) => unknown>;
    for (const name of names.split(' ')) {
      const original = functions[name]!;
      functions[name] = function (this: unknown, ...args: unknown[]) {
        const result = original.apply(this, args);
        work[0]! += nativeCallCounts + bytesOf(this, args, result) / bytesPerCount;
        return result;
      };
    }
  };
  const typedArray = Object.getPrototypeOf(Uint8Array.prototype);
  countBytes(Buffer, 'from', (_, [source], made) =>
    source.length === undefined ? 0 : made.length,
  );
  countBytes(Buffer, 'compare', (_, [a, b]) => Math.min(a.length, b.length));
  countBytes(Buffer, 'concat alloc', (_, __, made) => made.length);
  countBytes(Buffer.prototype, 'toString', (_, __, text) => text.length);
  countBytes(Buffer.prototype, 'copy write', (_, __, length) => length);
  countBytes(Buffer.prototype, 'equals', (a, [b]) => (a.length === b.length ? a.length : 0));
  countBytes(Buffer.prototype, 'compare', (a, [b, from = 0, to = b.length, start = 0, end]) =>
    Math.min(to - from, (end ?? a.length) - start),
  );
  countBytes(Buffer.prototype, 'subarray', () => 0);
  countBytes(typedArray, 'slice', (_, __, made) => made.byteLength);
  countBytes(typedArray, 'copyWithin', (a, [, start, end = a.length]) => end - start);
  return {
    now: () => work[0]! / countsPerStep,
    mayRetry: (attempts) => attempts < 2,
    isThorough: false,
  };
}
