import assert from 'node:assert/strict';
import { raiseVersionArgs } from '../../sqlite-sm/internal.js';
import { useMachine } from './machine-fixture.js';

describe('A read of a version that the log has not enabled', () => {
  const harness = useMachine();

  it('is answered if all members know its command and options, and changes nothing', () => {
    const { machine } = harness();
    harness().run(...raiseVersionArgs(2));
    harness().run('ZADD', 'z', '5', 'm');
    const digest = machine.digest();
    machine.reader.isVersionKnown = (version) => version <= 14;
    assert.equal(harness().read('JSON.GET', 'x'), null);
    assert.deepEqual(harness().read('ZUNION', '1', 'z', 'AGGREGATE', 'COUNT'), ['m']);
    assert.equal(harness().read('VCARD', 'x'), "-ERR unknown command 'vcard'");
    assert.equal(machine.applyVersion, 2);
    assert.equal(machine.digest(), digest);
  });
});
