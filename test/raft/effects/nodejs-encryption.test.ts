// Encrypted connections on real sockets, on loopback.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import net from 'node:net';
import tls from 'node:tls';
import type { Connection, Listener, Network } from '../../../raft/effects/effects.js';
import {
  EncryptedNetwork,
  type EncryptedNetworkOptions,
} from '../../../raft/effects/nodejs-encryption.js';
import { nodeNetwork } from '../../../raft/effects/nodejs-network.js';

const host = '127.0.0.1';

/** One side of a connection, and what it has heard. */
class Side {
  readonly connection: Connection;
  heard = Buffer.alloc(0);
  closed: string | undefined;

  constructor(connection: Connection) {
    this.connection = connection;
    connection.onData((chunk) => {
      this.heard = Buffer.concat([this.heard, chunk]);
    });
    connection.onClose((reason) => {
      this.closed = reason;
    });
  }

  say(...texts: readonly (string | Buffer)[]): void {
    this.connection.write(
      texts.map((text) => Buffer.from(text)),
      () => {},
    );
  }
}

async function until(isTrue: () => boolean): Promise<void> {
  while (!isTrue()) await new Promise((resolve) => setTimeout(resolve, 2));
}

describe('EncryptedNetwork', () => {
  const listeners: Listener[] = [];
  const sides: Side[] = [];
  const servers: net.Server[] = [];

  afterEach(() => {
    for (const { connection } of sides.splice(0)) connection.destroy();
    for (const listener of [...listeners.splice(0), ...servers.splice(0)]) listener.close();
  });

  /** The connections that `network` accepts at the port. */
  function listen(network: Network): Promise<{ readonly port: number; readonly accepted: Side[] }> {
    const accepted: Side[] = [];
    return new Promise((resolve, reject) => {
      network.listen(
        { host, port: 0 },
        (connection) => {
          const side = new Side(connection);
          accepted.push(side);
          sides.push(side);
        },
        (error, listener) => {
          if (error !== undefined) return reject(error);
          listeners.push(listener!);
          resolve({ port: listener!.port, accepted });
        },
      );
    });
  }

  function dial(network: Network, port: number): Promise<Side> {
    return new Promise((resolve, reject) => {
      network.connect({ host, port }, (error, connection) => {
        if (error !== undefined) return reject(error);
        const side = new Side(connection!);
        sides.push(side);
        resolve(side);
      });
    });
  }

  for (const [name, networkOf] of [
    ['encrypted', () => new EncryptedNetwork({ secrets: ['secret'] })],
    ['plain', () => nodeNetwork],
  ] as const) {
    it(`reads ${name} bytes into the same memory when it may, in order and to the end`, async () => {
      const { port, accepted } = await listen(networkOf());
      const dialler = await dial(networkOf(), port);
      await until(() => accepted.length === 1);
      const [acceptor] = accepted as [Side];
      const memories: ArrayBufferLike[] = [];
      acceptor.connection.onData(({ buffer }) => {
        // As the bus does it: while more of the same read waits.
        if (memories.push(buffer) === 1) acceptor.connection.reuseChunks!();
      });
      const bytes = randomBytes(1024 * 1024);
      dialler.say(bytes);
      await until(() => acceptor.heard.length >= bytes.length);
      assert(acceptor.heard.equals(bytes));
      assert.equal(new Set(memories.slice(-8)).size, 1);
      dialler.connection.destroy();
      await until(() => acceptor.closed !== undefined);
    });
  }

  /** A network between the dialler and a port, and all bytes that pass it. */
  function wiretap(port: number): Promise<{ readonly port: number; readonly passed: Buffer[] }> {
    const passed: Buffer[] = [];
    const tap = net.createServer((near) => {
      const far = net.connect({ host, port });
      for (const [from, to] of [[near, far] as const, [far, near] as const]) {
        from.on('data', (chunk: Buffer) => {
          passed.push(chunk);
          to.write(chunk);
        });
        from.on('error', () => {});
        from.on('close', () => to.destroy());
      }
    });
    servers.push(tap);
    return new Promise((resolve) => {
      tap.listen(0, host, () => resolve({ port: (tap.address() as net.AddressInfo).port, passed }));
    });
  }

  /** Holds back what a dialler says after its first bytes, until `release` is called. */
  async function gate(
    port: number,
  ): Promise<{ readonly port: number; readonly release: () => void }> {
    const far = net.connect({ host, port });
    const held: Buffer[] = [];
    let isOpen = false;
    const server = net.createServer((near) => {
      near.once('data', (first) => {
        far.write(first);
        near.on('data', (chunk: Buffer) => void (isOpen ? far.write(chunk) : held.push(chunk)));
      });
      far.pipe(near);
      near.on('error', () => {});
      near.on('close', () => far.destroy());
    });
    far.on('error', () => {});
    servers.push(server);
    await new Promise<void>((resolve) => server.listen(0, host, resolve));
    return {
      port: (server.address() as net.AddressInfo).port,
      release() {
        isOpen = true;
        for (const chunk of held.splice(0)) far.write(chunk);
      },
    };
  }

  function encrypted(
    secrets: readonly string[] = ['secret'],
    more: Partial<EncryptedNetworkOptions> = {},
  ): EncryptedNetwork {
    return new EncryptedNetwork({ secrets, ...more });
  }

  it('carries bytes both ways, and nobody in between can read them', async () => {
    const { port, accepted } = await listen(encrypted());
    const tap = await wiretap(port);
    const dialler = await dial(encrypted(), tap.port);
    const large = Buffer.alloc(3_000_000, 'a long secret value ');
    dialler.say('first', large, 'last');
    await until(() => accepted[0]?.heard.length === large.length + 9);
    assert(
      accepted[0]!.heard.equals(Buffer.concat([Buffer.from('first'), large, Buffer.from('last')])),
    );
    accepted[0]!.say('an answer');
    await until(() => dialler.heard.length > 0);
    assert.equal(dialler.heard.toString(), 'an answer');
    const passed = Buffer.concat(tap.passed);
    assert(passed.length > large.length);
    for (const text of ['long secret', 'first', 'an answer']) assert(!passed.includes(text), text);
  });

  it('ends a connection whose bytes were changed on the way', async () => {
    const { port, accepted } = await listen(encrypted());
    const far = net.connect({ host, port });
    let isWrong = false;
    const between = net.createServer((near) => {
      near.on('data', (chunk: Buffer) => {
        if (isWrong) chunk[chunk.length - 1]! ^= 1;
        far.write(chunk);
      });
      far.pipe(near);
    });
    servers.push(between);
    await new Promise<void>((resolve) => between.listen(0, host, resolve));
    const dialler = await dial(encrypted(), (between.address() as net.AddressInfo).port);
    dialler.say('right');
    await until(() => accepted[0]?.heard.toString() === 'right');
    isWrong = true;
    dialler.say('wrong');
    await until(() => accepted[0]!.closed !== undefined && dialler.closed !== undefined);
    assert.match(accepted[0]!.closed!, /bad record mac/);
    assert.equal(accepted[0]!.heard.toString(), 'right');
  });

  it('gives both ends of a connection a key that no other connection has', async () => {
    const { port, accepted } = await listen(encrypted());
    const diallers = [await dial(encrypted(), port), await dial(encrypted(), port)];
    await until(() => accepted.length === 2);
    const keys = [...diallers, ...accepted].map(({ connection }) =>
      connection.key!.toString('hex'),
    );
    assert.equal(new Set(keys).size, 2);
    assert.deepEqual(keys.slice(0, 2).sort(), keys.slice(2).sort());
  });

  it('refuses another secret, and both sides say so', async () => {
    const refusals: string[] = [];
    const onRefused = (_from: string, reason: string): void => void refusals.push(reason);
    for (const acceptsPlain of [false, true]) {
      const { port, accepted } = await listen(encrypted(['secret'], { acceptsPlain, onRefused }));
      const stranger = encrypted(['another'], { acceptsPlain });
      await assert.rejects(dial(stranger, port), { message: 'its bus secret is not ours' });
      assert.equal(accepted.length, 0);
    }
    assert.deepEqual(refusals, Array(2).fill('its bus secret is wrong'));
  });

  it('does not trust a certificate instead of the secret', async () => {
    const { port, accepted } = await listen(encrypted());
    const withoutKey = tls.connect({ host, port, rejectUnauthorized: false });
    await new Promise((resolve) => withoutKey.once('error', resolve));
    assert.equal(accepted.length, 0);
  });

  it('takes an empty secret like any other', async () => {
    const { port, accepted } = await listen(encrypted(['']));
    const dialler = await dial(encrypted(['']), port);
    dialler.say('hello');
    await until(() => accepted[0]?.heard.toString() === 'hello');
    await assert.rejects(dial(encrypted(), port), /secret is not ours/);
  });

  it('closes a connection that says nothing, and one that stops half way [slow]', async () => {
    const { port, accepted } = await listen(encrypted());
    const halves = [Buffer.alloc(0), Buffer.from([0x16, 3, 1, 2, 0, 1])];
    const closed = halves.map((half) => {
      const socket = net.connect({ host, port });
      socket.write(half);
      socket.on('error', () => {});
      return new Promise((resolve) => socket.once('close', resolve));
    });
    const later = await dial(encrypted(), port);
    await Promise.all(closed);
    later.say('still there');
    await until(() => accepted[0]?.heard.toString() === 'still there');
    assert.equal(accepted.length, 1);
  });

  it('has room for a peer, however many connections say nothing', async () => {
    const { port, accepted } = await listen(encrypted());
    const silent = Array.from({ length: 100 }, () => net.connect({ host, port }));
    for (const socket of silent) socket.on('error', () => {});
    await Promise.all(silent.map((socket) => once(socket, 'connect')));
    const dialler = await dial(encrypted(), port).finally(() => {
      for (const socket of silent) socket.destroy();
    });
    dialler.say('hello');
    await until(() => accepted[0]?.heard.toString() === 'hello');
  });

  it('accepts nobody whose handshake ends after the port was closed', async () => {
    const { port, accepted } = await listen(encrypted());
    const between = await gate(port);
    const dialler = await dial(encrypted(), between.port);
    listeners.pop()!.close();
    between.release();
    await until(() => dialler.closed !== undefined);
    assert.equal(accepted.length, 0);
  });

  it('gives up a peer that does not answer [slow]', async () => {
    const silent = net.createServer(() => {});
    servers.push(silent);
    await new Promise<void>((resolve) => silent.listen(0, host, resolve));
    const { port } = silent.address() as net.AddressInfo;
    await assert.rejects(dial(encrypted(), port), { message: 'it does not answer' });
  });

  describe('beside programs that do not encrypt', () => {
    const both = (): EncryptedNetwork => encrypted(['secret'], { acceptsPlain: true });

    /** Closes at bytes that are not its own, as earlier releases do. */
    function listenAsBefore(): Promise<{ readonly port: number; readonly refused: number[] }> {
      const refused: number[] = [];
      const server = net.createServer((socket) => {
        socket.on('error', () => {});
        socket.on('data', (chunk) => {
          if (chunk[0] === 'H'.charCodeAt(0)) return void socket.write('Hello');
          refused.push(chunk.length);
          socket.destroy();
        });
      });
      servers.push(server);
      return new Promise((resolve) => {
        server.listen(0, host, () =>
          resolve({ port: (server.address() as net.AddressInfo).port, refused }),
        );
      });
    }

    it('hears them, and encrypts with the others all the same', async () => {
      const { port, accepted } = await listen(both());
      const plain = await dial(nodeNetwork, port);
      plain.say('Hello');
      await until(() => accepted[0]?.heard.toString() === 'Hello');
      accepted[0]!.say('yes?');
      await until(() => plain.heard.toString() === 'yes?');
      const newer = await dial(both(), port);
      assert(newer.connection.key !== undefined && plain.connection.key === undefined);
    });

    it('dials them without encryption, and bothers them only once', async () => {
      const { port, refused } = await listenAsBefore();
      const network = both();
      for (let count = 0; count < 3; count += 1) {
        const dialler = await dial(network, port);
        dialler.say('Hello');
        await until(() => dialler.heard.toString() === 'Hello');
      }
      // They only decide when they have the 128 bytes of a greeting.
      assert(refused.length === 1 && refused[0]! >= 128, String(refused));
    });

    it('encrypts when they have come back as a newer release', async () => {
      const older = await listen(nodeNetwork);
      const network = both();
      // Any bytes will do for this one: it hangs up.
      void until(() => older.accepted.length > 0).then(() =>
        older.accepted[0]!.connection.destroy(),
      );
      const plain = await dial(network, older.port);
      await until(() => older.accepted.length === 2);
      for (const listener of listeners.splice(0)) listener.close();
      older.accepted[1]!.connection.destroy();
      await until(() => plain.closed !== undefined);
      const newer = both();
      await new Promise<void>((resolve, reject) => {
        newer.listen(
          { host, port: older.port },
          (connection) => sides.push(new Side(connection)),
          (error, listener) => {
            if (error !== undefined) return reject(error);
            listeners.push(listener!);
            resolve();
          },
        );
      });
      assert((await dial(network, older.port)).connection.key !== undefined);
    });

    it('tries again to encrypt with a peer that hung up for another reason', async () => {
      const { port } = await listen(encrypted());
      let count = 0;
      const between = net.createServer((near) => {
        count += 1;
        near.on('error', () => {});
        if (count === 1) return void near.once('data', () => near.resetAndDestroy());
        const far = net.connect({ host, port });
        far.on('error', () => {});
        near.pipe(far).pipe(near);
      });
      servers.push(between);
      await new Promise<void>((resolve) => between.listen(0, host, resolve));
      const network = both();
      const tapped = (between.address() as net.AddressInfo).port;
      let dialler = await dial(network, tapped);
      assert.equal(dialler.connection.key, undefined);
      // The peer refuses to speak without encryption.
      while (dialler.connection.key === undefined) {
        dialler.connection.destroy();
        dialler = await dial(network, tapped);
      }
    });

    it('closes their connections when it is to refuse them, and marks later ones', async () => {
      const network = both();
      const { port, accepted } = await listen(network);
      const [plain, newer] = [await dial(nodeNetwork, port), await dial(both(), port)];
      plain.say('Hello');
      await until(() => accepted.length === 2);
      assert.equal(network.isEncrypted, false);
      network.refusePlain();
      assert.equal(network.isEncrypted, true);
      await until(() => plain.closed !== undefined);
      newer.say('goes on');
      await until(() => accepted.some(({ heard }) => heard.toString() === 'goes on'));
      const { port: olderPort } = await listenAsBefore();
      await assert.rejects(dial(network, olderPort), /during the TLS handshake/);
    });
  });

  describe('with a new secret', () => {
    it('accepts both for a while, and then ends the connections of the old one', async () => {
      const [one, other] = [encrypted(['old']), encrypted(['old'])];
      const { port, accepted } = await listen(one);
      const first = await dial(other, port);
      one.changeSecrets(['old', 'new']);
      other.changeSecrets(['new', 'old']);
      const second = await dial(other, port);
      await until(() => accepted.length === 2);
      one.changeSecrets(['new']);
      await until(() => first.closed !== undefined);
      second.say('goes on');
      await until(() => accepted[1]!.heard.toString() === 'goes on');
      await assert.rejects(dial(encrypted(['old']), port), /secret is not ours/);
    });

    it('ends a connection that was beginning with the old one', async () => {
      const network = encrypted(['old']);
      const { port, accepted } = await listen(network);
      const between = await gate(port);
      const dialler = await dial(encrypted(['old']), between.port);
      network.changeSecrets(['new']);
      between.release();
      await until(() => dialler.closed !== undefined);
      assert.equal(accepted.length, 0);
    });
  });
});
