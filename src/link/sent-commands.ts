// The commands of a proxy that a group has not answered, with their bytes, because they may have to
// be sent again.
//
//   numbers   ─ answered ─┼─ 41 ─┬─ 42 ─┬─ (43) ─┬─ 44 ─┬─▶ next       (43) is answered already
//                         first  │             │
//   memory    [ frame 41 │ frame 42 │ frame 43 ][ frame 44 │ frame 45 …   free ]
//
// Numbers rise by one, so a command is found by its position. Memory is written once: bytes that a
// socket or the other side of this process may still read never change. A piece of memory is
// released when all its commands are answered. The last piece is kept and filled further, unless it
// was made for one large command.

import { frameHeadBytes } from './frames.js';
import { isAtMostOnce, noTouchDetail, trackingDetail } from './messages.js';
import type { Caller, PendingCommand } from './pending-command.js';
import { framesOf, type Piece, SentCommand } from './sent-command.js';
import type { SimpleCommand } from './simple-commands.js';

const pieceBytes = 64 * 1024;
const sessionsKept = 1024;

export class SentCommands {
  /**
   * The commands from `#firstNumber` on; undefined when answered. The first one is never undefined.
   */
  #commands: (SentCommand | undefined)[] = [];
  #head = 0;
  #firstNumber = 1;
  #nextNumber = 1;
  #count = 0;
  #confirmed = 0;
  #piece: Piece | undefined;
  #byteLength = 0;
  /** Commands from this number on were not handed out to be sent. */
  #newNumber = 1;
  #newBytes = 0;
  /** The sessions of the last commands, including answered ones. */
  readonly #sessions: Caller[] = [];

  /** The number of commands that are not answered. */
  get count(): number {
    return this.#count;
  }

  /** The memory of the commands that are not answered. */
  get byteLength(): number {
    return this.#byteLength;
  }

  /** The number of commands that were not handed out to be sent. */
  get newCount(): number {
    return this.#nextNumber - this.#newNumber;
  }

  /** The size of their records. */
  get newBytes(): number {
    return this.#newBytes;
  }

  /** The number of the last command. */
  get lastNumber(): number {
    return this.#nextNumber - 1;
  }

  /** Whether all commands up to this number are answered or given up. */
  hasAnswered(number: number): boolean {
    return this.#firstNumber > number;
  }

  /** The session of a command's client; undefined when the command was long ago. */
  sessionOf(number: number): Caller | undefined {
    const isKept = number < this.#nextNumber && number >= this.#nextNumber - sessionsKept;
    return isKept ? this.#sessions[number % sessionsKept] : undefined;
  }

  /** The memory for the next record, at the offset that `reserve` returns. */
  get buffer(): Buffer {
    return this.#piece!.buffer;
  }

  /**
   * Reserves space for the record of a command, behind the head of its frame. The caller fills it
   * at once.
   */
  reserve(
    recordBytes: number,
    pending: PendingCommand,
    kind: number,
    detail = pending.isNoTouch ? noTouchDetail : 0,
  ): number {
    const piece = this.#pieceFor(frameHeadBytes + recordBytes);
    const number = this.#nextNumber;
    this.#nextNumber += 1;
    const { session } = pending.connection;
    const isTracking = session.tracking !== undefined && isAtMostOnce(kind);
    const bits = isTracking ? detail | trackingDetail : detail;
    const command = new SentCommand(kind, number, bits, pending, piece, recordBytes);
    piece.end = command.end;
    piece.unanswered += 1;
    this.#sessions[number % sessionsKept] = session;
    this.#commands.push(command);
    this.#count += 1;
    this.#newBytes += recordBytes;
    return command.start + frameHeadBytes;
  }

  /** Describes the command that was reserved last. */
  markSimple(simple: SimpleCommand): SentCommand {
    const command = this.#commands[this.#commands.length - 1]!;
    command.simple = simple;
    return command;
  }

  /** The leader has all commands so far, so `takeNew` leaves them out. */
  markSent(): void {
    this.#newNumber = this.#nextNumber;
    this.#newBytes = 0;
  }

  #pieceFor(byteLength: number): Piece {
    const last = this.#piece;
    if (last !== undefined && last.buffer.length - last.end >= byteLength) return last;
    if (last !== undefined) this.#leave(last);
    const buffer = Buffer.allocUnsafeSlow(Math.max(byteLength, pieceBytes));
    this.#piece = { buffer, memory: buffer.buffer, end: 0, unanswered: 0 };
    this.#byteLength += buffer.length;
    return this.#piece;
  }

  /** Nothing more is written to the last piece. */
  #leave(last: Piece): void {
    this.#piece = undefined;
    if (last.unanswered === 0) this.#byteLength -= last.buffer.length;
  }

  /** The unanswered commands that were reserved since the last call of this or of `takeAll`. */
  takeNew(): SentCommand[] {
    const from = this.#head + Math.max(0, this.#newNumber - this.#firstNumber);
    this.markSent();
    return this.#commands.slice(from).filter((command) => command !== undefined);
  }

  /** The frames of all commands that are not answered, in order and under the same numbers. */
  takeAll(): Buffer[] {
    this.markSent();
    return framesOf(this.list());
  }

  /** The commands that are not answered, in order. */
  list(): SentCommand[] {
    return this.#commands.slice(this.#head).filter((command) => command !== undefined);
  }

  /** Undefined when the command was removed. */
  pendingOf(number: number): PendingCommand | undefined {
    if (number >= this.#nextNumber) return undefined;
    const at = this.#head + number - this.#firstNumber;
    return at < this.#head ? undefined : this.#commands[at]?.pending;
  }

  /** Removes a command that is answered or given up. Undefined when it was removed before. */
  remove(number: number): SentCommand | undefined {
    const at = this.#head + number - this.#firstNumber;
    if (at < this.#head) return undefined;
    const command = this.#commands[at];
    if (command === undefined) return undefined;
    this.#commands[at] = undefined;
    this.#count -= 1;
    const { piece } = command;
    piece.unanswered -= 1;
    if (piece.unanswered === 0) this.#release(piece);
    this.#advance();
    return command;
  }

  /** No command of the piece is needed any more. */
  #release(piece: Piece): void {
    if (piece !== this.#piece) this.#byteLength -= piece.buffer.length;
    // A large piece has no space for another command, and clients may be waiting for its memory.
    else if (piece.buffer.length > pieceBytes) this.#leave(piece);
  }

  #advance(): void {
    const commands = this.#commands;
    while (this.#head < commands.length && commands[this.#head] === undefined) {
      this.#head += 1;
      this.#firstNumber += 1;
    }
    if (this.#head === commands.length) {
      commands.length = 0;
      this.#head = 0;
    } else if (this.#head > forgetCountMin && this.#head * 2 > commands.length) {
      this.#commands = commands.slice(this.#head);
      this.#head = 0;
    }
  }

  /**
   * No command up to this number waits for a reply any more, so the group may forget their replies.
   */
  get confirmed(): number {
    let number = Math.max(this.#confirmed + 1, this.#firstNumber);
    while (number < this.#nextNumber) {
      const command = this.#commands[this.#head + number - this.#firstNumber];
      if (command?.isNumbered === true) break;
      number += 1;
    }
    this.#confirmed = number - 1;
    return this.#confirmed;
  }
}

/** The array is shortened when at least this many answered commands are at its beginning. */
const forgetCountMin = 1024;
