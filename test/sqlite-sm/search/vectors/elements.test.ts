import assert from 'node:assert/strict';
import { finish } from '../../../../sqlite-sm/base/work.js';
import { SearchError } from '../../../../sqlite-sm/search/base/errors.js';
import {
  vectorOfBytes,
  vectorsOfJson,
  vectorsPerFieldMax,
} from '../../../../sqlite-sm/search/vectors/elements.js';
import type { ElementType } from '../../../../sqlite-sm/simd/element-types.js';
import { encode, fieldOf, types, valuesOf } from './fixture.js';

function refuses(run: () => unknown, message: RegExp): void {
  assert.throws(run, (error) => error instanceof SearchError && message.test(error.message));
}

const bytesOfHex = (hex: string) => Buffer.from(hex, 'hex').reverse().toString('latin1');

describe('Elements of vectors', () => {
  it('have the bits of their formats, rounded half to even', () => {
    const cases: [ElementType, string, string][] = [
      ['FLOAT64', '-0.1', 'bfb999999999999a'],
      ['FLOAT32', '0.1', '3dcccccd'],
      ['FLOAT32', '3.4028235E+38', '7f7fffff'],
      ['FLOAT16', '-2', 'c000'],
      ['FLOAT16', '0.1', '2e66'],
      ['FLOAT16', '2049', '6800'],
      ['FLOAT16', '2051', '6802'],
      ['FLOAT16', '65504', '7bff'],
      ['FLOAT16', '-6e-8', '8001'],
      ['FLOAT16', '1e-9', '0000'],
      ['BFLOAT16', '-0.1', 'bdcd'],
      ['BFLOAT16', '257', '4380'],
      ['BFLOAT16', '259', '4382'],
      ['BFLOAT16', '3.39e38', '7f7f'],
      ['INT8', '-128', '80'],
      ['UINT8', '255.0', 'ff'],
    ];
    for (const [type, text, hex] of cases) {
      const [vector] = finish(vectorsOfJson(fieldOf(type, 1), [`[${text}]`]));
      assert.deepEqual(vector, vectorOfBytes(fieldOf(type, 1), bytesOfHex(hex)), `${type} ${text}`);
    }
  });

  it('of FLOAT16 are read as IEEE 754 defines them', () => {
    const field = fieldOf('FLOAT16', 0x7c00);
    for (const sign of [0, 0x8000]) {
      const bits = Uint16Array.from({ length: field.dimensions }, (_, at) => sign + at);
      for (const [at, value] of valuesOf(field, new Uint8Array(bits.buffer)).entries()) {
        const [exponent, fraction] = [at >> 10, (at & 1023) / 1024];
        const expected =
          exponent === 0 ? fraction / 2 ** 14 : (1 + fraction) * 2 ** (exponent - 15);
        assert.equal(value, sign === 0 ? expected : -expected);
      }
    }
  });

  it('must have the right number of bytes', () => {
    refuses(
      () => vectorOfBytes(fieldOf('FLOAT32', 3), 'x'.repeat(16)),
      /size 16 \(expected size 12\)/,
    );
    refuses(() => vectorOfBytes(fieldOf('INT8', 3), ''), /size 0 \(expected size 3\)/);
  });

  it('must be finite, and small enough to be squared', () => {
    const cases: [ElementType, string[]][] = [
      ['FLOAT64', ['7ff0000000000000', 'fff8000000000000', '7fe0000000000000']],
      ['FLOAT32', ['7f800000', 'ff800000', '7fc00000']],
      ['FLOAT16', ['7c00', 'fc00', '7e00']],
      ['BFLOAT16', ['7f80', 'ff80', '7fc0']],
    ];
    for (const [type, patterns] of cases) {
      for (const hex of patterns) {
        const bytes = bytesOfHex(hex + '0'.repeat(hex.length));
        refuses(() => vectorOfBytes(fieldOf(type, 2), bytes), /element at index 1/);
      }
    }
  });
});

describe('Vectors in JSON', () => {
  const read = (type: ElementType, ...texts: string[]) =>
    finish(vectorsOfJson(fieldOf(type, 2), texts));

  it('are arrays, or arrays of them, and null is skipped', () => {
    for (const type of types) {
      const vectors = read(
        type,
        '[1,2]',
        'null',
        ' [ null, [3 , 4.0],\n[5,6e0], null ] ',
        '[null]',
        '[7,8]',
      );
      const expected = [1, 3, 5, 7].map((first) => encode(fieldOf(type, 2), [first, first + 1]));
      assert.deepEqual(vectors, expected);
    }
    assert.deepEqual(read('FLOAT32'), []);
  });

  it('have no other shape', () => {
    const texts = [
      '1',
      '"[1,2]"',
      '{"a":[1,2]}',
      'true',
      '[1,"2"]',
      '[1,null]',
      '[null,1,2]',
      '[1,[2]]',
      '[[1,2],3]',
      '[[[1,2]]]',
      '[[null]]',
      '['.repeat(100_000),
      `[1,0.${'1'.repeat(2000)}]`,
    ];
    for (const text of texts)
      refuses(() => read('FLOAT32', '[1,2]', text), /expected an array of numbers/);
  });

  it('have the length of the field', () => {
    refuses(() => read('FLOAT32', '[]'), /Expected 2, got 0/);
    refuses(() => read('FLOAT32', '[[1,2],[3]]'), /Expected 2, got 1/);
    refuses(() => read('FLOAT32', '[1,2,3,4]'), /Expected 2, got 4/);
  });

  it('have only numbers that their type can hold', () => {
    const cases: [ElementType, string][] = [
      ['FLOAT64', '1e151'],
      ['FLOAT64', '1e999'],
      ['FLOAT32', '-3.5e38'],
      ['BFLOAT16', '3.4e38'],
      ['FLOAT16', '65520'],
      ['INT8', '128'],
      ['INT8', '1.5'],
      ['UINT8', '-1'],
    ];
    for (const [type, text] of cases)
      refuses(() => read(type, `[0,${text}]`), /element at index 1/);
  });

  it('are limited in number', () => {
    const most = `[${new Array(vectorsPerFieldMax).fill('[1,2]')}]`;
    assert.equal(read('INT8', most).length, vectorsPerFieldMax);
    refuses(() => read('INT8', most, '[1,2]'), /at most 16384 vectors/);
  });

  it('are read in slices, between which others may be read', () => {
    const field = fieldOf('FLOAT32', 32_768);
    const values = Array.from({ length: field.dimensions }, (_, at) => at / 4);
    const work = vectorsOfJson(field, [' '.repeat(200_000) + JSON.stringify(values)]);
    let slices = 0;
    let step = work.next();
    for (; step.done !== true; step = work.next(), slices++) read('INT8', '[1,2]');
    assert(slices > 90);
    assert.deepEqual(step.value, [encode(field, values)]);
  });
});
