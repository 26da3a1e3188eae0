import assert from 'node:assert/strict';
import { memorySharesOf } from '../../../src/options/index.js';

const MiB = 1024 * 1024;

describe('The shares of the memory', () => {
  it('give the data 40 %, unless that leaves too little for the rest', () => {
    const valueMiB = (limit: number): number => memorySharesOf(limit * MiB, 1).valueBytes / MiB;
    assert.deepEqual([10_000, 500, 256, 128].map(valueMiB), [4000, 200, 48, 16]);
  });

  it('are divided among the groups', () => {
    const commandMiB = (groups: number): number => {
      return memorySharesOf(1024 * MiB, groups).commandBytes / MiB;
    };
    assert.deepEqual([1, 4, 99].map(commandMiB), [16, 4, 0.5]);
  });
});
