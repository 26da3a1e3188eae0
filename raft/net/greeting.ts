// The beginning of a connection: runs the handshake of `handshake.ts` on it, and then hands it over
// to its user.

import type { ReplicaId } from '../core/index.js';
import type { Chance, Connection, Timers } from '../effects/effects.js';
import type { ReplicaIdentity } from '../identity.js';
import {
  decodeHello,
  encodeHello,
  helloBytes,
  isSameProof,
  nonceBytes,
  type Purpose,
  proof,
  proofBytes,
} from './handshake.js';

export const handshakeTimeoutMs = 5_000;
/** A hello, and what a dialler may send right after its proof. */
const greetingBytesMax = 256 * 1024;

/**
 * A connection from which exactly as many bytes can be read as were asked for (`read`), until a
 * callback takes everything that comes (`onData`), beginning with what was not read yet. Of several
 * callbacks the latest counts.
 */
export class GreetingConnection implements Connection {
  readonly key: Buffer | undefined;
  readonly #connection: Connection;
  #bytes: Buffer = Buffer.alloc(0);
  #wanted = 0;
  #onRead: ((bytes: Buffer) => void) | undefined;
  #onData: ((chunk: Buffer) => void) | undefined;
  #onClose: (reason: string) => void = ignore;
  #problem: string | undefined;

  constructor(connection: Connection) {
    this.key = connection.key;
    this.#connection = connection;
    connection.onData((chunk) => {
      if (this.#onData !== undefined) return this.#onData(chunk);
      if (this.#bytes.length + chunk.length > greetingBytesMax) {
        return this.fail('it sent unexpected data during the handshake');
      }
      this.#bytes = Buffer.concat([this.#bytes, chunk]);
      this.#deliver();
    });
    connection.onClose((reason) => this.#onClose(this.#problem ?? reason));
  }

  read(byteLength: number, callback: (bytes: Buffer) => void): void {
    this.#wanted = byteLength;
    this.#onRead = callback;
    this.#deliver();
  }

  write(buffers: readonly Buffer[], sent: () => void): void {
    this.#connection.write(buffers, sent);
  }

  onData(callback: (chunk: Buffer) => void): void {
    this.#onData = callback;
    const early = this.#bytes;
    this.#bytes = Buffer.alloc(0);
    if (early.length > 0) callback(early);
  }

  reuseChunks(): void {
    this.#connection.reuseChunks?.();
  }

  onClose(callback: (reason: string) => void): void {
    this.#onClose = callback;
  }

  destroy(): void {
    this.#connection.destroy();
  }

  /** Closes the connection for a reason on this side. */
  fail(reason: string): void {
    this.#problem ??= reason;
    this.#connection.destroy();
  }

  #deliver(): void {
    const callback = this.#onRead;
    if (callback === undefined || this.#bytes.length < this.#wanted) return;
    const taken = this.#bytes.subarray(0, this.#wanted);
    this.#bytes = this.#bytes.subarray(this.#wanted);
    this.#onRead = undefined;
    callback(taken);
  }
}

export interface Greeting {
  readonly identity: ReplicaIdentity;
  readonly to: ReplicaId;
  readonly purpose: Purpose;
  readonly secret: Buffer;
  readonly chance: Pick<Chance, 'bytes'>;
  readonly timers: Timers;
  /** As in `Hello`; left out: 0. */
  readonly ownerVersion?: number;
  /** As in `Hello`; left out: 0. */
  readonly topic?: number;
}

/**
 * The dialler's side of the handshake. Calls back once: without a reason when both sides have
 * proved themselves, or else with what went wrong, after which the connection is closed. The
 * acceptor's owner version comes along, and the key for busy notices.
 */
export function greetAcceptor(
  connection: GreetingConnection,
  greeting: Greeting,
  done: (problem: string | undefined, ownerVersion: number, busyKey?: Buffer) => void,
): void {
  const { identity, to, purpose, chance, timers } = greeting;
  const { ownerVersion = 0, topic = 0 } = greeting;
  const secret = connection.key ?? greeting.secret;
  const cancelTimeout = timers.after(handshakeTimeoutMs, () =>
    connection.fail('it does not answer'),
  );
  connection.onClose((reason) => {
    cancelTimeout();
    done(reason, 0);
  });
  const nonce = chance.bytes(nonceBytes);
  const own = encodeHello({ identity, to, purpose, nonce, ownerVersion, topic });
  connection.write([own], ignore);
  connection.read(helloBytes + proofBytes, (answer) => {
    const acceptorHello = answer.subarray(0, helloBytes);
    const hello = decodeHello(acceptorHello, identity);
    if (typeof hello === 'string') return connection.fail(hello);
    if (hello.identity.replicaId !== to) {
      return connection.fail(`replica ${hello.identity.replicaId} answers there`);
    }
    if (hello.topic !== topic) {
      return connection.fail('its release is older, and does not support this connection type');
    }
    const given = answer.subarray(helloBytes);
    if (!isSameProof(given, proof(secret, 'accept', own, acceptorHello))) {
      return connection.fail('its bus secret is not ours');
    }
    cancelTimeout();
    connection.onClose(ignore);
    connection.write([proof(secret, 'dial', own, acceptorHello)], ignore);
    done(undefined, hello.ownerVersion, proof(secret, 'busy', own, acceptorHello));
  });
}

export function ignore(): void {}
