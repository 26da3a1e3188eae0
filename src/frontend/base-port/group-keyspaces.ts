// Facts about the groups that a proxy does not have itself: the number of keys, and statistics
// about its commands (`src/group/sessions/executed-commands.ts`). It asks the groups when a client
// sends a command that needs them. If a group does not answer in time, its last answer is used.
//
// While slots move, one group may have answered before they left it, and the other one after they
// came. Each says whose keys it has counted, and when that is not every slot once, all are asked
// again.

import type { Timers } from '../../../raft/internal.js';
import { isErrorReply, type Reply } from '../../../resp/internal.js';
import {
  countSlots,
  type FeedStatistics,
  noScripts,
  rangesOf,
  type ScriptCounts,
  type SearchStatistics,
  type SlotRange,
  slotsIn,
  sumFeedsOverGroups,
  sumSearchStatistics,
} from '../../../sqlite-sm/internal.js';
import type { ClusterView } from '../../cluster/index.js';
import {
  type Activity,
  type Caller,
  type GroupStatistics,
  type KeyCounts,
  mergeWriteFlows,
  PendingCommand,
  type ReplyTarget,
  type SnapshotReport,
  unpackStatistics,
  type WriteFlowReport,
} from '../../link/index.js';
import type { SnapshotRequest } from './group-snapshots.js';

/** How often groups are asked whose answers do not fit each other, and the pauses between. */
const asksMax = 20;
const askAgainMs = 20;
export class GroupKeyspaces {
  readonly #view: ClusterView;
  readonly #request: (group: number, pending: PendingCommand, isSaving: boolean) => void;
  readonly #onActivity: (group: number, activity: Activity) => void;
  readonly #timers: Pick<Timers, 'after'>;
  /** The last answer of each group. */
  readonly #answers = new Map<number, GroupStatistics>();
  /** Those of them whose keys count. Groups of earlier releases do not tell their slots. */
  readonly #counted = new Map<number, GroupStatistics>();
  /** Groups that have not answered the last question. */
  readonly #silent = new Set<number>();

  constructor(
    view: ClusterView,
    request: (group: number, pending: PendingCommand, isSaving: boolean) => void,
    onActivity: (group: number, activity: Activity) => void,
    timers: Pick<Timers, 'after'>,
  ) {
    this.#view = view;
    this.#request = request;
    this.#onActivity = onActivity;
    this.#timers = timers;
  }

  get silentCount(): number {
    return this.#view.map.groups.filter(({ group }) => this.#silent.has(group)).length;
  }

  /** The sum over all groups, from their last answers. */
  of(database: number): KeyCounts {
    const sum = { keys: 0, expires: 0, ttlMs: 0, volatileHashes: 0 };
    for (const { group } of this.#view.map.groups) {
      const told = this.#counted.get(group)?.databases[database] ?? noKeys;
      sum.keys += told.keys;
      sum.expires += told.expires;
      sum.ttlMs += told.expires * told.averageTtlMs;
      sum.volatileHashes += told.volatileHashes ?? 0;
    }
    const { ttlMs, ...counts } = sum;
    return { ...counts, averageTtlMs: Math.round(ttlMs / Math.max(1, counts.expires)) };
  }

  /** SCRIPT LOAD brings a script to all groups, where it takes memory, but it is one script. */
  get scripts(): ScriptCounts {
    const told = this.#view.map.groups.map(
      ({ group }) => this.#answers.get(group)?.scripts ?? noScripts,
    );
    const most = (name: keyof ScriptCounts): number =>
      Math.max(0, ...told.map((each) => each[name]));
    const all = (name: keyof ScriptCounts): number =>
      told.reduce((sum, each) => sum + each[name], 0);
    return {
      count: most('count'),
      bytes: all('bytes'),
      libraryCount: most('libraryCount'),
      functionCount: most('functionCount'),
      libraryBytes: all('libraryBytes'),
    };
  }

  get search(): SearchStatistics {
    return sumSearchStatistics(this.#ofOwners.flatMap((answer) => answer?.search ?? []));
  }

  get feeds(): FeedStatistics {
    return sumFeedsOverGroups(this.#ofOwners.flatMap((answer) => answer?.feeds ?? []));
  }

  get writeFlow(): WriteFlowReport {
    return mergeWriteFlows(this.#ofOwners.flatMap((answer) => answer?.writes ?? []));
  }

  /** The last report about snapshots from each group that may have keys. */
  get told(): readonly (SnapshotReport | undefined)[] {
    return this.#ofOwners.map((answer) => answer?.snapshots);
  }

  get #ofOwners(): (GroupStatistics | undefined)[] {
    const owners = this.#view.map.groups.filter(({ slots }) => slots.length > 0);
    return owners.map(({ group }) => this.#answers.get(group));
  }

  /**
   * Asks all groups that may have keys. Returns a function that says whether they have answered.
   */
  ask(session: Caller, snapshots?: SnapshotRequest): () => boolean {
    let isDone = false;
    let asks = 0;
    const ask = (): void => {
      asks += 1;
      this.#askAll(session, asks > 1, snapshots, () => {
        const isFinal = snapshots !== undefined || asks === asksMax || this.silentCount > 0;
        isDone = isFinal || this.#isWhole;
        if (!isDone) this.#timers.after(askAgainMs, ask);
      });
    };
    ask();
    return () => isDone;
  }

  /** Whether the last answers have counted the keys of every slot once, as far as is known. */
  get #isWhole(): boolean {
    const { groups } = this.#view.map;
    if (groups.length === 1) return true;
    const asked = groups.filter(({ group, slots }) => slots.length > 0 || this.#counted.has(group));
    const told = asked.map(({ group }) => this.#counted.get(group)?.slots);
    if (told.includes(undefined)) return true;
    const counted = told.flatMap((slots) => slots!);
    const sum = countSlots(counted);
    return sum === countOf(counted) && sum === countOf(groups.flatMap(({ slots }) => slots));
  }

  /** `areMoving`: slots may be at groups that have none by the map. */
  #askAll(
    session: Caller,
    areMoving: boolean,
    snapshots: SnapshotRequest | undefined,
    onAnswered: () => void,
  ): void {
    // The loop counts as one, because a group may answer before the next is asked.
    let left = 1;
    const countDown = (): void => {
      left -= 1;
      if (left === 0) onAnswered();
    };
    for (const { group, slots } of this.#view.map.groups) {
      if (slots.length === 0 && !areMoving) {
        this.#counted.delete(group);
        continue;
      }
      this.#silent.add(group);
      left += 1;
      const target = targetOf(session, (reply) => {
        this.#onReply(group, reply, snapshots);
        countDown();
      });
      this.#request(group, new PendingCommand(target), snapshots?.needs(group) === true);
    }
    countDown();
  }

  #onReply(group: number, reply: Reply, snapshots: SnapshotRequest | undefined): void {
    if (isErrorReply(reply)) return snapshots?.onTold(group, reply);
    const { activity, ...told } = unpackStatistics(reply);
    if (activity !== undefined) this.#onActivity(group, activity);
    this.#answers.set(group, told);
    this.#counted.set(group, told);
    this.#silent.delete(group);
    snapshots?.onTold(group, told.snapshots);
  }
}

function countOf(slots: readonly SlotRange[]): number {
  return countSlots(rangesOf(slotsIn(slots)));
}

const noKeys: KeyCounts = { keys: 0, expires: 0, averageTtlMs: 0 };

/** Receives the answer in place of a client. */
function targetOf(session: Caller, onReply: (reply: Reply) => void): ReplyTarget {
  return {
    session,
    isClosed: false,
    // There is nothing to flush.
    isDirty: true,
    settle: (_pending, reply) => onReply(reply),
    flush() {},
    destroy() {},
  };
}
