// A client's socket on a worker thread, which does its system calls and TLS (`protocol.ts`).

import type { Socket } from 'node:net';
import {
  type Calls,
  type Channel,
  copyOf,
  type Receiver,
  receiveSockets,
  type SocketHandle,
} from '../../threads/index.js';
import { DirectWrite } from '../connection/direct-write.js';
import {
  copyOfRead,
  type InPlaceReader,
  readBuffer,
  readInPlace,
  socketOf,
} from '../connection/read-buffer.js';
import type { PresentCertificates } from '../tls/first-bytes.js';
import {
  type ClientCertificate,
  clientCertificate,
  handshakeFailure,
  shakeHands,
} from '../tls/handshakes.js';
import { creditBytes, recordKind, type SocketCalls, type TlsStart } from './protocol.js';

type Arrival = SocketHandle | undefined;

/** Serves the sockets that the main thread passes to this one. */
export function hostSockets(calls: Calls, certificates: PresentCertificates | undefined): void {
  // A descriptor and its call travel separately, and either may come first.
  const arrived = new Map<number, Arrival>();
  const expected = new Map<number, (handle: Arrival) => void>();
  const pair = (stream: number): void => {
    if (!arrived.has(stream) || !expected.has(stream)) return;
    expected.get(stream)!(arrived.get(stream));
    arrived.delete(stream);
    expected.delete(stream);
  };
  const onArrival = (stream: number, handle?: SocketHandle): void => {
    arrived.set(stream, handle);
    pair(stream);
  };
  calls.serve<SocketCalls>({
    receiveSockets: (address) => receiveSockets(address, onArrival),
    abandon: onArrival,
    async adopt(stream, tls) {
      const hosted = new HostedSocket(calls.channel, stream);
      const handle = await new Promise<Arrival>((resolve) => {
        expected.set(stream, resolve);
        pair(stream);
      });
      if (!hosted.open(handle)) return undefined;
      return tls === undefined ? hosted.usePlain() : hosted.useTls(tls, certificates!);
    },
  });
}

class HostedSocket implements InPlaceReader, Receiver {
  readonly #channel: Channel;
  readonly #stream: number;
  #socket: Socket | undefined;
  #direct: DirectWrite | undefined;
  #state: 'opening' | 'cancelled' | 'open' = 'opening';
  #creditBytes = 0;
  /** For each unfinished write, the number of `sync` records that followed it. */
  readonly #syncsAfterWrite: number[] = [];

  constructor(channel: Channel, stream: number) {
    this.#channel = channel;
    this.#stream = stream;
    channel.receivers.set(stream, this);
  }

  /** False when the connection has ended already. */
  open(handle: Arrival): boolean {
    if (handle === undefined || this.#state === 'cancelled') {
      handle?.close();
      this.#onClose();
      return false;
    }
    this.#watch(socketOf(handle));
    return true;
  }

  usePlain(): ClientCertificate {
    const socket = this.#socket!;
    this.#state = 'open';
    this.#direct = DirectWrite.of(socket);
    readInPlace(socket.pause(), this);
    return { trouble: 'missing', name: undefined };
  }

  useTls(
    { first, asksForCertificate }: TlsStart,
    { present: { context } }: PresentCertificates,
  ): Promise<ClientCertificate | undefined> {
    const raw = this.#socket!;
    return new Promise((resolve, reject) => {
      // A failed handshake gets to report its reason first.
      raw.once('close', () => setImmediate(() => resolve(undefined)));
      shakeHands(raw, first, { context, asksForCertificate }, (secured) => {
        if (secured instanceof Error) return reject(new Error(handshakeFailure(secured)));
        this.#state = 'open';
        this.#watch(secured);
        secured.pause().on('data', (chunk: Buffer) => {
          this.#channel.send(this.#stream, recordKind.data, chunk);
          this.#spendCredit(chunk.length);
        });
        resolve(clientCertificate(secured));
      });
    });
  }

  #watch(socket: Socket): void {
    this.#socket = socket;
    socket.on('error', () => socket.destroy());
    socket.on('end', () => this.#channel.send(this.#stream, recordKind.end));
    socket.on('close', () => this.#onClose());
  }

  #onClose(): void {
    const channel = this.#channel;
    if (channel.receivers.delete(this.#stream)) channel.send(this.#stream, recordKind.close);
  }

  onRead(length: number): void {
    if (!this.#channel.trySend(this.#stream, recordKind.data, readBuffer, 0, length)) {
      this.#channel.send(this.#stream, recordKind.data, copyOfRead(0, length));
    }
    this.#spendCredit(length);
  }

  #spendCredit(length: number): void {
    this.#creditBytes -= length;
    if (this.#creditBytes <= 0) this.#socket!.pause();
  }

  receive(kind: number, bytes: Buffer, start: number, end: number): void {
    if (this.#state !== 'open' || kind === recordKind.close) {
      // Before its first command, a connection sends something only in order to close.
      this.#state = 'cancelled';
      this.#socket?.destroy();
    } else if (kind === recordKind.data) this.#write(bytes, start, end);
    else if (kind === recordKind.sync) this.#sync();
    else if (kind === recordKind.ping) this.#channel.send(this.#stream, kind);
    else if (kind === recordKind.end) this.#socket!.destroySoon();
    else {
      this.#creditBytes += creditBytes;
      if (this.#creditBytes > 0) this.#socket!.resume();
    }
  }

  #write(bytes: Buffer, start: number, end: number): void {
    const from = start + (this.#direct?.writeNow(bytes, start, end - start) ?? 0);
    if (from === end) return;
    this.#syncsAfterWrite.push(0);
    this.#socket!.write(copyOf(bytes, from, end), this.#onWritten);
  }

  #sync(): void {
    const count = this.#syncsAfterWrite.pop();
    if (count === undefined) this.#channel.send(this.#stream, recordKind.synced);
    else this.#syncsAfterWrite.push(count + 1);
  }

  readonly #onWritten = (): void => {
    for (let count = this.#syncsAfterWrite.shift()!; count > 0; count--) {
      this.#channel.send(this.#stream, recordKind.synced);
    }
  };
}
