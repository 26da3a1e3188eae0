import assert from 'node:assert/strict';
import { MemoryBudget } from '../../../sqlite-sm/index.js';
import { bootId } from '../../../src/disk/boot-id.js';
import { serverProcess } from '../../../src/server/process-facts.js';

describe('What a process knows from /proc', () => {
  it('is read from this process', () => {
    const {
      memoryBytes: own,
      residentBytes: resident,
      usage,
    } = serverProcess('1', 1, new MemoryBudget(0));
    assert(own() > 0 && resident() >= own() && usage().memoryPeakBytes > 0);
  });

  it('includes a constant boot id', () => {
    assert.equal(bootId(), bootId());
  });
});
