// Keeps the data of a group within its limit (`group-limit.ts`). The leader chooses keys by the
// policy, and proposes an entry that deletes them, so that all replicas delete the same ones.
//
//   applied ─▶ too large? ─▶ choose as many keys as it takes ─▶ entry ─▶ applied ─▶ …
//
// One such entry is under way at a time. It makes up for everything that was written since the last
// one, so evictions keep up with writers.

import {
  type EvictionPolicy,
  evictArgs,
  evictCommand,
  type ImportState,
  type MemoryBudget,
  type SqliteStateMachine,
} from '../../../sqlite-sm/internal.js';
import type { CommandVersions } from '../group-version.js';
import { InternalCommand, type ProposalLog, propose } from '../proposals.js';
import type { GroupLimit } from './group-limit.js';

export interface EvictionOptions {
  readonly machine: {
    readonly dataBytes: number;
    readonly importState?: ImportState | undefined;
    readonly usage: Pick<SqliteStateMachine['usage'], 'chooseVictims'>;
  };
  readonly log: ProposalLog & { readonly pendingBytes: number };
  readonly versions: CommandVersions;
  readonly budget: Pick<MemoryBudget, 'volatileCount'>;
  /** The limits of all voters, this one included. */
  readonly limits: () => readonly GroupLimit[];
  /** `maxmemory-samples`. */
  readonly samples: () => number;
}

export interface WaitingClients {
  /** They were promised that the data does not change meanwhile. */
  readonly isPaused: boolean;
  /**
   * Whether a client waits for elements of the key. Redis gives the elements to the client before
   * it evicts anything, but here the client's command has yet to come into the log.
   */
  isAwaited(db: number, name: Buffer): boolean;
}

/** Commands on their way may take up to this share of the limit, and keys are evicted for them. */
const pendingShareMax = 1 / 16;

/** Close to the limit, this share of it may still be pending, so that writes are batched. */
const pendingShareMin = 1 / 1024;
/** A small key takes up to this many times the size of the command that creates it. */
const growthPerByte = 4;

const { applyVersion = 1 } = evictCommand;

export class Eviction {
  readonly #options: EvictionOptions;
  /** Commands on their way that delete keys. */
  #proposedCount = 0;
  #pendingBytesMax = Number.POSITIVE_INFINITY;

  constructor(options: EvictionOptions) {
    this.#options = options;
  }

  /** The data is beyond its limit, and no key can be evicted: what needs more has to be refused. */
  get isFull(): boolean {
    const limit = this.#limit();
    if (limit === undefined || this.#options.machine.dataBytes <= limit.bytes) return false;
    return !this.#canEvict(limit.policy);
  }

  /**
   * With more bytes of commands pending, the data could exceed its limit before writes are refused
   * or keys are evicted. As of the last `look`.
   */
  get pendingBytesMax(): number {
    return this.#pendingBytesMax;
  }

  /** The server whose limit is the reason, if this one has free memory. */
  get fullServer(): number | undefined {
    const { machine, limits } = this.#options;
    const isFullHere = limits().some(
      ({ server, bytes }) => server === undefined && machine.dataBytes > bytes,
    );
    return isFullHere ? undefined : this.#limit()?.server;
  }

  /** To be called when entries were applied, and every so often: a limit may have changed. */
  look(clients: WaitingClients): void {
    const { machine, log, samples } = this.#options;
    const limit = log.isServing ? this.#limit() : undefined;
    this.#pendingBytesMax = this.#windowFor(limit);
    if (this.#proposedCount > 0 || limit === undefined) return;
    const { bytes, policy } = limit;
    const pendingBytes = Math.min(log.pendingBytes, pendingShareMax * bytes);
    const excessBytes = machine.dataBytes + pendingBytes - bytes;
    if (excessBytes <= 0 || !this.#canEvict(policy) || clients.isPaused) return;
    const victims = machine.usage.chooseVictims({
      policy,
      samples: samples(),
      bytes: excessBytes,
      isKept: (db, name) => clients.isAwaited(db, name),
    });
    for (const db of new Set(victims.map((victim) => victim.db))) {
      this.#propose(db, evictArgs(victims.filter((victim) => victim.db === db)));
    }
  }

  #windowFor(limit: GroupLimit | undefined): number {
    if (limit === undefined) return Number.POSITIVE_INFINITY;
    const { bytes, policy } = limit;
    const freeBytes = bytes - this.#options.machine.dataBytes;
    const canEvict = this.#canEvict(policy);
    // Writes that need memory are refused, and deletes need not wait.
    if (freeBytes < 0 && !canEvict) return Number.POSITIVE_INFINITY;
    const evictedBytes = canEvict ? pendingShareMax * bytes : 0;
    return Math.max((freeBytes + evictedBytes) / growthPerByte, pendingShareMin * bytes);
  }

  /** The one that leaves least. */
  #limit(): GroupLimit | undefined {
    let least: GroupLimit | undefined;
    for (const limit of this.#options.limits()) {
      if (least === undefined || limit.bytes < least.bytes) least = limit;
    }
    return least;
  }

  /** Other groups on this server may have keys to evict when this one has none. */
  #canEvict(policy: EvictionPolicy): boolean {
    const { versions, budget, machine } = this.#options;
    if (machine.importState !== undefined) return false;
    if (policy === 'noeviction' || !versions.has(applyVersion)) return false;
    return policy.startsWith('allkeys') || budget.volatileCount > 0;
  }

  #propose(db: number, args: readonly Buffer[]): void {
    const { log, versions } = this.#options;
    versions.use(applyVersion);
    this.#proposedCount += 1;
    const done = new InternalCommand(() => {
      this.#proposedCount -= 1;
    });
    propose(log, args, done, db);
  }
}
