import assert from 'node:assert/strict';
import { removeDirectories } from '../../sqlite-sm/machine-fixture.js';
import { Gate } from './scripted-gate.js';

describe('A replica port whose group has an index that is far behind', () => {
  afterEach(removeDirectories);

  it('holds the writers of its documents until their turn, and nobody else', () => {
    const gate = new Gate();
    gate.admission.limitWrites({ keysPerSecond: 20, prefixes: [[0, false, 'doc:']] });
    gate.connect().send('HSET doc:1 n 1', 'HSET doc:2 n 1');
    gate.connect().send('EVAL return 1 doc:3');
    assert.equal(gate.taken.length, 1);
    gate.connect().send('SET doc:4 1', 'HSET other n 1');
    assert.equal(gate.taken.length, 3);
    const waitsMs = gate.timers.map(({ ms }) => ms);
    assert.deepEqual(waitsMs, [30, 80]);
    for (const [at, { callback }] of gate.timers.entries()) {
      callback();
      assert.equal(gate.taken.length, 4 + at);
    }
    gate.harness.machine.close();
  });
});
