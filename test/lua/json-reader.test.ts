// Short numbers and texts are read by loops, and all others by patterns. Both have to agree.

import assert from 'node:assert/strict';
import { Heap, type LuaTable } from '../../lua/index.js';
import { JsonReader } from '../../lua/libraries/json-reader.js';
import { SeededRandom } from '../sqlite-sm/machine-fixture.js';

function readFirst(element: string, takesInvalidNumbers = true): unknown {
  const heap = new Heap({ steps: 2 ** 30, bytes: 2 ** 30 });
  const options = { heap, nullValue: false, depthMax: 5, arrayMetatable: undefined };
  const reader = new JsonReader(`[${element}]`, { ...options, takesInvalidNumbers });
  return (reader.read() as LuaTable).get(1);
}

describe('The reader of cjson', () => {
  it('rounds numbers of any length correctly', () => {
    const random = new SeededRandom(1);
    const digits = (length: number) => Array.from({ length }, () => random.below(10)).join('');
    for (let count = 0; count < 20_000; count++) {
      const whole = random.below(4) === 0 ? '0' : 1 + random.below(9) + digits(random.below(18));
      const text = random.below(4) === 0 ? whole : `${whole}.${digits(random.below(18))}`;
      assert.equal(readFirst(text), Number(text), text);
    }
  });

  it('reads what follows the first digits as a part of the number', () => {
    assert.deepEqual(
      ['1e3', '1.5E-1', '0x10', '007', '12 ', '3,4'].map((text) => readFirst(text)),
      [1000, 0.15, 16, 7, 12, 3],
    );
    assert.throws(() => readFirst('007', false), { text: /invalid number at character 2/ });
    assert.throws(() => readFirst('1.2.3'), { text: /found T_NUMBER at character 5/ });
  });

  it('reads texts of any length, with an escape at any place', () => {
    for (let length = 0; length < 40; length++) {
      const text = 'x'.repeat(length);
      assert.equal(readFirst(`"${text}"`), text);
      assert.equal(readFirst(`"${text}\\"y"`), `${text}"y`);
      assert.throws(() => readFirst(`"${text}\0"`), { text: /unexpected end of string/ });
      assert.throws(() => readFirst(`"${text}`), { text: /unexpected end of string/ });
    }
  });
});
