import assert from 'node:assert/strict';
import { readBuffer } from '../../../../src/frontend/connection/read-buffer.js';
import { encodeRequest } from '../../../interop/resp-connection.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { type Client, Gate } from '../scripted-gate.js';

const encode = (...lines: string[]): Buffer =>
  Buffer.concat(lines.map((line) => encodeRequest(line.split(' '))));

/** The buffer is overwritten afterwards, as by the next read. */
function receive({ connection }: Client, bytes: Buffer): void {
  connection.onRead(bytes.copy(readBuffer));
  readBuffer.fill('?');
}

describe('Commands in the shared read buffer', () => {
  let gate: Gate;
  let client: Client;

  beforeEach(() => {
    gate = new Gate();
    client = gate.connect();
  });
  afterEach(() => {
    for (const { socket } of gate.clients) socket.destroy();
    gate.harness.machine.close();
    removeDirectories();
  });

  it('reach the log without the parser of their connection', () => {
    client.connection.parser.feed = () => assert.fail('The bytes were copied');
    receive(client, encode('SET a 1', 'INCR a'));
    gate.commit();
    assert.equal(client.take(), '+OK :2');
  });

  it('keep the key of a read until it is confirmed', () => {
    gate.harness.run('SET', 'a', '1');
    receive(client, encode('GET a'));
    gate.confirm();
    assert.equal(client.take(), '$1 1');
  });

  it('keep their arguments and their order while they are held', () => {
    gate.holdsWrites = true;
    receive(client, encode('SET a 1'));
    gate.holdsWrites = false;
    receive(client, encode('APPEND a 2', 'GET a'));
    gate.commit();
    assert.equal(client.take(), '+OK :2 $2 12');
  });

  it('keep their arguments in a transaction', () => {
    for (const line of ['MULTI', 'SET a 1', 'GET a', 'EXEC']) receive(client, encode(line));
    gate.commit();
    assert.equal(client.take(), '+OK +QUEUED +QUEUED *2 +OK $1 1');
  });

  it('do not depend on where the stream is cut, even if a value looks like a request', () => {
    const value = encode('INCR a');
    const bytes = Buffer.concat([
      encode('SET a 1'),
      encodeRequest(['SET', 'b', value]),
      encode('PING', 'INCR a', 'STRLEN b'),
    ]);
    for (let cut = 1; cut < bytes.length; cut++) {
      // Stale bytes after the end of a read must not complete its request.
      bytes.copy(readBuffer);
      receive(client, bytes.subarray(0, cut));
      receive(client, bytes.subarray(cut));
      gate.commit();
      assert.equal(client.take(), `+OK +OK +PONG :2 :${value.length}`, `cut at ${cut}`);
    }
  });

  it('have the lower limits until the client has authenticated', () => {
    client.connection.session.isAuthenticated = false;
    client.connection.parser.authenticated = false;
    receive(client, encode(`SET a ${'x'.repeat(20_000)}`));
    assert.equal(client.take(), '-ERR Protocol error: unauthenticated bulk length');
  });
});
