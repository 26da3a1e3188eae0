// Messages and chunks over a connection between servers, or within one.
//
//   │ kind u32 │ length u32 │ body │ …     little endian
//
// An earlier release takes the connection for that of a proxy, reads the kind as the length of a
// frame, and hangs up. Both sides send signs of life, because a part may wait for hours until it is
// its turn, and meanwhile keeps a snapshot on the disk.

import type { Connection, Timers } from '../../raft/index.js';

const headBytes = 8;
const kinds = { message: 1, chunk: 2, signOfLife: 3 } as const;
/** A survey names all functions. Chunks are much shorter. */
const bodyBytesMax = 64 * 1024 * 1024;
const signOfLifeMs = 1000;
/** The other side is taken for lost when it is silent for so many of these periods. */
export const silentPeriodsMax = 30;

export interface PartChannelEvents<Received> {
  onReceived(received: Received | Buffer): void;
  /** Called once, for any reason. Nothing follows. */
  onClose(reason: string): void;
}

export class PartChannel<Sent extends object, Received> {
  readonly #connection: Connection;
  readonly #events: PartChannelEvents<Received>;
  readonly #cancelSigns: () => void;
  #pieces: Buffer[] = [];
  #byteLength = 0;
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
    this.#pieces = [];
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
    this.#connection.write(body.length === 0 ? [head] : [head, body], () => {});
  }

  #onData(piece: Buffer): void {
    if (this.#isClosed) return;
    this.#silentPeriods = 0;
    this.#pieces.push(piece);
    this.#byteLength += piece.length;
    while (!this.#isClosed && this.#byteLength >= headBytes) {
      if (this.#pieces[0]!.length < headBytes) this.#pieces = [Buffer.concat(this.#pieces)];
      const length = this.#pieces[0]!.readUInt32LE(4);
      if (length > bodyBytesMax) return this.close(`it announced ${length} bytes`);
      const end = headBytes + length;
      if (this.#byteLength < end) return;
      const bytes = this.#pieces.length === 1 ? this.#pieces[0]! : Buffer.concat(this.#pieces);
      this.#pieces = bytes.length === end ? [] : [bytes.subarray(end)];
      this.#byteLength -= end;
      this.#onFrame(bytes.readUInt32LE(0), bytes.subarray(headBytes, end));
    }
  }

  #onFrame(kind: number, body: Buffer): void {
    if (kind === kinds.signOfLife) return;
    const received = kind === kinds.chunk ? body : parseMessage(body);
    if (received === undefined) this.close('it sent a malformed message');
    else this.#events.onReceived(received as Received | Buffer);
  }
}

function parseMessage(body: Buffer): object | undefined {
  try {
    const message: unknown = JSON.parse(body.toString());
    return typeof message === 'object' && message !== null ? message : undefined;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return undefined;
  }
}
