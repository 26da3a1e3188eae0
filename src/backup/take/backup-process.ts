// The process of one job of a server: a scheduled backup, or the uploader of the archive
// (`src/backup/schedule/launcher-process.ts`).

import { nodeClock } from '../../../raft/internal.js';
import type {
  ArchiveJob,
  BackupJob,
  BackupLayout,
  JobMessage,
  ParentMessage,
} from '../schedule/index.js';
import { busSource } from './bus-source.js';
import { runBackupJob } from './scheduled-backup.js';

const aliveMs = 5000;
const layoutWaiters: ((layout: BackupLayout) => void)[] = [];
let onFinish: (() => void) | undefined;

/** The launcher is gone, so nobody else would end the hook. */
function endGroup(): void {
  process.kill(-process.pid, 'SIGKILL');
}

function send(message: JobMessage): Promise<void> {
  return new Promise((sent) => {
    process.send!(message, undefined, undefined, (error) => (error ? endGroup() : sent()));
  });
}

function askLayout(): Promise<BackupLayout> {
  return new Promise((resolve) => {
    layoutWaiters.push(resolve);
    void send({ kind: 'askLayout' });
  });
}

async function backUp(job: BackupJob): Promise<void> {
  let bytes = 0;
  setInterval(() => void send({ kind: 'alive', bytes }), aliveMs);
  await runBackupJob(job, {
    source: busSource(job.clusterId, askLayout),
    users: async () => (await askLayout()).users,
    openStore: async (bucket) => (await import('../../object-store/index.js')).openS3Store(bucket),
    clock: nodeClock,
    report: (report) => void send(report),
    onBytes: (byteLength) => {
      bytes = byteLength;
      return send({ kind: 'alive', bytes });
    },
  });
}

async function archive(job: ArchiveJob): Promise<void> {
  const finished = new Promise<void>((resolve) => {
    onFinish = resolve;
  });
  const fields = { childPid: process.pid };
  void send({ kind: 'log', level: 'info', text: 'this server uploads to the archive', fields });
  const { runArchiveJob } = await import('./archive-job.js');
  await runArchiveJob(job, { askLayout, send, finished }).catch(({ message }: Error) =>
    send({ kind: 'failed', reason: message }),
  );
}

async function run(job: ArchiveJob | BackupJob): Promise<void> {
  await ('location' in job ? archive(job) : backUp(job));
  // The launcher kills the process group.
  await send({ kind: 'done' });
}

// A hook may signal its whole group when it ends.
process.on('SIGTERM', () => {});
process.on('disconnect', endGroup);
if (!process.connected) endGroup();
process.on('message', (message: ParentMessage) => {
  if (message.kind === 'job') void run(message.job);
  else if (message.kind === 'layout') layoutWaiters.shift()?.(message.layout);
  else onFinish?.();
});
