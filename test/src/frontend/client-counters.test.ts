import assert from 'node:assert/strict';
import { clientLine } from '../../../src/frontend/client-line.js';
import { removeDirectories } from '../../sqlite-sm/machine-fixture.js';
import { Gate } from './scripted-gate.js';

describe('The counters of CLIENT INFO', () => {
  let gate: Gate;

  beforeEach(() => {
    gate = new Gate();
  });
  afterEach(() => {
    gate.harness.machine.close();
    removeDirectories();
  });

  it('count the bytes, the accepted commands and the watched keys of one client', () => {
    const client = gate.connect();
    const field = (name: string) =>
      Number(new RegExp(` ${name}=(\\d+)`).exec(clientLine(client.connection, 0))![1]);
    gate.connect().send('PING');
    client.send('PING');
    const [request, reply] = ['*1\r\n$4\r\nPING\r\n', '+PONG\r\n'];
    const counters = ['tot-net-in', 'tot-net-out', 'tot-cmds'].map(field);
    assert.deepEqual(counters, [request.length, reply.length, 1]);
    client.send('NOSUCH', 'MULTI', 'SET a 1', 'DISCARD');
    assert.equal(field('tot-cmds'), 3);
    client.send('MULTI', 'SET a 1', 'GET a', 'EXEC');
    gate.commit();
    assert.equal(field('tot-cmds'), 7);
    client.send('WATCH {t}a {t}b');
    assert.equal(field('watch'), 2);
  });
});
