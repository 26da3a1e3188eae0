import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { TLSSocket } from 'node:tls';
import {
  DirectWrite,
  onTlsError,
  readIntoBuffer,
  verificationError,
} from '../../../raft/effects/nodejs-internals.js';

describe('Internals of Node.js', () => {
  const bytes = Buffer.from('0123456789');
  let server: net.Server;
  const sockets: net.Socket[] = [];

  before(async () => {
    server = net.createServer();
    await once(server.listen(0, '127.0.0.1'), 'listening');
  });
  after(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });

  async function connect() {
    const client = net.connect((server.address() as net.AddressInfo).port, '127.0.0.1');
    const [[socket]] = await Promise.all([once(server, 'connection'), once(client, 'connect')]);
    sockets.push(client, socket);
    return { client, socket: socket as net.Socket, direct: DirectWrite.of(socket)! };
  }

  async function received(client: net.Socket): Promise<Buffer> {
    return Buffer.concat(await client.toArray());
  }

  describe('writes to the descriptor of a socket', () => {
    it('arrive in order with those of the stream', async () => {
      const { client, socket, direct } = await connect();
      socket.write('a');
      assert.equal(direct.writeNow(bytes, 2, 3), 3);
      socket.cork();
      socket.write('b');
      assert.equal(direct.writeNow(bytes, 0, 1), 0);
      socket.end();
      assert.equal(String(await received(client)), 'a234b');
    });

    it('say how much was taken when the client does not read', async () => {
      const { client, socket, direct } = await connect();
      const piece = Buffer.alloc(50_000);
      let total = 0;
      for (let written = 1; written > 0; total += written) {
        written = direct.writeNow(piece, 0, piece.length);
      }
      socket.end();
      assert.equal((await received(client)).length, total);
    });

    it('end with the stream', async () => {
      const { client, socket, direct } = await connect();
      socket.end();
      assert.equal(direct.writeNow(bytes, 0, 10), 0);
      assert.equal((await received(client)).length, 0);
    });

    it('never reach the next owner of the descriptor', async () => {
      const first = await connect();
      first.socket.destroy();
      const { client, socket } = await connect();
      assert.equal(first.direct.writeNow(bytes, 0, 10), 0);
      socket.end();
      assert.equal((await received(client)).length, 0);
    });

    it('are not offered for a socket without one', () => {
      assert.equal(DirectWrite.of(new net.Socket()), undefined);
    });
  });

  describe('reads into a buffer', () => {
    async function readsOf(client: net.Socket, socket: net.Socket): Promise<string[]> {
      const buffer = Buffer.alloc(6);
      const reads: string[] = [];
      socket.on('data', (chunk) => reads.push(`stream ${chunk}`));
      readIntoBuffer(socket, buffer, (length) =>
        reads.push(`buffer ${buffer.subarray(0, length)}`),
      );
      client.end(bytes);
      await once(socket, 'end');
      return reads;
    }

    it('work in this version', async () => {
      const { client, socket } = await connect();
      assert.deepEqual(await readsOf(client, socket), ['buffer 012345', 'buffer 6789']);
    });

    it('fall back to the stream if the handle takes no buffer', async () => {
      const { client, socket } = await connect();
      Reflect.get(socket, '_handle').useUserBuffer = undefined;
      assert.deepEqual(await readsOf(client, socket), ['stream 0123456789']);
    });

    it('fall back to the stream if the socket has other fields', async () => {
      const { client, socket } = await connect();
      const field = Object.getOwnPropertySymbols(socket).find((s) => s.description === 'kBufferCb');
      Reflect.deleteProperty(socket, field!);
      assert.deepEqual(await readsOf(client, socket), ['stream 0123456789']);
    });
  });

  describe('TLS', () => {
    it('gives the errors of OpenSSL in this version', async () => {
      const { client, socket } = await connect();
      const secured = new TLSSocket(socket, { isServer: true }).on('error', () => {});
      // test/interop/tls.test.ts has real certificates.
      assert.equal(typeof Reflect.get(secured, 'ssl').verifyError, 'function');
      client.write(bytes);
      const error = await new Promise<Error>((resolve) => onTlsError(secured, resolve));
      secured.destroy();
      assert.match(error.message, /SSL routines/);
    });

    it('accepts no certificate that it cannot verify', () => {
      assert.match(verificationError(new net.Socket())!, /cannot verify/);
    });
  });
});
