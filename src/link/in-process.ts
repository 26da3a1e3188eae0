// The direct transport, for a sender and a leader in the same process.
//
// Requests and replies are passed as objects. Other messages are frames, as over a socket.
// Neither end changes a buffer or a reply after passing it.

import type { Connection } from '../../raft/internal.js';
import type { Reply } from '../../resp/internal.js';
import type { ReadBatch } from './read-batch.js';
import type { SentCommand } from './sent-command.js';

export interface NumberedReply {
  readonly number: number;
  readonly reply: Reply;
}

/** The leader's end of a link. It takes nothing once it is closed. */
export interface LocalLeader {
  /** The frames come before the requests. */
  takeInput(frames: readonly Buffer[], requests: readonly SentCommand[]): void;
  /** Appends a simple command to the open entry. False: it has to come by `takeInput`. */
  takeNow(command: SentCommand, confirmed: number): boolean;
  takeBatch(batch: ReadBatch): void;
}

/** Shared by the two ends of a connection, each of which fills in its part. */
interface LocalEnds {
  leader?: LocalLeader;
  /** The frames come first. A buffer among the replies is also a frame. */
  onReplies?: (frames: readonly Buffer[], replies: readonly (NumberedReply | Buffer)[]) => void;
}

export interface LinkConnection extends Connection {
  /** Only with the direct transport. */
  readonly ends?: LocalEnds;
}

class End implements LinkConnection {
  other!: End;
  ends: LocalEnds = {};
  #onData: (chunk: Buffer) => void = ignore;
  #onClose: (reason: string) => void = ignore;
  #isClosed = false;
  readonly #later: (callback: () => void) => void;

  constructor(later: (callback: () => void) => void) {
    this.#later = later;
  }

  /** The buffers must not change after this. */
  write(buffers: readonly Buffer[], sent: () => void): void {
    for (const buffer of buffers) {
      if (!this.other.#isClosed) this.other.#onData(buffer);
    }
    sent();
  }

  onData(callback: (chunk: Buffer) => void): void {
    this.#onData = callback;
  }

  onClose(callback: (reason: string) => void): void {
    this.#onClose = callback;
  }

  destroy(): void {
    this.#close('closed');
    // As with a socket, the other side is not called in the middle of its work.
    this.#later(() => this.other.#close('closed by the other side'));
  }

  #close(reason: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#onClose(reason);
  }
}

export function connectInProcess(
  later: (callback: () => void) => void,
): readonly [LinkConnection, LinkConnection] {
  const [one, other] = [new End(later), new End(later)];
  one.other = other;
  other.other = one;
  other.ends = one.ends;
  return [one, other];
}

function ignore(): void {}
