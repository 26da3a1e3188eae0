import assert from 'node:assert/strict';
import { QueryMemory } from '../../../src/search/query-memory.js';

const mebibyte = 2 ** 20;

describe('The memory of the queries of a port', () => {
  it('refuses large queries beyond the limit, but not the oldest one nor small ones', () => {
    const memory = new QueryMemory();
    const [small, first, second, third] = [{}, {}, {}, {}];
    memory.add(small, 1000);
    memory.add(first, 100 * mebibyte);
    memory.add(second, 100 * mebibyte);
    assert.throws(() => memory.add(third, 100 * mebibyte), /TRYAGAIN/);
    memory.release(third);
    memory.add(first, 300 * mebibyte);
    memory.add(small, 1000);
    memory.add(second, -mebibyte);
    assert.throws(() => memory.add(second, 1), /TRYAGAIN/);
    memory.release(first);
    memory.add(third, 100 * mebibyte);
  });
});
