// Acts as a replica of one shard, and writes what it sends to the spool.
//
// It announces no port, so a Sentinel cannot promote it. For FAILOVER, see source-watch.ts.

import { setTimeout as sleep } from 'node:timers/promises';
import { type Access, AdminClient } from '../../../cluster/index.js';
import { DirectoryError } from '../../../disk/index.js';
import { type Address, addressText } from '../../../options/index.js';
import { ByteInput } from '../byte-input.js';
import { NeedsCopyError } from './position.js';
import { offsetToAcknowledge, SourceWatch } from './source-watch.js';
import type { Spool } from './spool.js';

export interface ReceiverEvents {
  onBytes(byteLength: number): void;
  say(text: string): void;
}

/** The source sends a ping every ten seconds. */
const silentSecondsMax = 60;
const retryMs = 250;
/** A request for an acknowledgement that is followed by silence may come from SHUTDOWN. */
const quietMs = 50;
/** During a FAILOVER, the source sends a ping of 14 bytes every second. */
const pingBytesMax = 3 * 14;

export class Receiver {
  readonly spool: Spool;
  /** The offset of the first copy, once it is in the spool. */
  copyOffset: number | undefined;
  /** The source has agreed to continue, or has sent a copy. */
  hasBegun = false;
  readonly #access: Access;
  readonly #events: ReceiverEvents;
  #address: Address;
  #client: AdminClient | undefined;
  #watch: SourceWatch | undefined;
  #quietTimer: NodeJS.Timeout | undefined;
  #silentSeconds = 0;
  #bytesSinceTick = 0;
  #isStreaming = false;
  #isLost = false;

  constructor(address: Address, access: Access, spool: Spool, events: ReceiverEvents) {
    this.#address = address;
    this.#access = access;
    this.spool = spool;
    this.#events = events;
  }

  /** The shard's present master. */
  redirect(address: Address): void {
    if (addressText(address) === addressText(this.#address)) return;
    this.#address = address;
    this.#client?.close();
  }

  /** Only ends with an error. */
  async run(signal: AbortSignal): Promise<void> {
    const timer = setInterval(() => this.#tick(), 1000);
    signal.addEventListener('abort', () => this.#client?.close());
    try {
      for (; ; await sleep(retryMs, undefined, { signal })) {
        const isCopying = this.spool.replicationId === undefined;
        const error = await this.#receive(signal).catch((cause: Error) => cause);
        this.#isStreaming = false;
        this.#watch?.close();
        this.#client?.close();
        signal.throwIfAborted();
        if (error instanceof DirectoryError || error instanceof NeedsCopyError) throw error;
        const text = `lost ${addressText(this.#address)}: ${error.message}`;
        if (isCopying && !this.hasBegun) throw new NeedsCopyError(text);
        if (!this.#isLost) this.#events.say(text);
        this.#isLost = true;
      }
    } finally {
      clearInterval(timer);
    }
  }

  async #receive(signal: AbortSignal): Promise<never> {
    const { spool } = this;
    const { host, port } = this.#address;
    this.#silentSeconds = 0;
    const client = await AdminClient.connect(host, port, this.#access, 1000 * silentSecondsMax);
    this.#client = client;
    this.#watch = new SourceWatch({ host, port }, this.#access, (text) => this.#events.say(text));
    signal.throwIfAborted();
    // Without a version, Valkey uses a format that lacks expiring fields. Redis refuses the option.
    const [greeted] = await client.pipeline([
      ['REPLCONF', 'capa', 'eof', 'capa', 'psync2'],
      ['REPLCONF', 'version', '9.1.0'],
    ]);
    if (greeted instanceof Error) throw refusal(greeted.message);
    const known = spool.replicationId;
    const request = known === undefined ? ['?', '-1'] : [known, String(spool.end + 1)];
    const input = new ByteInput(this.#heard(client.stream('PSYNC', ...request)));
    client.write(['REPLCONF', 'ACK', String(offsetToAcknowledge(0, false))]);
    const line = await input.line();
    const [word, id = known!, offset] = line.split(' ');
    if (word === '+CONTINUE') spool.rename(id);
    else if (word !== '+FULLRESYNC') throw refusal(line.slice(1));
    else if (known === undefined) await this.#receiveCopy(input, id, Number(offset));
    else if (id === known) throw new NeedsCopyError("the source's backlog has overflowed");
    else throw new NeedsCopyError('the source has restarted or failed over, and cannot continue');
    if (this.#isLost) this.#events.say(`resumed at ${addressText(this.#address)}`);
    this.#isLost = false;
    this.hasBegun = this.#isStreaming = true;
    this.#acknowledge();
    for (; ; await input.fill('the connection was closed')) {
      const bytes = input.take(input.bytes.length);
      spool.append(bytes);
      clearTimeout(this.#quietTimer);
      if (bytes.includes('GETACK')) {
        this.#acknowledge();
        this.#quietTimer = setTimeout(() => void this.#checkSource(), quietMs);
      }
      this.#events.onBytes(bytes.length);
    }
  }

  /** It has a length, or ends with a mark. */
  async #receiveCopy(input: ByteInput, id: string, offset: number): Promise<void> {
    const head = await input.line();
    const [, mark, length] = /^\$(?:EOF:(.{40})|(\d+))$/.exec(head) ?? [];
    if (mark === undefined && length === undefined) throw new Error(`it sends no file: ${head}`);
    this.spool.reset(id, offset);
    for (let left = Number(length ?? Number.POSITIVE_INFINITY); ; await input.fill()) {
      const markAt = mark === undefined ? -1 : input.bytes.indexOf(mark);
      if (markAt >= 0) left = markAt;
      const bytes = input.take(
        Math.min(left, Math.max(0, input.bytes.length - (mark?.length ?? 0))),
      );
      this.spool.appendRdb(bytes);
      this.#events.onBytes(bytes.length);
      left -= bytes.length;
      if (left === 0) break;
    }
    input.take(mark?.length ?? 0);
    this.copyOffset = offset;
  }

  async *#heard(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void, void> {
    for await (const chunk of chunks) {
      this.#silentSeconds = 0;
      this.#bytesSinceTick += chunk.length;
      yield chunk;
    }
  }

  #tick(): void {
    if (++this.#silentSeconds > silentSecondsMax) this.#client?.close();
    else if (this.#isStreaming) this.#acknowledge();
    // A master that has paused its writes sends only pings, but a snapshot goes on.
    const isPaused = this.#bytesSinceTick <= pingBytesMax || this.#watch?.isShuttingDown;
    this.#bytesSinceTick = 0;
    if (isPaused || !this.#isStreaming) void this.#checkSource();
  }

  async #checkSource(): Promise<void> {
    const watch = this.#watch;
    const wasShuttingDown = watch?.isShuttingDown;
    await watch?.check();
    if (watch !== this.#watch || !this.#isStreaming) return;
    if (watch?.isShuttingDown) this.#acknowledge();
    // The shutdown was aborted, and only a new link takes the exact acknowledgement back.
    else if (wasShuttingDown) this.#client?.close();
  }

  #acknowledge(): void {
    const offset = offsetToAcknowledge(this.spool.end, this.#watch!.isShuttingDown);
    this.#client!.write(['REPLCONF', 'ACK', String(offset)]);
  }
}

function refusal(reply: string): Error {
  if (/^(?:LOADING|NOMASTERLINK|BUSY|MASTERDOWN) /.test(reply)) return new Error(reply);
  return new DirectoryError(
    `The source refuses replication: ${reply}. Without --follow, the import does not need it`,
  );
}
