// The loops of a graph, in WebAssembly SIMD. They run on the graph's own memory (pages.ts).

import {
  assemble,
  type Code,
  doWhile,
  type FunctionSource,
  f64,
  i32,
  i32x4,
  local,
  v128,
} from '../../simd/assembler.js';

export interface Kernels {
  /**
   * `rows` is the address of `count` addresses of rows, a positive multiple of `rowsAtOnce`. Each
   * gets a float64 in `results`: the sum of the products of its integers and the int16 of
   * `operand`.
   */
  dots(operand: number, rows: number, results: number, count: number, length: number): void;
  /** Copies the integers of a row into an operand. */
  widen(operand: number, row: number, length: number): void;
}

/** A shared WebAssembly memory. */
export interface GraphMemory {
  readonly buffer: SharedArrayBuffer;
  /** In units of 64 KiB. */
  grow(count: number): number;
}

declare const WebAssembly: {
  Memory: new (limits: { initial: number; maximum: number; shared: true }) => GraphMemory;
  Module: new (bytes: Uint8Array) => object;
  Instance: new (module: object, imports: object) => { exports: Kernels };
};

/** They share each load of the operand, and wait for their memory together. */
export const rowsAtOnce = 4;
/** A row begins with two float64. */
export const rowHeadBytes = 16;
const cacheLineBytes = 64;

const { get, set, tee } = local;
const advance = (index: number, by: number): Code => tee(index, i32.add(get(index), i32.const(by)));

function dots(): FunctionSource {
  const [operand, rows, results, count, length] = [0, 1, 2, 3, 4];
  const [rowsEnd, at, inRow, rowEnd, inOperand] = [5, 6, 7, 8, 9];
  const each = Array.from({ length: rowsAtOnce }, (_, index) => {
    return { index, row: 10 + index, sum: 10 + rowsAtOnce + index };
  });
  const part = 10 + 2 * rowsAtOnce;
  const total = (sum: number): Code =>
    [0, 1, 2, 3].map((lane): Code => i32x4.extract_lane(get(sum), lane)).reduce(i32.add);

  // WebAssembly cannot prefetch. But these loads do not depend on each other, so their cache
  // misses overlap.
  const touchAll = [
    set(at, get(rows)),
    doWhile(
      [
        set(rowEnd, i32.add(tee(inRow, i32.load(get(at), 0)), get(length))),
        set(count, i32.add(get(count), i32.load(get(rowEnd), rowHeadBytes - 4))),
        doWhile(
          set(count, i32.add(get(count), i32.load(get(inRow), 0))),
          i32.lt_u(advance(inRow, cacheLineBytes), get(rowEnd)),
        ),
      ],
      i32.lt_u(advance(at, 4), get(rowsEnd)),
    ),
    // Otherwise the compiler might drop them.
    i32.store(get(results), get(count)),
  ];
  const sixteen = [0, 8].map((offset) => [
    set(part, v128.load(get(inOperand), 2 * offset)),
    each.map(({ row, sum }) => {
      const integers = v128.load8x8_s(i32.add(get(row), get(at)), rowHeadBytes + offset);
      return set(sum, i32x4.add(get(sum), i32x4.dot_i16x8_s(integers, get(part))));
    }),
  ]);
  const someRows = [
    each.map(({ index, row, sum }) => [
      set(row, i32.load(get(rows), 4 * index)),
      set(sum, v128.const(new Uint32Array(4))),
    ]),
    set(at, i32.const(0)),
    set(inOperand, get(operand)),
    doWhile(
      [sixteen, set(inOperand, i32.add(get(inOperand), i32.const(32)))],
      i32.lt_u(advance(at, 16), get(length)),
    ),
    each.map(({ sum }) => [
      f64.store(get(results), f64.convert_i32_s(total(sum))),
      set(results, i32.add(get(results), i32.const(8))),
    ]),
  ];
  return {
    name: 'dots',
    parameterCount: 5,
    locals: [...new Array(5 + rowsAtOnce).fill('i32'), ...new Array(rowsAtOnce + 1).fill('v128')],
    body: [
      set(rowsEnd, i32.add(get(rows), i32.shl(get(count), i32.const(2)))),
      touchAll,
      doWhile(someRows, i32.lt_u(advance(rows, 4 * rowsAtOnce), get(rowsEnd))),
    ],
  };
}

function widen(): FunctionSource {
  const [operand, row, length] = [0, 1, 2];
  return {
    name: 'widen',
    parameterCount: 3,
    locals: [],
    body: doWhile(
      [
        v128.store(get(operand), v128.load8x8_s(get(row), rowHeadBytes)),
        set(operand, i32.add(get(operand), i32.const(16))),
        set(row, i32.add(get(row), i32.const(8))),
      ],
      advance(length, -8),
    ),
  };
}

let compiled: object | undefined;

export function kernelsOn(memory: GraphMemory): Kernels {
  compiled ??= new WebAssembly.Module(assemble([dots(), widen()], 'shared'));
  return new WebAssembly.Instance(compiled, { graph: { memory } }).exports;
}

/** It takes address space for 4 GiB, and memory only for what is written. */
export function emptyMemory(): GraphMemory {
  return new WebAssembly.Memory({ initial: 0, maximum: 65_536, shared: true });
}
