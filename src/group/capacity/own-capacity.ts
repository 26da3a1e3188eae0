// The capacity that this server has for a replica, on the disk and in memory. The Raft node tells
// the leader of it, so it is known before there is a node. `capacity-watch.ts` has the capacity of
// the group.

import fs from 'node:fs';
import { type MemoryUse, nodeClock } from '../../../raft/internal.js';
import type { SqliteStateMachine } from '../../../sqlite-sm/internal.js';
import type { ServerOptions } from '../../options/index.js';
import type { DiskAccount } from '../disk/account.js';
import { type ClaimRow, claimTable } from '../disk/claim-table.js';
import { DiskKeeper, type DiskKeeperOptions, type KeptParts } from '../disk/disk-keeper.js';
import { measurerOf } from '../disk/measure.js';
import { type GroupLimit, groupLimitOf, packGroupLimit } from '../expiry/group-limit.js';
import type { Logger } from '../recovery/replica-state.js';
import { memoryBudget } from './thread-memory.js';

export interface OwnCapacityOptions
  extends Pick<DiskKeeperOptions, 'history' | 'journal' | 'store'> {
  /** The replica's. */
  readonly directory: string;
  /** Read for each use, because CONFIG SET changes them. */
  readonly settings: Readonly<Pick<ServerOptions, 'maxmemoryPolicy' | 'minFreeDisk'>>;
  readonly machine: DiskKeeperOptions['machine'] & Pick<SqliteStateMachine, 'neededBytes'>;
  readonly log: Logger;
}

/** The warning about a small disk is repeated only after the disk was this much above the need. */
const warningMargin = 1.1;

export class OwnCapacity {
  readonly keeper: DiskKeeper;
  readonly disk: DiskAccount;
  readonly #options: OwnCapacityOptions;
  #row: ClaimRow | undefined;
  #hasWarned = false;

  constructor(options: OwnCapacityOptions) {
    this.#options = options;
    const { directory, settings, log } = options;
    this.keeper = new DiskKeeper({
      ...options,
      measure: measurerOf(directory, (err) => log.warn({ err }, 'cannot read the free disk space')),
      row: { exchange: (own) => this.#row!.exchange(own) },
      minFreeBytes: () => settings.minFreeDisk,
      clock: nodeClock,
      onLowChange: (isLow) => this.#onLowChange(isLow),
    });
    this.disk = this.keeper.account;
  }

  start(parts: KeptParts): void {
    this.#row = claimTable.join(fs.statSync(this.#options.directory).dev);
    this.keeper.start(parts);
  }

  stop(): void {
    this.keeper.stop();
    this.#row?.leave();
    this.#row = undefined;
  }

  /** The log or the memory is at its limit, which only a write-back can relieve. */
  get awaitsWriteBack(): boolean {
    const { limitBytes, neededBytes, usedBytes } = memoryBudget;
    return this.keeper.isHurried || usedBytes > Math.max(limitBytes, neededBytes);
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
    return this.disk.whyNoRoomFor(this.liveBytes);
  }

  get isDiskReadingOutdated(): boolean {
    return this.keeper.isOutdated;
  }

  /** The size of `live.db`, and about that of the next snapshot. */
  get liveBytes(): number {
    return this.disk.balance?.reading.liveBytes ?? 0;
  }

  /** Warns when the disk has become smaller than docs/sizing.md asks for the data. */
  checkSize(): void {
    const { limits, neededBytes } = this.disk;
    if (limits === undefined) return;
    const usableBytes = Math.round(limits.capacityBytes);
    if (usableBytes > warningMargin * neededBytes) this.#hasWarned = false;
    if (usableBytes >= neededBytes || this.#hasWarned) return;
    this.#hasWarned = true;
    const text = 'the disk is too small for the data: docs/sizing.md says how much it needs';
    this.#options.log.warn({ usableBytes, neededBytes }, text);
  }

  #onLowChange(isLow: boolean): void {
    const { log, settings } = this.#options;
    const figures = { freeBytes: this.disk.freeBytes, minFreeDisk: settings.minFreeDisk };
    if (isLow) log.warn(figures, 'the disk is nearly full: writes that need space are refused');
    else log.info(figures, 'the disk has free space again: writes are accepted');
  }
}
