// What the leader of a group sends on the link of a proxy. It gathers during a turn, and leaves in
// this order: other frames, then replies and events in the order in which they came about.

import type { Reply } from '../../resp/internal.js';
import type { LinkConnection, NumberedReply } from './in-process.js';
import { longReplyFrame, writeReply } from './messages.js';

/** Replies are written into buffers of about this size. */
const replyBufferBytes = 1024 * 1024;
/** A reply with so long a frame is not copied into one. */
const longReplyBytesMin = 64 * 1024;

interface SizedReply extends NumberedReply {
  /** The length of the reply's frame. */
  readonly byteLength: number;
}

/** Events are a finished frame. */
type ReplyOrEvents = SizedReply | Buffer;

export class LinkOutput {
  /** Bytes that are written, and that the connection has not sent yet. */
  unsentBytes = 0;
  readonly #connection: LinkConnection;
  readonly #onSent: () => void;
  #frames: Buffer[] = [];
  #replies: ReplyOrEvents[] = [];

  constructor(connection: LinkConnection, onSent: () => void) {
    this.#connection = connection;
    this.#onSent = onSent;
  }

  addFrame(frame: Buffer): void {
    this.#frames.push(frame);
  }

  /** `byteLength`: of `replyFrameLength`. */
  addReply(number: number, reply: Reply, byteLength: number): void {
    this.#replies.push({ number, reply, byteLength });
  }

  /**
   * Changes of keys. They follow the replies of reads that have not seen them. `before`: the number
   * of the command that has made them, if its reply has to follow them.
   */
  addEvents(frame: Buffer, before?: number): void {
    const last = this.#replies.at(-1);
    const isAhead = last !== undefined && 'reply' in last && last.number === before;
    if (isAhead) this.#replies.splice(-1, 0, frame);
    else this.#replies.push(frame);
  }

  /** The link has ended. */
  drop(): void {
    this.#replies = [];
  }

  flush(): void {
    const frames = this.#frames;
    this.#frames = [];
    const replies = this.#replies;
    if (replies.length === 0) return this.#send(frames);
    this.#replies = [];
    const onReplies = this.#connection.ends?.onReplies;
    if (onReplies !== undefined) return onReplies(frames, replies);
    addFrames(frames, replies);
    this.#send(frames);
  }

  #send(frames: readonly Buffer[]): void {
    if (frames.length === 0) return;
    let byteLength = 0;
    for (const frame of frames) byteLength += frame.length;
    this.unsentBytes += byteLength;
    this.#connection.write(frames, () => {
      this.unsentBytes -= byteLength;
      this.#onSent();
    });
  }
}

function addFrames(frames: Buffer[], replies: readonly ReplyOrEvents[]): void {
  let short: ReplyOrEvents[] = [];
  let shortBytes = 0;
  const writeShort = (): void => {
    if (shortBytes > 0) frames.push(written(short, shortBytes));
    short = [];
    shortBytes = 0;
  };
  for (const each of replies) {
    const { byteLength } = each;
    if (byteLength < longReplyBytesMin) {
      short.push(each);
      shortBytes += byteLength;
      if (shortBytes >= replyBufferBytes) writeShort();
      continue;
    }
    writeShort();
    if (!('reply' in each)) {
      frames.push(each);
      continue;
    }
    for (const piece of longReplyFrame(each.number, each.reply, byteLength)) frames.push(piece);
  }
  writeShort();
}

function written(replies: readonly ReplyOrEvents[], byteLength: number): Buffer {
  const bytes = Buffer.allocUnsafeSlow(byteLength);
  let offset = 0;
  for (const each of replies) {
    if ('reply' in each) offset = writeReply(bytes, offset, each.number, each.reply);
    else offset += each.copy(bytes, offset);
  }
  return bytes;
}
