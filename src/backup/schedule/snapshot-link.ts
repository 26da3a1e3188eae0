// The side of a backup that reads a snapshot at a server (`snapshot-frames.ts`).

import type { Connection, SnapshotManifest, Timers } from '../../../raft/internal.js';
import { type Frame, FrameError, FrameReader, numberedFrames } from '../../link/index.js';
import { type ArchiveRequest, snapshotFrame, snapshotKind, waitingMs } from './snapshot-frames.js';

/** A server that says nothing for this long is gone. */
const silenceMsMax = 12 * waitingMs;
/** A snapshot that takes longer will never end. */
const answerMsMax = 6 * 3600_000;

interface Asked {
  resolve(body: Buffer): void;
  reject(error: Error): void;
}

/** Its errors have the end of a sentence as their message. */
export class SnapshotLink {
  readonly #connection: Connection;
  readonly #reader = new FrameReader(numberedFrames);
  /** Oldest first. */
  readonly #asked: Asked[] = [];
  #closeReason: string | undefined;
  #hasHeard = false;
  /** Counted in ticks, because this process itself may have been held up by its disk. */
  #silentMs = 0;
  #unansweredMs = 0;

  constructor(connection: Connection, timers: Pick<Timers, 'every'>, onClosed?: () => void) {
    this.#connection = connection;
    const cancelTicks = timers.every(waitingMs, () => this.#tick());
    connection.onClose((reason) => {
      cancelTicks();
      onClosed?.();
      const hint = this.#hasHeard ? '' : '. A server before release 0.4.0 always hangs up here';
      this.#closeReason ??= `the connection was lost: ${reason}${hint}`;
      for (const { reject } of this.#asked.splice(0)) reject(new Error(this.#closeReason));
    });
    connection.onData((chunk) => this.#onData(chunk));
  }

  /** The snapshot has every write that was acknowledged before the call. */
  async begin(replicaId: string, cut?: string): Promise<SnapshotManifest> {
    const frame =
      cut === undefined
        ? snapshotFrame(snapshotKind.begin, replicaId)
        : snapshotFrame(snapshotKind.cut, `${replicaId} ${cut}`);
    return JSON.parse(String(await this.#ask(frame)));
  }

  read(name: string, offset: number): Promise<Buffer> {
    return this.#ask(snapshotFrame(snapshotKind.read, name, offset));
  }

  askForArchive(request: ArchiveRequest): Promise<Buffer> {
    return this.#ask(snapshotFrame(snapshotKind.archive, JSON.stringify(request)));
  }

  close(reason = 'the connection is closed'): void {
    this.#closeReason ??= reason;
    this.#connection.destroy();
  }

  #ask(frame: readonly Buffer[]): Promise<Buffer> {
    if (this.#closeReason !== undefined) return Promise.reject(new Error(this.#closeReason));
    return new Promise((resolve, reject) => {
      this.#asked.push({ resolve, reject });
      this.#connection.write(frame, () => {});
    });
  }

  #tick(): void {
    if (this.#asked.length === 0) return;
    this.#silentMs += waitingMs;
    this.#unansweredMs += waitingMs;
    if (this.#silentMs > silenceMsMax) this.close('it does not answer');
    else if (this.#unansweredMs > answerMsMax) this.close('its snapshot has timed out');
  }

  #onData(chunk: Buffer): void {
    this.#hasHeard = true;
    this.#silentMs = 0;
    try {
      this.#reader.feed(chunk, (frame) => this.#onFrame(frame));
    } catch (error) {
      if (!(error instanceof FrameError)) throw error;
      this.close(`its answer cannot be read: ${error.message}`);
    }
  }

  #onFrame({ kind, body }: Frame): void {
    if (kind === snapshotKind.waiting) return;
    this.#unansweredMs = 0;
    const asked = this.#asked.shift();
    if (asked === undefined) throw new FrameError('nothing was asked');
    if (kind === snapshotKind.answer) asked.resolve(body);
    else asked.reject(new Error(body.toString()));
  }
}
