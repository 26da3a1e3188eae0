import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import { join } from 'node:path';
import tls from 'node:tls';
import { shakeHands } from '../../../../src/frontend/tls/handshakes.js';
import { makeCertificate } from '../../../certificates.js';
import { eventually } from '../../../interop/eventually.js';

describe('TLS handshakes', () => {
  let context: tls.SecureContext;
  let closing = (): void => {};
  before(() => {
    const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-handshakes-'));
    const { cert, key } = makeCertificate(directory, 'server', { name: 'server' });
    const own = { cert: fs.readFileSync(cert), key: fs.readFileSync(key) };
    fs.rmSync(directory, { recursive: true });
    context = tls.createSecureContext(own);
  });
  afterEach(() => closing());

  it('leave each turn to others after a millisecond, however many clients come', async () => {
    const accepted: { readonly socket: net.Socket; readonly first: Buffer }[] = [];
    const server = net.createServer((socket) => {
      socket.once('data', (first: Buffer) => {
        socket.pause();
        accepted.push({ socket, first });
      });
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as net.AddressInfo;
    const clients = Array.from({ length: 10 }, () =>
      tls.connect({ port, host: '127.0.0.1', rejectUnauthorized: false }),
    );
    closing = () => {
      for (const client of clients) client.destroy();
      server.close();
    };
    for (const client of clients) client.on('error', () => {});
    while (accepted.length < clients.length) await new Promise(setImmediate);

    let begun = 0;
    let done = 0;
    // It is read when the handshake begins, which takes long here.
    const options = {
      get context() {
        begun += 1;
        const endMs = performance.now() + 2;
        while (performance.now() < endMs);
        return context;
      },
      asksForCertificate: false,
    };
    for (const { socket, first } of accepted) {
      shakeHands(socket, first, options, (outcome) => {
        assert(outcome instanceof tls.TLSSocket);
        done += 1;
      });
    }
    // One connection ends while it waits for its turn.
    accepted.shift()!.socket.destroy();
    const inTurns: number[] = [];
    while (begun < accepted.length) {
      const before = begun;
      await new Promise(setImmediate);
      inTurns.push(begun - before);
    }
    assert.deepEqual(
      inTurns.filter((count) => count > 0),
      accepted.map(() => 1),
    );
    await eventually('the server knows that they are done', () => done === accepted.length);
    assert.equal(begun, accepted.length);
  });

  /** What a client says first, in the form that `net.Socket.write` takes. */
  async function clientHello(): Promise<Buffer> {
    const server = net.createServer();
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const client = tls.connect((server.address() as net.AddressInfo).port, '127.0.0.1');
    client.on('error', () => {});
    const [socket] = (await once(server, 'connection')) as [net.Socket];
    const [hello] = (await once(socket, 'data')) as [Buffer];
    socket.destroy();
    server.close();
    return hello;
  }

  /** Both ends of a new connection. */
  async function connect(): Promise<{ readonly client: net.Socket; readonly socket: net.Socket }> {
    const server = net.createServer({ allowHalfOpen: true });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const client = net.connect((server.address() as net.AddressInfo).port, '127.0.0.1');
    client.on('error', () => {});
    closing = () => {
      client.destroy();
      server.close();
    };
    const [socket] = (await once(server, 'connection')) as [net.Socket];
    return { client, socket };
  }

  it('end when the client leaves in the middle', async () => {
    const hello = await clientHello();
    const { client, socket } = await connect();
    client.end(hello);
    const [first] = (await once(socket, 'data')) as [Buffer];
    const closed = once(socket, 'close');
    const outcome = await new Promise((resolve) => {
      shakeHands(socket, first, { context, asksForCertificate: false }, resolve);
    });
    assert.match(String(outcome), /the client closed the connection/);
    await closed;
  });

  it('begin when all of the first message is there, in however many pieces', async () => {
    const hello = await clientHello();
    // The same message in two records.
    const body = hello.subarray(5);
    const records = [body.subarray(0, 2), body.subarray(2)].flatMap((piece) => {
      const header = Buffer.from([0x16, 3, 1, 0, 0]);
      header.writeUInt16BE(piece.length, 3);
      return [header, piece];
    });
    for (const bytes of [hello, Buffer.concat(records)]) {
      const { client, socket } = await connect();
      let isBegun = false;
      const options = {
        get context() {
          isBegun = true;
          return context;
        },
        asksForCertificate: false,
      };
      client.write(bytes.subarray(0, 1));
      const [first] = (await once(socket, 'data')) as [Buffer];
      shakeHands(socket, first, options, () => {});
      for (const at of [4, 6, 8, 20, bytes.length - 1]) {
        const arrived = once(socket, 'data');
        client.write(bytes.subarray(socket.bytesRead, at));
        await arrived;
        await new Promise(setImmediate);
        await new Promise(setImmediate);
        assert.equal(isBegun, false, `${at} of ${bytes.length} bytes`);
      }
      client.write(bytes.subarray(-1));
      await eventually('it begins', () => isBegun);
      closing();
    }
  });
});
