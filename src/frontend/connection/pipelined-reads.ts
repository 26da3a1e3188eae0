// A pipeline that repeats one simple read, such as GET, is checked once and waits as bytes.
//
//   GET a │ GET b │ GET c │ GET d
//     │     └─────┴───────┴─▶ split and run when GET a is confirmed, straight into the output
//     └─▶ dispatched as usual
//
// The group stops at a read that it cannot answer at once, and more input ends the batch early.
// Unanswered reads then go through the dispatcher, so a batch has no rules for errors or routing.

import {
  type ProtocolVersion,
  RepeatedRequests,
  type Reply,
  type ReplyBuffer,
  type RequestParser,
} from '../../../resp/index.js';
import { type Command, findCommand } from '../../../sqlite-sm/index.js';
import { isSimple, type PendingRead, type ReadBatch } from '../../link/index.js';
import { limits } from '../../options/index.js';

/** Counts a read of a batch as the dispatcher would have. */
export type CountRead = (args: readonly Buffer[]) => void;

/** No key in a chunk of this size is too long. */
const chunkBytesMax = limits.keyBytesMax;

export class PipelinedReads implements ReadBatch {
  readonly first: Buffer[];
  readonly command: Command;
  readonly #chunk: Buffer;
  readonly #requests: RepeatedRequests;
  readonly #output: ReplyBuffer;
  readonly #protocol: ProtocolVersion;
  /** The first read, from its dispatch until the batch begins or ends. */
  #waiting: PendingRead | undefined;
  #count: CountRead | undefined;
  /** Reads that were dispatched or answered. */
  #takenCount = 1;

  /** The connection must have no earlier input, and no unanswered command. */
  static of(
    chunk: Buffer,
    output: ReplyBuffer,
    protocol: ProtocolVersion,
  ): PipelinedReads | undefined {
    const requests = chunk.length > chunkBytesMax ? undefined : RepeatedRequests.of(chunk);
    if (requests === undefined || requests.count > limits.pendingCommandsMax) return undefined;
    const first = requests.next()!;
    const command = findCommand(first[0]!);
    if (command === undefined || command.isWrite || !isSimple(command)) return undefined;
    if (command.applyVersionFor !== undefined) return undefined;
    return new PipelinedReads(chunk, requests, first, command, output, protocol);
  }

  private constructor(
    chunk: Buffer,
    requests: RepeatedRequests,
    first: Buffer[],
    command: Command,
    output: ReplyBuffer,
    protocol: ProtocolVersion,
  ) {
    this.first = first;
    this.command = command;
    this.#chunk = chunk;
    this.#requests = requests;
    this.#output = output;
    this.#protocol = protocol;
  }

  /** The dispatcher has accepted the first read. */
  follow(read: PendingRead, count: CountRead): void {
    read.batch = this;
    this.#waiting = read;
    this.#count = count;
  }

  begin(reply: Reply): boolean {
    if (this.#waiting === undefined) return false;
    // It still has to be settled, and may be repeated for that if its link is lost.
    this.#waiting.isSilent = true;
    this.#waiting = undefined;
    this.#output.append(reply, this.#protocol);
    return this.#hasRoom();
  }

  next(): readonly Buffer[] | undefined {
    return this.#requests.next();
  }

  answer(args: readonly Buffer[], reply: Reply): boolean {
    this.#takenCount += 1;
    this.#count!(args);
    this.#output.append(reply, this.#protocol);
    return this.#hasRoom();
  }

  #hasRoom(): boolean {
    return this.#output.byteLength <= limits.outputPauseBytes;
  }

  /** Returns the first read that is left, and leaves the others in the parser. */
  end(parser: RequestParser): Buffer[] | undefined {
    this.#waiting = undefined;
    if (this.#takenCount === this.#requests.count) return undefined;
    parser.feed(this.#chunk);
    for (let at = 0; at < this.#takenCount; at++) parser.next();
    return parser.next();
  }
}
