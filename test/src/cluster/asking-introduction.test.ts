// A new server asks for an introduction, with stand-ins at the port for clients and at its bus port.

import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import net from 'node:net';
import tls from 'node:tls';
import { EncryptedNetwork, type Listener } from '../../../raft/index.js';
import { encodeReply, RequestParser } from '../../../resp/index.js';
import { busPortOffset } from '../../../src/cluster/cluster-map.js';
import {
  askIntroduction,
  type Introduction,
  introductionText,
  newBusSecret,
} from '../../../src/cluster/introduction.js';
import { freeBasePorts } from '../../interop/free-ports.js';

const host = '127.0.0.1';
const introduction: Introduction = {
  format: 2,
  clusterId: 'c'.repeat(32),
  directory: { replicaId: 'a'.repeat(40), host, port: 17_000 },
};

describe('Asking for an introduction', () => {
  const listeners: Pick<Listener, 'close'>[] = [];
  let port: number;
  /** The commands that have come to the port for clients. */
  let heard: string[];

  beforeEach(async () => {
    port = (await freeBasePorts(1, 0))[0]!;
    heard = [];
  });
  afterEach(() => {
    for (const listener of listeners.splice(0)) listener.close();
  });

  async function listen(server: net.Server, at: number): Promise<void> {
    listeners.push(server.listen(at, host));
    await once(server, 'listening');
  }

  /** As before release 0.3.0: `refusal` is the answer to everything before AUTH. */
  function clientPort(secret: string, refusal = 'NOAUTH Authentication required.'): Promise<void> {
    const server = net.createServer((socket) => {
      const parser = new RequestParser();
      let isLoggedIn = false;
      socket.on('data', (chunk: Buffer) => {
        parser.feed(chunk);
        const [name, , nonce] = parser.next()!.map(String);
        heard.push(name!);
        isLoggedIn ||= name === 'AUTH';
        if (!isLoggedIn) socket.write(`-${refusal}\r\n`);
        else socket.write(encodeReply(introductionText(introduction, secret, nonce ?? ''), 2));
      });
    });
    return listen(server, port);
  }

  function busPort(secret: string): Promise<void> {
    const network = new EncryptedNetwork({ secrets: [secret] });
    network.introduceWith((nonce) => introductionText(introduction, secret, nonce));
    return new Promise((resolve, reject) => {
      const onConnection = (): never => assert.fail('The bus got the connection');
      network.listen({ host, port: port + busPortOffset }, onConnection, (error, listener) => {
        if (error !== undefined) return reject(error);
        listeners.push(listener!);
        resolve();
      });
    });
  }

  function busPortWithoutEncryption(): Promise<void> {
    const server = net.createServer((socket) => socket.once('data', () => socket.destroy()));
    return listen(server, port + busPortOffset);
  }

  function ask(secret: string): Promise<Introduction> {
    const network = new EncryptedNetwork({ secrets: [secret], acceptsPlain: true });
    return askIntroduction({ host, port }, { password: 'pw', busSecrets: [secret], network });
  }

  it('needs the bus port only', async () => {
    await Promise.all([clientPort('secret'), busPort('secret')]);
    assert.deepEqual(await ask('secret'), introduction);
    assert.deepEqual(heard, []);
  });

  it('sends no password to a server with another secret, and does not trust it', async () => {
    await Promise.all([clientPort('another'), busPort('another')]);
    await assert.rejects(ask('secret'), {
      message: /^cannot trust the server at \S+: its bus secret differs from this server's/,
      isUnreachable: false,
    });
    assert.deepEqual(heard, ['HOLT', 'HOLT']);
  });

  it('sends no password to release 0.3.0, which encrypts and has no introduction there', async () => {
    const psk = createHmac('sha256', 'secret').update('holt connections: key').digest();
    const server = tls.createServer({ ciphers: 'TLS_AES_128_GCM_SHA256', pskCallback: () => psk });
    await Promise.all([clientPort('secret'), listen(server, port + busPortOffset)]);
    await assert.rejects(ask('secret'), /cannot ask the server at \S+: NOAUTH/);
    assert.deepEqual(heard, ['HOLT', 'HOLT']);
  });

  it('sends the password to a release without encryption that asks for it', async () => {
    await Promise.all([clientPort('secret'), busPortWithoutEncryption()]);
    assert.deepEqual(await ask('secret'), introduction);
    assert.deepEqual(heard, ['HOLT', 'HOLT', 'AUTH', 'HOLT']);
  });

  it('sends no password with the secret of a new cluster, whatever the other side seems', async () => {
    await Promise.all([clientPort('guessed'), busPortWithoutEncryption()]);
    await assert.rejects(ask(newBusSecret()), /cannot ask the server at \S+: NOAUTH/);
    assert.deepEqual(heard, ['HOLT', 'HOLT']);
  });

  it('sends no password to another program', async () => {
    await Promise.all([clientPort('', "ERR unknown command 'HOLT'"), busPortWithoutEncryption()]);
    await assert.rejects(ask('secret'), /unknown command/);
    assert.deepEqual(heard, ['HOLT', 'HOLT']);
  });

  it('needs the password where the secret is empty, which everybody knows', async () => {
    await Promise.all([clientPort(''), busPort('')]);
    const introduced = await new Promise((resolve) => {
      const network = new EncryptedNetwork({ secrets: [''] });
      network.askIntroduction({ host, port: port + busPortOffset }, resolve);
    });
    assert.deepEqual(introduced, { kind: 'silent' });
    assert.deepEqual(await ask(''), introduction);
    assert.deepEqual(heard, ['HOLT', 'HOLT', 'AUTH', 'HOLT']);
  });
});
