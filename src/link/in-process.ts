// A connection within this process, for a proxy and a leader on the same server. The two ends
// communicate as over a socket and share no state: neither changes a buffer after writing it.
//
// Long replies are passed as they are. In a frame they would take their memory twice more.

import type { Connection } from '../../raft/index.js';
import type { Reply } from '../../resp/index.js';

/** The methods are there within a process. */
export interface LinkConnection extends Connection {
  /** Instead of a frame. The reply must not change after this. */
  passReply?(number: number, reply: Reply): void;
  onReply?(callback: (number: number, reply: Reply) => void): void;
}

class End implements LinkConnection {
  other!: End;
  #onData: (chunk: Buffer) => void = ignore;
  #onReply: (number: number, reply: Reply) => void = ignore;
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

  passReply(number: number, reply: Reply): void {
    if (!this.other.#isClosed) this.other.#onReply(number, reply);
  }

  onReply(callback: (number: number, reply: Reply) => void): void {
    this.#onReply = callback;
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
