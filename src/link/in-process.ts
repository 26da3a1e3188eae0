// The direct transport, for a sender and a leader in the same process.
//
// Requests and replies are passed as objects, one batch per turn. Other messages are frames, as
// over a socket. Neither end changes a buffer or a reply after passing it.

import type { Connection } from '../../raft/index.js';
import type { Reply } from '../../resp/index.js';
import type { ReadBatch } from './read-batch.js';
import type { SentCommand } from './sent-command.js';

export interface NumberedReply {
  readonly number: number;
  readonly reply: Reply;
}

/** The frames come before the items. */
type OnBatch<Item> = (frames: readonly Buffer[], items: readonly Item[]) => void;

/** Carries batches to the other end of a connection. */
interface Channel<Item> {
  readonly pass: OnBatch<Item>;
  /** Set by the end that receives. */
  onBatch: OnBatch<Item>;
}

/** Only the direct transport has the channels. */
export interface LinkConnection extends Connection {
  readonly requests?: Channel<SentCommand>;
  readonly reads?: Channel<ReadBatch>;
  /** A buffer among the replies is a frame. */
  readonly replies?: Channel<NumberedReply | Buffer>;
}

class End implements LinkConnection {
  other!: End;
  readonly requests: Channel<SentCommand> = this.#channelTo(() => this.other.requests);
  readonly reads: Channel<ReadBatch> = this.#channelTo(() => this.other.reads);
  readonly replies: Channel<NumberedReply | Buffer> = this.#channelTo(() => this.other.replies);
  #onData: (chunk: Buffer) => void = ignore;
  #onClose: (reason: string) => void = ignore;
  #isClosed = false;
  readonly #later: (callback: () => void) => void;

  constructor(later: (callback: () => void) => void) {
    this.#later = later;
  }

  #channelTo<Item>(receiver: () => Channel<Item>): Channel<Item> {
    const pass: OnBatch<Item> = (frames, items) => {
      if (!this.other.#isClosed) receiver().onBatch(frames, items);
    };
    return { pass, onBatch: ignore };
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
  return [one, other];
}

function ignore(): void {}
