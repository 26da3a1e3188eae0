// The replicas of a thread share one thread for their databases. It starts with the first of them,
// and does not keep the process from ending.

import { MessageChannel, Worker } from 'node:worker_threads';
import type { Answer, DiskPort, Question } from '../../sqlite-sm/internal.js';
import { diskPort } from './disk-port.js';
import { workerLimits } from './garbage.js';
import { ShortTurns } from './short-turns.js';

export class DiskThread {
  readonly #worker: Worker;
  /** One listener for each open port. */
  readonly #listeners = new Set<(reason: Error) => void>();
  #hasEnded = false;

  /** `program` is the file that the thread runs. */
  constructor(program = new URL('./disk-worker.js', import.meta.url)) {
    this.#worker = new Worker(program, { resourceLimits: workerLimits });
    this.#worker.on('error', (error: Error) => this.#onEnd(error));
    this.#worker.on('exit', (code) => this.#onEnd(new Error(`it exited with code ${code}`)));
    this.#worker.unref();
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Snapshots will share their blocks with live.db. Call it before the data is loaded. */
  useReflinks(): void {
    this.#worker.postMessage('useReflinks');
  }

  /** Opens a port for one replica. */
  connect(): DiskPort<Question, Answer> {
    const { port1, port2 } = new MessageChannel();
    this.#worker.postMessage(port2, [port2]);
    const turns = new ShortTurns();
    let listener: ((reason: Error) => void) | undefined;
    const port = diskPort<Question, Answer>(port1, (onEnd) => {
      listener = (reason) => turns.add(() => onEnd(reason));
      this.#listeners.add(listener);
    });
    return {
      post: port.post,
      listen: (onMessage, onEnd) => {
        port.listen((message) => turns.add(() => onMessage(message)), onEnd);
      },
      close: () => {
        if (listener !== undefined) this.#listeners.delete(listener);
        turns.clear();
        port.close();
      },
    };
  }

  #onEnd(reason: Error): void {
    this.#hasEnded = true;
    const listeners = [...this.#listeners];
    this.#listeners.clear();
    for (const listener of listeners) listener(reason);
  }
}

let thread: DiskThread | undefined;

/** The shared thread. It takes a while to start, during which the caller may go on. */
export function startDiskThread(): DiskThread {
  if (thread === undefined || thread.hasEnded) thread = new DiskThread();
  return thread;
}

/** Opens a port to the shared thread, for one replica. */
export function connectToDiskThread(): DiskPort<Question, Answer> {
  return startDiskThread().connect();
}
