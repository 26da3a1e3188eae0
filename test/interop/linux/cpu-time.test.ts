import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpuSeconds } from '../../../bench/cpu-time.js';

describe('bench: processor time from /proc', () => {
  it('grows with the work of this process', () => {
    const before = cpuSeconds([process.pid]);
    const { user, system } = process.cpuUsage();
    const wanted = user + system + 200_000;
    let used = 0;
    while (used < wanted) {
      const now = process.cpuUsage();
      used = now.user + now.system;
    }
    // It is counted in ticks of 10 ms.
    assert(cpuSeconds([process.pid]) - before >= 0.15);
  });

  it('of a process that has ended is an error', () => {
    const { pid } = spawnSync('true');
    assert.throws(() => cpuSeconds([process.pid, pid]), /has ended by itself/);
  });
});
