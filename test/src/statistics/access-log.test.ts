import assert from 'node:assert/strict';
import { AccessLog } from '../../../src/statistics/access-log.js';

describe('AccessLog', () => {
  it('keeps the beginning of what a client with a long name is', () => {
    const log = new AccessLog(
      () => 5,
      () => 0,
    );
    const event = { reason: 'key', context: 'toplevel', object: 'a', userName: 'ada' } as const;
    log.add({ ...event, clientLine: 'id=7 name=short' });
    log.add({ ...event, object: 'b', clientLine: `id=8 name=${'x'.repeat(10_000)}` });
    const lines = log.latest(5).map(({ clientLine }) => clientLine);
    assert.deepEqual(lines, [`id=8 name=${'x'.repeat(4096 - 10)}`, 'id=7 name=short']);
  });
});
