import assert from 'node:assert/strict';
import { keySlot } from '../../../sqlite-sm/index.js';
import { limits } from '../../../src/options/limits.js';
import { removeDirectories } from '../../sqlite-sm/machine-fixture.js';
import { type Client, Gate } from './scripted-gate.js';

describe('A pipeline that repeats a write', () => {
  let gate: Gate;
  let client: Client;

  beforeEach(() => {
    gate = new Gate();
    client = gate.connect();
  });
  afterEach(() => {
    gate.harness.machine.close();
    removeDirectories();
  });

  function replies(...lines: string[]): string {
    const early = client.send(...lines);
    while (gate.taken.length > 0) gate.commit();
    return `${early} ${client.take()}`.trim();
  }

  it('counts and routes each command', () => {
    client.send('INCR a', 'INCR b', 'INCR a');
    assert.deepEqual(
      gate.taken.map(({ pending }) => pending.slot),
      [...'aba'].map((name) => keySlot(Buffer.from(name))),
    );
    gate.commit();
    assert.equal(client.take(), ':1 :1 :2');
    assert.equal(gate.statistics.of('incr').calls, 3);
  });

  it('checks the free space for each command', () => {
    Object.defineProperty(gate.disk, 'isLow', { get: () => gate.taken.length === 2 });
    client.send('SET a 1', 'SET b 1', 'SET c 1', 'SET d 1');
    assert.equal(gate.taken.length, 2);
  });

  it('answers at commit only the commands that cannot fail', () => {
    client.send('SET a 1 EX 10', 'SET a 1 EX never', 'SET a 1 NX GET', 'SET a 1 PX 10');
    assert.deepEqual(
      gate.taken.map(({ pending }) => pending.repliesAtCommit),
      [true, false, false, true],
    );
  });

  it("changes maxmemory only when the client's answered writes are applied", () => {
    // The followers have committed a SET, which the leader's own disk does not have yet.
    client.connection.session.lastWriteIndex = 1;
    assert.equal(client.send('CONFIG SET maxmemory 1'), '');
    assert.equal(client.connection.holdReason, 'apply');
    assert.equal(gate.settings.values.maxmemory, 0);
    assert.equal(gate.connect().send('CONFIG SET maxmemory 2'), '+OK');
  });

  it('refuses a wrong arity and a long key in their places', () => {
    const long = 'k'.repeat(limits.keyBytesMax + 1);
    assert.match(
      replies('INCR a', 'INCR', 'INCR a', `INCR ${long}`, 'INCR a'),
      /^:1 -ERR wrong number .* :2 -ERR .* :3$/,
    );
  });

  it('is ended by MULTI', () => {
    assert.equal(replies('INCR a', 'MULTI', 'INCR a', 'DISCARD'), ':1 +OK +QUEUED +OK');
  });

  it('stops at backpressure', () => {
    Object.defineProperty(gate, 'holdsWrites', { get: () => gate.taken.length === 2 });
    client.send('INCR a', 'INCR a', 'INCR a');
    assert.equal(gate.taken.length, 2);
    assert.equal(client.connection.holdReason, 'backpressure');
  });

  it('is shown whole to a monitor', () => {
    const monitor = gate.connect();
    monitor.send('MONITOR');
    client.send('INCR a', 'INCR b');
    monitor.connection.flush();
    assert.match(monitor.take(), /"a".*"b"/);
  });
});
