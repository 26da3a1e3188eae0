// Connections that are encrypted, between processes that know the same secret. There are no
// certificates: TLS 1.3 takes a key that both sides make from the secret (PSK), and a fresh one for
// each connection (ECDHE), so that a secret which becomes known later does not open what was
// recorded.
//
//   dialler ── 0x16 …: the key's name, proof that it has the key ──▶ acceptor
//           ◀──────────────────── data, encrypted ─────────────────▶
//
// Programs of earlier releases know nothing of this, and their first byte is another one. Until
// `refusePlain` is called they are heard, and a peer that hangs up at the first encrypted bytes is
// dialled again without encryption.
//
// `Connection.key` comes from the secret and from the keys of the connection. Who proves that he
// has it (`net/handshake.ts`) knows the secret, and is at the other end of this very connection.
//
// That handshake needs ids which a newcomer does not have. So a dialler may name another protocol
// (ALPN), and gets an introduction instead of a connection.

import { createHmac } from 'node:crypto';
import type { Socket } from 'node:net';
import tls from 'node:tls';
import { WarningLimit } from '../warning-limit.js';
import type { Connection, Network } from './effects.js';
import { connectSocket, listenForSockets, NodeConnection } from './nodejs-network.js';

export interface EncryptedNetworkOptions {
  /**
   * Dialled connections take the first secret, and accepted ones may have any. With two of them, a
   * secret can be replaced while all processes run.
   */
  readonly secrets: readonly string[];
  /** Whether peers without encryption are heard and dialled, too. By default they are not. */
  readonly acceptsPlain?: boolean;
  /** A connection was refused. `reason` is the end of a sentence. Not called for all of many. */
  readonly onRefused?: (from: string, reason: string) => void;
}

/** What came of `askIntroduction`. */
export type Introduced =
  /** `nonce` is what the peer's `introduceWith` was called with. */
  | { readonly kind: 'introduced'; readonly text: string; readonly nonce: string }
  /** The peer knows the secret, and gives no introduction. */
  | { readonly kind: 'silent' }
  | { readonly kind: 'otherSecret' }
  /** Nobody is there, or nobody who encrypts. */
  | { readonly kind: 'unreachable' };

const introductionProtocol = 'holt-introduction';
const introductionLengthMax = 64 * 1024;

/** The first byte of a TLS handshake. That of `net/handshake.ts` is an H. */
const tlsHandshake = 0x16;
/** From the connection to the end of its TLS handshake. */
const handshakeMsMax = 5_000;
/**
 * Connections to a port that may be in the handshake at a time. Another one takes the place of the
 * oldest, so that strangers who say nothing keep no peer away.
 */
const handshakesMax = 64;
/**
 * So often a peer is dialled without encryption, before that is tried again: it may have hung up
 * for another reason.
 */
const plainDialsMax = 50;

const contextOptions = {
  minVersion: 'TLSv1.3',
  // With a pre-shared key, the handshake of Node.js's default, TLS_AES_256_GCM_SHA384, fails.
  ciphers: 'TLS_AES_128_GCM_SHA256',
  // The default is secp384r1, which takes many times as long.
  ecdhCurve: 'X25519',
  // No authority: a certificate never proves a server.
  ca: [],
} satisfies tls.SecureContextOptions & { readonly ecdhCurve: string };

/** A key made from a secret. Its name tells the other side which one it is, and not the secret. */
interface Key {
  readonly name: string;
  readonly bytes: Buffer;
  /** It is made from the empty secret, and proves nothing. */
  readonly isPublic: boolean;
}

export class EncryptedNetwork implements Network {
  readonly #onRefused: NonNullable<EncryptedNetworkOptions['onRefused']>;
  #keys: readonly Key[];
  #acceptsPlain: boolean;
  /** Peers that hung up when they were to encrypt, as `host:port`, and the plain dials left. */
  readonly #plainPeers = new Map<string, number>();
  /** The key of each open connection; undefined for those without encryption. */
  readonly #open = new Map<NodeConnection, Key | undefined>();
  readonly #context = tls.createSecureContext(contextOptions);
  readonly #refusals = new WarningLimit(() => performance.now());
  #introduce: ((nonce: string) => string) | undefined;

  constructor({ secrets, acceptsPlain = false, onRefused }: EncryptedNetworkOptions) {
    this.#keys = secrets.map(keyOf);
    this.#acceptsPlain = acceptsPlain;
    this.#onRefused = onRefused ?? (() => {});
  }

  get isEncrypted(): boolean {
    return !this.#acceptsPlain;
  }

  /** From now on every connection is encrypted. Those that are not are closed. */
  refusePlain(): void {
    this.#acceptsPlain = false;
    this.#closeOpen((key) => key === undefined, 'from now on connections are encrypted');
  }

  /** Closes the connections whose secret is not among the new ones. */
  changeSecrets(secrets: readonly string[]): void {
    this.#keys = secrets.map(keyOf);
    this.#closeOpen(
      (key) => key !== undefined && !this.#isKnown(key),
      'its secret has been replaced',
    );
  }

  /**
   * From now on every port tells the text to those who ask for it and know a secret. `nonce` has 64
   * hexadecimal digits, and is the same at both ends of the connection.
   */
  introduceWith(introduce: (nonce: string) => string): void {
    this.#introduce = introduce;
  }

  #isKnown(key: Key): boolean {
    return this.#keys.some(({ name }) => name === key.name);
  }

  #closeOpen(isUnwanted: (key: Key | undefined) => boolean, reason: string): void {
    for (const [connection, key] of [...this.#open]) {
      if (isUnwanted(key)) connection.destroy(reason);
    }
  }

  // ---------------------------------------------------------------------------- accepting

  listen(...[address, onConnection, done]: Parameters<Network['listen']>): void {
    /** Those in the handshake, by peer. */
    const waiting = new Map<string, { readonly socket: Socket; readonly endWait: () => void }>();
    const keys = new WeakMap<Socket, Key>();
    // It does not listen: it encrypts sockets that were accepted here.
    const encrypting = tls.createServer({
      ...contextOptions,
      ALPNProtocols: [introductionProtocol],
      pskCallback: (secured, asked) => {
        const key = this.#keys.find(({ name }) => name === asked);
        if (key !== undefined) keys.set(secured, key);
        else {
          this.#refusals.passText('its bus secret is wrong', (reason) =>
            this.#onRefused(peerOf(secured), reason),
          );
        }
        return key?.bytes ?? null;
      },
    });
    // The socket is closed by then, and its peer has been told.
    encrypting.on('tlsClientError', () => {});
    encrypting.on('secureConnection', (secured) => {
      waiting.get(peerOf(secured))?.endWait();
      const key = keys.get(secured);
      // It has continued an earlier connection, which the dialler below never does, or its secret
      // was replaced meanwhile.
      if (key === undefined || !this.#isKnown(key)) secured.destroy();
      else if (secured.alpnProtocol === introductionProtocol) this.#answerNewcomer(secured, key);
      else onConnection(this.#opened(secured, key));
    });

    const onSocket = (socket: Socket): void => {
      // A reset; 'close' follows.
      socket.on('error', () => {});
      if (waiting.size >= handshakesMax) {
        const [oldest] = waiting.values();
        oldest!.endWait();
        oldest!.socket.destroy();
      }
      const peer = peerOf(socket);
      const timer = setTimeout(() => socket.destroy(), handshakeMsMax);
      const endWait = (): void => {
        clearTimeout(timer);
        waiting.delete(peer);
      };
      waiting.set(peer, { socket, endWait });
      socket.once('close', endWait);
      socket.once('data', (first) => {
        socket.pause();
        socket.unshift(first);
        if (first[0] === tlsHandshake) return void encrypting.emit('connection', socket);
        endWait();
        onConnection(this.#opened(socket));
        socket.resume();
      });
    };
    listenForSockets(address, onSocket, (error, listener) => {
      if (listener === undefined) return done(error, undefined);
      const close = (): void => {
        listener.close();
        for (const { socket } of waiting.values()) socket.destroy();
      };
      done(undefined, { port: listener.port, close });
    });
  }

  #answerNewcomer(secured: tls.TLSSocket, key: Key): void {
    secured.on('error', () => secured.destroy());
    const text = key.isPublic ? undefined : this.#introduce?.(nonceOf(secured));
    secured.end(text ?? '');
    secured.destroySoon();
  }

  // ---------------------------------------------------------------------------- dialling

  /** Never goes on without encryption. Calls back once. */
  askIntroduction(
    address: Parameters<Network['connect']>[0],
    done: (introduced: Introduced) => void,
  ): void {
    connectSocket(address, (error, socket) => {
      if (error !== undefined) return done({ kind: 'unreachable' });
      this.#encrypt(socket!, this.#keys[0]!, [introductionProtocol], (secured) => {
        if (!(secured instanceof Error)) return receiveIntroduction(secured, done);
        done({ kind: secured.message === otherSecret ? 'otherSecret' : 'unreachable' });
      });
    });
  }

  connect(...[address, done]: Parameters<Network['connect']>): void {
    const peer = `${address.host}:${address.port}`;
    const plainDials = this.#plainPeers.get(peer) ?? 0;
    if (this.#acceptsPlain && plainDials > 0) {
      this.#plainPeers.set(peer, plainDials - 1);
      return this.#connectPlain(address, done);
    }
    connectSocket(address, (error, socket) => {
      if (error !== undefined) return done(error, undefined);
      const key = this.#keys[0]!;
      this.#encrypt(socket!, key, undefined, (secured) => {
        if (!(secured instanceof Error)) return done(undefined, this.#opened(secured, key));
        if (secured.message !== hungUp || !this.#acceptsPlain) return done(secured, undefined);
        this.#plainPeers.set(peer, plainDialsMax);
        this.#connectPlain(address, done);
      });
    });
  }

  #encrypt(
    socket: Socket,
    key: Key,
    protocols: string[] | undefined,
    done: (outcome: tls.TLSSocket | Error) => void,
  ): void {
    // A reset; the encrypted side reports it.
    socket.on('error', () => {});
    const secured = tls.connect({
      socket,
      ALPNProtocols: protocols,
      secureContext: this.#context,
      pskCallback: () => ({ identity: key.name, psk: key.bytes }),
      // Only called for a peer that has a certificate instead of the key.
      checkServerIdentity: () => new Error('it does not know the bus secret'),
    });
    const timer = setTimeout(
      () => secured.destroy(new Error('it does not answer')),
      handshakeMsMax,
    );
    const onError = (error: NodeJS.ErrnoException): void => {
      clearTimeout(timer);
      const { code = '' } = error;
      if (hangUpCodes.includes(code)) done(new Error(hungUp));
      else done(code.includes('ALERT') ? new Error(otherSecret) : error);
    };
    secured.once('error', onError);
    secured.once('secureConnect', () => {
      clearTimeout(timer);
      secured.off('error', onError);
      done(secured);
    });
  }

  #connectPlain(...[address, done]: Parameters<Network['connect']>): void {
    const peer = `${address.host}:${address.port}`;
    connectSocket(address, (error, socket) => {
      if (error !== undefined) {
        this.#plainPeers.delete(peer);
        return done(error, undefined);
      }
      // `refusePlain` was called meanwhile.
      if (!this.#acceptsPlain) {
        socket!.destroy();
        return done(new Error(hungUp), undefined);
      }
      // The peer may come back as a newer release.
      for (const event of ['end', 'error']) {
        socket!.once(event, () => this.#plainPeers.delete(peer));
      }
      done(undefined, this.#opened(socket!));
    });
  }

  /** `key` is given for encrypted connections. */
  #opened(socket: Socket, key?: Key): Connection {
    const connection = new NodeConnection(
      socket,
      key && keyOfConnection(socket as tls.TLSSocket, key),
    );
    this.#open.set(connection, key);
    connection.onClose(() => this.#open.delete(connection));
    return connection;
  }
}

const hungUp = 'it closed the connection during the TLS handshake';
const otherSecret = 'its bus secret is not ours';
const hangUpCodes = ['ECONNRESET', 'EPIPE'];

function keyOf(secret: string): Key {
  const made = (use: string): Buffer =>
    createHmac('sha256', secret).update(`holt connections: ${use}`).digest();
  return { name: made('name').toString('hex', 0, 16), bytes: made('key'), isPublic: secret === '' };
}

function keyOfConnection(socket: tls.TLSSocket, key: Key): Buffer {
  const shared = socket.exportKeyingMaterial(32, 'EXPORTER-holt', Buffer.alloc(0));
  return createHmac('sha256', key.bytes).update(shared).digest();
}

function nonceOf(socket: tls.TLSSocket): string {
  return socket.exportKeyingMaterial(32, 'EXPORTER-holt-nonce', Buffer.alloc(0)).toString('hex');
}

function receiveIntroduction(secured: tls.TLSSocket, done: (introduced: Introduced) => void): void {
  secured.on('error', () => secured.destroy());
  // Release 0.3.0 knows no such protocol, and would wait for a hello.
  if (secured.alpnProtocol !== introductionProtocol) {
    secured.destroy();
    return done({ kind: 'silent' });
  }
  const nonce = nonceOf(secured);
  let text = '';
  const timer = setTimeout(() => secured.destroy(), handshakeMsMax);
  secured.setEncoding('utf8');
  secured.on('data', (piece) => {
    text += piece;
    if (text.length > introductionLengthMax) secured.destroy();
  });
  secured.once('close', () => {
    clearTimeout(timer);
    const isWhole = secured.readableEnded && text !== '';
    done(isWhole ? { kind: 'introduced', text, nonce } : { kind: 'silent' });
  });
}

function peerOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress}:${remotePort}`;
}
