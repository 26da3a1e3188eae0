// A request that the sender keeps until it is answered. A leader in the same process receives this
// object, and any other leader receives its bytes.

import { viewOf } from '../../resp/internal.js';
import { encodeCommand, readKind } from '../../sqlite-sm/internal.js';
import { type Frame, frameHeadBytes, writeFrameHead } from './frames.js';
import { frameKind, isAtMostOnce } from './messages.js';
import type { PendingCommand } from './pending-command.js';
import type { SimpleCommand } from './simple-commands.js';

/** Memory for the frames of many requests. */
export interface Piece {
  readonly buffer: Buffer;
  /** `buffer.buffer`, which is slow to ask for. */
  readonly memory: ArrayBufferLike;
  end: number;
  unanswered: number;
}

export class SentCommand implements Frame {
  readonly kind: number;
  readonly number: number;
  readonly detail: number;
  readonly pending: PendingCommand;
  /** The place of its frame. */
  readonly piece: Piece;
  readonly start: number;
  readonly end: number;
  /** A read with this description is encoded only when its bytes are needed. */
  simple: SimpleCommand | undefined = undefined;
  /** How many leaders stopped without answering it. */
  lostLeaders = 0;
  /** How many links were lost to leaders that went on. */
  lostLinks = 0;
  /** How many links were given up because a leader that went on was silent. */
  silences = 0;

  /** Its frame starts at the end of the piece. */
  constructor(
    kind: number,
    number: number,
    detail: number,
    pending: PendingCommand,
    piece: Piece,
    recordBytes: number,
  ) {
    this.kind = kind;
    this.number = number;
    this.detail = detail;
    this.pending = pending;
    this.piece = piece;
    this.start = piece.end;
    this.end = piece.end + frameHeadBytes + recordBytes;
  }

  get isNumbered(): boolean {
    return isAtMostOnce(this.kind);
  }

  get rest(): number {
    return this.isNumbered ? 0 : (this.pending.connection.session.id ?? 0) % 2 ** 16;
  }

  get body(): Buffer {
    this.#encodeRead();
    const start = this.start + frameHeadBytes;
    return viewOf(this.piece.memory, start, this.end - start);
  }

  /** Completes its frame. Doing so again writes the same bytes. */
  encode(): void {
    const { piece, start, end, kind, number, detail, rest } = this;
    writeFrameHead(piece.buffer, start, kind, number, end - start - frameHeadBytes, detail, rest);
    this.#encodeRead();
  }

  #encodeRead(): void {
    const { kind, simple, piece, start } = this;
    if (kind !== frameKind.read || simple === undefined) return;
    encodeCommand(piece.buffer, start + frameHeadBytes, readKind, simple.database, simple.args);
  }
}

/** Frames that are adjacent in memory share a buffer. */
export function framesOf(commands: readonly SentCommand[]): Buffer[] {
  const frames: Buffer[] = [];
  let last: SentCommand | undefined;
  let start = 0;
  for (const command of commands) {
    command.encode();
    if (last !== undefined && (last.piece !== command.piece || last.end !== command.start)) {
      frames.push(last.piece.buffer.subarray(start, last.end));
      last = undefined;
    }
    if (last === undefined) start = command.start;
    last = command;
  }
  if (last !== undefined) frames.push(last.piece.buffer.subarray(start, last.end));
  return frames;
}
