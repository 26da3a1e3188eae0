// Messages and chunks over a connection between servers, or within one.
//
//   │ kind u32 │ length u32 │ body │ …     little endian
//
// An earlier release takes the connection for that of a proxy, reads the kind as the length of a
// frame, and hangs up. Both sides send signs of life, because a part may wait for hours until it is
// its turn, and meanwhile keeps a snapshot on the disk.

import type { Connection, Timers } from '../../../raft/internal.js';
import { FrameError, type FrameLayout, FrameReader, readJson } from '../../link/index.js';

const headBytes = 8;
const kinds = { message: 1, chunk: 2, signOfLife: 3 } as const;
/** A survey names all functions. Chunks are much shorter. */
const bodyBytesMax = 64 * 1024 * 1024;
const signOfLifeMs = 1000;
/** The other side is taken for lost when it is silent for so many of these periods. */
export const silentPeriodsMax = 30;

/** A frame is a message, a chunk, or undefined for a heartbeat. */
export const partFrames: FrameLayout<object | undefined> = {
  headBytes,
  lengthOf(bytes, offset) {
    const length = bytes.readUInt32LE(offset + 4);
    if (length > bodyBytesMax) throw new FrameError(`it announced ${length} bytes`);
    return headBytes + length;
  },
  frameAt(bytes, offset, length) {
    const kind = bytes.readUInt32LE(offset);
    if (kind === kinds.signOfLife) return undefined;
    const body = bytes.subarray(offset + headBytes, offset + length);
    return kind === kinds.chunk ? body : readJson(body);
  },
};

export interface PartChannelEvents<Received> {
  onReceived(received: Received | Buffer): void;
  /** Called once, for any reason. Nothing follows. */
  onClose(reason: string): void;
}

export class PartChannel<Sent extends object, Received> {
  /** Sent, and not yet taken by the system. */
  unsentBytes = 0;
  readonly #connection: Connection;
  readonly #events: PartChannelEvents<Received>;
  readonly #cancelSigns: () => void;
  readonly #reader = new FrameReader(partFrames);
  #silentPeriods = 0;
  #isClosed = false;

  constructor(
    connection: Connection,
    timers: Pick<Timers, 'every'>,
    events: PartChannelEvents<Received>,
  ) {
    this.#connection = connection;
    this.#events = events;
    this.#cancelSigns = timers.every(signOfLifeMs, () => this.#onPeriod());
  }

  /** What has arrived already may be passed on before this returns. */
  start(): void {
    this.#connection.onClose((reason) => this.close(reason));
    this.#connection.onData((piece) => this.#onData(piece));
  }

  send(sent: Sent | Buffer): void {
    if (Buffer.isBuffer(sent)) this.#write(kinds.chunk, sent);
    else this.#write(kinds.message, Buffer.from(JSON.stringify(sent)));
  }

  close(reason: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#cancelSigns();
    this.#connection.destroy();
    this.#events.onClose(reason);
  }

  #onPeriod(): void {
    this.#silentPeriods += 1;
    if (this.#silentPeriods > silentPeriodsMax) this.close('it does not answer');
    else this.#write(kinds.signOfLife, Buffer.alloc(0));
  }

  #write(kind: number, body: Buffer): void {
    if (this.#isClosed) return;
    const head = Buffer.allocUnsafe(headBytes);
    head.writeUInt32LE(kind, 0);
    head.writeUInt32LE(body.length, 4);
    const { length } = body;
    this.unsentBytes += length;
    this.#connection.write(length === 0 ? [head] : [head, body], () => {
      this.unsentBytes -= length;
    });
  }

  #onData(piece: Buffer): void {
    if (this.#isClosed) return;
    this.#silentPeriods = 0;
    try {
      this.#reader.feed(piece, (received) => {
        if (this.#isClosed || received === undefined) return;
        this.#events.onReceived(received as Received | Buffer);
      });
    } catch (error) {
      if (!(error instanceof FrameError)) throw error;
      this.close(error.message);
    }
  }
}
