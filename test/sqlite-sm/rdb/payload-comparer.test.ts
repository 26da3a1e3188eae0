import assert from 'node:assert/strict';
import { PayloadComparer } from '../../../sqlite-sm/index.js';
import { useMachine } from '../machine-fixture.js';

describe('The comparison of payloads', () => {
  const harness = useMachine();

  it('ignores when the consumers of a stream have read, but not what', () => {
    harness().raiseVersion();
    const dumpAfterReading = (key: string, consumer: string) => {
      harness().nowMs += 1000;
      harness().run('XADD', key, '1-1', 'f', 'v');
      harness().run('XGROUP', 'CREATE', key, 'g', '0');
      harness().run('XREADGROUP', 'GROUP', 'g', consumer, 'STREAMS', key, '>');
      return Buffer.from(harness().run('DUMP', key) as string, 'latin1');
    };
    const comparer = new PayloadComparer(() => 0.5);
    const first = dumpAfterReading('a', 'me');
    assert(comparer.areEqual(first, dumpAfterReading('b', 'me'), harness().nowMs));
    assert(!comparer.areEqual(first, dumpAfterReading('c', 'other'), harness().nowMs));
  });
});
