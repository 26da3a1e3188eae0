// The transfers of one replica: as leader to any number of followers, each on a connection of its
// own; as follower from the leader, one at a time.
//
// A failed transfer is repeated at growing intervals: the core is told only after the pause that
// the transfer has ended, and then finds out whether the follower still needs a snapshot. Sending
// keeps the snapshot from being removed, but not the next one from being taken, and the next
// transfer sends whatever is the newest then. A damaged snapshot is not offered again: the state
// itself is intact, and another snapshot is taken of it.

import type { LogIndex, ReplicaId, Term } from '../../core/index.js';
import type { Connection } from '../../effects/effects.js';
import type { Transport } from '../../transport.js';
import type { Snapshot, SnapshotManifest, SnapshotStore } from '../store.js';
import { CatchUps } from './catch-ups.js';
import { SnapshotReceiver, type SnapshotReceiverOptions } from './receiver.js';
import { SnapshotSender } from './sender.js';

/** A transfer, for `status`. */
export interface SnapshotTransfer {
  readonly direction: 'sending' | 'receiving';
  readonly peer: ReplicaId;
  /** Size of the data that the receiver has. */
  readonly doneBytes: number;
  readonly totalBytes: number;
}

export interface SnapshotTransfersOptions
  extends Pick<
    SnapshotReceiverOptions,
    'clock' | 'files' | 'identity' | 'install' | 'pool' | 'timers'
  > {
  readonly transport: Pick<Transport, 'connectForSnapshot'>;
  readonly store: Pick<SnapshotStore, 'newest' | 'acquire' | 'receivingDirectory' | 'adopt'>;
  /**
   * Why a snapshot that `from` offers is not wanted now, as the end of a sentence; undefined when
   * it is.
   */
  readonly refusal: (from: ReplicaId, manifest: SnapshotManifest, term: Term) => string | undefined;
  /** As leader: how far `to` has the log; undefined when that is unknown. */
  readonly matchOf: (to: ReplicaId) => LogIndex | undefined;
  /**
   * Another snapshot is needed, because the newest one is damaged or unreadable, or, without an
   * argument, because there is none.
   */
  readonly onUnfit: (rotted: Snapshot | undefined) => void;
  /** A transfer to `to` has ended. */
  readonly onSent: (to: ReplicaId, isInstalled: boolean) => void;
  /** Data of a snapshot arrived from `from`. */
  readonly onHeard: (from: ReplicaId) => void;
  readonly onEvent: (level: 'info' | 'warn', text: string) => void;
}

/** As leader: the transfer to one follower. */
interface Sending {
  readonly to: ReplicaId;
  /** Undefined while the connection is being opened, or while the transfer waits to be repeated. */
  sender: SnapshotSender | undefined;
  /** Of the snapshot, while there is a `sender`. */
  index?: LogIndex;
  /** Allows the snapshot to be removed. */
  release: () => void;
  cancelRetry: (() => void) | undefined;
}

/** One end of a transfer. */
interface UnderWay extends Pick<SnapshotTransfer, 'direction' | 'peer'> {
  readonly end: SnapshotSender | SnapshotReceiver;
}

interface Receiving {
  readonly from: ReplicaId;
  readonly receiver: SnapshotReceiver;
}

const retryMsMin = 1_000;
const retryMsMax = 10_000;
const progressLineMs = 5_000;

export class SnapshotTransfers {
  readonly #options: SnapshotTransfersOptions;
  readonly #sending = new Map<ReplicaId, Sending>();
  /** Failures in a row, by follower. */
  readonly #failures = new Map<ReplicaId, number>();
  readonly #catchUps: CatchUps;
  /** Connections on which nothing was offered yet, and the one that a snapshot is received on. */
  readonly #receiving = new Set<Receiving>();
  #toldAtMs = 0;
  /**
   * When the first data was counted here, and how much there was: some may be left of an earlier
   * transfer.
   */
  readonly #begun = new WeakMap<
    UnderWay['end'],
    { readonly atMs: number; readonly bytes: number }
  >();
  #isStopped = false;

  constructor(options: SnapshotTransfersOptions) {
    this.#options = options;
    this.#catchUps = new CatchUps(options.timers, options.store, options.matchOf);
  }

  get all(): readonly SnapshotTransfer[] {
    return this.#underWay.map(({ direction, peer, end }) => {
      const { doneBytes, totalBytes } = end;
      return { direction, peer, doneBytes, totalBytes };
    });
  }

  get #underWay(): readonly UnderWay[] {
    const sending = [...this.#sending.values()].flatMap(({ to, sender }) =>
      sender === undefined ? [] : [{ direction: 'sending', peer: to, end: sender } as const],
    );
    const receiving = [...this.#receiving]
      .filter(({ receiver }) => receiver.manifest !== undefined)
      .map(
        ({ from, receiver }) => ({ direction: 'receiving', peer: from, end: receiver }) as const,
      );
    return [...sending, ...receiving];
  }

  get isReceiving(): boolean {
    return [...this.#receiving].some(({ receiver }) => receiver.manifest !== undefined);
  }

  stop(): void {
    this.#isStopped = true;
    this.stopSending();
    for (const { receiver } of this.#receiving) receiver.stop('this replica stops');
  }

  // ---------------------------------------------------------------------------- sending

  /** As leader in `term`: sends the newest snapshot, unless one is being sent there. */
  send(to: ReplicaId, term: Term): void {
    if (this.#isStopped || this.#sending.has(to)) return;
    const sending: Sending = { to, sender: undefined, release: () => {}, cancelRetry: undefined };
    this.#sending.set(to, sending);
    const { transport } = this.#options;
    transport.connectForSnapshot(to, (error, connection) => {
      // The leadership ended meanwhile.
      if (this.#sending.get(to) !== sending) return connection?.destroy();
      if (error !== undefined) return this.#onFailed(sending, error.message);
      this.#begin(sending, term, connection!);
    });
  }

  sentIndexOf(to: ReplicaId): LogIndex | undefined {
    const sending = this.#sending.get(to);
    return sending?.sender && sending.index;
  }

  /** The disk needs the space of all but the newest snapshot. A transfer that ends is repeated. */
  releaseOlder(isAwaited: (to: ReplicaId) => boolean): void {
    this.#catchUps.stop();
    const newestIndex = this.#options.store.newest?.manifest.index;
    for (const { to, sender, index } of [...this.#sending.values()]) {
      if (index !== newestIndex && !isAwaited(to)) sender?.stop('its space is needed here');
    }
  }

  /** The leadership has ended: the next leader sends snapshots now. */
  stopSending(): void {
    const all = [...this.#sending.values()];
    this.#sending.clear();
    this.#failures.clear();
    this.#catchUps.stop();
    for (const sending of all) {
      sending.cancelRetry?.();
      sending.sender?.stop('this replica lost its leadership');
      sending.release();
    }
  }

  #begin(sending: Sending, term: Term, connection: Connection): void {
    const { store, clock, onUnfit, onEvent } = this.#options;
    const snapshot = store.newest;
    if (snapshot === undefined) {
      connection.destroy();
      onUnfit(undefined);
      return this.#onFailed(sending, 'there is none');
    }
    sending.release = store.acquire(snapshot);
    const { index } = snapshot.manifest;
    sending.index = index;
    sending.sender = new SnapshotSender({
      ...this.#options,
      snapshot,
      term,
      connection,
      onProgress: () => this.#tellProgress(),
      onRotted: () => onUnfit(snapshot),
      onEnded: (problem) => {
        if (this.#sending.get(sending.to) !== sending) return;
        if (problem === undefined) this.#onInstalled(sending, index);
        else this.#onFailed(sending, problem);
      },
    });
    this.#toldAtMs = clock.monotonicMs();
    const size = describeBytes(sending.sender.totalBytes);
    onEvent('info', `sending the snapshot of index ${index} (${size}) to replica ${sending.to}`);
    sending.sender.start();
  }

  #onInstalled(sending: Sending, index: LogIndex): void {
    this.#catchUps.begin(sending.to, sending.release);
    this.#sending.delete(sending.to);
    this.#failures.delete(sending.to);
    const { onEvent, onSent } = this.#options;
    onEvent('info', `replica ${sending.to} has installed the snapshot of index ${index}`);
    onSent(sending.to, true);
  }

  #onFailed(sending: Sending, problem: string): void {
    sending.release();
    sending.sender = undefined;
    const { timers, onEvent, onSent } = this.#options;
    const failures = this.#failures.get(sending.to) ?? 0;
    this.#failures.set(sending.to, failures + 1);
    const ms = Math.min(retryMsMin * 2 ** failures, retryMsMax);
    onEvent(
      'warn',
      `sending a snapshot to replica ${sending.to} failed: ${problem}; retrying in ` +
        `${ms / 1000} s`,
    );
    sending.cancelRetry = timers.after(ms, () => {
      this.#sending.delete(sending.to);
      onSent(sending.to, false);
    });
  }

  // ---------------------------------------------------------------------------- receiving

  /** `from` has opened the connection to send a snapshot on. */
  receive(from: ReplicaId, connection: Connection): void {
    if (this.#isStopped) return connection.destroy();
    const { onHeard } = this.#options;
    const receiver = new SnapshotReceiver({
      ...this.#options,
      connection,
      refusal: (manifest, term) => this.#refusal(receiving, manifest, term),
      onHeard: () => onHeard(from),
      onProgress: () => this.#tellProgress(),
      onEnded: (problem) => this.#onReceiverEnded(receiving, problem),
    });
    const receiving = { from, receiver };
    this.#receiving.add(receiving);
    receiver.start();
  }

  #refusal(receiving: Receiving, manifest: SnapshotManifest, term: Term): string | undefined {
    const { refusal, clock, onEvent } = this.#options;
    const { from } = receiving;
    const others = [...this.#receiving].filter(
      (other) => other !== receiving && other.receiver.manifest !== undefined,
    );
    if (others.some(({ receiver }) => receiver.isComplete)) {
      return 'it is about to install another snapshot';
    }
    const reason = refusal(from, manifest, term);
    if (reason !== undefined) return reason;
    // The leader starts again, or there is another one: the older connections are of no more use.
    for (const { receiver } of others) receiver.stop('the leader began another transfer');
    this.#toldAtMs = clock.monotonicMs();
    onEvent('info', `receiving the snapshot of index ${manifest.index} from replica ${from}`);
    return undefined;
  }

  #onReceiverEnded(receiving: Receiving, problem: string | undefined): void {
    this.#receiving.delete(receiving);
    const { from, receiver } = receiving;
    // A snapshot that was refused is reported to its sender, and not as an event here.
    if (receiver.manifest === undefined || this.#isStopped) return;
    const { index } = receiver.manifest;
    const what = `the snapshot of index ${index} from replica ${from}`;
    if (problem === undefined) this.#options.onEvent('info', `installed ${what}`);
    else this.#options.onEvent('warn', `receiving ${what} failed: ${problem}`);
  }

  // ---------------------------------------------------------------------------- lines

  #tellProgress(): void {
    const { clock, onEvent } = this.#options;
    const nowMs = clock.monotonicMs();
    const transfers = this.#underWay;
    for (const { end } of transfers) {
      if (!this.#begun.has(end)) this.#begun.set(end, { atMs: nowMs, bytes: end.doneBytes });
    }
    if (nowMs - this.#toldAtMs < progressLineMs) return;
    this.#toldAtMs = nowMs;
    for (const { direction, peer, end } of transfers) {
      const { doneBytes, totalBytes } = end;
      const percent = totalBytes === 0 ? 100 : Math.floor((doneBytes / totalBytes) * 100);
      const way = direction === 'sending' ? 'to' : 'from';
      const { atMs, bytes } = this.#begun.get(end)!;
      const pace = describePace(doneBytes - bytes, nowMs - atMs, totalBytes - doneBytes);
      onEvent(
        'info',
        `${direction} a snapshot ${way} replica ${peer}: ${percent} % of ` +
          `${describeBytes(totalBytes)}${pace}`,
      );
    }
  }
}

/** Empty while the pace is unknown. */
function describePace(movedBytes: number, elapsedMs: number, leftBytes: number): string {
  if (movedBytes <= 0 || elapsedMs <= 0) return '';
  const bytesPerSecond = (movedBytes / elapsedMs) * 1000;
  const leftSeconds = Math.ceil(leftBytes / bytesPerSecond);
  return `, ${describeBytes(bytesPerSecond)}/s, ${leftSeconds} s left`;
}

function describeBytes(bytes: number): string {
  return `${Math.ceil(bytes / (1024 * 1024))} MiB`;
}
