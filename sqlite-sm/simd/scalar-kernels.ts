// The kernels in JavaScript, for a process that cannot use WebAssembly SIMD. Replicas must agree,
// so these round and add in the same order as the SIMD lanes, and give the same bits.

import { type ElementType, elementTypes, isIntegerType } from './element-types.js';
import type { Kernel, KernelName } from './kernels.js';
import type { UnitKernels } from './unit-kernels.js';

const { fround } = Math;
/** The largest float32 below 0.5. */
const almostHalf = 0.5 - 2 ** -25;
/** Four registers of two float64 each. */
const lanes = new Float64Array(8);

function sumOfLanes(): number {
  const even = lanes[0]! + lanes[2]! + lanes[4]! + lanes[6]!;
  const odd = lanes[1]! + lanes[3]! + lanes[5]! + lanes[7]!;
  return even + odd;
}

export function scalarKernels(buffer: ArrayBuffer): Record<KernelName, Kernel> & UnitKernels {
  const view = new DataView(buffer);
  const rowKernels = (Object.keys(elementTypes) as ElementType[]).flatMap((type) => {
    if (isIntegerType(type)) return [[`dot ${type}`, integerKernel(view, type)]];
    return [
      [`dot ${type}`, floatKernel(view, type, false)],
      [`L2 ${type}`, floatKernel(view, type, true)],
    ];
  });
  return { ...Object.fromEntries(rowKernels), ...unitKernels(view) };
}

function forEachRow(
  view: DataView,
  compare: (operand: number, row: number, elementBytes: number) => number,
): Kernel {
  return (operand, rows, results, count, elementBytes, rowBytes) => {
    for (let at = 0; at < count; at++)
      view.setFloat64(results + 8 * at, compare(operand, rows + at * rowBytes, elementBytes), true);
  };
}

function integerKernel(view: DataView, type: ElementType): Kernel {
  const { read } = elementTypes[type];
  return forEachRow(view, (operand, row, length) => {
    let sum = 0;
    for (let at = 0; at < length; at++)
      sum = (sum + read(view, row + at) * view.getInt16(operand + 2 * at, true)) | 0;
    return sum;
  });
}

function floatKernel(view: DataView, type: ElementType, isL2: boolean): Kernel {
  const { read, size } = elementTypes[type];
  return forEachRow(view, (operand, row, elementBytes) => {
    lanes.fill(0);
    for (let at = 0; at * size < elementBytes; at++) {
      const a = read(view, row + at * size);
      const b = view.getFloat64(operand + 8 * at, true);
      lanes[at & 7]! += isL2 ? (a - b) * (a - b) : a * b;
    }
    return sumOfLanes();
  });
}

function unitKernels(view: DataView): UnitKernels {
  const float = (at: number): number => view.getFloat32(at, true);
  const square = (at: number): number => fround(float(at) * float(at));
  return {
    sumSquares(start, end, _other, result) {
      let sum = 0;
      for (let at = start; at < end; at += 16) {
        const ofThree = fround(fround(square(at) + square(at + 4)) + square(at + 8));
        sum = fround(sum + fround(ofThree + square(at + 12)));
      }
      for (let lane = 0; lane < 4; lane++) view.setFloat32(result + 4 * lane, sum, true);
    },
    divide(start, end, _other, result) {
      const divisor = float(result);
      lanes.fill(0);
      for (let at = start, lane = 0; at < end; at += 4, lane = (lane + 1) & 3) {
        const quotient = fround(float(at) / divisor);
        view.setFloat32(at, quotient, true);
        if (lanes[lane]! < Math.abs(quotient)) lanes[lane] = Math.abs(quotient);
      }
      for (let lane = 0; lane < 4; lane++) view.setFloat32(result + 4 * lane, lanes[lane]!, true);
    },
    quantize(start, end, other, result) {
      const factor = float(result);
      for (let at = start, to = other; at < end; at += 4, to++) {
        const scaled = fround(float(at) * factor);
        const shifted = fround(scaled + (scaled < 0 ? -almostHalf : almostHalf));
        view.setInt8(to, Math.max(-128, Math.min(127, shifted)));
      }
    },
    dotOfInt8(start, end, other, result) {
      let sum = 0;
      for (let at = 0; start + at < end; at++)
        sum = (sum + view.getInt8(start + at) * view.getInt8(other + at)) | 0;
      view.setFloat64(result, sum, true);
    },
    dotOfFloat32(start, end, other, result) {
      lanes.fill(0);
      for (let at = 0; start + 4 * at < end; at++)
        lanes[at & 7]! += float(start + 4 * at) * float(other + 4 * at);
      view.setFloat64(result, sumOfLanes(), true);
    },
  };
}
