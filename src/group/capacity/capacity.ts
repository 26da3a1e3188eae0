// Whether there is capacity for a command: on the disks of a majority, within `maxmemory`, in the
// memory of every voter for names and short values, and in a string that it makes longer. A command
// that does not fit is refused before anything is appended, because what is committed is applied in
// any case. Reads and deletes go on.

import { defaultRequestLimits, type ErrorReply } from '../../../resp/internal.js';
import {
  type Command,
  changesData,
  findSubcommand,
  type ImportState,
  importRefusal,
  type MemoryBudget,
  needsSpace,
  type Shortage,
  shortages,
  stringTooLong,
} from '../../../sqlite-sm/internal.js';
import {
  concernsAllKeys,
  diskFullReply,
  diskLowReply,
  handingOverReply,
  maxmemoryReply,
  memoryFullReply,
  voterDiskLowReply,
  voterMemoryFullReply,
  type WriteFlowReport,
} from '../../link/index.js';
import type { DiskAccount } from '../disk/account.js';
import type { FlowControl } from '../write-gate/flow-control.js';
import type { WriteGate } from '../write-gate/write-gate.js';

/** Whether some slots are served by no group, and whether that has taken long. */
export type HandingOver = 'no' | 'briefly' | 'long';

export interface CapacityOptions {
  readonly disk: Pick<DiskAccount, 'isLow'> &
    Partial<Pick<DiskAccount, 'isFull' | 'isLeaderReserveSpent'>>;
  /** There is more data than `maxmemory`, and no key can be evicted. */
  readonly data: {
    readonly isFull: boolean;
    /** The server with that `maxmemory`, if it is another one. */
    readonly fullServer?: number | undefined;
  };
  readonly memory: Pick<MemoryBudget, 'isExhausted'>;
  /** The number of another server whose voter has no memory left. */
  readonly voters: { readonly fullServer: number | undefined };
  /** The length of a string, as applied here; 0 when there is none. */
  readonly lengthOf: (db: number, name: Buffer) => number;
  /** At least `lengthOf`, which may have to read the disk. */
  readonly lengthBoundOf?: (db: number, name: Buffer) => number;
  readonly machine?: { readonly importState?: ImportState | undefined };
  /** Left out: no slots move. */
  readonly handingOver?: () => HandingOver;
  /** Left out: writes never wait. */
  readonly flow?: Pick<FlowControl, 'report' | 'shortDisk'> & {
    readonly gate: Pick<WriteGate, 'holdsBatches' | 'holdsWrites' | 'isThrottling'>;
  };
}

/** A class, because V8 keeps an object literal with getters as a hash table. */
export class Capacity {
  readonly #options: CapacityOptions;

  constructor(options: CapacityOptions) {
    this.#options = options;
  }

  /** The write gate is closed, and the next write has to wait. */
  holdsWrites(): boolean {
    return this.#options.flow?.gate.holdsWrites() === true;
  }

  /** As `WriteGate.holdsBatches`. */
  holdsBatches(): boolean {
    return this.#options.flow?.gate.holdsBatches() === true;
  }

  /** As `WriteGate.isThrottling`. */
  get isThrottling(): boolean {
    return this.#options.flow?.gate.isThrottling === true;
  }

  get writeFlow(): WriteFlowReport | undefined {
    return this.#options.flow?.report;
  }

  /**
   * The refusal for all writes, when not even the reserve is left. A flush may use the last of it,
   * because it is the way out.
   */
  refusalOfAnyWrite(isFlush = false): ErrorReply | undefined {
    const { disk, flow } = this.#options;
    if (disk.isLow && (disk.isFull || (disk.isLeaderReserveSpent && !isFlush))) {
      return diskFullReply(undefined);
    }
    const short = flow?.shortDisk;
    return short?.isFull ? diskFullReply(short.server) : undefined;
  }

  /** The refusal for commands that need more space; undefined when they are accepted. */
  get refusal(): ErrorReply | undefined {
    const { disk, data, memory, voters, flow } = this.#options;
    if (disk.isLow) return diskLowReply;
    const short = flow?.shortDisk;
    if (short !== undefined) return voterDiskLowReply(short.server);
    if (data.isFull) return maxmemoryReply(data.fullServer);
    if (memory.isExhausted) return memoryFullReply;
    const { fullServer } = voters;
    return fullServer === undefined ? undefined : voterMemoryFullReply(fullServer);
  }

  /**
   * The shortage of which scripts are told. Scripts are accepted even without free space, because
   * most of them only release something.
   */
  get shortage(): Shortage {
    const { disk, data, memory, voters, flow } = this.#options;
    if (disk.isLow || flow?.shortDisk || memory.isExhausted || voters.fullServer !== undefined) {
      return shortages.everything;
    }
    return data.isFull ? shortages.maxmemory : shortages.none;
  }

  refusalOf(command: Command, db: number, args: readonly Buffer[]): ErrorReply | undefined {
    const { handingOver, lengthOf, lengthBoundOf = lengthOf } = this.#options;
    if (this.importRefusal && changesData(command, args)) return this.importRefusal;
    const { refusal } = this;
    if (refusal !== undefined && needsSpace(findSubcommand(command, args) ?? command)) {
      return refusal;
    }
    const ofAny = refusal && this.refusalOfAnyWrite(concernsAllKeys(command));
    if (ofAny !== undefined) return ofAny;
    // It would be answered when it is committed, and could not delete these keys.
    if (concernsAllKeys(command) && handingOver?.() === 'long') return handingOverReply;
    if (command.lengthAfter === undefined) return undefined;
    // A longer string could not be sent to a client.
    const isTooLong = (lengthBefore: typeof lengthOf): boolean =>
      command.lengthAfter!(args, lengthBefore(db, args[1]!)) > defaultRequestLimits.commandBytesMax;
    return isTooLong(lengthBoundOf) && isTooLong(lengthOf) ? stringTooLong : undefined;
  }

  /** Set while only an importer may write, and after a failback. */
  get importRefusal(): ErrorReply | undefined {
    const state = this.#options.machine?.importState;
    return state && importRefusal(state);
  }

  /** Some slots are served by no group just now: writes that concern all keys have to wait. */
  get isHandingOver(): boolean {
    return this.#options.handingOver?.() === 'briefly';
  }
}
