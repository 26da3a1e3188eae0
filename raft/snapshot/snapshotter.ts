// Takes the snapshots of a replica, one at a time: when one is due or requested.
//
//   due or requested ─▶ machine.writeSnapshot ─▶ store.publish ─▶ store.prune ─▶ onTaken
//                       (entries go on being                      (old ones)     (the log is cut)
//                        applied meanwhile)
//
// The order matters for a power cut at any point: the log is cut only up to what is durable.

import assert from 'node:assert/strict';
import type { LogIndex } from '../core/index.js';
import type { Clock } from '../effects/effects.js';
import type { Journal } from '../log/index.js';
import type { Membership } from '../membership.js';
import type { RaftOptions } from '../options.js';
import type { StateMachine } from '../state-machine.js';
import { type Snapshot, snapshotBytes } from './manifest.js';
import {
  expectedLogBytes,
  type PostponesPeriodicSnapshot,
  type PostponesSnapshot,
  retryMs,
  SnapshotSchedule,
} from './schedule.js';
import type { SnapshotStore } from './store.js';

export type SnapshotTaken = (error: Error | undefined, snapshot: Snapshot | undefined) => void;

export type SnapshotEvent =
  | { readonly kind: 'begun'; readonly reason: string; readonly appliedIndex: LogIndex }
  | {
      readonly kind: 'taken';
      readonly snapshot: Snapshot;
      readonly byteLength: number;
      readonly milliseconds: number;
    }
  /** No other snapshot is due for `retryMs`. */
  | { readonly kind: 'failed'; readonly error: Error; readonly retryMs: number };

export interface SnapshotStatus {
  readonly isTaking: boolean;
  /** For how long, in milliseconds; undefined while none is being taken. */
  readonly takingMs: number | undefined;
  readonly newest: Snapshot | undefined;
  /** The error of the last attempt, if it failed. */
  readonly lastError: string | undefined;
  /** How long the last attempt took; undefined before the first. */
  readonly lastMs: number | undefined;
  /** Size of the log since the newest snapshot. */
  readonly logBytes: number;
}

export interface SnapshotterConfig {
  readonly machine: StateMachine;
  readonly store: SnapshotStore;
  readonly journal: Pick<Journal, 'bytesBehind'>;
  readonly options: RaftOptions;
  readonly clock: Clock;
  readonly commitIndex: () => LogIndex;
  /** The membership in effect at an applied entry. */
  readonly membershipAt: (index: LogIndex) => Membership;
  /** Why no snapshot can be taken now, as the end of a sentence; undefined when one can. */
  readonly whyNot: () => string | undefined;
  /** Why the disk has no space for a snapshot, as the end of a sentence; undefined when it has. */
  readonly whyNoSpace: () => string | undefined;
  readonly postponesSnapshot?: PostponesSnapshot | undefined;
  readonly postponesPeriodicSnapshot?: PostponesPeriodicSnapshot | undefined;
  /** The snapshot is durable. The log will probably grow by `expectedBytes` until the next one. */
  readonly onTaken: (expectedBytes: number) => void;
  readonly onEvent: (event: SnapshotEvent) => void;
}

export class Snapshotter {
  readonly #config: SnapshotterConfig;
  readonly #schedule: SnapshotSchedule;
  /** The callers that wait for the snapshot under way; undefined while there is none. */
  #waiting: SnapshotTaken[] | undefined;
  /** Writes the snapshot under way, if it still waits for an entry to be applied. */
  #writeWhenApplied: (() => void) | undefined;
  /** Monotonic clock, milliseconds. */
  #begunAtMs = 0;
  #lastError: string | undefined;
  #lastMs: number | undefined;
  #isStopped = false;

  constructor(config: SnapshotterConfig) {
    this.#config = config;
    this.#schedule = new SnapshotSchedule(
      config.options,
      config.clock,
      config.postponesSnapshot,
      config.postponesPeriodicSnapshot,
    );
  }

  get isTaking(): boolean {
    return this.#waiting !== undefined;
  }

  get status(): SnapshotStatus {
    const { isTaking } = this;
    return {
      isTaking,
      takingMs: isTaking ? this.#config.clock.monotonicMs() - this.#begunAtMs : undefined,
      newest: this.#config.store.newest,
      lastError: this.#lastError,
      lastMs: this.#lastMs,
      logBytes: this.#logBytes(),
    };
  }

  /** Takes a snapshot when one is due and possible. Cheap enough to be called often. */
  maybeTake(): void {
    if (this.#isStopped) return;
    if (this.#waiting !== undefined) return this.#writeWhenApplied?.();
    const { machine, store } = this.#config;
    const reason = this.#schedule.whyDue({
      newest: store.newest?.manifest,
      appliedIndex: machine.appliedIndex,
      logBytes: this.#logBytes(),
    });
    if (reason !== undefined && this.#whyNot() === undefined) this.#begin(reason, []);
  }

  /** As if one were due, without the pause after a failure. */
  takeEarly(reason: string): void {
    if (this.#isStopped || this.#waiting !== undefined) return;
    if (this.#config.machine.appliedIndex === 0 || this.#whyNot() !== undefined) return;
    this.#begin(reason, []);
  }

  /**
   * Takes a snapshot now. A second call joins the first: its snapshot may be of an earlier moment.
   */
  take(done: SnapshotTaken): void {
    if (this.#waiting !== undefined) {
      this.#waiting.push(done);
      return;
    }
    const { machine } = this.#config;
    // Clients may have been told of committed writes that are not applied here yet.
    const index = this.#config.commitIndex();
    const isEmpty = machine.appliedIndex === 0;
    const why = isEmpty
      ? 'nothing has been applied yet'
      : (this.#whyNever(index) ?? this.#whyNot());
    if (why !== undefined) return done(new Error(`Cannot take a snapshot: ${why}`), undefined);
    this.#begin('asked for', [done], index);
  }

  /** Ends the snapshot under way, and reports it only to those who wait for it. */
  stop(): void {
    this.#isStopped = true;
    const waiting = this.#waiting ?? [];
    this.#waiting = undefined;
    const error = new Error('Cannot take a snapshot: this replica is stopping');
    for (const done of waiting) done(error, undefined);
  }

  /**
   * Why the entry at `index` will not be applied here. Waiting for it would keep away a snapshot of
   * the leader, which takes this replica beyond the entry.
   */
  #whyNever(index: LogIndex): string | undefined {
    const { heldIndex } = this.#config.machine;
    if (heldIndex === undefined || heldIndex > index) return undefined;
    return `entry ${heldIndex} of the log is not applied here`;
  }

  #whyNot(): string | undefined {
    const { machine, membershipAt, whyNot } = this.#config;
    const why = whyNot();
    if (why !== undefined || membershipAt(machine.appliedIndex).voters.length > 0) return why;
    // The log does not name the first members, and a replica that joined later never knew them.
    return 'this replica has not applied a membership yet';
  }

  #logBytes(): number {
    const { store, journal } = this.#config;
    return journal.bytesBehind(store.newest?.manifest.index ?? 0);
  }

  /** The snapshot must include the entry at `index`. */
  #begin(reason: string, waiting: SnapshotTaken[], index: LogIndex = 0): void {
    const { machine, clock, whyNoSpace } = this.#config;
    this.#waiting = waiting;
    this.#begunAtMs = clock.monotonicMs();
    // Treated as a failure: it is logged, and the next attempt waits. Going on could fill the disk,
    // and a failed write to the log stops the replica.
    const why = whyNoSpace();
    if (why !== undefined) return this.#fail(new Error(`There is no room for a snapshot: ${why}`));
    this.#writeWhenApplied = () => {
      const whyNever = this.#whyNever(index);
      if (whyNever !== undefined)
        return this.#fail(new Error(`Cannot take a snapshot: ${whyNever}`));
      if (machine.appliedIndex < index) return;
      this.#writeWhenApplied = undefined;
      this.#write(reason, waiting.length === 0);
    };
    this.#writeWhenApplied();
  }

  #write(reason: string, mayLag: boolean): void {
    const { machine, store, onEvent } = this.#config;
    onEvent({ kind: 'begun', reason, appliedIndex: machine.appliedIndex });
    const logBytes = this.#logBytes();
    const olderBytes = store.newest === undefined ? 0 : snapshotBytes(store.newest.manifest);
    let directory: string;
    try {
      directory = store.begin();
    } catch (error) {
      return this.#fail(error as Error);
    }
    const onWritten: Parameters<StateMachine['writeSnapshot']>[1] = (error, written) => {
      if (this.#isStopped) return;
      if (error !== undefined) {
        store.abandon(directory);
        return this.#fail(error);
      }
      assert(written !== undefined && written.index <= machine.appliedIndex);
      const membership = this.#config.membershipAt(written.index);
      store.publish(directory, { ...written, membership }, (publishError, snapshot) => {
        if (this.#isStopped) return;
        if (publishError !== undefined) return this.#fail(publishError);
        this.#succeed(snapshot!, logBytes, olderBytes);
      });
    };
    // A replica that has joined may have applied its first membership only a moment ago.
    const hasMembers = this.#config.membershipAt(machine.savedIndex ?? 0).voters.length > 0;
    if (mayLag && hasMembers && machine.writeRecentSnapshot)
      machine.writeRecentSnapshot(directory, onWritten);
    else machine.writeSnapshot(directory, onWritten);
  }

  #succeed(snapshot: Snapshot, logBytes: number, olderBytes: number): void {
    const { store, options, onEvent, onTaken } = this.#config;
    this.#schedule.onTaken();
    this.#lastError = undefined;
    const waiting = this.#end();
    const byteLength = snapshotBytes(snapshot.manifest);
    onEvent({ kind: 'taken', snapshot, byteLength, milliseconds: this.#lastMs! });
    for (const done of waiting) done(undefined, snapshot);
    store.prune(options.snapshotsKept);
    onTaken(expectedLogBytes(logBytes, olderBytes, byteLength));
  }

  #fail(error: Error): void {
    this.#schedule.onFailed();
    this.#lastError = error.message;
    const waiting = this.#end();
    this.#config.onEvent({ kind: 'failed', error, retryMs });
    for (const done of waiting) done(error, undefined);
  }

  #end(): readonly SnapshotTaken[] {
    const waiting = this.#waiting ?? [];
    this.#waiting = undefined;
    this.#lastMs = this.#config.clock.monotonicMs() - this.#begunAtMs;
    return waiting;
  }
}
