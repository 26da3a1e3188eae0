// Extra threads for durable writes when Node's thread pool is full. Each takes several megabytes,
// so they start on demand, one at a time, and exit when idle.

import { Worker } from 'node:worker_threads';
import type { Done } from './effects.js';
import { nodeDescriptors } from './nodejs-descriptors.js';

export interface DurableWrite {
  /** Opened with O_DSYNC. */
  readonly descriptor: number;
  readonly sources: readonly Buffer[];
  readonly position: number;
}

export interface WriteRequest {
  readonly descriptor: number;
  readonly bytes: Uint8Array;
  readonly position: number;
}

/** Null: the thread has started, or the write is durable. */
export type WriteReply = Pick<NodeJS.ErrnoException, 'message' | 'code'> | null;

interface Writer {
  readonly worker: Worker;
  done: Done | undefined;
  /** Restarted after each write. */
  readonly exitTimer: NodeJS.Timeout;
}

const countMax = 8;
const idleMsMax = 10_000;
/** The event loop of a worker has this many. */
const descriptorCount = 4;

export class WriterThreads {
  readonly #onIdle: () => void;
  /** The most recently used is last, and is used next. */
  readonly #idle: Writer[] = [];
  #count = 0;
  /** Stays true after a failed start: the pool does all writes then. */
  #isStarting = false;

  constructor(onIdle: () => void) {
    this.#onIdle = onIdle;
  }

  get hasIdle(): boolean {
    return this.#idle.length > 0;
  }

  /** Starts another thread, if the limits allow it. `onIdle` is called when it is ready. */
  grow(): void {
    if (this.#isStarting || this.#count === countMax) return;
    if (!nodeDescriptors.hasRoomFor('client')) return;
    this.#isStarting = true;
    let worker: Worker;
    try {
      worker = new Worker(new URL('./nodejs-writer-worker.js', import.meta.url));
    } catch {
      // The system allows no more threads.
      return;
    }
    const exitTimer = setTimeout(() => {
      if (this.#retire(writer)) void worker.terminate();
    }, idleMsMax).unref();
    const writer: Writer = { worker, done: undefined, exitTimer };
    this.#count += 1;
    nodeDescriptors.count(descriptorCount);
    worker.on('message', (reply: WriteReply) => this.#onReply(writer, reply));
    worker.on('error', (error: Error) => writer.done?.(error));
    worker.on('exit', () => {
      this.#retire(writer);
      this.#count -= 1;
      nodeDescriptors.count(-descriptorCount);
    });
  }

  /** Only while `hasIdle`. */
  write({ descriptor, sources, position }: DurableWrite, done: Done): void {
    const writer = this.#idle.pop()!;
    writer.done = done;
    // A message would copy the whole memory that a source is a view of.
    const bytes = Buffer.allocUnsafeSlow(sources.reduce((sum, { length }) => sum + length, 0));
    let offset = 0;
    for (const source of sources) offset += source.copy(bytes, offset);
    writer.worker.ref();
    writer.worker.postMessage({ descriptor, bytes, position } satisfies WriteRequest, [
      bytes.buffer,
    ]);
  }

  #onReply(writer: Writer, reply: WriteReply): void {
    const { worker, done } = writer;
    if (done === undefined) this.#isStarting = false;
    writer.done = undefined;
    worker.unref();
    writer.exitTimer.refresh();
    this.#idle.push(writer);
    this.#onIdle();
    done?.(reply === null ? undefined : Object.assign(new Error(reply.message), reply));
  }

  /** Returns whether the thread was idle. */
  #retire(writer: Writer): boolean {
    const at = this.#idle.indexOf(writer);
    if (at >= 0) this.#idle.splice(at, 1);
    return at >= 0;
  }
}
