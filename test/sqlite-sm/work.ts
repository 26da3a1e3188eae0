// What commands do, in numbers that do not depend on the machine or its other work.

import { Buffer } from 'node:buffer';
import { ElementStore } from '../../sqlite-sm/keyspace/containers/element-store.js';
import { PackedElements } from '../../sqlite-sm/keyspace/containers/packed-elements.js';
import { Blocks } from '../../sqlite-sm/memory/blocks.js';
import { combinations } from '../../sqlite-sm/types/string/bits.js';
import { Sketch } from '../../sqlite-sm/types/string/hyperloglog/sketch.js';

type Functions = Record<string, (...args: unknown[]) => unknown>;
type StepsOf = (given: unknown, target: unknown) => number;

/** As many bytes are a step as a look at an element is. */
const stepBytes = 64;

const one = (): number => 1;
const ofBytes = (given: unknown): number => {
  const byteLength = typeof given === 'number' ? given : (given as Partial<Buffer>).length;
  return 1 + Math.floor((byteLength ?? 0) / stepBytes);
};
const ofWords = (given: unknown): number => ofBytes(4 * (given as Int32Array).length);
/** Neither a string nor a sketch is short here. */
const ofValue = (): number => 100;

/** What looks at an element, copies bytes or combines strings, and how many steps that is. */
const steps: readonly (readonly [object, string, StepsOf])[] = [
  [PackedElements.prototype, 'next', one],
  [PackedElements.prototype, 'find', (_, elements) => (elements as PackedElements).count],
  [ElementStore.prototype, 'isNamed', one],
  [ElementStore.prototype, 'numberOf', one],
  [Buffer, 'from', ofBytes],
  [Buffer, 'allocUnsafe', ofBytes],
  [Blocks.prototype, 'value', ofValue],
  [combinations, 'and', ofWords],
  [combinations, 'or', ofWords],
  [combinations, 'xor', ofWords],
  [Sketch.prototype, 'mergeInto', ofValue],
];

export function countSteps(run: () => void): number {
  let count = 0;
  const replaced: (() => void)[] = [];
  for (const [owner, name, stepsOf] of steps) {
    const functions = owner as Functions;
    const before = functions[name]!;
    functions[name] = function (this: unknown, ...args: unknown[]): unknown {
      const added = stepsOf(args[0], this);
      count += added;
      return before.apply(this, args);
    };
    replaced.push(() => {
      functions[name] = before;
    });
  }
  try {
    run();
  } finally {
    for (const putBack of replaced) putBack();
  }
  return count;
}
