// The loops of vector sets, which take one vector at a time: they normalize and quantize it, and
// compare two in the form in which they are stored. The first three round to float32 at the
// same points as Redis, so that a vector is stored with the same bits.

import {
  type Code,
  doWhile,
  type FunctionSource,
  f32x4,
  f64,
  f64x2,
  i8x16,
  i16x8,
  i32,
  i32x4,
  local,
  v128,
} from './assembler.js';

/** All four are addresses. A vector reaches from `start` to `end`, and has a `paddedLength`. */
type UnitKernel = (start: number, end: number, other: number, result: number) => void;

export interface UnitKernels {
  /** Of any number of groups of four, but at least one. The result is a float32. */
  readonly sumSquares: UnitKernel;
  /** In place, by the float32 at `result`. The largest magnitude is among the four results. */
  readonly divide: UnitKernel;
  /** Multiplies by the float32 at `result`, and writes the nearest int8 to `other`. */
  readonly quantize: UnitKernel;
  /** The result of these two is a float64. */
  readonly dotOfInt8: UnitKernel;
  readonly dotOfFloat32: UnitKernel;
}

const [at, end, other, result] = [0, 1, 2, 3];
const [value, factor] = [4, 5];
/** Locals begin as zeros. */
const sums = [6, 7, 8, 9];
const sum = sums[0]!;
const { get, set, tee } = local;

function kernel(name: keyof UnitKernels, body: Code): FunctionSource {
  return { name, parameterCount: 4, locals: new Array<'v128'>(6).fill('v128'), body };
}

function loop(round: Code, bytes: number, otherBytes = bytes): Code {
  return doWhile(
    [round, set(other, i32.add(get(other), i32.const(otherBytes)))],
    i32.lt_u(tee(at, i32.add(get(at), i32.const(bytes))), get(end)),
  );
}

const splat = (bits: number): Code => v128.const(new Uint32Array(4).fill(bits));
const loadFactor = set(factor, v128.load32_splat(get(result), 0));

function square(offset: number): Code {
  return f32x4.mul(tee(value, v128.load32_splat(get(at), offset)), get(value));
}

/** Rounds halves away from zero, by adding the largest float32 below 0.5. */
function rounded(offset: number): Code {
  const scaled = tee(value, f32x4.mul(v128.load(get(at), offset), get(factor)));
  const half = v128.or(v128.and(get(value), splat(0x80000000)), splat(0x3effffff));
  return i32x4.trunc_sat_f32x4_s(f32x4.add(scaled, half));
}

function addInt8Products(offset: number): Code {
  const [a, b] = [at, other].map((address) => v128.load8x8_s(get(address), offset));
  return set(sum, i32x4.add(get(sum), i32x4.dot_i16x8_s(a!, b!)));
}

function addFloat32Products(target: number, place: number): Code {
  const [a, b] = [at, other].map((address) =>
    f64x2.promote_low_f32x4(v128.load64_zero(get(address), 8 * place)),
  );
  return set(target, f64x2.add(get(target), f64x2.mul(a!, b!)));
}

export function unitKernelSources(): FunctionSource[] {
  const quotient = tee(value, f32x4.div(v128.load(get(at), 0), get(factor)));
  const [low, high] = [0, 32].map((from) =>
    i16x8.narrow_i32x4_s(rounded(from), rounded(from + 16)),
  );
  const integerLanes: Code[] = [0, 1, 2, 3].map((lane) => i32x4.extract_lane(get(sum), lane));
  const floatLanes: Code[] = [0, 1].map((lane) => f64x2.extract_lane(get(sum), lane));
  return [
    kernel('sumSquares', [
      loop(set(sum, f32x4.add(get(sum), [0, 4, 8, 12].map(square).reduce(f32x4.add))), 16),
      v128.store(get(result), get(sum)),
    ]),
    kernel('divide', [
      loadFactor,
      loop(
        [v128.store(get(at), quotient), set(sum, f32x4.pmax(get(sum), f32x4.abs(get(value))))],
        16,
      ),
      v128.store(get(result), get(sum)),
    ]),
    kernel('quantize', [
      loadFactor,
      loop(v128.store(get(other), i8x16.narrow_i16x8_s(low!, high!)), 64, 16),
    ]),
    kernel('dotOfInt8', [
      loop([0, 8].map(addInt8Products), 16),
      f64.store(get(result), f64.convert_i32_s(integerLanes.reduce(i32.add))),
    ]),
    kernel('dotOfFloat32', [
      loop(sums.map(addFloat32Products), 32),
      set(sum, sums.map(get).reduce(f64x2.add)),
      f64.store(get(result), floatLanes.reduce(f64.add)),
    ]),
  ];
}
