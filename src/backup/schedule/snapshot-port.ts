// The side of a server at which a scheduled backup reads a snapshot (`snapshot-frames.ts`).

import fs from 'node:fs';
import { join } from 'node:path';
import { type Connection, type Snapshot, sleep, type Timers } from '../../../raft/internal.js';
import { sizeOfCut } from '../../cluster/index.js';
import { type Frame, FrameError, FrameReader, numberedFrames } from '../../link/index.js';
import {
  type ArchiveRequest,
  pieceBytes,
  snapshotFrame,
  snapshotKind,
  waitingMs,
} from './snapshot-frames.js';

/** What a replica offers to backups and exports. */
export interface SnapshotOffer {
  readonly pins: { use(snapshotId: string): Snapshot | undefined; end(snapshotId: string): void };
  /** Whether the state has all writes that were acknowledged before the call. */
  confirmState(): Promise<boolean>;
  /** Takes a snapshot of the present state, or as part of a cut, and begins a pin of it. */
  pinSnapshot(cut?: string): Promise<Snapshot>;
}

export interface SnapshotPortOptions {
  readonly find: (replicaId: string) => SnapshotOffer | undefined;
  readonly onArchive: (request: ArchiveRequest) => Promise<Buffer | string>;
  readonly timers: Pick<Timers, 'after' | 'every'>;
  readonly onClosed: () => void;
}

/** An election, or a moment of overload, should not cost a whole backup. */
const confirmationsMax = 12;
const confirmationPauseMs = 250;
/** A backup that asks for nothing for this long is gone. It may sync a large file meanwhile. */
const idleMsMax = 10 * 60_000;
/** Each may have a piece in memory. */
const requestsMax = 16;
const requestBytesMax = 4096;
const manifestName = 'manifest.json';

export class SnapshotPort {
  readonly #options: SnapshotPortOptions;
  readonly #connection: Connection;
  readonly #reader = new FrameReader(numberedFrames);
  /** Made at the same time, and sent in their order. */
  readonly #answers: Promise<Buffer[]>[] = [];
  #pinned: { readonly offer: SnapshotOffer; readonly snapshot: Snapshot } | undefined;
  #isTaking = false;
  #archiveRequests = 0;
  #isClosed = false;
  #idleMs = 0;

  constructor(connection: Connection, options: SnapshotPortOptions) {
    this.#options = options;
    this.#connection = connection;
    const cancelTicks = options.timers.every(waitingMs, () => this.#tick());
    connection.onClose(() => {
      this.#isClosed = true;
      cancelTicks();
      this.#release();
      options.onClosed();
    });
    connection.onData((chunk) => this.#onData(chunk));
  }

  #tick(): void {
    if (this.#isTaking || this.#archiveRequests > 0)
      return this.#connection.write(snapshotFrame(snapshotKind.waiting), () => {});
    this.#idleMs += waitingMs;
    if (this.#idleMs > idleMsMax) return this.#connection.destroy();
    this.#pinned?.offer.pins.use(this.#pinned.snapshot.manifest.snapshotId);
  }

  #release(): void {
    this.#pinned?.offer.pins.end(this.#pinned.snapshot.manifest.snapshotId);
    this.#pinned = undefined;
  }

  #onData(chunk: Buffer): void {
    try {
      this.#reader.feed(chunk, (frame) => this.#onFrame(frame));
      if (this.#reader.bufferedBytes > requestBytesMax) throw new FrameError('it is too long');
    } catch (error) {
      if (!(error instanceof FrameError)) throw error;
      this.#connection.destroy();
    }
  }

  #onFrame({ kind, number, body }: Frame): void {
    if (this.#answers.length >= requestsMax) throw new FrameError('there are too many');
    this.#idleMs = 0;
    this.#answers.push(
      this.#answer(kind, number, body.toString()).then(
        (answer) => snapshotFrame(snapshotKind.answer, answer),
        ({ message }: Error) => snapshotFrame(snapshotKind.refusal, message),
      ),
    );
    if (this.#answers.length === 1) void this.#sendAll();
  }

  async #sendAll(): Promise<void> {
    while (this.#answers.length > 0 && !this.#isClosed) {
      const frame = await this.#answers[0]!;
      await new Promise<void>((sent) => this.#connection.write(frame, sent));
      this.#answers.shift();
    }
  }

  async #answer(kind: number, number: number, text: string): Promise<Buffer | string> {
    if (kind === snapshotKind.read) return this.#read(text, number);
    if (kind === snapshotKind.archive) return this.#answerArchive(text);
    const [replicaId = '', cut] = kind === snapshotKind.cut ? text.split(' ') : [text];
    const isBegin = kind === snapshotKind.begin || sizeOfCut(cut ?? '') !== undefined;
    if (!isBegin || this.#isTaking || this.#pinned !== undefined) {
      throw new Error('it does not understand the request');
    }
    const offer = this.#options.find(replicaId);
    if (offer === undefined) throw new Error('the replica does not run');
    this.#isTaking = true;
    try {
      await this.#confirm(offer);
      const snapshot = await offer.pinSnapshot(cut);
      this.#pinned = { offer, snapshot };
      if (this.#isClosed) this.#release();
      return JSON.stringify(snapshot.manifest);
    } finally {
      this.#isTaking = false;
    }
  }

  async #answerArchive(text: string): Promise<Buffer | string> {
    this.#archiveRequests += 1;
    try {
      return await this.#options.onArchive(JSON.parse(text));
    } finally {
      this.#archiveRequests -= 1;
    }
  }

  /** An old state must not pass for a new backup, for which a better one would be removed. */
  async #confirm(offer: SnapshotOffer): Promise<void> {
    for (let count = 0; count < confirmationsMax && !this.#isClosed; count += 1) {
      if (await offer.confirmState()) return;
      await sleep(this.#options.timers, confirmationPauseMs);
    }
    throw new Error('the replica is behind, or its group has no leader');
  }

  async #read(name: string, offset: number): Promise<Buffer> {
    const pinned = this.#pinned;
    const snapshot = pinned?.offer.pins.use(pinned.snapshot.manifest.snapshotId);
    if (snapshot === undefined) throw new Error('the snapshot is gone');
    // A name must be one of the snapshot's files before it becomes part of a path.
    if (name !== manifestName && !snapshot.manifest.files.some((file) => file.name === name)) {
      throw new Error('the snapshot has no such file');
    }
    const file = await fs.promises.open(join(snapshot.path, name), 'r');
    try {
      const piece = Buffer.allocUnsafeSlow(pieceBytes);
      const { bytesRead } = await file.read(piece, 0, pieceBytes, offset);
      return piece.subarray(0, bytesRead);
    } finally {
      await file.close();
    }
  }
}
