// The program of a thread that reads cold data (`fetch-threads.ts`).

import { parentPort, workerData } from 'node:worker_threads';
import { ReadConnection } from '../../sqlite-sm/storage/disk/index.js';
import { FetchSlots, OpenFiles, type SlotMemory, slotBytes } from './fetch-slots.js';
import { collectYoungGarbage } from './garbage.js';

export interface FetchWorkerData {
  /** Above zero. */
  readonly thread: number;
  readonly memory: SlotMemory;
  readonly openFiles: Int32Array;
}

export type FetchCommand = { readonly close: string } | 'exit';

/** `look`: slots may be finished. A result without bytes is that of a read that has failed. */
export type FetchMessage = 'look' | 'closed' | readonly [slot: number, bytes?: ArrayBuffer];

/** A message costs as much processor time as several reads, so one reports many of them. */
const reportedTogether = 16;
/** The result of a slower read is reported at once, and so is an urgent one. */
const fastReadMs = 1;
/** Each read leaves copies of its bytes as garbage. */
const uncollectedBytesMax = 512 * 1024;

const port = parentPort!;
const { thread, memory, openFiles } = workerData as FetchWorkerData;
const slots = new FetchSlots(memory);
const connections = new Map<string, ReadConnection>();
const opened = new OpenFiles(openFiles);
let uncollectedBytes = 0;
/** Undefined at first, because messages may have been sent during the start. */
let seenMailCount: number | undefined;
let isExiting = false;

function post(message: FetchMessage, transferred?: ArrayBuffer): void {
  port.postMessage(message, transferred ? [transferred] : []);
}

function read(slot: number): void {
  try {
    const path = slots.pathOf(slot);
    let connection = connections.get(path);
    if (connection === undefined) {
      connection = new ReadConnection(path);
      connections.set(path, connection);
      opened.change(path, 1);
    }
    const rows = connection.read(slots.rowsOf(slot));
    uncollectedBytes += rows.length;
    if (rows.length <= slotBytes) return slots.finish(slot, rows);
    const copy = Buffer.allocUnsafeSlow(rows.length);
    copy.set(rows);
    post([slot, copy.buffer], copy.buffer);
  } catch {
    // The owner repeats the read, and reports the error if that fails too.
    post([slot]);
  }
}

/** Returns to the event loop only for messages, and after freeing its garbage. */
function work(): void {
  if (isExiting) return;
  while (uncollectedBytes < uncollectedBytesMax) {
    const { wakeCount } = slots;
    if (slots.mailCount !== seenMailCount) break;
    const slot = slots.take(thread);
    if (slot === undefined) {
      if (slots.claimReport(1)) post('look');
      slots.sleep(wakeCount);
      continue;
    }
    const isUrgent = slots.isUrgent(slot);
    const startMs = performance.now();
    read(slot);
    const mayWait = !isUrgent && performance.now() - startMs < fastReadMs;
    if (slots.claimReport(mayWait ? reportedTogether : 1)) post('look');
  }
  seenMailCount = slots.mailCount;
  if (uncollectedBytes >= uncollectedBytesMax) {
    uncollectedBytes = 0;
    collectYoungGarbage();
  }
  setImmediate(work);
}

port.on('message', (command: FetchCommand) => {
  if (command === 'exit') {
    isExiting = true;
    for (const connection of connections.values()) connection.close();
    return port.close();
  }
  connections.get(command.close)?.close();
  if (connections.delete(command.close)) opened.change(command.close, -1);
  post('closed');
});
post('look');
setImmediate(work);
