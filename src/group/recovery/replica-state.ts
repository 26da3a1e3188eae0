// The files of a replica: log, vote, snapshots and live.db, opened in this order. live.db comes
// last because it is made anew when it cannot be trusted: if one of the others is refused, the
// directory stays as it was.

import fs from 'node:fs';
import { join } from 'node:path';
import type { Logger } from 'pino';
import {
  type FileIdentity,
  findRestorable,
  nodeChance,
  nodeClock,
  nodeFiles,
  nodeTimers,
  openStorageInBackground,
  type ReplicaIdentity,
  SnapshotStore,
  type Storage,
  snapshotBytes,
} from '../../../raft/internal.js';
import {
  type Disk,
  isDamage,
  type KeyspaceCounts,
  type OpenedDisk,
  SqliteStateMachine,
  ThreadDisk,
} from '../../../sqlite-sm/internal.js';
import {
  connectToDiskThread,
  DirectoryError,
  machineFiles,
  startDiskThread,
} from '../../disk/index.js';
import { memoryShares } from '../../options/index.js';
import { memoryBudget } from '../capacity/thread-memory.js';
import { guardedTimers } from '../guarded-timers.js';
import { ReplicaListener } from '../replica-listener.js';
import { restoreProgress } from './restore-progress.js';
import { UsableSnapshots } from './usable-snapshots.js';

export type { Logger } from 'pino';

export interface ReplicaState {
  readonly storage: Storage;
  readonly snapshots: SnapshotStore;
  /** The keys are not loaded yet. */
  readonly machine: SqliteStateMachine;
  /** The machine's listener. It is not connected yet. */
  readonly listener: ReplicaListener;
  readonly usable: UsableSnapshots;
  /** Set when the state is lost: it has to come from the leader, in a snapshot of this index. */
  readonly awaitedIndex: number | undefined;
}

export interface ReplicaStateOptions {
  readonly directory: string;
  readonly identity: ReplicaIdentity;
  readonly voteFile: FileIdentity;
  readonly maxSegmentFileSize: number;
  /** Changes with every start of the operating system. */
  readonly bootId: string;
  readonly counts: KeyspaceCounts;
  readonly log: Logger;
  /** The replica cannot continue. */
  readonly onFatal: (error: Error) => void;
}

export async function openReplicaState(options: ReplicaStateOptions): Promise<ReplicaState> {
  const { directory, identity, voteFile, maxSegmentFileSize, log } = options;
  const onWarning = (text: string): void => log.warn(text);
  const common = { identity, files: nodeFiles, chance: nodeChance, onWarning };
  // It loads its modules while the log is read here.
  startDiskThread();
  const storage = await new Promise<Storage>((resolve, reject) => {
    openStorageInBackground(
      { ...common, directory, timers: nodeTimers, maxSegmentFileSize, defersCheck: true },
      voteFile,
      (error, opened) => (opened === undefined ? reject(error) : resolve(opened)),
    );
  });
  try {
    const snapshots = SnapshotStore.open({
      ...common,
      directory: join(directory, 'snapshots'),
      clock: nodeClock,
    });
    const usable = new UsableSnapshots(snapshots, storage.journal, ({ path }, problem) =>
      log.error({ path }, `a snapshot is damaged: ${problem}`),
    );
    const parts = { storage, snapshots, usable, listener: new ReplicaListener() };
    // The snapshots may be copies of the damaged database. Other starts do not wait for a check.
    if (wasDistrusted(directory)) await usable.canRebuild();
    const machine = await openMachine(options, parts).catch(async (error: unknown) => {
      if (!isDamage(error)) throw error;
      await usable.canRebuild();
      return openMachine(options, parts);
    });
    const isLost = machine.appliedIndex < storage.journal.baseIndex && !(await usable.canRebuild());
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

function wasDistrusted(directory: string): boolean {
  const path = join(directory, 'live.db');
  return fs.existsSync(path) && !fs.existsSync(`${path}.marker`);
}

type StoredParts = Pick<ReplicaState, 'storage' | 'snapshots' | 'usable'>;

async function openMachine(
  { directory, bootId, counts, log, onFatal }: ReplicaStateOptions,
  parts: StoredParts & Pick<ReplicaState, 'listener'>,
): Promise<SqliteStateMachine> {
  const diskOptions = {
    directory,
    bootId,
    files: machineFiles,
    cacheBytes: memoryShares.pageCacheBytes,
    restoreFrom: () => snapshotToRestore(parts, log),
    onRestoreProgress: restoreProgress((fields) => log.info(fields, 'restoring a snapshot')),
  };
  const opened = await new Promise<OpenedDisk<Disk>>((resolve, reject) => {
    ThreadDisk.open({ ...diskOptions, port: connectToDiskThread(), onFatal }, (error, disk) =>
      disk === undefined ? reject(error) : resolve(disk),
    );
  });
  const machine = new SqliteStateMachine(
    {
      ...diskOptions,
      timers: guardedTimers(nodeTimers, onFatal),
      clock: nodeClock,
      random: () => nodeChance.random(),
      counts,
      listener: parts.listener,
      givesBulks: true,
      memory: memoryBudget,
      onCommandFailure: (error, commandName) =>
        log.error(
          { err: error, command: commandName },
          'a command failed because of a bug in Holt',
        ),
    },
    opened,
  );
  const { startedFrom, startReason, appliedIndex } = machine;
  log.info({ startedFrom, startReason, appliedIndex }, 'state opened');
  return machine;
}

/** The snapshot with which the state begins when the database cannot be trusted. */
function snapshotToRestore(
  { storage: { journal }, snapshots, usable }: StoredParts,
  log: Logger,
): string | undefined {
  const all = snapshots.all.filter((each) => !usable.damaged.has(each));
  const verifySync = snapshots.verifySync.bind(snapshots);
  const snapshot = findRestorable({ all, verifySync }, journal, (text) => log.error(text));
  usable.restored = snapshot;
  if (snapshot === undefined) {
    const isLost = usable.damaged.size > 0 && journal.baseIndex > 0;
    if (!isLost || usable.indexFromLeader !== undefined) return undefined;
    // Before live.db is deleted: what is left in it may be the only copy.
    throw new DirectoryError(
      'Cannot rebuild the state: no intact snapshot joins the log, and no other replica is known ' +
        'to have one. Restore a backup (docs/operations.md)',
    );
  }
  const { index } = snapshot.manifest;
  log.info(
    { index, bytes: snapshotBytes(snapshot.manifest) },
    'restoring the state from a snapshot',
  );
  return snapshot.path;
}
