// The thread's one WebAssembly memory. A process can have only a limited number of them, and each
// ends at 4 GiB. So vectors lie in ordinary buffers, and are copied here a block at a time.

import { assemble } from './assembler.js';
import { type Kernel, type KernelName, kernelSources } from './kernels.js';
import type { Rows } from './rows.js';
import { scalarKernels } from './scalar-kernels.js';
import { type UnitKernels, unitKernelSources } from './unit-kernels.js';

declare const WebAssembly: {
  Module: new (bytes: Uint8Array) => object;
  Instance: new (
    module: object,
  ) => { exports: Record<KernelName, Kernel> & UnitKernels & { memory: { buffer: ArrayBuffer } } };
};

/** 32,768 float64. */
const operandBytesMax = 256 << 10;
/** The longest row fits, and a block stays in the processor's second-level cache. */
const blockBytesMax = 257 << 10;
const blockRowsMax = 256;

export const operandAt = 0;
export const blockAt = operandAt + operandBytesMax;
export const resultsAt = blockAt + blockBytesMax;

/** How many rows `compare` can take at once. */
export function rowsPerBlock(rows: Rows): number {
  return Math.min(blockRowsMax, Math.floor(blockBytesMax / 8 / rows.rowWords));
}

function instantiate(byteLength: number) {
  const bytes = assemble([...kernelSources(), ...unitKernelSources()], byteLength);
  try {
    const { exports } = new WebAssembly.Instance(new WebAssembly.Module(bytes));
    return { kernels: exports, buffer: exports.memory.buffer };
  } catch {
    // WebAssembly is turned off, the processor lacks SIMD, or the address space is limited.
    const buffer = new ArrayBuffer(byteLength);
    return { kernels: scalarKernels(buffer), buffer };
  }
}

/** Every call overwrites its contents, so nothing may stay here across a yield or a callback. */
class Scratch {
  /** The rows of the last `compare`, one after the other. */
  readonly block: Float64Array;
  /** One for each of these rows. */
  readonly results: Float64Array;
  /** For callers that place the operands themselves, in these views of the whole memory. */
  readonly unitKernels: UnitKernels;
  readonly bytes: Uint8Array;
  readonly floats: Float32Array;
  readonly #operand: Float64Array;
  readonly #kernels: Record<KernelName, Kernel>;

  constructor() {
    const { kernels, buffer } = instantiate(resultsAt + blockRowsMax * 8);
    this.#kernels = kernels;
    this.unitKernels = kernels;
    this.bytes = new Uint8Array(buffer);
    this.floats = new Float32Array(buffer);
    this.#operand = new Float64Array(buffer, operandAt, operandBytesMax / 8);
    this.block = new Float64Array(buffer, blockAt, blockBytesMax / 8);
    this.results = new Float64Array(buffer, resultsAt, blockRowsMax);
  }

  /** Runs a kernel on the first `count` rows that `selected` names: at least one. */
  compare(
    kernel: KernelName,
    operand: Float64Array,
    rows: Rows,
    selected: Uint32Array,
    count: number,
  ): void {
    this.#operand.set(operand);
    rows.copy(selected, count, this.block);
    const { elementWords, rowWords } = rows;
    this.#kernels[kernel](operandAt, blockAt, resultsAt, count, elementWords * 8, rowWords * 8);
  }

  /** Runs a kernel on one row, which it pads to `elementBytes`. */
  compareOne(
    kernel: KernelName,
    operand: Float64Array,
    row: Uint8Array,
    elementBytes: number,
  ): number {
    this.#operand.set(operand);
    this.bytes.set(row, blockAt);
    if (row.length < elementBytes) this.bytes.fill(0, blockAt + row.length, blockAt + elementBytes);
    this.#kernels[kernel](operandAt, blockAt, resultsAt, 1, elementBytes, elementBytes);
    return this.results[0]!;
  }

  /** Of two padded vectors. It has the same bits as a `dot` kernel of any type would give. */
  dot(a: Float64Array, b: Float64Array): number {
    this.#operand.set(a);
    this.block.set(b);
    this.#kernels['dot FLOAT64'](operandAt, blockAt, resultsAt, 1, b.byteLength, b.byteLength);
    return this.results[0]!;
  }
}

let scratch: Scratch | undefined;

export function theScratch(): Scratch {
  scratch ??= new Scratch();
  return scratch;
}
