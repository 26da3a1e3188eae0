// Failures that only one machine has: of an allocation, and of the stack.

import { Buffer } from 'node:buffer';

const arrays = [
  'ArrayBuffer',
  'Int8Array',
  'Uint8Array',
  'Int16Array',
  'Uint16Array',
  'Int32Array',
  'Uint32Array',
  'Float32Array',
  'Float64Array',
];
const allocators: readonly (readonly [owner: object, names: readonly string[]])[] = [
  [globalThis, arrays],
  [Buffer, ['alloc', 'allocUnsafe', 'allocUnsafeSlow', 'concat', 'from']],
  [Object.getPrototypeOf(Uint8Array.prototype), ['slice']],
];

/** While `work` runs, each allocation outside V8's heap asks `fails` first. */
export function withFailingAllocations(fails: () => boolean, work: () => void): void {
  const check = ([source]: readonly unknown[]): void => {
    const isView = source instanceof ArrayBuffer || source instanceof SharedArrayBuffer;
    if (!isView && fails()) throw new RangeError('Array buffer allocation failed');
  };
  const handler: ProxyHandler<() => void> = {
    apply(target, self, args) {
      check(args);
      return Reflect.apply(target, self, args);
    },
    construct(target, args) {
      check(args);
      return Reflect.construct(target, args);
    },
  };
  const originals = allocators.flatMap(([owner, names]) =>
    names.map((name) => [owner, name, Reflect.get(owner, name) as () => void] as const),
  );
  for (const [owner, name, original] of originals)
    Reflect.set(owner, name, new Proxy(original, handler));
  try {
    work();
  } finally {
    for (const [owner, name, original] of originals) Reflect.set(owner, name, original);
  }
}

const recurse = (depth: number): number => (depth === 0 ? 0 : 1 + recurse(depth - 1));

/**
 * Runs `work` with only as much stack as `frames` small calls take. Use a thread of its own, because
 * regular expressions stay slower afterwards.
 */
export function withLittleStack(frames: number, work: () => void): void {
  let failure: unknown;
  const descend = (): number => {
    let height = 0;
    try {
      height = descend() + 1;
      if (height === frames) work();
    } catch (error) {
      if (height > 0) failure = error;
    }
    return height;
  };
  const { exec } = RegExp.prototype;
  // V8 aborts the process if the stack ends while it compiles a regular expression.
  RegExp.prototype.exec = function (text) {
    recurse(1000);
    return exec.call(this, text);
  };
  descend();
  RegExp.prototype.exec = exec;
  if (failure !== undefined) throw failure;
}
