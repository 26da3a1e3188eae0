// The committed log of a replica, as the uploader of the archive reads it.
//
// The replica only says where entries are, and hands out bytes of its files. The uploader compares
// them with their checksums, so a segment that is reused meanwhile does no harm.

import type { Files, LogIndex, Storage, Term } from '../../../raft/internal.js';
import {
  countSlots,
  type QuickSample,
  type SqliteStateMachine,
} from '../../../sqlite-sm/internal.js';
import type { HistoryEvent } from '../history/event-log.js';
import type { ArchiveBacklog } from './backlog.js';

type Journal = Storage['journal'];

export interface EntryId {
  readonly index: LogIndex;
  readonly term: Term;
  readonly stamp: number;
}

export interface LogPosition {
  /** The last applied entry. It is at least the last one that was committed before the request. */
  readonly last: EntryId;
  /** The entry that was asked for, if it is applied and still in the log. */
  readonly probed?: EntryId | undefined;
  readonly applyVersion: number;
  readonly slotCount: number;
  /** It has no slots, and no part in a slot move or a transaction. Not told before 0.24.0. */
  readonly isIdle?: boolean;
  /** Of the state after `last`. */
  readonly sample?: QuickSample | undefined;
  readonly events: readonly HistoryEvent[];
}

export interface LogSourceOptions {
  readonly journal: Pick<Journal, 'at' | 'baseIndex' | 'lastIndex' | 'segmentFiles'>;
  readonly files: Pick<Files, 'open'>;
  readonly machine: Pick<
    SqliteStateMachine,
    | 'appliedIndex'
    | 'appliedTerm'
    | 'applyVersion'
    | 'audit'
    | 'lastStamp'
    | 'outgoingMoves'
    | 'ownedSlots'
    | 'twoPhase'
  >;
  readonly backlog: ArchiveBacklog;
  readonly confirmState: () => Promise<boolean>;
  readonly events: () => readonly HistoryEvent[];
}

export const logPieceBytes = 1024 * 1024;

export async function readLogPiece(
  files: Pick<Files, 'open'>,
  path: string,
  offset: number,
  byteLength: number,
): Promise<Buffer> {
  const piece = Buffer.allocUnsafeSlow(Math.min(byteLength, logPieceBytes));
  const file = files.open(path, 'read');
  return new Promise<Buffer>((resolve, reject) =>
    file.read(piece, offset, (error) => (error ? reject(error) : resolve(piece))),
  ).finally(() => file.closeSync());
}

export class LogSource {
  readonly #options: LogSourceOptions;

  constructor(options: LogSourceOptions) {
    this.#options = options;
  }

  /**
   * With `archivedIndex`, it also has the later events, and a sample if there are later entries.
   */
  async position(probeIndex: LogIndex, archivedIndex?: LogIndex): Promise<LogPosition> {
    const { machine, confirmState, events } = this.#options;
    if (!(await confirmState())) throw new Error('it is behind, or its group has no leader');
    const { appliedIndex: index, appliedTerm: term, lastStamp: stamp } = machine;
    const knownIndex = archivedIndex ?? index;
    const { ownedSlots, outgoingMoves, twoPhase } = machine;
    const open = [ownedSlots, outgoingMoves, twoPhase.locks, twoPhase.unacknowledged];
    return {
      last: { index, term, stamp },
      probed: this.#idOf(probeIndex),
      applyVersion: machine.applyVersion,
      slotCount: countSlots(ownedSlots),
      isIdle: open.every(({ length }) => length === 0),
      events: events().filter((event) => event.index > knownIndex && event.index <= index),
      // Last, because later entries may be applied while it is awaited.
      sample: index > knownIndex ? await this.#sample() : undefined,
    };
  }

  #sample(): Promise<QuickSample | undefined> {
    return new Promise((resolve) => this.#options.machine.audit.takeQuickSample(resolve));
  }

  /** The places of some entries after `index`, all in one segment. None if they are compacted. */
  async locate(index: LogIndex, lastIndex: LogIndex): Promise<ReturnType<Journal['at']>[]> {
    const { journal } = this.#options;
    if (index < journal.baseIndex) return [];
    const end = Math.min(lastIndex, this.#committedIndex);
    if (index >= end) throw new Error('it is behind');
    const first = journal.at(index + 1);
    const locations = [first];
    for (let at = index + 2; at <= end; at += 1) {
      const next = journal.at(at);
      const isNear = next.offset + next.byteLength - first.offset <= logPieceBytes;
      if (next.segmentNumber !== first.segmentNumber || !isNear) break;
      locations.push(next);
    }
    return locations;
  }

  /** Returns at most `logPieceBytes`. */
  async readLog(segmentNumber: number, offset: number, byteLength: number): Promise<Buffer> {
    const { journal, files } = this.#options;
    const segment = journal.segmentFiles.find((each) => each.segmentNumber === segmentNumber);
    if (segment === undefined) throw new Error('its log was compacted meanwhile');
    return readLogPiece(files, segment.path, offset, byteLength);
  }

  /** The archive has everything up to `index`. */
  async release(index: LogIndex): Promise<void> {
    this.#options.backlog.archivedIndex = index;
  }

  /** Later entries of this log may still be replaced. */
  get #committedIndex(): LogIndex {
    return Math.min(this.#options.machine.appliedIndex, this.#options.journal.lastIndex);
  }

  #idOf(index: LogIndex): EntryId | undefined {
    const { journal } = this.#options;
    if (index <= journal.baseIndex || index > this.#committedIndex) return undefined;
    const { term, stamp } = journal.at(index);
    return { index, term, stamp };
  }
}
