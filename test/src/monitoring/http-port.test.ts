import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { textAnswer } from '../../../src/monitoring/http-answer.js';
import { HttpPort, httpLimits } from '../../../src/monitoring/http-port.js';

const request = 'GET /a HTTP/1.1\r\nHost: localhost\r\n\r\n';
const never = 3_600_000;

describe('HttpPort', () => {
  let port: HttpPort;
  let asked: string[];
  let sockets: net.Socket[];
  /** Requests for `/held` are answered when the test calls these. */
  let held: (() => void)[];

  async function open(limits: Partial<typeof httpLimits> = {}): Promise<void> {
    asked = [];
    sockets = [];
    held = [];
    port = await HttpPort.listen({
      addresses: [{ host: '127.0.0.1', isOptional: false }],
      port: 0,
      tls: () => undefined,
      answer: async ({ url }) => {
        asked.push(url!);
        if (url === '/held') await new Promise<void>((resolve) => held.push(resolve));
        return textAnswer(200, url === '/large' ? 'x'.repeat(32 * 1024 * 1024) : 'word');
      },
      onWarning: (text) => assert.fail(text),
      limits: { ...httpLimits, requestMs: never, idleMs: never, ...limits },
    });
  }

  afterEach(() => {
    port.close();
    for (const socket of sockets) socket.destroy();
  });

  /** `received` resolves when the port has closed the connection. */
  async function connect(sent: string | Buffer = '') {
    const socket = net.connect(Number(port.addresses[0]!.split(':')[1]), '127.0.0.1');
    sockets.push(socket);
    let text = '';
    socket.on('data', (chunk) => {
      text += chunk;
    });
    socket.on('error', () => socket.destroy());
    const received = new Promise<string>((resolve) => socket.on('close', () => resolve(text)));
    await once(socket, 'connect');
    socket.write(sent);
    return { socket, received };
  }

  it('answers several requests on a connection, and closes it when it is idle', async () => {
    await open({ idleMs: 50 });
    const { received } = await connect(`${request}HEAD /b HTTP/1.1\r\n\r\n`);
    const [first, second] = (await received).split(/(?=HTTP\/1\.1 )/);
    assert.match(first!, /^HTTP\/1.1 200 OK\r\n.*frame-ancestors 'none'.*\r\n\r\nword\n$/s);
    assert.match(second!, /content-length: 5\r\n.*\r\n\r\n$/s);
    assert.doesNotMatch(first!, /access-control/i);
  });

  it('closes connections whose request never ends', async () => {
    await open({ requestMs: 50 });
    for (const sent of ['', 'GET /a HTTP/1.1\r\nHost: loc']) {
      assert.equal(await (await connect(sent)).received, '');
    }
    assert.deepEqual(asked, []);
  });

  it('waits for no body', async () => {
    await open();
    for (const header of ['Content-Length: 999999999', 'Transfer-Encoding: chunked']) {
      const { received } = await connect(`POST /a HTTP/1.1\r\n${header}\r\n\r\n`);
      assert.match(await received, /connection: close/);
    }
  });

  it('gives up an answer that is not read [slow]', async () => {
    await open({ requestMs: 1000 });
    const { socket, received } = await connect('GET /large HTTP/1.1\r\n\r\n');
    socket.pause();
    // A connection that began later has the same time.
    while (asked.length === 0) await new Promise(setImmediate);
    await (await connect()).received;
    socket.resume();
    assert((await received).length < 32 * 1024 * 1024);
  });

  it('lets a newcomer in when all connections hang, and ends the oldest', async () => {
    await open({ connectionsMax: 3 });
    const hanging = [await connect('GET'), await connect('GET'), await connect('GET')];
    const { socket } = await connect(request);
    assert.match(String(await once(socket, 'data')), /^HTTP\/1.1 200/);
    assert.equal(await hanging[0]!.received, '');
    hanging[1]!.socket.write(request.slice(3));
    assert.match(String(await once(hanging[1]!.socket, 'data')), /^HTTP\/1.1 200/);
  });

  it('ends a connection that was answered late before one that asked after it', async () => {
    await open({ connectionsMax: 2 });
    const ask = async () => {
      const before = held.length;
      const visitor = await connect('GET /held HTTP/1.1\r\n\r\n');
      while (held.length === before) await new Promise(setImmediate);
      return visitor;
    };
    const [answered, waiting] = [await ask(), await ask()];
    held[0]!();
    await once(answered.socket, 'data');
    await ask();
    const closed = [answered, waiting].map((visitor) => visitor.received.then(() => visitor));
    assert((await Promise.race(closed)) === answered, 'the waiting request was cut off');
    held[1]!();
    assert.match(String(await once(waiting.socket, 'data')), /^HTTP\/1.1 200/);
  });

  it('takes few requests from one who does not wait for the answers', async () => {
    await open();
    await (await connect(request.repeat(1000))).received;
    assert.equal(asked.length, httpLimits.pipelinedMax);
  });

  it('takes no more of them when they expect something unknown', async () => {
    await open({ requestMs: 1000 });
    const { received } = await connect('GET /a HTTP/1.1\r\nExpect: more\r\n\r\n'.repeat(1000));
    const answers = (await received).match(/HTTP\/1\.1 /g) ?? [];
    assert(answers.length <= httpLimits.pipelinedMax, `${answers.length}`);
  });

  it('refuses what is no HTTP, huge headers, tunnels, and TLS without a certificate', async () => {
    await open();
    const answerTo = async (sent: string | Buffer) => (await connect(sent)).received;
    assert.match(await answerTo('*1\r\n$4\r\nPING\r\n'), /^HTTP\/1.1 400/);
    assert.match(await answerTo(`GET /a HTTP/1.1\r\nA: ${'a'.repeat(20_000)}`), /^HTTP\/1.1 431/);
    assert.match(await answerTo(Buffer.from([0x16, 3, 1, 0, 9])), /^HTTP\/1.1 400/);
    assert.equal(await answerTo('CONNECT localhost:1 HTTP/1.1\r\n\r\n'), '');
    assert.deepEqual(asked, []);
  });
});
