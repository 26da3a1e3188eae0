import assert from 'node:assert/strict';
import { FetchBacklog } from '../../../../src/group/cold/fetch-backlog.js';

describe('The backlog of commands with cold reads', () => {
  it('is limited to 256 reads, and hardly at all once commands need none', () => {
    const backlog = new FetchBacklog();
    assert.equal(backlog.bytesMax, Infinity);
    for (let entry = 0; entry < 50; entry++) {
      backlog.onEntry(50 * 100);
      backlog.onFetch(50);
    }
    assert.equal(Math.round(backlog.bytesMax), 256 * 100);
    for (let entry = 0; entry < 100; entry++) backlog.onEntry(50 * 100);
    assert(backlog.bytesMax > 64 * 2 ** 20);
  });
});
