import assert from 'node:assert/strict';
import { parseStat } from '../../bench/cpu-time.js';

describe('bench: processor time', () => {
  it('is that of the process and of the children it has waited for', () => {
    const stat =
      '4711 (redis-server) S 4700 4711 4711 0 -1 4194560 900 80 0 0 120 30 5 2 20 0 5 0 99 1 1\n';
    assert.deepEqual(parseStat(stat), { state: 'S', parent: 4700, ticks: 120 + 30 + 5 + 2 });
  });

  it('is found behind a program name with spaces and brackets', () => {
    const stat = '7 (a) Z 1 (b) R 1 7 7 0 -1 0 0 0 0 0 11 2 0 0 20 0 1 0 99 1 1\n';
    assert.deepEqual(parseStat(stat), { state: 'R', parent: 1, ticks: 13 });
  });
});
