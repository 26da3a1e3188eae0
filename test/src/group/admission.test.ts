// The order of the admission checks for a transaction at a replica port.

import assert from 'node:assert/strict';
import { errorReply } from '../../../resp/index.js';
import { removeDirectories } from '../../sqlite-sm/machine-fixture.js';
import { Gate } from '../frontend/scripted-gate.js';

describe('Admission of a transaction', () => {
  let gate: Gate;

  beforeEach(() => {
    gate = new Gate();
  });
  afterEach(() => {
    gate.harness.machine.close();
    removeDirectories();
  });

  it('refuses it for a low disk without waiting for backpressure', () => {
    const client = gate.connect();
    client.send('MULTI', 'SET a 1');
    gate.disk.isLow = true;
    gate.holdsWrites = true;
    assert.match(client.send('EXEC'), /^-EXECABORT .* MISCONF/);
  });

  it('checks the script budget even if it only loads scripts', () => {
    gate.refusalOfScripts = errorReply('ERR too slow');
    assert.match(
      gate.connect().send('MULTI', 'SCRIPT LOAD return', 'EXEC'),
      /-EXECABORT .* too slow$/,
    );
    assert.deepEqual(gate.taken, []);
  });
});
