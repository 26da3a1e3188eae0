import assert from 'node:assert/strict';
import { memoryShares } from '../../../src/options/index.js';
import { limits } from '../../../src/options/limits.js';
import { removeDirectories } from '../../sqlite-sm/machine-fixture.js';
import { Gate } from './scripted-gate.js';

describe('A client that sends faster than the server applies', () => {
  const shares = { ...memoryShares };
  let gate: Gate;

  beforeEach(() => {
    gate = new Gate();
  });
  afterEach(() => {
    Object.assign(memoryShares, shares);
    for (const { socket } of gate.clients) socket.destroy();
    gate.harness.machine.close();
    removeDirectories();
  });

  it('has a limited number of commands under way', () => {
    const client = gate.connect();
    client.send(...Array.from({ length: limits.pendingCommandsMax + 5 }, () => 'INCR a'));
    assert.equal(gate.taken.length, limits.pendingCommandsMax);
    gate.commit();
    assert.equal(gate.taken.length, 5);
  });

  it('waits with writes and transactions, while others read', () => {
    const [writer, other, reader] = [gate.connect(), gate.connect(), gate.connect()];
    gate.holdsWrites = true;
    writer.send('SET a 1');
    other.send('MULTI', 'SET a 2', 'EXEC');
    reader.send('GET a');
    assert.deepEqual([gate.taken.length, gate.reads.length], [0, 1]);
    gate.holdsWrites = false;
    for (const { connection } of [writer, other]) connection.resume();
    gate.commit();
    assert.deepEqual([writer.take(), other.take()], ['+OK', '*1 +OK']);
  });

  it('loses no command by closing its side meanwhile', () => {
    const client = gate.connect();
    gate.holdsWrites = true;
    client.send('INCR a', 'INCR a');
    client.socket.emit('end');
    gate.holdsWrites = false;
    client.connection.resume();
    gate.commit();
    assert.equal(client.take(), ':1 :2');
  });

  it('is not read from while the requests of others fill the budget', async () => {
    memoryShares.inputBytes = 1;
    const [first, second] = [gate.connect(), gate.connect()];
    const start = `*3\r\n$3\r\nSET\r\n$1\r\na\r\n$200000\r\n${'v'.repeat(100_000)}`;
    for (const { socket } of [first, second]) socket.emit('data', Buffer.from(start));
    assert.deepEqual([first.socket.isPaused, second.socket.isPaused], [false, true]);
    first.socket.destroy();
    await new Promise(setImmediate);
    assert(!second.socket.isPaused);
  });
});
