// The side of a ThreadDisk that owns live.db: a SqliteDisk that is controlled by messages.

import type { Buffer } from 'node:buffer';
import { toBuffer } from '../../base/bytes.js';
import type { MachineClock, MachineFiles, MachineTimers } from '../../base/effects.js';
import { packError, unpackError } from './error-codec.js';
import type { Answer, DiskPort, Question } from './messages.js';
import { type DiskOptions, type OpenedDisk, SqliteDisk } from './sqlite-disk.js';

export interface DiskThreadEffects {
  readonly files: MachineFiles;
  readonly timers: MachineTimers;
  readonly clock: MachineClock;
  /**
   * V8 collects garbage when memory is allocated, so a thread that is idle after a large write-back
   * would keep tens of megabytes.
   */
  readonly collectGarbage?: () => void;
}

/** A write-back of this size is large. */
const largeBytesMin = 16 * 1024 * 1024;
/** What a deleted row counts for, because its page is cached, too. */
const deletedRowBytes = 128;

/** Serves the live.db of one replica until that sends `close` or ends. */
export function serveDisk(port: DiskPort<Answer, Question>, effects: DiskThreadEffects): void {
  const server = new DiskServer(port, effects);
  port.listen(
    (question) => server.answer(question),
    () => server.end(),
  );
}

class DiskServer {
  readonly #port: DiskPort<Answer, Question>;
  readonly #effects: DiskThreadEffects;
  #options: DiskOptions | undefined;
  #disk: SqliteDisk | undefined;
  #nextRows: (() => Buffer | undefined) | undefined;
  /** Size of the rows since memory was last freed. */
  #writtenBytes = 0;

  constructor(port: DiskPort<Answer, Question>, effects: DiskThreadEffects) {
    this.#port = port;
    this.#effects = effects;
  }

  answer(question: Question): void {
    this.#guard(() => this.#answer(question));
  }

  /** The owner exited without a message. */
  end(): void {
    this.#disk?.close();
  }

  #answer(question: Question): void {
    const port = this.#port;
    switch (question.kind) {
      case 'open':
        return this.#open(question);
      case 'restore':
        return this.#opened(() => {
          return SqliteDisk.openAnew(this.#diskOptions, question.reason, question.directory);
        });
      case 'begin':
        for (const ids of question.head.deleted) this.#writtenBytes += ids.length * deletedRowBytes;
        return this.#openDisk.begin(question.head);
      case 'write':
        this.#writtenBytes += question.rows.length;
        this.#openDisk.write(toBuffer(question.rows));
        return port.post({ kind: 'done' });
      case 'writeLong':
        // This thread shares the memory of the value until it collects its garbage.
        this.#writtenBytes += question.value.length;
        this.#openDisk.writeLong(toBuffer(question.row), question.value);
        return port.post({ kind: 'done' });
      case 'commitPart':
        return this.#openDisk.commitAndSync((error) => {
          port.post(error ? { kind: 'failed', error: packError(error) } : { kind: 'synced' });
        });
      case 'commit':
        this.#openDisk.commit(() => {});
        port.post({ kind: 'done' });
        return this.#freeMemory();
      case 'readValues':
        if (question.inOrder !== undefined) {
          return this.#openDisk.readInOrder(question.inOrder, (rows) => {
            port.post({ kind: 'values', rows, isInOrder: true });
          });
        }
        return this.#openDisk.readValues(question.ids, (rows) => {
          port.post({ kind: 'values', rows }, [rows.buffer as ArrayBuffer]);
        });
      case 'sumKeys':
        return this.#openDisk.sumKeys(question.ids, (sum) => port.post({ kind: 'sum', sum }));
      case 'sumRows':
        return this.#openDisk.sumRows(question.ranges, (sum) => port.post({ kind: 'sum', sum }));
      case 'writeSnapshot':
        return this.#openDisk.writeSnapshot(question.directory, (error, written) => {
          port.post({ kind: 'snapshot', error: error && packError(error), written });
        });
      case 'stopSnapshot':
        return this.#openDisk.stopSnapshot(unpackError(question.reason));
      case 'load':
        this.#nextRows = this.#openDisk.rowReader(question.valueBytesMax);
        return this.#load();
      case 'more':
        return this.#load();
      case 'replace':
        return this.#openDisk.replace(question.directory, (error, state) => {
          port.post({ kind: 'replaced', error: error && packError(error), state });
        });
      case 'close':
        return this.#close();
    }
  }

  get #openDisk(): SqliteDisk {
    return this.#disk as SqliteDisk;
  }

  get #diskOptions(): DiskOptions {
    return this.#options as DiskOptions;
  }

  #open(question: Question & { readonly kind: 'open' }): void {
    const { directory, bootId, replicaId, cacheBytes, warmedBytesMax, appliedBytes } = question;
    const { files, timers, clock } = this.#effects;
    this.#options = {
      directory,
      bootId,
      replicaId,
      files,
      timers: {
        after: (milliseconds, callback) => {
          return timers.after(milliseconds, () => this.#guard(callback));
        },
      },
      clock,
      warmedBytesMax,
      ...(cacheBytes === undefined ? {} : { cacheBytes }),
      isShared: true,
      appliedBytes,
      onRestoreProgress: (copiedBytes, totalBytes) => {
        this.#port.post({ kind: 'progress', copiedBytes, totalBytes });
      },
    };
    this.#opened(() => SqliteDisk.openTrusted(this.#diskOptions));
  }

  #opened(open: () => OpenedDisk | string): void {
    try {
      const opened = open();
      if (typeof opened === 'string') {
        return this.#port.post({ kind: 'untrusted', reason: opened });
      }
      const { disk, ...answer } = opened;
      this.#disk = disk;
      this.#port.post({ kind: 'opened', ...answer });
    } catch (error) {
      this.#port.post({ kind: 'notOpened', error: packError(error) });
    }
  }

  #freeMemory(): void {
    if (this.#writtenBytes < largeBytesMin) return;
    this.#writtenBytes = 0;
    this.#openDisk.freeCache();
    this.#effects.collectGarbage?.();
  }

  #load(): void {
    try {
      const rows = this.#nextRows?.();
      if (rows !== undefined) {
        return this.#port.post({ kind: 'rows', rows }, [rows.buffer as ArrayBuffer]);
      }
      this.#nextRows = undefined;
      this.#port.post({ kind: 'loaded', error: undefined });
    } catch (error) {
      this.#nextRows = undefined;
      this.#port.post({ kind: 'loaded', error: packError(error) });
    }
  }

  #close(): void {
    // The other side closes the port when it gets this message.
    const end = (): void => this.#port.post({ kind: 'closed' });
    if (this.#disk === undefined) end();
    else this.#disk.close(end);
  }

  /** There is no caller that could catch an exception here. */
  #guard(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#port.post({ kind: 'failed', error: packError(error) });
    }
  }
}
