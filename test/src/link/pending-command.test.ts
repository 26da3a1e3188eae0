import assert from 'node:assert/strict';
import { internalCaller, PendingRead, type ReplyTarget } from '../../../src/link/index.js';

describe('The base classes of pending commands', () => {
  it('have no class fields, which are slow with many subclasses', () => {
    class Probe extends PendingRead {}
    // Assignments reach this trap, but class fields become own properties.
    Object.setPrototypeOf(Probe.prototype, new Proxy({}, { set: () => true }));
    const target = { session: internalCaller() } as ReplyTarget;
    assert.deepEqual(Object.keys(new Probe(target, 0, 0, [])), []);
  });
});
