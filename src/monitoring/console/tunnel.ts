// A client connection whose bytes travel in HTTP requests. The base port uses it as a socket.

import { Duplex } from 'node:stream';

/** For the body of a request, and for input that the base port has not read yet. */
export const inputBytesMax = 4 * 1024 * 1024;
const responseBytesMax = 1024 * 1024;
/** Well within the time that the HTTP port allows for a request. */
const pollMs = 4000;
const idleMs = 30 * 60_000;

export class Tunnel extends Duplex {
  /** A write completes when the browser has fetched it, so the limits for slow clients apply. */
  #output: { bytes: Buffer; readonly done: () => void } | undefined;
  #wake: (() => void) | undefined;
  #sequence = 0;
  readonly #idleTimer = setTimeout(() => this.destroy(), idleMs).unref();

  /**
   * Sends `input`, and returns the output so far, which is empty if none comes for some seconds.
   * Undefined: the connection is closed.
   */
  async exchange(sequence: number, input: Buffer): Promise<Buffer | undefined> {
    // Browsers and proxies repeat a request whose connection breaks. No command may run twice.
    const isInTurn = sequence === this.#sequence++ && this.#wake === undefined;
    if (!isInTurn || this.readableLength + input.length > inputBytesMax) this.destroy();
    if (this.destroyed) return undefined;
    this.#idleTimer.refresh();
    let timer: NodeJS.Timeout | undefined;
    await new Promise<void>((resolve) => {
      this.#wake = resolve;
      timer = setTimeout(resolve, pollMs);
      // As with a socket, a failed assertion in a command must crash the process, and not merely
      // fail this request.
      process.nextTick(() => {
        if (input.length > 0 && !this.destroyed) this.push(input);
        if (this.#output !== undefined) resolve();
      });
    });
    clearTimeout(timer);
    this.#wake = undefined;
    return this.destroyed ? undefined : this.#takeOutput();
  }

  #takeOutput(): Buffer {
    const pieces: Buffer[] = [];
    for (let space = responseBytesMax; space > 0 && this.#output !== undefined;) {
      const { bytes, done } = this.#output;
      // The writer may reuse its memory after `done`.
      pieces.push(Buffer.from(bytes.subarray(0, space)));
      if (bytes.length > space) this.#output.bytes = bytes.subarray(space);
      else {
        this.#output = undefined;
        done();
      }
      space -= bytes.length;
    }
    return Buffer.concat(pieces);
  }

  destroySoon(): void {
    if (!this.writableEnded) this.end(() => this.destroy());
  }

  override _read(): void {}

  override _write(bytes: Buffer, _encoding: string, done: () => void): void {
    this.#output = { bytes, done };
    this.#wake?.();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    clearTimeout(this.#idleTimer);
    this.#output?.done();
    this.#output = undefined;
    this.#wake?.();
    done(error);
  }
}
