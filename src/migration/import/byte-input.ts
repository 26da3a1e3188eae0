// Reads what a server sends after SYNC or PSYNC.

export class ByteInput {
  /** What has arrived and was not taken. */
  bytes: Buffer = Buffer.alloc(0);
  readonly #chunks: AsyncIterator<Buffer>;

  constructor(chunks: AsyncIterable<Buffer>) {
    this.#chunks = chunks[Symbol.asyncIterator]();
  }

  async fill(ifClosed = 'the connection was closed before the file was complete'): Promise<void> {
    const { value, done } = await this.#chunks.next();
    if (done === true) throw new Error(ifClosed);
    this.bytes = this.bytes.length === 0 ? value : Buffer.concat([this.bytes, value]);
  }

  take(byteLength: number): Buffer {
    const taken = this.bytes.subarray(0, byteLength);
    this.bytes = this.bytes.subarray(byteLength);
    return taken;
  }

  /** Without the empty lines that are signs of life. */
  async line(): Promise<string> {
    while (!this.bytes.includes('\r\n')) await this.fill();
    return this.take(this.bytes.indexOf('\r\n') + 2)
      .toString()
      .trim();
  }
}
