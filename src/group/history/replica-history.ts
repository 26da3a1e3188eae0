// The history of a running replica: how long it is kept, and how clients read it under a pin.

import { basename, join } from 'node:path';
import {
  type AcquiredHistory,
  History,
  type LogIndex,
  nodeChance,
  nodeClock,
  nodeFiles,
  openSegmentFile,
  plainNameOf,
  type ReplicaIdentity,
  type SnapshotManifest,
  type SnapshotStore,
  type Storage,
  type Timers,
} from '../../../raft/internal.js';
import type {
  AppliedBulkChange,
  RecordPlace,
  SqliteStateMachine,
} from '../../../sqlite-sm/internal.js';
import type { ReplicaEvents } from '../../cluster/index.js';
import { resolveUnlessAddress, type ServerOptions } from '../../options/index.js';
import { readLeftOut } from '../recovery/left-out.js';

import { historyDirectory } from './directory.js';
import { EventLog, type HistoryEvent } from './event-log.js';

/** The reply to HOLT BACKUP HISTORY. */
export interface HistoryOffer {
  readonly format: 1;
  /** The id of its pin. Released programs read it under this name. */
  readonly leaseId: string;
  /** A reader needs it to replay the log. */
  readonly applyVersion: number;
  readonly identity: ReplicaIdentity;
  /** As `History.start`. */
  readonly start: History['start'];
  /** The last applied entry. The segments may have later ones, which may be uncommitted. */
  readonly end: { readonly index: LogIndex; readonly stamp: number };
  readonly nowMs: number;
  /** It has every write that was acknowledged before the request. */
  readonly isCurrent: boolean;
  readonly snapshots: readonly SnapshotManifest[];
  readonly segments: readonly {
    readonly name: string;
    readonly previousIndex: LogIndex;
    readonly byteLength: number;
    /** A smaller file with the same contents. Readers of earlier releases do not know it. */
    readonly packed?: { readonly name: string; readonly byteLength: number };
  }[];
  readonly leftOut: readonly RecordPlace[];
  readonly events: readonly HistoryEvent[];
  /** Where the cluster keeps older history, if it does. */
  readonly archive?: string | undefined;
}

export interface ReplicaHistoryOptions {
  /** The replica's. */
  readonly directory: string;
  readonly identity: ReplicaIdentity;
  readonly journal: Storage['journal'];
  readonly store: SnapshotStore;
  readonly machine: Pick<SqliteStateMachine, 'appliedIndex' | 'applyVersion' | 'lastStamp'>;
  /** Read for each use, because CONFIG SET changes them. */
  readonly settings: Readonly<Pick<ServerOptions, 'archive' | 'historyWindow'>>;
  readonly timers: Pick<Timers, 'after' | 'every'>;
  readonly log: Record<'info' | 'warn', (fields: object, text: string) => void>;
}

interface Pin {
  readonly files: AcquiredHistory;
  cancelEnd?: () => void;
}

const trimMs = 1000;
/** An unused pin ends after this long. */
const pinMs = 60_000;
const pinsMax = 100;
/** A server merges the events of all replicas in one turn. */
const reportedEventsMax = 100;
const pieceBytes = 1024 * 1024;

export class ReplicaHistory {
  readonly #options: ReplicaHistoryOptions;
  readonly #history: History;
  readonly #events: EventLog;
  readonly #pins = new Map<string, Pin>();
  /** As the disk account has last said. It includes the log. */
  #bytesMax = Number.POSITIVE_INFINITY;
  #wasCutShort = false;
  /** Set while the replica runs. */
  #cancelTrims: (() => void) | undefined;

  constructor(options: ReplicaHistoryOptions) {
    this.#options = options;
    const { settings, log } = options;
    const directory = historyDirectory(options.directory);
    this.#history = new History({
      ...options,
      directory,
      files: nodeFiles,
      clock: nodeClock,
      windowMs: () => settings.historyWindow * 1000,
      bytesMax: () => this.#bytesMax,
      onWarning: (text) => log.warn({}, text),
    });
    this.#events = new EventLog(directory, (err) => log.warn({ err }, 'cannot save events.json'));
  }

  start(): void {
    this.#cancelTrims = this.#options.timers.every(trimMs, () => this.#trim());
  }

  stop(): Promise<void> {
    this.#cancelTrims?.();
    this.#cancelTrims = undefined;
    this.#endPins();
    this.#history.stop();
    return this.#events.saved;
  }

  get earliest(): History['start'] {
    return this.#history.start;
  }

  get byteLength(): number {
    return this.#history.byteLength;
  }

  get events(): readonly HistoryEvent[] {
    return this.#events.all;
  }

  get report(): ReplicaEvents {
    const events = this.events.slice(-reportedEventsMax);
    return { group: this.#options.identity.group, start: this.earliest, events };
  }

  /** It does not reach back by `history-window`, because the disk has no room for that. */
  get isCutShort(): boolean {
    return this.#history.isCutShort;
  }

  /** The history and the log together may take this much. */
  limitTo(bytes: number): void {
    const { journal, log } = this.#options;
    this.#bytesMax = bytes;
    // A pin of files that Raft still needs takes no space.
    const isTooLarge = (): boolean => this.byteLength > Math.max(0, bytes - journal.byteLength);
    if (this.#cancelTrims === undefined || !isTooLarge()) return;
    this.#trim();
    if (this.#pins.size === 0 || !isTooLarge()) return;
    log.warn(
      { bytes: this.byteLength },
      'deleting history that is being read: the disk needs its space',
    );
    this.#endPins();
    this.#trim();
  }

  #trim(): void {
    this.#history.trim();
    const { isCutShort } = this.#history;
    if (isCutShort === this.#wasCutShort) return;
    this.#wasCutShort = isCutShort;
    const { log } = this.#options;
    if (isCutShort)
      log.warn({}, 'the history is shorter than history-window: the disk has no room');
    else log.info({}, 'the history is no longer limited by the disk');
  }

  /** `position`: of the record in the entry that is being applied. */
  onBulkChange({ isInScript: _, ...change }: AppliedBulkChange, position: number): void {
    this.#events.add({ ...change, index: this.#options.machine.appliedIndex + 1, position });
  }

  /** Begins a pin of everything that the offer lists. */
  offer(isCurrent: boolean): HistoryOffer {
    if (this.#pins.size >= pinsMax) throw new Error('too many clients are reading the history');
    const { directory, identity, machine, settings } = this.#options;
    const leaseId = nodeChance.bytes(16).toString('hex');
    const files = this.#history.acquire();
    this.#pins.set(leaseId, { files });
    this.renew(leaseId);
    return {
      format: 1,
      leaseId,
      applyVersion: machine.applyVersion,
      identity,
      start: this.earliest,
      end: { index: machine.appliedIndex, stamp: machine.lastStamp },
      nowMs: nodeClock.wallMs(),
      isCurrent,
      snapshots: files.snapshots
        .map(({ manifest }) => manifest)
        .filter(({ index }) => index <= machine.appliedIndex),
      segments: files.segments.map(({ path, previousIndex, byteLength, packedBytes }) => ({
        name: plainNameOf(path),
        previousIndex,
        byteLength,
        ...(packedBytes && { packed: { name: basename(path), byteLength: packedBytes } }),
      })),
      leftOut: readLeftOut(nodeFiles, directory),
      events: this.#events.all,
      archive: settings.archive ? resolveUnlessAddress('.', settings.archive) : undefined,
    };
  }

  /** Returns false when there is no such pin. */
  renew(leaseId: string): boolean {
    const pin = this.#pins.get(leaseId);
    if (pin === undefined) return false;
    pin.cancelEnd?.();
    pin.cancelEnd = this.#options.timers.after(pinMs, () => this.end(leaseId));
    return true;
  }

  /** Returns false when there is no such pin. */
  end(leaseId: string): boolean {
    const pin = this.#pins.get(leaseId);
    pin?.cancelEnd?.();
    pin?.files.release();
    return this.#pins.delete(leaseId);
  }

  /** `name`: of a segment, or `SNAPSHOT-ID/FILE`. Returns an empty buffer after the end. */
  async read(leaseId: string, name: string, offset: number): Promise<Buffer> {
    const pin = this.#pins.get(leaseId);
    const file = pin && fileNamed(pin.files, name);
    if (file === undefined) throw new Error('the history has no such file');
    const piece = Buffer.allocUnsafeSlow(
      Math.max(0, Math.min(pieceBytes, file.byteLength - offset)),
    );
    // Opened in this turn, because the file may be renamed in the next.
    const handle = file.isUnpacked
      ? openSegmentFile(nodeFiles, file.path)
      : nodeFiles.open(file.path, 'read');
    return new Promise((resolve, reject) =>
      handle.read(piece, offset, (error) => {
        handle.closeSync();
        if (error === undefined) resolve(piece);
        else reject(error);
      }),
    );
  }

  #endPins(): void {
    for (const leaseId of this.#pins.keys()) this.end(leaseId);
  }
}

/** A client's name is only compared, and never becomes part of a path. */
function fileNamed(
  { segments, snapshots, pathOf }: AcquiredHistory,
  name: string,
): { readonly path: string; readonly byteLength: number; readonly isUnpacked?: true } | undefined {
  for (const segment of segments) {
    const { path, byteLength, packedBytes = byteLength } = segment;
    if (basename(path) === name) return { path: pathOf(segment), byteLength: packedBytes };
    if (plainNameOf(path) === name) return { path: pathOf(segment), byteLength, isUnpacked: true };
  }
  for (const snapshot of snapshots) {
    const { snapshotId, files } = snapshot.manifest;
    const file = files.find((each) => `${snapshotId}/${each.name}` === name);
    if (file !== undefined) return { ...file, path: join(pathOf(snapshot), file.name) };
  }
  return undefined;
}
