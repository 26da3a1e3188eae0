import assert from 'node:assert/strict';
import { assemble } from '../../sqlite-sm/simd/assembler.js';
import {
  type ElementType,
  elementTypes,
  isIntegerType,
} from '../../sqlite-sm/simd/element-types.js';
import { type KernelName, kernelSources } from '../../sqlite-sm/simd/kernels.js';
import { scalarKernels } from '../../sqlite-sm/simd/scalar-kernels.js';
import { type UnitKernels, unitKernelSources } from '../../sqlite-sm/simd/unit-kernels.js';
import { SeededRandom } from './machine-fixture.js';

type Kernels = ReturnType<typeof scalarKernels>;

declare const WebAssembly: {
  Module: new (bytes: Uint8Array) => object;
  Instance: new (module: object) => { exports: Kernels & { memory: { buffer: ArrayBuffer } } };
};

describe('The kernels in JavaScript give the same bits as those in WebAssembly', () => {
  const [first, second, results, byteLength] = [0, 1024, 4096, 4160];
  const code = assemble([...kernelSources(), ...unitKernelSources()], byteLength);
  const simd = new WebAssembly.Instance(new WebAssembly.Module(code)).exports;
  const simdBytes = Buffer.from(simd.memory.buffer, 0, byteLength);
  const view = new DataView(new ArrayBuffer(byteLength));
  const scalar = scalarKernels(view.buffer);
  const random = new SeededRandom(1);
  const fraction = (): number => (random.below(2 ** 31) - 2 ** 30) / 1_073_741_827;

  function compare(run: (kernels: Kernels) => void): void {
    simdBytes.set(new Uint8Array(view.buffer));
    run(simd);
    run(scalar);
    assert(simdBytes.equals(new Uint8Array(view.buffer)));
  }

  for (const { name } of kernelSources()) {
    it(name, () => {
      const type = name.split(' ')[1] as ElementType;
      const { size, max, write } = elementTypes[type];
      for (let round = 0; round < 100; round++) {
        const length = 16 * (1 + random.below(6));
        const scale = random.pick([max, 100, 1, 1e-6, 1e-40]);
        for (let at = 0; at < length; at++) {
          if (isIntegerType(type)) view.setInt16(first + 2 * at, 32_767 * fraction(), true);
          else view.setFloat64(first + 8 * at, scale * fraction(), true);
        }
        const rowBytes = size * length + 8;
        for (let at = 0; at < 3 * rowBytes; at += size)
          write(view, second + at, scale * fraction());
        compare((all) =>
          all[name as KernelName](first, second, results, 3, size * length, rowBytes),
        );
      }
    });
  }

  for (const { name } of unitKernelSources()) {
    it(name, () => {
      const nearHalves = () => random.below(300) - 150.5 + random.pick([0, 2 ** -25, -(2 ** -17)]);
      for (let round = 0; round < 300; round++) {
        const end = 64 * (1 + random.below(6));
        const scale = random.pick([1e19, 100, 1, 1e-22, 1e-42, 0]);
        const next = round % 3 === 0 ? nearHalves : () => scale * fraction();
        for (let at = 0; at < end; at += 4)
          for (const start of [first, second]) view.setFloat32(start + at, next(), true);
        view.setFloat32(results, random.pick([1, 127, 1 + fraction(), 1e-20, Infinity]), true);
        const other = random.pick([first, second]);
        compare((all) => all[name as keyof UnitKernels](first, end, other, results));
      }
    });
  }
});
