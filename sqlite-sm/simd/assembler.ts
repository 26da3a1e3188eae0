// As much of WebAssembly's binary format as the kernels need. Instructions have the names that they
// have in the specification, and take their operands as arguments, as in its folded text format.
// Relaxed SIMD has no place here: its results depend on the processor.

import { Buffer } from 'node:buffer';

/** Bytes. The nesting means nothing. */
export type Code = number | readonly Code[];

export interface FunctionSource {
  readonly name: string;
  /** Parameters are of type i32, and there is no result. */
  readonly parameterCount: number;
  /** The types of the locals that follow the parameters. */
  readonly locals: readonly (keyof typeof valueTypes)[];
  readonly body: Code;
}

const valueTypes = { i32: 0x7f, v128: 0x7b };
const end = 0x0b;

/** LEB128. */
function unsigned(value: number): Code {
  return value < 0x80 ? value : [(value & 0x7f) | 0x80, unsigned(value >>> 7)];
}

function signed(value: number): Code {
  return value >= -0x40 && value < 0x40
    ? value & 0x7f
    : [(value & 0x7f) | 0x80, signed(value >> 7)];
}

const simd = (opcode: number): Code => [0xfd, unsigned(opcode)];
const unary = (opcode: Code) => (a: Code) => [a, opcode];
const binary = (opcode: Code) => (a: Code, b: Code) => [a, b, opcode];
const extractLane = (opcode: Code) => (a: Code, lane: number) => [a, opcode, lane];
const anyAlignment = 0;
const load = (opcode: Code) => (address: Code, offset: number) => [
  address,
  opcode,
  anyAlignment,
  unsigned(offset),
];

export const local = {
  get: (index: number): Code => [0x20, index],
  set: (index: number, value: Code): Code => [value, 0x21, index],
  tee: (index: number, value: Code): Code => [value, 0x22, index],
};

export const i32 = {
  const: (value: number): Code => [0x41, signed(value)],
  load: load(0x28),
  store: (address: Code, value: Code): Code => [address, value, 0x36, anyAlignment, 0],
  lt_u: binary(0x49),
  add: binary(0x6a),
  sub: binary(0x6b),
  shl: binary(0x74),
};

export const f64 = {
  store: (address: Code, value: Code): Code => [address, value, 0x39, anyAlignment, 0],
  add: binary(0xa0),
  convert_i32_s: unary(0xb7),
};

export const v128 = {
  const: (lanes: Uint32Array | Float64Array): Code => [
    simd(0x0c),
    [...new Uint8Array(lanes.buffer)],
  ],
  load: load(simd(0x00)),
  load8x8_s: load(simd(0x01)),
  load8x8_u: load(simd(0x02)),
  load16x4_s: load(simd(0x03)),
  load32_splat: load(simd(0x09)),
  load64_zero: load(simd(0x5d)),
  store: (address: Code, value: Code): Code => [address, value, simd(0x0b), anyAlignment, 0],
  and: binary(simd(0x4e)),
  or: binary(simd(0x50)),
};

export const i8x16 = { narrow_i16x8_s: binary(simd(0x65)) };

export const i16x8 = { narrow_i32x4_s: binary(simd(0x85)) };

export const i32x4 = {
  extract_lane: extractLane(simd(0x1b)),
  shl: binary(simd(0xab)),
  add: binary(simd(0xae)),
  dot_i16x8_s: binary(simd(0xba)),
  trunc_sat_f32x4_s: unary(simd(0xf8)),
};

export const f32x4 = {
  abs: unary(simd(0xe0)),
  add: binary(simd(0xe4)),
  mul: binary(simd(0xe6)),
  div: binary(simd(0xe7)),
  pmax: binary(simd(0xeb)),
};

export const f64x2 = {
  extract_lane: extractLane(simd(0x21)),
  promote_low_f32x4: unary(simd(0x5f)),
  add: binary(simd(0xf0)),
  sub: binary(simd(0xf1)),
  mul: binary(simd(0xf2)),
};

export function doWhile(body: Code, condition: Code): Code {
  const [loop, noResult, br_if] = [0x03, 0x40, 0x0d];
  return [loop, noResult, body, condition, br_if, 0, end];
}

function flatten(code: Code, bytes: number[] = []): number[] {
  if (typeof code === 'number') bytes.push(code);
  else for (const part of code) flatten(part, bytes);
  return bytes;
}

function list(items: readonly Code[]): Code {
  return [unsigned(items.length), items];
}

function sized(code: Code): Code {
  return list(flatten(code));
}

/**
 * A module that exports the functions and its `memory`. That has so many bytes and cannot grow, or
 * is `shared` and imported as `graph.memory`.
 */
export function assemble(
  functions: readonly FunctionSource[],
  memory: number | 'shared',
): Uint8Array {
  const sections = { type: 1, import: 2, function: 3, memory: 5, export: 7, code: 10 };
  const section = (name: keyof typeof sections, items: readonly Code[]): Code => [
    sections[name],
    sized(list(items)),
  ];
  const [functionType, withMaximum, sharedWithMaximum] = [0x60, 0x01, 0x03];
  const kinds = { function: 0, memory: 2 };
  const isShared = memory === 'shared';
  const pages = unsigned(isShared ? 65536 : Math.ceil(memory / 65536));
  const nameOf = (name: string): Code => list([...Buffer.from(name)]);

  const types = functions.map(({ parameterCount }) => [
    functionType,
    list(new Array<Code>(parameterCount).fill(valueTypes.i32)),
    list([]),
  ]);
  const imported = [nameOf('graph'), nameOf('memory'), kinds.memory, sharedWithMaximum, 0, pages];
  const typeIndexes = functions.map((_, index) => unsigned(index));
  const exported = functions.map(({ name }, at) => [nameOf(name), kinds.function, unsigned(at)]);
  const bodies = functions.map(({ locals, body }) =>
    sized([list(locals.map((type) => [1, valueTypes[type]])), body, end]),
  );
  return Uint8Array.from(
    flatten([
      [...Buffer.from('\0asm\x01\0\0\0')],
      section('type', types),
      section('import', isShared ? [imported] : []),
      section('function', typeIndexes),
      section('memory', isShared ? [] : [[withMaximum, pages, pages]]),
      section('export', [...exported, [nameOf('memory'), kinds.memory, 0]]),
      section('code', bodies),
    ]),
  );
}
