// The job that uploads to the archive, in a process that may be killed at any moment.

import fs from 'node:fs';
import { hostname } from 'node:os';
import v8 from 'node:v8';
import { nodeClock, nodeTimers } from '../../../raft/internal.js';
import { diskSpace } from '../../disk/index.js';
import { encryptor } from '../../object-store/index.js';
import { folderOf, Objects, openLocation, UploadLoop } from '../archive/index.js';
import type { ArchiveJob, BackupLayout, JobMessage } from '../schedule/index.js';
import { BusCluster } from './bus-cluster.js';

export interface ArchiveJobEffects {
  readonly askLayout: () => Promise<BackupLayout>;
  readonly send: (message: JobMessage) => void;
  /** Resolves when the server stops. */
  readonly finished: Promise<void>;
}

/** A report must fit into a request. The log has the whole text. */
const problemLengthMax = 600;

/** Throws only if the settings are unusable. */
export async function runArchiveJob(
  job: ArchiveJob,
  { askLayout, send, finished }: ArchiveJobEffects,
): Promise<void> {
  const { location, clusterId, serverNumber, keepMs, encryptTo, dataDirectory } = job;
  // Otherwise the buffers of every few objects would make V8 scan its whole heap.
  v8.setFlagsFromString('--heap-growing-percent=400');
  const cluster = new BusCluster(job, askLayout);
  const { dev } = fs.statSync(dataDirectory);
  const { store, prefix } = await openLocation(location, async (key, directory) => {
    // Retention needs manifests to free space, and they replace each other.
    if (key.endsWith('.json')) return;
    const isOwn = (await fs.promises.stat(directory)).dev === dev;
    await checkReserve(directory, cluster.reserveBytes[isOwn ? 'own' : 'other']);
  });
  const loop = new UploadLoop({
    objects: new Objects(store, `${prefix}${folderOf(clusterId)}/`, encryptor(encryptTo)),
    clusterId,
    keepMs,
    encryptTo: encryptTo.toSorted().join(' ') || undefined,
    host: `${hostname()}:${fs.realpathSync(dataDirectory)}`,
    cluster: () => cluster.look(),
    clock: nodeClock,
    timers: nodeTimers,
    random: Math.random,
    log: (level, text, fields) => send({ kind: 'log', level, text, fields }),
    onProgress: () => send({ kind: 'alive', bytes: 0 }),
    report({ lagMs, ...status }) {
      const problem = status.problem?.slice(0, problemLengthMax);
      void cluster.tellAll({ status: { ...status, problem, uploader: serverNumber }, lagMs });
    },
  });
  void finished.then(() => loop.finish());
  await loop.run();
}

async function checkReserve(directory: string, reservedBytes: number): Promise<void> {
  const { freeBytes, totalBytes } = diskSpace(await fs.promises.statfs(directory));
  // Some network file systems report no size.
  if (totalBytes === 0 || freeBytes >= reservedBytes) return;
  const mebibytes = Math.ceil(reservedBytes / 2 ** 20);
  throw new Error(`its disk must keep ${mebibytes} MiB free (min-free-disk)`);
}
