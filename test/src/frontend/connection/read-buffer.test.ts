import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { readThroughBuffer } from '../../../../src/frontend/connection/read-buffer.js';

describe('Accepted sockets that are read through one buffer', () => {
  let server: net.Server;
  let port: number;
  const accepted: net.Socket[] = [];

  before(async () => {
    const options = { allowHalfOpen: true, pauseOnConnect: true };
    server = net.createServer(options, (socket) => accepted.push(readThroughBuffer(socket)));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    ({ port } = server.address() as net.AddressInfo);
  });
  after(() => server.close());

  async function connect(): Promise<{ readonly client: net.Socket; readonly socket: net.Socket }> {
    const client = net.connect(port, '127.0.0.1');
    await Promise.all([once(client, 'connect'), once(server, 'connection')]);
    return { client, socket: accepted.pop()! };
  }

  it('keep their bytes, also while others are read', async () => {
    const texts = ['a', 'b', 'c'].map((letter) => letter.repeat(300_000));
    const pairs = [await connect(), await connect(), await connect()];
    const received = await Promise.all(
      pairs.map(async ({ client, socket }, at) => {
        const chunks: Buffer[] = [];
        socket.on('data', (chunk: Buffer) => chunks.push(chunk));
        client.end(texts[at]!);
        await once(socket, 'end');
        socket.end();
        return Buffer.concat(chunks).toString();
      }),
    );
    assert.deepEqual(received, texts);
  });

  it('keep chunks that share their memory', async () => {
    const { client, socket } = await connect();
    const sent = Array.from({ length: 40 }, (_, at) => Buffer.alloc(4000 + 333 * at, at));
    const chunks: Buffer[] = [];
    socket.on('data', (chunk: Buffer) => chunks.push(chunk));
    for (const bytes of sent) {
      client.write(bytes);
      await once(socket, 'data');
    }
    client.end();
    await once(socket, 'end');
    socket.end();
    assert.deepEqual(Buffer.concat(chunks), Buffer.concat(sent));
  });

  it('can be paused', async () => {
    const { client, socket } = await connect();
    const chunks: string[] = [];
    socket.on('data', (chunk) => {
      chunks.push(String(chunk));
      socket.pause();
    });
    client.write('first');
    await once(socket, 'data');
    client.write('second');
    // A later connection is read, and this one is not.
    const other = await connect();
    other.client.end('x');
    await once(other.socket, 'data');
    other.socket.end();
    assert.deepEqual(chunks, ['first']);
    socket.resume();
    await once(socket, 'data');
    assert.deepEqual(chunks, ['first', 'second']);
    client.destroy();
    socket.destroy();
  });

  it('answer a client that has ended its side', async () => {
    const { client, socket } = await connect();
    assert.equal(socket.remotePort, client.localPort);
    socket.on('data', () => {});
    client.end('question');
    await once(socket, 'end');
    socket.end('answer');
    const [answer] = await once(client, 'data');
    assert.equal(String(answer), 'answer');
    await once(client, 'close');
  });
});
