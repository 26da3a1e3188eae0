// Starts the process of each job, and passes messages between it and the server (`launcher.ts`).
//
// It never blocks, so it kills a job at once, with its hook, when the server stops or is killed.
// It imports little, because it stays in memory.

import type { Job, JobMessage, LauncherMessage, ParentMessage } from './job.js';
import { ProcessGroup } from './process-group.js';

const program = new URL('../take/backup-process.js', import.meta.url);

/** A job that is silent for this long, and a second for each MiB of its backup, hangs. */
const silenceMs = 10 * 60_000;
const slowestBytesPerMs = 1024;
/** The longest delay of a timer. */
const timerMsMax = 2 ** 31 - 1;

let running: ProcessGroup<ParentMessage, JobMessage> | undefined;
let timer: NodeJS.Timeout | undefined;

function tell(message: LauncherMessage): void {
  // If this fails, the server is gone, and 'disconnect' follows.
  process.send!(message, undefined, undefined, () => {});
}

function end(problem: string | undefined): void {
  clearTimeout(timer);
  running?.kill();
  running = undefined;
  tell({ kind: 'ended', trouble: problem });
}

function expectProgress(bytes: number): void {
  const ms = Math.min(silenceMs + bytes / slowestBytesPerMs, timerMsMax);
  clearTimeout(timer);
  timer = setTimeout(() => end(`no progress for ${Math.round(ms / 1000)} s`), ms);
}

function onMessage(message: JobMessage): void {
  if (message.kind === 'alive') expectProgress(message.bytes);
  else if (message.kind === 'done') end(undefined);
  else tell(message);
}

function begin(job: Job): void {
  running = new ProcessGroup(program, process.env, { onMessage, onEnd: end });
  running.send({ kind: 'job', job });
  expectProgress(0);
}

process.on('message', (message: ParentMessage) => {
  if (message.kind === 'job') begin(message.job);
  else if (message.kind !== 'cancel') running?.send(message);
  else if (running !== undefined) end(undefined);
});
process.on('exit', () => running?.kill());
for (const event of ['disconnect', 'SIGTERM']) process.on(event, () => process.exit());
// The server has exited while this program was loaded.
if (!process.connected) process.exit();
