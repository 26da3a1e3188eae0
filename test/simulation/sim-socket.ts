// A client's connection to a simulated server: RESP bytes, in order, with a delay each way.
//
// The server's end is as much of a `net.Socket` as `Connection` needs. An end that dies or is cut
// off takes the bytes on their way along; the other end hears of a death, and of a cut nothing.

import { EventEmitter } from 'node:events';
import { type InPlaceReader, readBuffer } from '../../src/frontend/connection/read-buffer.js';
import type { SimWorld } from '../faults/sim-world.js';

export interface ClientEnd {
  onData(bytes: Buffer): void;
  /** Once. */
  onClose(): void;
}

export class SimSocket extends EventEmitter {
  readonly writableLength = 0;
  /** Gets every other chunk as from a socket without TLS. */
  reader: InPlaceReader | undefined;
  #chunkCount = 0;
  readonly #world: SimWorld;
  readonly #client: ClientEnd;
  /** Hands an event to the server's process when it is awake. */
  readonly #toServer: (callback: () => void) => void;
  readonly #delayMsMax: number;
  #isDestroyed = false;
  #isVanishing = false;
  #atServer = 0;
  #atClient = 0;

  constructor(options: {
    readonly world: SimWorld;
    readonly client: ClientEnd;
    readonly toServer: (callback: () => void) => void;
    readonly delayMsMax: number;
  }) {
    super();
    this.#world = options.world;
    this.#client = options.client;
    this.#toServer = options.toServer;
    this.#delayMsMax = options.delayMsMax;
  }

  // ---------------------------------------------------------------------------- the client's end

  send(bytes: Buffer): void {
    this.#atServer = this.#later(this.#atServer, () =>
      this.#toServer(() => {
        if (!this.#isDestroyed) this.#deliver(bytes);
      }),
    );
  }

  #deliver(bytes: Buffer): void {
    this.#chunkCount += 1;
    const isInPlace = this.#chunkCount % 2 === 0 && bytes.length <= readBuffer.length;
    if (!isInPlace || this.reader === undefined) return void this.emit('data', bytes);
    this.reader.onRead(bytes.copy(readBuffer));
    // As the next read would.
    readBuffer.fill('?', 0, bytes.length);
  }

  /** The client wants no more of it. */
  close(): void {
    this.#atServer = this.#later(this.#atServer, () => this.#toServer(() => this.destroy()));
  }

  /** The client sends nothing more, and waits for the server to close. */
  end(): void {
    this.#atServer = this.#later(this.#atServer, () =>
      this.#toServer(() => {
        if (!this.#isDestroyed) this.emit('end');
      }),
    );
  }

  /** From now on nothing gets through, and neither end is told. */
  vanish(): void {
    this.#isVanishing = true;
  }

  /** The client takes the connection for broken, and the server hears nothing. */
  forsake(): void {
    this.#isVanishing = true;
    this.#world.after(0, () => this.#client.onClose());
  }

  // ---------------------------------------------------------------------------- the server's end

  write(bytes: Buffer): boolean {
    if (this.#isDestroyed) return false;
    const copy = Buffer.from(bytes);
    this.#atClient = this.#later(this.#atClient, () => this.#client.onData(copy));
    return true;
  }

  cork(): void {}

  uncork(): void {}

  pause(): void {}

  resume(): void {}

  destroySoon(): void {
    this.destroy();
  }

  destroy(): void {
    if (this.#isDestroyed) return;
    this.#isDestroyed = true;
    this.emit('close');
    this.#atClient = this.#later(this.#atClient, () => this.#client.onClose());
  }

  /** The process is no more: it hears nothing, and its kernel closes the connection. */
  abandon(): void {
    if (this.#isDestroyed) return;
    this.#isDestroyed = true;
    this.removeAllListeners();
    this.#atClient = this.#later(this.#atClient, () => this.#client.onClose());
  }

  /** In order behind what left before; returns when it arrives. */
  #later(behindMs: number, callback: () => void): number {
    const world = this.#world;
    const at = Math.max(behindMs, world.nowMs + 0.1 + world.random() * this.#delayMsMax);
    world.at(at, () => {
      if (!this.#isVanishing) callback();
    });
    return at;
  }
}
