// The program of a thread that reads cold data (`fetch-threads.ts`).

import { parentPort } from 'node:worker_threads';
import { type ColdRows, ReadConnection } from '../../sqlite-sm/storage/disk/index.js';
import { collectYoungGarbage } from './garbage.js';

/** Without rows, the thread closes the file. */
export type FetchQuestion = readonly [path: string, ...rows: ColdRows[]];

/** The rows one after another, and their lengths. Empty if reading has failed. */
export type FetchAnswer = readonly [bytes?: ArrayBuffer, ...lengths: number[]];

/** Each read leaves copies of its bytes as garbage. */
const uncollectedBytesMax = 512 * 1024;
let uncollectedBytes = 0;

const connections = new Map<string, ReadConnection>();

function read(path: string, wanted: readonly ColdRows[]): FetchAnswer {
  try {
    const connection = connections.get(path) ?? new ReadConnection(path);
    connections.set(path, connection);
    const found = connection.readAll(wanted);
    const lengths = found.map(({ length }) => length);
    const bytes = Buffer.allocUnsafeSlow(lengths.reduce((sum, length) => sum + length));
    let end = 0;
    for (const rows of found) end += rows.copy(bytes, end);
    return [bytes.buffer, ...lengths];
  } catch {
    // The owner repeats the reads, and reports the error if they fail too.
    return [];
  }
}

function close(path: string): FetchAnswer {
  connections.get(path)?.close();
  connections.delete(path);
  return [];
}

parentPort?.on('message', ([path, ...wanted]: FetchQuestion) => {
  const answer = wanted.length === 0 ? close(path) : read(path, wanted);
  uncollectedBytes += answer[0]?.byteLength ?? 0;
  parentPort!.postMessage(answer, answer[0] && [answer[0]]);
  if (uncollectedBytes < uncollectedBytesMax) return;
  uncollectedBytes = 0;
  collectYoungGarbage();
});
