// Whether there is capacity for a command: on the leader's disk, within `maxmemory`, in the memory
// of every voter for names and short values, and in a string that it makes longer. A command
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
import type { DiskWatch } from '../../disk/index.js';
import {
  concernsAllKeys,
  diskLowReply,
  handingOverReply,
  maxmemoryReply,
  memoryFullReply,
  voterMemoryFullReply,
} from '../../link/index.js';

/** Whether some slots are served by no group, and whether that has taken long. */
export type HandingOver = 'no' | 'briefly' | 'long';

export interface CapacityOptions {
  readonly disk: Pick<DiskWatch, 'isLow'>;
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
  readonly machine?: { readonly importState?: ImportState | undefined };
  /** Left out: no slots move. */
  readonly handingOver?: () => HandingOver;
  /** Left out: writes never wait. */
  readonly holdsWrites?: () => boolean;
}

/** A class, because V8 keeps an object literal with getters as a hash table. */
export class Capacity {
  readonly #options: CapacityOptions;

  constructor(options: CapacityOptions) {
    this.#options = options;
  }

  /** Writes arrive faster than they are applied or saved, and the next one has to wait. */
  holdsWrites(): boolean {
    return this.#options.holdsWrites?.() === true;
  }

  /** The refusal for commands that need more space; undefined when they are accepted. */
  get refusal(): ErrorReply | undefined {
    const { disk, data, memory, voters } = this.#options;
    if (disk.isLow) return diskLowReply;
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
    const { disk, data, memory, voters } = this.#options;
    if (disk.isLow || memory.isExhausted || voters.fullServer !== undefined) {
      return shortages.everything;
    }
    return data.isFull ? shortages.maxmemory : shortages.none;
  }

  refusalOf(command: Command, db: number, args: readonly Buffer[]): ErrorReply | undefined {
    const { handingOver, lengthOf } = this.#options;
    if (this.importRefusal && changesData(command, args)) return this.importRefusal;
    const { refusal } = this;
    if (refusal !== undefined && needsSpace(findSubcommand(command, args) ?? command)) {
      return refusal;
    }
    // It would be answered when it is committed, and could not delete these keys.
    if (concernsAllKeys(command) && handingOver?.() === 'long') return handingOverReply;
    if (command.lengthAfter === undefined) return undefined;
    // A longer string could not be sent to a client.
    const length = command.lengthAfter(args, lengthOf(db, args[1] as Buffer));
    return length > defaultRequestLimits.commandBytesMax ? stringTooLong : undefined;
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
