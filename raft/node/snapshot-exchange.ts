// Snapshots between the replicas of a group, for a follower that needs entries which were cut.
//
//   leader    the core wants one sent ─▶ SnapshotTransfers ─┐   or a follower holds back an entry
//                                                           ▼
//   follower  not refused ─▶ SnapshotTransfers: all of it durable ─▶ SnapshotInstall ─▶ log, state
//
// `compaction.ts` takes the snapshots.

import assert from 'node:assert/strict';
import type { LogIndex, ReplicaId, Term } from '../core/index.js';
import type { Connection } from '../effects/effects.js';
import type { RaftOptions } from '../options.js';
import {
  isBeyondHeld,
  type Snapshot,
  SnapshotInstall,
  type SnapshotInstallOptions,
  type SnapshotManifest,
  type SnapshotStore,
  type SnapshotTransfer,
  SnapshotTransfers,
  type SnapshotTransfersOptions,
  type Snapshotter,
  snapshotBytes,
} from '../snapshot/index.js';
import type { LogSpace } from './log-space.js';
import type { MembershipChanges } from './membership-changes.js';
import type { PendingCommands } from './pending-commands.js';
import type { Reads } from './reads.js';

export interface SnapshotExchangeOptions
  extends Pick<SnapshotInstallOptions, 'cache' | 'core' | 'machine' | 'onFailed' | 'writer'>,
    Pick<
      SnapshotTransfersOptions,
      'clock' | 'files' | 'identity' | 'onEvent' | 'pool' | 'timers' | 'transport'
    > {
  readonly options: Pick<RaftOptions, 'snapshotsKept'>;
  readonly store: SnapshotStore;
  readonly space?: Pick<LogSpace, 'whyNoRoomToReceive'> | undefined;
  readonly snapshotter: Pick<Snapshotter, 'status' | 'take'>;
  readonly memberships: Pick<MembershipChanges, 'onInstalled'>;
  readonly commands: Pick<PendingCommands, 'dropAll'>;
  readonly reads: Pick<Reads, 'onInstalling'>;
  /** False when this replica stops. */
  readonly isRunning: () => boolean;
  /** The core has changed, so a turn has to follow. */
  readonly onCoreChanged: () => void;
  /** The state matches the log: applying and reading may go on. */
  readonly onStateLoaded: () => void;
}

/** How often a snapshot is taken for followers that hold back an entry, when that fails. */
const takenForHeldMs = 10_000;

export class SnapshotExchange {
  readonly #options: SnapshotExchangeOptions;
  #takenForHeldAtMs = Number.NEGATIVE_INFINITY;
  readonly #install: SnapshotInstall;
  readonly #transfers: SnapshotTransfers;

  constructor(options: SnapshotExchangeOptions) {
    this.#options = options;
    const { core, onCoreChanged } = options;
    this.#install = new SnapshotInstall({
      ...options,
      onLogReplaced: (manifest, isLogKept) => this.#onLogReplaced(manifest, isLogKept),
      onStateReplaced: (manifest) => this.#onStateReplaced(manifest),
    });
    this.#transfers = new SnapshotTransfers({
      ...options,
      refusal: (from, manifest, term) => this.#refusal(from, manifest, term),
      install: (snapshot, done) => this.#install.begin(snapshot, done),
      matchOf: (to) => core.progressOf(to)?.match,
      onUnfit: (rotted) => this.#replace(rotted),
      onSent: (to, isInstalled) => {
        core.snapshotEnded(to, isInstalled);
        onCoreChanged();
      },
      onHeard: (from) => core.onLinkAlive(from),
    });
  }

  /** The state does not match the log: nothing may be applied, read or snapshotted. */
  get isInstalling(): boolean {
    return this.#install.isUnderWay;
  }

  /** See `SnapshotInstall.isReplacing`. */
  get isReplacing(): boolean {
    return this.#install.isReplacing;
  }

  /** See `SnapshotInstall.isReplacingLog`. */
  get isReplacingLog(): boolean {
    return this.#install.isReplacingLog;
  }

  /** A snapshot of the leader is on its way here, or being installed. */
  get isReceiving(): boolean {
    return this.#transfers.isReceiving || this.isInstalling;
  }

  get transfers(): readonly SnapshotTransfer[] {
    return this.#transfers.all;
  }

  /** Brings the state into memory. `toRestore`: the snapshot that replaces it. */
  start(toRestore: Snapshot | undefined): void {
    if (toRestore !== undefined) this.#install.restore(toRestore);
    else this.#install.loadState(() => this.#options.onStateLoaded());
  }

  stop(): void {
    this.#install.stop();
    this.#transfers.stop();
  }

  // ---------------------------------------------------------------------------- the leader

  /** Sends the newest snapshot to those that are not getting one already. */
  send(peers: readonly ReplicaId[]): void {
    const { core } = this.#options;
    // The leadership may have ended in the same turn.
    if (core.role !== 'leader') return;
    for (const peer of peers) this.#transfers.send(peer, core.term);
  }

  /**
   * The machine of `peer` does not take the entry `heldIndex`. It gets a snapshot that is beyond
   * it, if the state here is.
   */
  sendBeyond(peer: ReplicaId, heldIndex: LogIndex): void {
    const { machine, store, snapshotter, clock } = this.#options;
    if (this.isInstalling || machine.appliedIndex < heldIndex) return;
    if ((store.newest?.manifest.index ?? 0) >= heldIndex) return this.send([peer]);
    const nowMs = clock.monotonicMs();
    if (snapshotter.status.isTaking || nowMs - this.#takenForHeldAtMs < takenForHeldMs) return;
    this.#takenForHeldAtMs = nowMs;
    snapshotter.take(() => {});
  }

  sentIndexOf(member: ReplicaId): LogIndex | undefined {
    return this.#transfers.sentIndexOf(member);
  }

  releaseOlder(isAwaited: (member: ReplicaId) => boolean): void {
    this.#transfers.releaseOlder(isAwaited);
  }

  stopSending(): void {
    this.#transfers.stopSending();
  }

  /**
   * The newest snapshot cannot be sent, so another one is taken. Whether that succeeded shows when
   * it is to be sent again.
   */
  #replace(rotted: Snapshot | undefined): void {
    const { store, snapshotter } = this.#options;
    if (rotted !== undefined) store.disown(rotted);
    snapshotter.take(() => {});
  }

  // ---------------------------------------------------------------------------- a follower

  /** `from` has opened the connection to send a snapshot on. */
  receive(from: ReplicaId, connection: Connection): void {
    this.#transfers.receive(from, connection);
  }

  /**
   * A snapshot is only accepted from the leader of the present term: then all of it is committed.
   */
  #refusal(from: ReplicaId, manifest: SnapshotManifest, term: Term): string | undefined {
    const { core, snapshotter, machine, isRunning } = this.#options;
    if (!isRunning()) return 'this replica stops';
    if (core.leaderId !== from || core.term !== term) {
      return `it is term ${core.term} here, and the leader is ${core.leaderId ?? 'not known'}`;
    }
    // After a crash this replica must not come back in an older term, whose leader lacks some of
    // these entries.
    if (!core.isHardStateDurable) return 'the term is not durable here yet';
    if (this.isInstalling) return 'another snapshot is being installed';
    if (snapshotter.status.isTaking) return 'a snapshot is being taken there';
    if (manifest.index <= core.commitIndex && !isBeyondHeld(machine, manifest.index)) {
      return `everything up to ${core.commitIndex} is committed here`;
    }
    return this.#options.space?.whyNoRoomToReceive(snapshotBytes(manifest));
  }

  #onLogReplaced({ index, membership }: SnapshotManifest, isLogKept: boolean): void {
    const { store, options, memberships, commands, reads, onEvent } = this.#options;
    memberships.onInstalled(membership, isLogKept);
    // Removes the snapshots that this one replaces, to make room for the state that is about to be
    // copied from it.
    store.prune(options.snapshotsKept);
    if (isLogKept) onEvent('info', `the log continues after the snapshot of index ${index}`);
    else {
      onEvent('info', `installing the snapshot of index ${index}, the log restarts after it`);
      // The entries are gone. Some may be in the snapshot, but this replica cannot find out which.
      commands.dropAll('unknown');
      reads.onInstalling();
    }
    this.#options.onCoreChanged();
  }

  #onStateReplaced({ index }: SnapshotManifest): void {
    const { machine, onEvent, onStateLoaded } = this.#options;
    assert.equal(machine.appliedIndex, index, 'The state is not the snapshot');
    onEvent('info', `loaded the snapshot of index ${index}`);
    onStateLoaded();
  }
}
