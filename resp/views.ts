// Views of arguments, at less than the cost of `subarray`.

import { Buffer } from 'node:buffer';

type ViewConstructor = new (memory: ArrayBufferLike, byteOffset: number, length: number) => Buffer;

/** The class of which Node makes its own buffers, without the checks of `Buffer.from`. */
const View = Reflect.get(Buffer, Symbol.species) as ViewConstructor;

/**
 * `subarray` asks for the `buffer` of its bytes each time, and that is a call into C++. Code that
 * cuts many views from the same bytes asks once, and calls this. The caller checks the bounds: the
 * memory may be longer than its bytes.
 */
export function viewOf(memory: ArrayBufferLike, byteOffset: number, length: number): Buffer {
  return new View(memory, byteOffset, length);
}
