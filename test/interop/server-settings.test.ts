// CONFIG SET at any port of a server is for the whole server.

import assert from 'node:assert/strict';
import net from 'node:net';
import { ClusterUnderTest, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

describe('CONFIG SET', () => {
  let cluster: ClusterUnderTest;
  let server: ServerUnderTest;
  let taker: net.Server;
  /** The proxy and the replica of group 1. That of group 2 cannot start yet. */
  let ports: readonly number[];

  before(async () => {
    cluster = await ClusterUnderTest.start({ serverCount: 1, groupCount: 2 });
    server = cluster.server(1);
    await server.stop();
    taker = net.createServer((socket) => socket.destroy());
    await new Promise<void>((resolve) => {
      taker.listen(server.replica(2).clientPort, '127.0.0.1', resolve);
    });
    await server.start();
    await cluster.leaderOf(1);
    // It opens after the replicas' ports.
    await eventually('the base port is open', () => call(server.basePort, 'PING'));
    ports = [server.basePort, server.clientPort];
  });
  after(() => {
    taker?.close();
    cluster.dispose();
  });

  async function call(port: number, ...words: string[]): Promise<unknown> {
    const client = await RespConnection.open(port);
    return client.call(...words).finally(() => client.close());
  }

  it('holds at all ports of the server, whichever is asked', async () => {
    const values = {
      'slowlog-log-slower-than': '5',
      'min-free-disk': '7',
      'hash-max-listpack-value': '9',
    };
    const names = Object.keys(values);
    for (const [at, port] of ports.entries()) {
      const changed = Object.entries(values).map(([name, value]) => [name, `${value}${at}`]);
      assert.equal(await call(port, 'CONFIG', 'SET', ...changed.flat()), 'OK');
      for (const other of ports) {
        assert.deepEqual(await call(other, 'CONFIG', 'GET', ...names), changed.flat());
      }
    }
  });

  it('asks a password of new clients at every port, also at one that opens later', async () => {
    const strangers = await Promise.all(ports.map((port) => RespConnection.open(port)));
    assert.equal(await call(ports[0]!, 'CONFIG', 'SET', 'requirepass', 'secret'), 'OK');
    taker.close();
    const { clientPort } = server.replica(2);
    await eventually('the replica of group 2 starts', async () => {
      return String(await call(clientPort, 'GET', 'a')).startsWith('-NOAUTH ');
    });
    for (const port of [...ports, clientPort]) {
      assert.match(String(await call(port, 'GET', 'a')), /^-NOAUTH /);
    }
    const known = await RespConnection.open(clientPort);
    assert.equal(await known.call('AUTH', 'secret'), 'OK');
    const waiting = await RespConnection.open(ports[1]!);
    assert.equal(await known.call('CONFIG', 'SET', 'requirepass', ''), 'OK');
    assert.equal(await waiting.call('PING'), 'PONG');
    for (const port of [...ports, clientPort]) assert.equal(await call(port, 'PING'), 'PONG');
    for (const client of [...strangers, known, waiting]) client.close();
  });

  it('is refused with what to do where a server cannot be changed', async () => {
    for (const port of ports) {
      assert.match(
        String(await call(port, 'CONFIG', 'SET', 'read-mode', 'lease')),
        /can't set immutable config: start the server with --read-mode$/,
      );
    }
  });
});
