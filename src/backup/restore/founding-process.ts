// Restores `founding-from` for an empty server (`src/server/founding-source.ts`).

import fs from 'node:fs';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { nodeFiles } from '../../../raft/internal.js';
import { replicasPerServerMax } from '../../cluster/index.js';
import { foundingReplicas, groupDirectory } from '../../datadir/index.js';
import { DirectoryError, machineFiles } from '../../disk/index.js';
import { planCluster } from '../../init/index.js';
import { fullDiskError } from '../../tooling/disk-error.js';
import { Progress } from '../../tooling/progress.js';
import {
  type FoundingContents,
  type FoundingJob,
  type FoundingJobMessage,
  localUsersIn,
  usersIn,
} from '../offline/index.js';
import { buildPastCluster, type PastCluster } from './history/index.js';

function send(message: FoundingJobMessage): void {
  // If this fails, the server is gone, and 'disconnect' follows.
  process.send!(message, undefined, undefined, () => {});
}

function showProgress(line: string): boolean {
  const text = stripVTControlCharacters(line).trim();
  if (text !== '') send({ kind: 'progress', text });
  return true;
}

async function restore(job: FoundingJob): Promise<FoundingContents> {
  const scratch = fs.mkdtempSync(join(job.target, 'scratch-'));
  try {
    const past = await buildPastCluster({
      from: [job.from],
      until: job.until,
      decryptionKeyFile: job.decryptionKeyFile,
      scratch: () => scratch,
      progress: new Progress({ isTTY: true, columns: 200, write: showProgress }),
    });
    const { clusterId, manifest, reachedMs, groups, paths, warnings } = past;
    checkLayout(job, past);
    for (const text of warnings) process.stderr.write(`${text}\n`);
    for (const [at, { files }] of groups.entries()) {
      syncFiles(files);
      fs.renameSync(files, groupDirectory(job.target, at + 1));
    }
    nodeFiles.syncDirectorySync(job.target);
    const users = usersIn(paths);
    const localUsers = users === undefined ? localUsersIn(paths)?.toString('latin1') : undefined;
    return {
      clusterId,
      manifest,
      reachedMs,
      groups: groups.map(({ at }) => at),
      users,
      localUsers,
    };
  } finally {
    fs.rmSync(scratch, { recursive: true, force: true });
  }
}

/** Once the founders have agreed, it is too late to find that the groups do not fit. */
function checkLayout({ founders, target }: FoundingJob, { groups }: PastCluster): void {
  const needed = Math.ceil((groups.length * foundingReplicas) / replicasPerServerMax);
  if (founders.length < needed)
    throw new DirectoryError(`Its ${groups.length} groups need at least ${needed} founders`);
  const slots = groups.map(({ at }) => at.slots);
  planCluster(target, founders, { groups: groups.length, replicas: foundingReplicas, slots });
}

function syncFiles(directory: string): void {
  for (const name of fs.readdirSync(directory)) machineFiles.makeDurable!(join(directory, name));
  nodeFiles.syncDirectorySync(directory);
}

process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
if (!process.connected) process.exit(1);
process.on('message', async (job: FoundingJob) => {
  try {
    send({ kind: 'done', contents: await restore(job) });
  } catch (error) {
    const { message } = fullDiskError(job.target, error) ?? (error as Error);
    const text = message
      .replaceAll('--decryption-key-file', 'founding-key-file')
      .replaceAll('--until', 'founding-until')
      .replaceAll('--from', 'founding-from');
    send({ kind: 'failed', text });
  }
});
