// live.db in another thread: the caller's side, which sends requests and does not wait.
//
// Only cold data that a command cannot wait for is read here, through a second connection that
// never writes. Each read is one complete statement, so it blocks no other connection.

import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { toBuffer } from '../../base/bytes.js';
import { type ElementRange, isKeyIds, type ValueRows } from '../../base/cold-data.js';
import type { Element } from '../../base/element.js';
import { asFatal, FatalMachineError } from '../../base/errors.js';
import { isDamage } from '../error-kinds.js';
import type { Disk, DiskDone, SessionRow, StoredState, WriteBackHead } from './disk.js';
import { packError, unpackError } from './error-codec.js';
import { removeMarker } from './marker.js';
import type { Answer, DiskPort, Question } from './messages.js';
import { damaged } from './page-file.js';
import { ReadConnection } from './read-connection.js';
import type { RowFetch, RowFetcher } from './row-fetcher.js';
import type { RowRange } from './row-sums.js';
import { checkSnapshot, snapshotPath, type WrittenSnapshot } from './snapshot.js';
import type { DiskOptions, OpenedDisk } from './sqlite-disk.js';

export interface ThreadDiskOptions
  extends Pick<
    DiskOptions,
    'directory' | 'bootId' | 'files' | 'cacheBytes' | 'restoreFrom' | 'onRestoreProgress'
  > {
  /** @internal As in `DiskOptions`. */
  readonly warmedBytesMax?: number;
  /** @internal As in `DiskOptions`. */
  readonly replicaId?: string | undefined;
  /** Leads to a thread that runs `serveDisk`. */
  readonly port: DiskPort<Question, Answer>;
  /** @internal */
  readonly fetcher?: RowFetcher | undefined;
  /** Called once, when live.db or its thread has failed. */
  readonly onFatal: (error: FatalMachineError) => void;
}

type OpenDone = (error: Error | undefined, opened: OpenedDisk<ThreadDisk> | undefined) => void;
type SnapshotDone = (error: Error | undefined, written: WrittenSnapshot | undefined) => void;
type ReplaceDone = (error: Error | undefined, state: StoredState | undefined) => void;

export class ThreadDisk implements Disk {
  /** @internal */
  readonly fetchRows: Disk['fetchRows'];
  readonly #options: ThreadDiskOptions;
  readonly #path: string;
  readonly #port: DiskPort<Question, Answer>;
  /** Shared with the thread. */
  readonly #appliedBytes = new Float64Array(new SharedArrayBuffer(Float64Array.BYTES_PER_ELEMENT));
  #status: 'opening' | 'open' | 'replacing' | 'failed' | 'closed' = 'opening';
  #isThreadGone = false;
  #reader: ReadConnection | undefined;
  #onOpened: OpenDone | undefined;
  /** Callbacks of writes and commits, in order; undefined when they are no longer needed. */
  #waiting: ((() => void) | undefined)[] = [];
  #onSynced: (() => void) | undefined;
  #onValues: ((rows: Buffer) => void) | undefined;
  #onSums: ((sum: number) => void)[] = [];
  #onReads: ((bytes: Buffer) => void)[] = [];
  #onSnapshot: SnapshotDone | undefined;
  #onRows: ((rows: Buffer) => void) | undefined;
  #onLoaded: DiskDone | undefined;
  #onReplaced: ReplaceDone | undefined;
  #onClosed: (() => void) | undefined;

  /** As `SqliteDisk.open`. */
  static open(options: ThreadDiskOptions, done: OpenDone): void {
    new ThreadDisk(options, done);
  }

  private constructor(options: ThreadDiskOptions, done: OpenDone) {
    const { directory, bootId, replicaId, cacheBytes, warmedBytesMax, port } = options;
    this.#options = options;
    this.#path = `${directory}/live.db`;
    this.#port = port;
    this.#onOpened = done;
    this.fetchRows = options.fetcher && ((fetch) => this.#fetch(fetch));
    port.listen(
      (answer) => this.#onAnswer(answer),
      (reason) => this.#onThreadGone(reason),
    );
    const appliedBytes = this.#appliedBytes;
    port.post({
      kind: 'open',
      directory,
      bootId,
      replicaId,
      cacheBytes,
      warmedBytesMax,
      appliedBytes,
    });
  }

  begin(head: WriteBackHead): void {
    this.#assertOpen();
    const sessions = head.sessions.map(ownSession);
    const transferred = head.deleted.flatMap(transferable);
    this.#port.post({ kind: 'begin', head: { ...head, sessions } }, transferred);
  }

  write(rows: Buffer, done?: () => void): void {
    this.#assertOpen();
    const own = ownBytes(rows);
    this.#waiting.push(done);
    this.#port.post({ kind: 'write', rows: own }, transferable(own));
  }

  writeLong(row: Buffer, value: Uint8Array, done?: () => void): void {
    this.#assertOpen();
    const ownRow = ownBytes(row);
    // Shared memory is not copied.
    const ownValue = value.buffer instanceof SharedArrayBuffer ? value : copyBytes(value);
    this.#waiting.push(done);
    this.#port.post({ kind: 'writeLong', row: ownRow, value: ownValue }, [
      ...transferable(ownRow),
      ...transferable(ownValue),
    ]);
  }

  commitPart(done: () => void): void {
    this.#assertOpen();
    assert(this.#onSynced === undefined, 'One part at a time');
    this.#onSynced = done;
    this.#port.post({ kind: 'commitPart' });
  }

  commit(done: () => void): void {
    this.#assertOpen();
    assert(this.#onSynced === undefined, 'The last part is synced');
    this.#waiting.push(done);
    this.#port.post({ kind: 'commit' });
  }

  readValue(id: number): Buffer | null {
    return this.#read('row', id, ({ values }) => {
      const value = values.read(id);
      if (value === undefined) throw damaged(`Row ${id} is not in live.db`);
      return value;
    });
  }

  readElements(typeCode: number, collection: number): Element[] {
    return this.#read('collection', collection, ({ elements }) =>
      elements.read(typeCode, collection),
    );
  }

  /** @internal */
  readRange(range: ElementRange): Buffer {
    return this.#read('collection', range.collection, ({ elements }) => elements.readRange(range));
  }

  /** @internal */
  readKeys(keyIds: readonly number[]): Buffer {
    return this.#read('key', keyIds[0]!, (reader) => reader.read({ keyIds }));
  }

  #fetch(fetch: RowFetch): () => void {
    // The owner is about to hear of the failure.
    if (this.#status !== 'open') return () => {};
    const onRows = (at: number, fetched: Buffer | undefined): void => {
      if (this.#status !== 'open') return;
      const { rows } = fetch.wanted[at]!;
      let bytes = fetched;
      try {
        // The other thread may only have lacked memory or a file descriptor.
        if (typeof rows === 'number')
          bytes ??= this.#read('row', rows, (reader) => reader.read(rows));
        else bytes ??= isKeyIds(rows) ? this.readKeys(rows.keyIds) : this.readRange(rows);
      } catch (error) {
        return this.#options.onFatal(error as FatalMachineError);
      }
      fetch.onRows(at, bytes);
    };
    return this.#options.fetcher!.fetch(this.#path, {
      wanted: fetch.wanted,
      isUrgent: fetch.isUrgent,
      onRows,
    });
  }

  /** Only the last connection that closes removes the WAL, and that has to be the writer. */
  #postAfterReaders(question: Question): void {
    const { fetcher } = this.#options;
    const status = this.#status;
    const post = (): void => {
      if (this.#status === status) this.#port.post(question);
      else
        this.#replaced({
          kind: 'replaced',
          error: packError(new Error('live.db was closed')),
          state: undefined,
        });
    };
    if (fetcher === undefined) post();
    else fetcher.close(this.#path, post);
  }

  #read<Value>(what: string, number: number, read: (reader: ReadConnection) => Value): Value {
    this.#assertOpen();
    try {
      this.#reader ??= new ReadConnection(this.#path);
      return read(this.#reader);
    } catch (error) {
      this.#status = 'failed';
      this.#forgetWork();
      // A damaged file is still damaged after a restart; without a marker it is not opened again.
      if (isDamage(error)) removeMarker(this.#options.files, this.#path);
      const message = `Cannot read ${what} ${number} of live.db: ${String(error)}`;
      throw new FatalMachineError('resource', message, { cause: error });
    }
  }

  readValues(ids: Float64Array, done: (rows: Buffer) => void): void {
    this.#assertOpen();
    assert(this.#onValues === undefined, 'Values are read once at a time');
    this.#onValues = done;
    this.#port.post({ kind: 'readValues', ids });
  }

  sumKeys(ids: Float64Array, done: (sum: number) => void): void {
    this.#assertOpen();
    this.#onSums.push(done);
    this.#port.post({ kind: 'sumKeys', ids });
  }

  /** @internal */
  readInOrder(rows: ValueRows, done: (bytes: Buffer) => void): void {
    this.#assertOpen();
    this.#onReads.push(done);
    this.#port.post({ kind: 'readValues', ids: new Float64Array(0), inOrder: rows });
  }

  sumRows(ranges: readonly RowRange[], done: (sum: number) => void): void {
    this.#assertOpen();
    this.#onSums.push(done);
    this.#port.post({ kind: 'sumRows', ranges });
  }

  writeSnapshot(directory: string, done: SnapshotDone): void {
    this.#assertOpen();
    assert(this.#onSnapshot === undefined, 'One snapshot at a time');
    this.#onSnapshot = done;
    this.#port.post({ kind: 'writeSnapshot', directory });
  }

  stopSnapshot(reason: Error): void {
    if (this.#onSnapshot === undefined) return;
    this.#port.post({ kind: 'stopSnapshot', reason: packError(reason) });
  }

  noteApplied(byteLength: number): void {
    this.#appliedBytes[0] = (this.#appliedBytes[0] as number) + byteLength;
  }

  load(valueBytesMax: number, onRows: (rows: Buffer) => void, done: DiskDone): void {
    this.#assertOpen();
    this.#onRows = onRows;
    this.#onLoaded = done;
    this.#port.post({ kind: 'load', valueBytesMax });
  }

  replace(directory: string, done: ReplaceDone): void {
    this.#assertOpen();
    try {
      checkSnapshot(snapshotPath(directory));
    } catch (error) {
      // Nothing was changed.
      queueMicrotask(() => done(error as Error, undefined));
      return;
    }
    this.#status = 'replacing';
    this.#forgetWork();
    this.#onReplaced = done;
    this.#postAfterReaders({ kind: 'replace', directory });
  }

  close(done: () => void = () => {}): void {
    const isFirst = this.#status !== 'closed';
    this.#status = 'closed';
    this.#forgetWork();
    if (!isFirst || this.#isThreadGone) return queueMicrotask(done);
    this.#onClosed = done;
    this.#postAfterReaders({ kind: 'close' });
  }

  /** Drops all callbacks. The connection for reading is closed before the other one. */
  #forgetWork(): void {
    this.#waiting = this.#waiting.map(() => undefined);
    this.#onValues = undefined;
    this.#onRows = undefined;
    this.#onLoaded = undefined;
    this.#onSynced = undefined;
    this.#onSums = [];
    this.#onReads = [];
    this.#reader?.close();
    this.#reader = undefined;
  }

  #onAnswer(answer: Answer): void {
    switch (answer.kind) {
      case 'untrusted':
        return this.#restore(answer.reason);
      case 'progress':
        return this.#options.onRestoreProgress?.(answer.copiedBytes, answer.totalBytes);
      case 'opened': {
        const { state, startedFrom, startReason } = answer;
        this.#status = 'open';
        const opened = { disk: this, state: ownState(state), startedFrom, startReason };
        return this.#takeOnOpened()(undefined, opened);
      }
      case 'notOpened':
        return this.#giveUpOpening(unpackError(answer.error));
      case 'done':
        return this.#waiting.shift()?.();
      case 'synced': {
        const done = this.#onSynced;
        this.#onSynced = undefined;
        return done?.();
      }
      case 'values': {
        if (answer.isInOrder) return this.#onReads.shift()?.(toBuffer(answer.rows));
        const done = this.#onValues;
        this.#onValues = undefined;
        return done?.(toBuffer(answer.rows));
      }
      case 'sum':
        return this.#onSums.shift()?.(answer.sum);
      case 'snapshot': {
        const done = this.#onSnapshot;
        this.#onSnapshot = undefined;
        return done?.(answer.error && unpackError(answer.error), answer.written);
      }
      case 'rows':
        // The next slice is read while the caller works on this one.
        if (this.#onRows !== undefined) this.#port.post({ kind: 'more' });
        return this.#onRows?.(toBuffer(answer.rows));
      case 'loaded': {
        const done = this.#onLoaded;
        this.#onRows = undefined;
        this.#onLoaded = undefined;
        return done?.(answer.error && unpackError(answer.error));
      }
      case 'replaced':
        return this.#replaced(answer);
      case 'closed':
        this.#port.close();
        return this.#onClosed?.();
      case 'failed':
        return this.#fail(unpackError(answer.error));
    }
  }

  #takeOnOpened(): OpenDone {
    const done = this.#onOpened;
    assert(done !== undefined, 'live.db is opened once');
    this.#onOpened = undefined;
    return done;
  }

  #restore(reason: string): void {
    let directory: string | undefined;
    try {
      directory = this.#options.restoreFrom?.();
    } catch (error) {
      return this.#giveUpOpening(error as Error);
    }
    this.#port.post({ kind: 'restore', reason, directory });
  }

  #giveUpOpening(error: Error): void {
    this.#status = 'closed';
    this.#port.close();
    this.#takeOnOpened()(error, undefined);
  }

  #replaced({ error, state }: Answer & { readonly kind: 'replaced' }): void {
    const done = this.#onReplaced;
    this.#onReplaced = undefined;
    if (this.#status === 'replacing') this.#status = error === undefined ? 'open' : 'failed';
    done?.(error && unpackError(error), state && ownState(state));
  }

  #onThreadGone(reason: Error): void {
    this.#isThreadGone = true;
    const message = `Cannot go on with live.db: its thread has ended: ${reason.message}`;
    const error = new FatalMachineError('resource', message, { cause: reason });
    if (this.#onOpened !== undefined) this.#takeOnOpened()(error, undefined);
    else if (this.#onClosed !== undefined) this.#onClosed();
    else this.#fail(error);
  }

  #fail(error: Error): void {
    if (this.#status === 'failed' || this.#status === 'closed') return;
    this.#status = 'failed';
    this.#forgetWork();
    this.#options.onFatal(asFatal(error, String(error)));
  }

  #assertOpen(): void {
    if (this.#status === 'failed') {
      throw new FatalMachineError('failed', 'Cannot use live.db: it failed before');
    }
    assert(this.#status !== 'replacing', 'live.db is being replaced by a snapshot');
    assert(this.#status === 'open', 'live.db is closed');
  }
}

/** A view of a larger memory, which others may use, is copied before it is sent. */
function ownBytes(bytes: Uint8Array): Uint8Array {
  if (bytes.buffer instanceof SharedArrayBuffer) return bytes;
  return 2 * bytes.length >= bytes.buffer.byteLength ? bytes : copyBytes(bytes);
}

function copyBytes(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes);
}

function transferable({ buffer }: Uint8Array | Float64Array): ArrayBuffer[] {
  return buffer instanceof ArrayBuffer ? [buffer] : [];
}

function ownSession(row: SessionRow): SessionRow {
  const { incarnation, server, replies } = row;
  return {
    ...row,
    incarnation: Buffer.from(copyBytes(incarnation).buffer),
    server: Buffer.from(copyBytes(server).buffer),
    replies: Buffer.from(copyBytes(replies).buffer),
  };
}

/** Cloned Buffers arrive as Uint8Arrays. */
function ownState(state: StoredState): StoredState {
  const sessions = state.sessions.map((row) => ({
    ...row,
    incarnation: toBuffer(row.incarnation),
    server: toBuffer(row.server),
    replies: toBuffer(row.replies),
  }));
  return { ...state, sessions };
}
