// The files of a replica: log, vote, snapshots and live.db, opened in this order. live.db comes
// last because it is made anew when it cannot be trusted: if one of the others is refused, the
// directory stays as it was.

import fs from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Logger } from 'pino';
import {
  backgroundTimers,
  type FileIdentity,
  nodeChance,
  nodeClock,
  nodeFiles,
  nodeTimers,
  openStorageInBackground,
  type Snapshot,
  SnapshotStore,
  snapshotBytes,
} from '../../../raft/internal.js';
import {
  isRepairable,
  type KeyspaceCounts,
  SqliteStateMachine,
  ThreadDisk,
} from '../../../sqlite-sm/internal.js';
import {
  connectToDiskThread,
  FetchThreads,
  machineFiles,
  startDiskThread,
} from '../../disk/index.js';
import { memoryShares } from '../../options/index.js';
import { memoryBudget } from '../capacity/thread-memory.js';
import { guardedTimers } from '../guarded-timers.js';
import { ReplicaListener } from '../replica-listener.js';
import { keepPreviousDatabase, removePreviousDatabase } from './previous-database.js';
import { makeRoomToRestore } from './promotion.js';
import { restoreProgress } from './restore-progress.js';
import {
  checkFirstSnapshot,
  checkMembers,
  findReplacement,
  type KnownMembers,
  type StoredParts,
} from './start-checks.js';
import { StartProgress } from './start-progress.js';
import { makeRoomForSnapshot, roomOptions, type StartRoomOptions } from './start-room.js';
import { UsableSnapshots } from './usable-snapshots.js';

export type { Logger } from 'pino';

const fetcher = new FetchThreads(() => memoryShares.fetchThreads);

export interface ReplicaState extends StoredParts {
  /** The keys are not loaded yet. */
  readonly machine: SqliteStateMachine;
  /** The machine's listener. It is not connected yet. */
  readonly listener: ReplicaListener;
  /** Set when the state is lost: it has to come from the leader, in a snapshot of this index. */
  readonly awaitedIndex: number | undefined;
}

export interface ReplicaStateOptions extends StartRoomOptions {
  readonly voteFile: FileIdentity;
  readonly members: KnownMembers;
  readonly maxSegmentFileSize: number;
  readonly counts: KeyspaceCounts;
  readonly log: Logger;
  /** The replica cannot continue. */
  readonly onFatal: (error: Error) => void;
}

export async function openReplicaState(options: ReplicaStateOptions): Promise<ReplicaState> {
  const progress = new StartProgress(options.log, nodeTimers);
  try {
    return await openFiles(options, progress);
  } finally {
    progress.stop();
  }
}

async function openFiles(
  options: ReplicaStateOptions,
  progress: StartProgress,
): Promise<ReplicaState> {
  const { directory, identity, voteFile, maxSegmentFileSize, log } = options;
  const onWarning = (text: string): void => log.warn(text);
  const common = { identity, files: nodeFiles, chance: nodeChance, onWarning };
  // It loads its modules while the log is read here.
  startDiskThread();
  const storage = (await promisify(openStorageInBackground)(
    { ...common, directory, timers: nodeTimers, maxSegmentFileSize, defersCheck: true },
    voteFile,
  ))!;
  try {
    const snapshotsPath = join(directory, 'snapshots');
    await removeUnfinished(snapshotsPath);
    const snapshots = SnapshotStore.open({ ...common, directory: snapshotsPath, clock: nodeClock });
    const usable = new UsableSnapshots(snapshots, storage.journal, ({ path }, problem) =>
      log.error({ path }, `a snapshot is damaged: ${problem}`),
    );
    const parts = { storage, snapshots, usable, listener: new ReplicaListener() };
    checkMembers(parts, options.members);
    await checkFirstSnapshot(snapshotsPath, parts, progress);
    await makeRoomForSnapshot(options, parts, progress);
    const machine = await openOrRebuild(options, parts, progress);
    const isBehind = machine.appliedIndex < storage.journal.baseIndex;
    const { newest } = snapshots;
    // The node completes an interrupted installation, and would block while it reads the snapshot.
    const needsSnapshot = isBehind || (newest !== undefined && !usable.isInLog(newest));
    const intact = needsSnapshot ? await usable.findIntact(progress) : undefined;
    const isLost = isBehind && intact === undefined;
    if (!isLost) await removePreviousDatabase(directory);
    const awaitedIndex = isLost ? usable.indexFromLeader : undefined;
    if (awaitedIndex !== undefined) {
      log.error(
        { index: awaitedIndex },
        'no intact snapshot here: waiting for one from the leader',
      );
    }
    return { ...parts, machine, awaitedIndex };
  } catch (error) {
    storage.journal.closeSync();
    storage.voteFile.closeSync();
    throw error;
  }
}

/** `SnapshotStore.open` would block while it removes them, and they may have gigabytes. */
async function removeUnfinished(directory: string): Promise<void> {
  for (const name of fs.existsSync(directory) ? fs.readdirSync(directory) : []) {
    if (!name.startsWith('tmp-')) continue;
    await fs.promises.rm(join(directory, name), { recursive: true, force: true });
  }
}

type MachineParts = StoredParts & Pick<ReplicaState, 'listener'>;

async function openOrRebuild(
  options: ReplicaStateOptions,
  parts: MachineParts,
  progress: StartProgress,
): Promise<SqliteStateMachine> {
  const { directory, log } = options;
  const untrusted = new Error('live.db is not trusted');
  progress.report('opening live.db');
  try {
    // The files stay as they are when `restoreFrom` throws.
    return await openMachine(options, parts, () => {
      throw untrusted;
    });
  } catch (error) {
    if (error !== untrusted) throw error;
  }
  const source = await findReplacement(parts, progress);
  if (source === 'leader') keepPreviousDatabase(directory);
  else await removePreviousDatabase(directory);
  if (typeof source !== 'string') await makeRoomToRestore(source, roomOptions(options, parts));
  progress.report('rebuilding live.db');
  return openMachine(options, parts, () =>
    typeof source === 'string' ? undefined : pathToRestore(source, parts, log),
  );
}

async function openMachine(
  { directory, identity, bootId, counts, log, onFatal }: ReplicaStateOptions,
  parts: MachineParts,
  restoreFrom: () => string | undefined,
): Promise<SqliteStateMachine> {
  const diskOptions = {
    directory,
    bootId,
    replicaId: identity.replicaId,
    files: machineFiles,
    cacheBytes: memoryShares.pageCacheBytes,
    warmedBytesMax: memoryShares.warmedFileBytes,
    restoreFrom,
    onRestoreProgress: restoreProgress((fields) => log.info(fields, 'restoring a snapshot')),
  };
  const port = connectToDiskThread();
  const opened = await promisify(ThreadDisk.open)({ ...diskOptions, port, fetcher, onFatal });
  const machine = new SqliteStateMachine(
    {
      ...diskOptions,
      timers: guardedTimers(backgroundTimers, onFatal),
      clock: nodeClock,
      random: () => nodeChance.random(),
      counts,
      listener: parts.listener,
      givesBulks: true,
      memory: memoryBudget,
      onCommandFailure: (error, commandName) =>
        log.error(
          { err: error, command: commandName },
          isRepairable(error)
            ? 'a read failed because this server lacks a file or resource'
            : 'a command failed because of a bug in Holt',
        ),
    },
    opened!,
  );
  const { startedFrom, startReason, appliedIndex } = machine;
  log.info({ startedFrom, startReason, appliedIndex }, 'state opened');
  return machine;
}

function pathToRestore(
  snapshot: Snapshot,
  { storage, usable }: StoredParts,
  log: Logger,
): string | undefined {
  const { index } = snapshot.manifest;
  usable.restored = snapshot;
  // The log has another entry there, which was never committed. The node replaces log and state.
  if (index <= storage.journal.lastIndex && !usable.isInLog(snapshot)) return undefined;
  log.info(
    { index, bytes: snapshotBytes(snapshot.manifest) },
    'restoring the state from a snapshot',
  );
  return snapshot.path;
}
