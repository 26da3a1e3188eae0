// The program of the thread that turns snapshots into records: see `export-thread.ts`.

import { type MessagePort, parentPort } from 'node:worker_threads';
import {
  type RecordCounts,
  type RecordSelection,
  SnapshotRecords,
} from '../../../sqlite-sm/internal.js';
import type { Opening } from './export-thread.js';
import type { Answer, Question } from './messages.js';

parentPort!.on('message', (opening: Opening | undefined) => {
  // The thread exits when its other ports are closed, too.
  if (opening === undefined) parentPort!.close();
  else serve(opening);
});

function serve({ port, directory, options }: Opening): void {
  let records: SnapshotRecords | undefined;
  let chunks: Iterator<Answer | Buffer, RecordCounts> | undefined;
  port.on('close', () => {
    chunks?.return?.();
    records?.close();
  });
  port.on('message', (question: Question) =>
    answer(port, () => {
      if (question.kind === 'select') chunks ??= records && read(records, question.selection);
      const step = question.kind === 'next' ? chunks?.next() : undefined;
      if (step === undefined) return undefined;
      if (step.done !== true) return step.value;
      chunks = undefined;
      return { kind: 'end', counts: step.value };
    }),
  );
  answer(port, () => {
    records = new SnapshotRecords(directory, options);
    return { kind: 'survey', survey: records.survey() };
  });
}

function* read(
  records: SnapshotRecords,
  selection: RecordSelection,
): Generator<Answer | Buffer, RecordCounts> {
  const counts = yield* records.records(selection);
  if (selection.takesCommands) {
    yield { kind: 'commands' };
    yield* records.commands(selection.slots);
  }
  return counts;
}

function answer(port: MessagePort, work: () => Answer | Buffer | undefined): void {
  try {
    const result = work();
    if (Buffer.isBuffer(result)) {
      // A view would be sent with all the memory behind it.
      const own = new Uint8Array(result);
      port.postMessage(own, [own.buffer]);
    } else if (result !== undefined) port.postMessage(result);
  } catch (error) {
    const reason = `its snapshot cannot be read: ${(error as Error).message}`;
    port.postMessage({ kind: 'failed', reason } satisfies Answer);
  }
}
