// BGSAVE and SAVE at a proxy: the leaders of all groups take a snapshot.
//
// They begin when they are asked for their keys (`group-keyspaces.ts`), and are asked again until
// each has a snapshot with all that was applied then. A leader that was already taking one takes
// another, and so does the next leader when one is lost.

import { type ErrorReply, errorReply } from '../../../resp/internal.js';
import { type ClusterView, earliestCommonMs } from '../../cluster/index.js';
import type { Caller, SnapshotReport } from '../../link/index.js';
import { saveInProgressReply } from '../client-errors.js';

/** A question to leaders about their snapshots, which goes with the one about their keys. */
export interface SnapshotRequest {
  /** Whether the leader is to begin a snapshot. */
  needs(group: number): boolean;
  onTold(group: number, told: SnapshotReport | ErrorReply | undefined): void;
}

/** `GroupKeyspaces`. */
interface Keyspaces {
  readonly told: readonly (SnapshotReport | undefined)[];
  ask(session: Caller, snapshots: SnapshotRequest): () => boolean;
}

interface Save {
  readonly session: Caller;
  /** Undefined when the client has its answer. */
  done: ((refusal: ErrorReply | undefined) => void) | undefined;
  readonly isInBackground: boolean;
  isAnswered: () => boolean;
  refusal: ErrorReply | undefined;
  /** The last entry that the snapshot of each group must have. */
  readonly wanted: Map<number, number>;
  /** Groups that have to begin again. */
  readonly behind: Set<number>;
  /** Groups that take a snapshot. */
  taking: number;
}

export class GroupSnapshots {
  readonly #view: ClusterView;
  readonly #keyspaces: Keyspaces;
  #save: Save | undefined;

  constructor(view: ClusterView, keyspaces: Keyspaces) {
    this.#view = view;
    this.#keyspaces = keyspaces;
  }

  /** As the groups said last. */
  get isTaking(): boolean {
    const { told } = this.#keyspaces;
    return this.#save !== undefined || told.some((each) => each?.isTaking === true);
  }

  /** Since when every group has a snapshot that is as new; undefined when one has none. */
  get savedMs(): number | undefined {
    const { told } = this.#keyspaces;
    const oldest = told.reduce(
      (least, each) => Math.min(least, each?.savedMs ?? 0),
      Number.POSITIVE_INFINITY,
    );
    return oldest === 0 || !Number.isFinite(oldest) ? undefined : oldest;
  }

  get historyStartMs(): number | undefined {
    return earliestCommonMs(this.#keyspaces.told.map((each) => each?.historyStart));
  }

  /** Keys that have changed since the newest snapshots of the leaders. */
  get changes(): number {
    return this.#keyspaces.told.reduce((sum, each) => sum + (each?.changes ?? 0), 0);
  }

  /** `done` is called once: when all groups have saved or, in the background, have begun to. */
  take(
    session: Caller,
    isInBackground: boolean,
    done: (refusal: ErrorReply | undefined) => void,
  ): void {
    if (this.#save !== undefined) return done(saveInProgressReply);
    this.#save = {
      session,
      done,
      isInBackground,
      isAnswered: () => false,
      refusal: undefined,
      wanted: new Map(),
      behind: new Set(),
      taking: 0,
    };
    this.#ask(this.#save);
  }

  /** Called regularly. */
  tick(): void {
    const save = this.#save;
    if (save === undefined || !save.isAnswered()) return;
    const { refusal, behind, taking, isInBackground, done } = save;
    const isOver = refusal !== undefined || (taking === 0 && behind.size === 0);
    if (isOver) this.#save = undefined;
    else this.#ask(save);
    if (!isOver && !isInBackground) return;
    save.done = undefined;
    done?.(refusal);
  }

  #ask(save: Save): void {
    const { wanted, behind } = save;
    save.taking = 0;
    save.isAnswered = this.#keyspaces.ask(save.session, {
      needs: (group) => behind.delete(group) || !wanted.has(group),
      onTold: (group, told) => {
        if (told === undefined) save.refusal = this.#olderLeader(group);
        else if ('kind' in told) save.refusal = told;
        else this.#onTold(save, group, told);
      },
    });
  }

  #onTold(save: Save, group: number, told: SnapshotReport): void {
    const { wanted, behind } = save;
    const index = wanted.get(group) ?? told.appliedIndex;
    wanted.set(group, index);
    if (told.isTaking) save.taking += 1;
    else if (told.index >= index) return;
    else if (told.error === '') behind.add(group);
    else save.refusal = errorReply(`ERR group ${group} has not saved: ${told.error}`);
  }

  #olderLeader(group: number): ErrorReply {
    const server = this.#view.leaderOf(group)?.serverNumber ?? '?';
    return errorReply(
      `ERR server ${server}, which leads group ${group}, is of an earlier release: it saves only ` +
        'when it is asked at the port of its replica',
    );
  }
}
