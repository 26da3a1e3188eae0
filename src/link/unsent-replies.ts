// The large replies that wait in the sockets of this thread.
//
// A disk can be faster than the network. Without a limit, thousands of clients that each ask for
// one large cold value would have all of those values in memory at once.

interface Receiver {
  readonly outputBytes: number;
}

export const largeReplyBytes = 64 * 1024;
/** A client that does not read must not hold up the others for longer. */
const countedMs = 5000;

export class UnsentReplies {
  /** Since when each has had them. */
  readonly #sinceMs = new Map<Receiver, number>();
  readonly #monotonicMs: () => number;

  constructor(monotonicMs: () => number) {
    this.#monotonicMs = monotonicMs;
  }

  onWritten(receiver: Receiver): void {
    if (receiver.outputBytes >= largeReplyBytes) this.#sinceMs.set(receiver, this.#monotonicMs());
  }

  forget(receiver: Receiver): void {
    this.#sinceMs.delete(receiver);
  }

  get byteLength(): number {
    const nowMs = this.#monotonicMs();
    let sum = 0;
    for (const [receiver, sinceMs] of this.#sinceMs) {
      if (receiver.outputBytes === 0 || nowMs - sinceMs > countedMs) this.forget(receiver);
      else sum += receiver.outputBytes;
    }
    return sum;
  }
}

export const unsentReplies = new UnsentReplies(() => performance.now());
