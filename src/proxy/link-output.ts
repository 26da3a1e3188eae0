// What the leader of a group sends on the link of a proxy. It gathers during a turn, and leaves in
// this order: frames, replies, news.

import type { Reply } from '../../resp/index.js';
import { longReplyFrame, writeReply } from './frames.js';
import type { LinkConnection } from './in-process.js';

/** Replies are written into buffers of about this size. */
const replyBufferBytes = 1024 * 1024;
/** A reply with so long a frame is not copied into one, and passed without one within a process. */
const longReplyBytesMin = 64 * 1024;

interface NumberedReply {
  readonly number: number;
  readonly reply: Reply;
  /** The length of the reply's frame. */
  readonly byteLength: number;
}

export class LinkOutput {
  /** Bytes that are written, and that the connection has not sent yet. */
  unsentBytes = 0;
  readonly #connection: LinkConnection;
  readonly #onSent: () => void;
  #frames: Buffer[] = [];
  #replies: NumberedReply[] = [];
  #news: Buffer[] = [];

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

  /** Changes of keys. They follow the replies of reads that have not seen them. */
  addNews(frame: Buffer): void {
    this.#news.push(frame);
  }

  /** The link has ended. */
  drop(): void {
    this.#replies = [];
    this.#news = [];
  }

  flush(): void {
    const frames = this.#frames;
    this.#frames = [];
    if (this.#replies.length > 0) this.#takeReplies(frames);
    for (const news of this.#news) frames.push(news);
    this.#news = [];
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

  #takeReplies(frames: Buffer[]): void {
    const replies = this.#replies;
    this.#replies = [];
    let short: NumberedReply[] = [];
    let shortBytes = 0;
    const writeShort = (): void => {
      if (shortBytes > 0) frames.push(written(short, shortBytes));
      short = [];
      shortBytes = 0;
    };
    for (const each of replies) {
      const { number, reply, byteLength } = each;
      if (byteLength < longReplyBytesMin) {
        short.push(each);
        shortBytes += byteLength;
        if (shortBytes >= replyBufferBytes) writeShort();
        continue;
      }
      writeShort();
      if (this.#connection.passReply === undefined) {
        for (const piece of longReplyFrame(number, reply, byteLength)) frames.push(piece);
      } else {
        // Whatever comes before it arrives before it.
        this.#send(frames.splice(0));
        this.#connection.passReply(number, reply);
      }
    }
    writeShort();
  }
}

/** The memory is not used again, because within a process the bytes are not copied. */
function written(replies: readonly NumberedReply[], byteLength: number): Buffer {
  const bytes = Buffer.allocUnsafeSlow(byteLength);
  let offset = 0;
  for (const { number, reply } of replies) offset = writeReply(bytes, offset, number, reply);
  return bytes;
}
