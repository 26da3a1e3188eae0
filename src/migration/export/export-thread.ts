// One thread reads the snapshots of all exports of this process, so that the event loop only passes
// chunks on. It exists while there are any.

import { MessageChannel, type MessagePort, Worker } from 'node:worker_threads';
import type { RecordOptions } from '../../../sqlite-sm/internal.js';
import type { Answer, Question } from './messages.js';

export interface Opening {
  readonly port: MessagePort;
  readonly directory: string;
  readonly options: RecordOptions;
}

export interface SnapshotReading {
  ask(question: Question): void;
  /** There are no answers after this. */
  close(): void;
}

let thread: { readonly worker: Worker; readings: number; problem?: string } | undefined;

/** The first answer is the survey. */
export function readInThread(
  directory: string,
  options: RecordOptions,
  onAnswer: (answer: Answer | Buffer) => void,
): SnapshotReading {
  thread ??= startThread();
  const own = thread;
  const { port1, port2 } = new MessageChannel();
  let isClosed = false;
  const onExit = (): void =>
    onAnswer({ kind: 'failed', reason: `its thread has ended: ${own.problem ?? 'no reason'}` });
  own.readings += 1;
  own.worker.once('exit', onExit);
  own.worker.postMessage({ port: port2, directory, options } satisfies Opening, [port2]);
  port1.on('message', (answer: Answer | Uint8Array) => {
    if (isClosed) return;
    const isChunk = answer instanceof Uint8Array;
    onAnswer(isChunk ? Buffer.from(answer.buffer, answer.byteOffset, answer.length) : answer);
  });
  return {
    ask: (question) => port1.postMessage(question),
    close() {
      if (isClosed) return;
      isClosed = true;
      port1.close();
      own.worker.off('exit', onExit);
      own.readings -= 1;
      if (own.readings > 0) return;
      own.worker.postMessage(undefined);
      if (thread === own) thread = undefined;
    },
  };
}

function startThread(): NonNullable<typeof thread> {
  const worker = new Worker(new URL('./export-worker.js', import.meta.url));
  const started: NonNullable<typeof thread> = { worker, readings: 0 };
  // One listener for each snapshot.
  worker.setMaxListeners(0);
  worker.on('error', ({ message }) => {
    started.problem = message;
  });
  worker.on('exit', () => {
    if (thread === started) thread = undefined;
  });
  worker.unref();
  return started;
}
