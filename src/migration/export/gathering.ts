// Gets a snapshot of each group, for an export or a Redis replica.

import { randomBytes } from 'node:crypto';
import { promisify } from 'node:util';
import { type Connection, sleep, type Timers } from '../../../raft/internal.js';
import { type RecordOptions, slotsIn } from '../../../sqlite-sm/internal.js';
import {
  type ClusterView,
  cutName,
  cutsMax,
  haveCommonSlots,
  isNoCut,
  noCut,
  type PlacedReplica,
} from '../../cluster/index.js';
import { AskedPart } from './asked-part.js';
import { handOversBeyond, type Part, slotsLackedBy } from './rdb-file.js';

export interface ExportsOptions {
  readonly serverNumber: number;
  readonly view: Pick<ClusterView, 'map' | 'group' | 'slotsOf' | 'leaderOf' | 'healthOf'>;
  /** To `servePart` of a replica, which may be one of this server. Calls back once. */
  readonly connect: (
    group: number,
    to: PlacedReplica,
    done: (error: Error | undefined, connection: Connection | undefined) => void,
  ) => void;
  readonly timers: Pick<Timers, 'after' | 'every'>;
  readonly nowMs: () => number;
  readonly monotonicMs: () => number;
  readonly onEvent: (level: 'info' | 'warn', text: string, fields: object) => void;
}

interface OpenPart extends Part {
  close(): void;
}

/** So long the replicas of a group are asked again: it may be electing a leader. */
const patienceMs = 10_000;
/** So often groups are asked again because slots have moved. */
const roundsMax = 20;
const pauseMs = 500;

export class Gathering {
  readonly warnings: string[] = [];
  readonly #server: ExportsOptions;
  readonly #options: RecordOptions;
  readonly #asked = new Set<AskedPart>();
  #isClosed = false;

  constructor(server: ExportsOptions, options: RecordOptions, signal: AbortSignal) {
    this.#server = server;
    this.#options = options;
    signal.addEventListener('abort', () => this.close());
  }

  close(): void {
    this.#isClosed = true;
    for (const asked of this.#asked) asked.close();
  }

  /** As `consistent`, or with a warning the snapshots of different moments. */
  async all(): Promise<Part[]> {
    if (this.#server.view.map.groups.length === 1 || this.#options.isOnlyLibraries)
      return this.#each();
    try {
      return await this.consistent();
    } catch (error) {
      this.#checkOpen();
      this.warnings.push(
        'the groups are exported as of different moments, so transactions over several groups ' +
          `may be incomplete (${(error as Error).message})`,
      );
      return this.#each();
    }
  }

  /** The snapshots of a cut: each transaction is in all of them or in none. */
  async consistent(): Promise<Part[]> {
    for (let count = 1; ; count += 1) {
      try {
        return await this.#cut();
      } catch (error) {
        for (const asked of this.#asked) asked.close();
        this.#checkOpen();
        if (!isNoCut(error) || count >= cutsMax) throw error;
        await this.#pause();
      }
    }
  }

  async #cut(): Promise<Part[]> {
    const { groups } = this.#server.view.map;
    const name = randomBytes(16).toString('hex');
    const cut = groups.length > 1 ? cutName(name, groups.length) : undefined;
    const outcomes = await Promise.allSettled(groups.map(({ group }) => this.one(group, cut)));
    const errors = outcomes.flatMap((each) => (each.status === 'rejected' ? [each.reason] : []));
    // A group that gives no snapshot is the reason why the others find no cut.
    if (errors.length > 0) throw errors.find((error) => !isNoCut(error)) ?? errors[0];
    const parts = outcomes.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
    const hasGaps = slotsLackedBy(parts).length + handOversBeyond(parts).length > 0;
    if (hasGaps || haveCommonSlots(parts.map(({ survey }) => survey.at.slots))) {
      throw new Error(`${noCut}: hash slots have moved`);
    }
    return parts.sort((one, other) => one.group - other.group);
  }

  /**
   * All groups take their snapshots at once. Still a slot may have left one group before its
   * snapshot, and come to another after that one's. Then the slot's owner is asked again.
   */
  async #each(): Promise<Part[]> {
    const { view } = this.#server;
    const parts = new Map<number, OpenPart>();
    for (let round = 1; ; round += 1) {
      const found = [...parts.values()].sort((one, other) => one.group - other.group);
      const lacked = slotsLackedBy(found);
      // A group that this server has not heard of may have taken writes for what it was handed.
      const unasked = handOversBeyond(found).map(({ target }) => target);
      if (lacked.length === 0 && unasked.length === 0) return found;
      if (round > roundsMax) {
        throw new Error(
          'some hash slots are in no group, or keep moving: see `holt cluster status`',
        );
      }
      if (round > 1) await this.#pause();
      const isLacked = slotsIn(lacked);
      const groups = view.map.groups.filter(({ group }) => {
        const hasLacked = view
          .slotsOf(group)
          .some(([first, last]) => isLacked.subarray(first, last + 1).includes(1));
        return hasLacked || unasked.includes(group);
      });
      await Promise.all(
        groups.map(async ({ group }) => {
          parts.get(group)?.close();
          parts.set(group, await this.one(group));
        }),
      );
    }
  }

  async one(group: number, cut?: string): Promise<OpenPart> {
    // The other groups of a cut would not wait.
    const untilMs = this.#server.monotonicMs() + (cut === undefined ? patienceMs : 0);
    for (;;) {
      const problems: string[] = [];
      for (const replica of replicasByPreference(this.#server, group)) {
        try {
          return await this.#open(group, replica, cut);
        } catch (error) {
          if (isNoCut(error)) throw error;
          problems.push(`server ${replica.serverNumber}: ${(error as Error).message}`);
        }
        this.#checkOpen();
      }
      if (this.#server.monotonicMs() >= untilMs) {
        throw new Error(`no replica of group ${group} gives a snapshot (${problems.join('; ')})`);
      }
      await this.#pause();
    }
  }

  async #open(group: number, replica: PlacedReplica, cut?: string): Promise<OpenPart> {
    const asked = new AskedPart(await connectTo(this.#server, group, replica), this.#server.timers);
    this.#asked.add(asked);
    try {
      this.#checkOpen();
      const survey = await asked.open(this.#options, cut);
      const read: Part['read'] = (...args) =>
        asked
          .read(...args)
          .catch((cause: Error) => {
            const where = `group ${group} at server ${replica.serverNumber}`;
            throw new Error(`${where}: ${cause.message}`, { cause });
          })
          .finally(() => asked.close());
      return { group, survey, read, close: () => asked.close() };
    } catch (error) {
      asked.close();
      throw error;
    }
  }

  async #pause(): Promise<void> {
    await sleep(this.#server.timers, pauseMs);
    this.#checkOpen();
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new Error('the export has ended');
  }
}

/** That of this server needs no network, and the leader has the most work. */
export function replicasByPreference(
  { view, serverNumber }: ExportsOptions,
  group: number,
): PlacedReplica[] {
  const rankOf = (replica: PlacedReplica): number => {
    if (replica.role !== 'voter' || view.healthOf(replica.replicaId) !== 'online') return 3;
    if (replica.serverNumber === serverNumber) return 0;
    return replica.replicaId === view.leaderOf(group)?.replicaId ? 2 : 1;
  };
  return (view.group(group)?.replicas ?? []).toSorted((a, b) => rankOf(a) - rankOf(b));
}

export function connectTo(
  { connect }: ExportsOptions,
  group: number,
  replica: PlacedReplica,
): Promise<Connection> {
  return promisify(connect)(group, replica) as Promise<Connection>;
}
