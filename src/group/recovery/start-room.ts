// What a start does about a disk that has no room for a snapshot: it deletes the history, and if
// that is not enough, it promotes live.db (`promotion.ts`).

import fs from 'node:fs';
import { join } from 'node:path';
import {
  type Membership,
  nodeClock,
  nodeFiles,
  nodeTimers,
  type ReplicaIdentity,
  sleep,
} from '../../../raft/internal.js';
import { sealDatabase, trustedEndOf } from '../../../sqlite-sm/internal.js';
import { checkInThread, diskSpace, machineFiles } from '../../disk/index.js';
import { dropHistoryUnlessFree } from '../history/directory.js';
import { promoteIfStuck, type RoomOptions } from './promotion.js';
import { findReplacement, type StoredParts } from './start-checks.js';
import type { StartProgress } from './start-progress.js';

export interface StartRoomOptions {
  readonly directory: string;
  readonly identity: ReplicaIdentity;
  readonly members: { readonly initial: Membership };
  /** The option `min-free-disk`. */
  readonly minFreeBytes: number;
  /** Changes with every start of the operating system. */
  readonly bootId: string;
  readonly log: { warn(fields: object, text: string): void };
}

export function roomOptions(
  { directory, minFreeBytes }: StartRoomOptions,
  { storage, snapshots }: StoredParts,
): RoomOptions {
  return {
    directory,
    files: nodeFiles,
    journal: storage.journal,
    snapshots,
    minFreeBytes,
    freeBytes: () => diskSpace(fs.statfsSync(directory)).freeBytes,
    pause: () => sleep(nodeTimers, 100),
  };
}

export async function makeRoomForSnapshot(
  options: StartRoomOptions,
  parts: StoredParts,
  progress: StartProgress,
): Promise<void> {
  const { directory, identity, bootId, minFreeBytes, log } = options;
  const sizes = [
    join(directory, 'live.db'),
    join(parts.snapshots.newest?.path ?? directory, 'data.db'),
  ];
  const copyBytes = Math.max(...sizes.map((path) => nodeFiles.stat(path)?.byteLength ?? 0));
  await dropHistoryUnlessFree(directory, copyBytes + minFreeBytes).catch((err) =>
    log.warn({ err }, 'cannot delete the history'),
  );
  const { replicaId } = identity;
  const disk = {
    directory,
    bootId,
    replicaId,
    files: machineFiles,
    timers: nodeTimers,
    clock: nodeClock,
  };
  const promoted = await promoteIfStuck({
    ...roomOptions(options, parts),
    initialMembers: options.members.initial,
    database: {
      trustedEnd: () => trustedEndOf(disk),
      seal: () => {
        progress.report('making a snapshot of live.db');
        sealDatabase(disk);
      },
      isIntactIn: async (path) => {
        const { damage, failure } = await checkInThread(path);
        return damage === undefined && failure === undefined;
      },
    },
    // With a damaged log or snapshot, live.db may be the last copy, and is left as it is.
    canRebuild: () =>
      findReplacement(parts, progress).then(
        (source) => source !== 'leader',
        () => false,
      ),
  });
  if (promoted === undefined) return;
  parts.usable.onMade(promoted);
  const { index } = promoted.manifest;
  log.warn({ index }, 'live.db has become the snapshot, because the disk had no room for a copy');
}
