// The loops that compare vectors, in WebAssembly SIMD. A kernel compares one operand with each of
// some rows, and adds in an order that depends only on the number of elements. So a result has the
// same bits wherever its row lies, and on every processor.

import {
  type Code,
  doWhile,
  type FunctionSource,
  f64,
  f64x2,
  i32,
  i32x4,
  local,
  v128,
} from './assembler.js';
import { type ElementType, elementTypes, halfScale } from './element-types.js';

/**
 * The first three are addresses. The operand has float64 elements for rows of floats, and int16
 * ones for rows of integers, whose result must fit in an int32. Each row gets a float64 result.
 * `count` is at least 1. A row begins with `elementBytes` of elements, and has `rowBytes` in all.
 */
export type Kernel = (
  operand: number,
  rows: number,
  results: number,
  count: number,
  elementBytes: number,
  rowBytes: number,
) => void;

type IntegerType = 'INT8' | 'UINT8';
type FloatType = Exclude<ElementType, IntegerType>;
export type KernelName = `dot ${ElementType}` | `L2 ${FloatType}`;

/** Kernels take so many elements at a time. Rows and operands are padded with zeros. */
const elementsPerRound = 16;

export function paddedLength(dimensions: number): number {
  return Math.ceil(dimensions / elementsPerRound) * elementsPerRound;
}

const [operand, row, result, count, elementBytes, rowBytes] = [0, 1, 2, 3, 4, 5];
const [inRow, inOperand, rowEnd, temporary] = [6, 7, 8, 9];
/** Several, so that an addition does not wait for the one before it. */
const sums = [10, 11, 12, 13];
const { get, set, tee } = local;

type Load = (address: Code, offset: number) => Code;
type Combine = (a: Code, b: Code) => Code;

/** How a kernel computes in SIMD registers. */
interface Arithmetic {
  readonly elementsPerLoad: number;
  readonly add: Combine;
  /** The sum of the lanes of a local, as a float64. */
  readonly total: (index: number) => Code;
}

const floats: Arithmetic = {
  elementsPerLoad: 2,
  add: f64x2.add,
  total: (index) => f64.add(f64x2.extract_lane(get(index), 0), f64x2.extract_lane(get(index), 1)),
};

const integers: Arithmetic = {
  elementsPerLoad: 8,
  add: i32x4.add,
  total(index) {
    const lanes: Code[] = [0, 1, 2, 3].map((lane) => i32x4.extract_lane(get(index), lane));
    return f64.convert_i32_s(lanes.reduce(i32.add));
  },
};

/** Each gives two float64. No sum of squares of a narrower type overflows in them. */
const floatLoads: Record<FloatType, Load> = {
  FLOAT64: v128.load,
  FLOAT32: (address, offset) => f64x2.promote_low_f32x4(v128.load64_zero(address, offset)),
  BFLOAT16: (address, offset) =>
    f64x2.promote_low_f32x4(i32x4.shl(v128.load16x4_s(address, offset), i32.const(16))),
  FLOAT16(address, offset) {
    const shifted = i32x4.shl(v128.load16x4_s(address, offset), i32.const(13));
    const float32 = v128.and(shifted, v128.const(new Uint32Array(4).fill(0x8fffffff)));
    const scale = v128.const(new Float64Array(2).fill(halfScale));
    return f64x2.mul(f64x2.promote_low_f32x4(float32), scale);
  },
};

const squaredDifference: Combine = (a, b) =>
  f64x2.mul(tee(temporary, f64x2.sub(a, b)), get(temporary));

function advance(index: number, by: Code): Code {
  return set(index, i32.add(get(index), by));
}

function kernel(
  name: KernelName,
  type: ElementType,
  load: Load,
  term: Combine,
  { elementsPerLoad, add, total }: Arithmetic,
): FunctionSource {
  const { size } = elementTypes[type];
  const loads = elementsPerRound / elementsPerLoad;
  const used = sums.slice(0, loads);
  const round = Array.from({ length: loads }, (_, at) => {
    const sum = used[at % used.length]!;
    const ofRow = load(get(inRow), at * elementsPerLoad * size);
    return set(sum, add(get(sum), term(ofRow, v128.load(get(inOperand), at * 16))));
  });
  const oneRow = [
    used.map((sum) => set(sum, v128.const(new Uint32Array(4)))),
    set(inOperand, get(operand)),
    set(inRow, get(row)),
    set(rowEnd, i32.add(get(row), get(elementBytes))),
    doWhile(
      [
        round,
        advance(inRow, i32.const(elementsPerRound * size)),
        advance(inOperand, i32.const(loads * 16)),
      ],
      i32.lt_u(get(inRow), get(rowEnd)),
    ),
    set(temporary, used.map(get).reduce(add)),
    f64.store(get(result), total(temporary)),
  ];
  return {
    name,
    parameterCount: 6,
    locals: ['i32', 'i32', 'i32', 'v128', ...sums.map(() => 'v128' as const)],
    body: doWhile(
      [oneRow, advance(row, get(rowBytes)), advance(result, i32.const(8))],
      tee(count, i32.sub(get(count), i32.const(1))),
    ),
  };
}

export function kernelSources(): FunctionSource[] {
  return [
    kernel('dot INT8', 'INT8', v128.load8x8_s, i32x4.dot_i16x8_s, integers),
    kernel('dot UINT8', 'UINT8', v128.load8x8_u, i32x4.dot_i16x8_s, integers),
    ...(Object.keys(floatLoads) as FloatType[]).flatMap((type) => [
      kernel(`dot ${type}`, type, floatLoads[type], f64x2.mul, floats),
      kernel(`L2 ${type}`, type, floatLoads[type], squaredDifference, floats),
    ]),
  ];
}
