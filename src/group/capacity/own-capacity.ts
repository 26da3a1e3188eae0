// The capacity that this server has for a replica, on the disk and in memory. The Raft node tells
// the leader of it, so it is known before there is a node. `capacity-watch.ts` has the capacity of
// the group.

import { join } from 'node:path';
import { type MemoryUse, nodeTimers } from '../../../raft/internal.js';
import type { SqliteStateMachine } from '../../../sqlite-sm/internal.js';
import { DiskWatch, freeBytes, machineFiles } from '../../disk/index.js';
import type { ServerOptions } from '../../options/index.js';
import { type GroupLimit, groupLimitOf, packGroupLimit } from '../expiry/group-limit.js';
import { countingHistoryAsFree, freeBytesForHistory } from '../history/disk-space.js';
import type { ReplicaHistory } from '../history/replica-history.js';
import type { Logger } from '../recovery/replica-state.js';
import { memoryBudget } from './thread-memory.js';

export interface OwnCapacityOptions {
  /** The replica's. */
  readonly directory: string;
  /** Read for each use, because CONFIG SET changes them. */
  readonly settings: Readonly<Pick<ServerOptions, 'maxmemoryPolicy' | 'minFreeDisk'>>;
  readonly machine: Pick<SqliteStateMachine, 'dataBytes' | 'neededBytes'>;
  readonly history: Pick<ReplicaHistory, 'onDiskChecked'>;
  readonly log: Logger;
}

export class OwnCapacity {
  readonly disk: DiskWatch;
  readonly #options: OwnCapacityOptions;

  constructor(options: OwnCapacityOptions) {
    this.#options = options;
    const { directory, settings, log } = options;
    this.disk = new DiskWatch({
      path: directory,
      minFreeBytes: () => settings.minFreeDisk,
      freeBytes: countingHistoryAsFree(
        freeBytes,
        () => freeBytesForHistory(settings.minFreeDisk, this.serverDataBytes),
        (isShort) => options.history.onDiskChecked(isShort),
      ),
      timers: nodeTimers,
      onChange: (isLow, bytes) => this.#onDiskChange(isLow, bytes),
      onFailed: (error) => log.warn({ err: error }, 'cannot read the free disk space'),
    });
  }

  /** The facts about this server's memory that the leader of the group has to know. */
  get memoryUse(): MemoryUse {
    const { limitBytes, neededBytes } = memoryBudget;
    const use = { limitBytes, neededBytes, groupBytes: this.#options.machine.neededBytes };
    const limit = this.groupLimit;
    return limit === undefined ? use : { ...use, groupLimit: packGroupLimit(limit) };
  }

  /** Undefined without `maxmemory`. */
  get groupLimit(): GroupLimit | undefined {
    const { machine, settings } = this.#options;
    return groupLimitOf(memoryBudget, machine.dataBytes, settings.maxmemoryPolicy);
  }

  /** Why the disk has no space for a snapshot, as the end of a sentence; undefined when it has. */
  get whyNoSnapshot(): string | undefined {
    return this.disk.whyNoSpaceFor(this.liveBytes);
  }

  /** Free disk space above `min-free-disk`; 0 when it is unknown. */
  get spareDiskBytes(): number {
    return Math.max(0, (this.disk.freeBytes ?? 0) - this.#options.settings.minFreeDisk);
  }

  /** The size of the data of all groups of this server, at least that of this `live.db`. */
  get serverDataBytes(): number {
    return Math.max(memoryBudget.dataBytes, this.liveBytes);
  }

  /** The size of `live.db`, and about that of the next snapshot. */
  get liveBytes(): number {
    return machineFiles.stat(join(this.#options.directory, 'live.db'))?.byteLength ?? 0;
  }

  #onDiskChange(isLow: boolean, bytes: number): void {
    const { log, settings } = this.#options;
    const figures = { freeBytes: bytes, minFreeDisk: settings.minFreeDisk };
    if (isLow) log.warn(figures, 'the disk is nearly full: writes that need space are refused');
    else log.info(figures, 'the disk has free space again: writes are accepted');
  }
}
