// The program of a thread that reads cold data (`fetch-threads.ts`).

import { parentPort } from 'node:worker_threads';
import { type ColdRows, ReadConnection } from '../../sqlite-sm/storage/disk/index.js';
import { collectYoungGarbage } from './garbage.js';

export type FetchQuestion =
  | { readonly close: string }
  | readonly (readonly [path: string, rows: ColdRows])[];

/** Each question gets one answer. Undefined stands for a read that has failed. */
export type FetchAnswer = readonly (Uint8Array | undefined)[];

/** Each read leaves two copies of its bytes as garbage. */
const uncollectedBytesMax = 512 * 1024;
let uncollectedBytes = 0;

const connections = new Map<string, ReadConnection>();

function read(path: string, rows: ColdRows): Uint8Array<ArrayBuffer> | undefined {
  try {
    const connection = connections.get(path) ?? new ReadConnection(path);
    connections.set(path, connection);
    // A copy, because the driver's memory cannot be transferred.
    return new Uint8Array(connection.read(rows));
  } catch {
    // The owner repeats the read, and reports the error if it fails too.
    return undefined;
  }
}

parentPort?.on('message', (question: FetchQuestion) => {
  if ('close' in question) {
    connections.get(question.close)?.close();
    connections.delete(question.close);
    return parentPort!.postMessage([]);
  }
  const answer = question.map(([path, rows]) => read(path, rows));
  for (const bytes of answer) uncollectedBytes += bytes?.length ?? 0;
  parentPort!.postMessage(
    answer,
    answer.flatMap((bytes) => bytes?.buffer ?? []),
  );
  if (uncollectedBytes < uncollectedBytesMax) return;
  uncollectedBytes = 0;
  collectYoungGarbage();
});
