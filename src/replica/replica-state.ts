// The files of a replica: log, vote, snapshots and live.db, opened in this order. live.db comes
// last because it is made anew when it cannot be trusted: if one of the others is refused, the
// directory stays as it was.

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
} from '../../raft/index.js';
import {
  type Disk,
  type KeyspaceCounts,
  type OpenedDisk,
  SqliteStateMachine,
  ThreadDisk,
} from '../../sqlite-sm/index.js';
import { connectToDiskThread, machineFiles, startDiskThread } from '../disk/index.js';
import { guardedTimers } from './guarded-timers.js';
import { restoreProgress } from './restore-progress.js';
import { memoryBudget } from './thread-memory.js';

export type { Logger } from 'pino';

export interface ReplicaState {
  readonly storage: Storage;
  readonly snapshots: SnapshotStore;
  /** The keys are not loaded yet. */
  readonly machine: SqliteStateMachine;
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
      { ...common, directory, timers: nodeTimers, maxSegmentFileSize },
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
    const machine = await openMachine(options, snapshots, storage);
    return { storage, snapshots, machine };
  } catch (error) {
    storage.journal.closeSync();
    storage.voteFile.closeSync();
    throw error;
  }
}

async function openMachine(
  { directory, bootId, counts, log, onFatal }: ReplicaStateOptions,
  snapshots: SnapshotStore,
  { journal }: Storage,
): Promise<SqliteStateMachine> {
  const diskOptions = {
    directory,
    bootId,
    files: machineFiles,
    restoreFrom: () => snapshotToRestore(snapshots, journal, log),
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
  snapshots: SnapshotStore,
  journal: Storage['journal'],
  log: Logger,
): string | undefined {
  const snapshot = findRestorable(snapshots, journal, (text) => log.error(text));
  if (snapshot === undefined) return undefined;
  const { index } = snapshot.manifest;
  log.info({ index, bytes: snapshotBytes(snapshot.manifest) }, 'the state begins with a snapshot');
  return snapshot.path;
}
