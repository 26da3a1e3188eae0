// The log of a stopped replica, entry by entry, for rebuilding a state from it. It changes nothing.
// `inspect.ts` only checks whether the log is intact.

import { crc32 } from 'node:zlib';
import type { LogIndex, Term } from '../core/index.js';
import type { Files } from '../effects/effects.js';
import type { Entry } from '../entry.js';
import { attempt, orClose, RaftError } from '../errors.js';
import { decodeMembership, type Membership } from '../membership.js';
import { openForReading, openReadableSegments } from './inspect.js';
import { LogIndexTable } from './log-index.js';
import type { JournalOptions } from './opening.js';
import { openSegmentFile } from './packed-segment.js';
import { checkFollows, closeAll, locateEntries, scanSegments } from './recovery.js';
import type { ScannedFrame, ScannedSegment } from './scanned.js';
import type { SegmentFile } from './segment-file.js';

export class LogView {
  readonly #segments: readonly ScannedSegment[];
  readonly #table: LogIndexTable;

  /** Throws `RaftError` when the log is damaged, missing or belongs to another replica. */
  static open(options: Pick<JournalOptions, 'directory' | 'identity' | 'files'>): LogView {
    const { segments } = openForReading(options);
    try {
      const view = new LogView(segments);
      view.#scan();
      return view;
    } catch (error) {
      closeAll(segments);
      throw error;
    }
  }

  /**
   * What a damaged log still has: the entries from the segment that continues `index` up to the
   * first damage. Undefined when no segment begins early enough.
   * @internal
   */
  static openIntactPart(
    options: Pick<JournalOptions, 'directory' | 'identity' | 'files'>,
    index: LogIndex,
  ): LogView | undefined {
    const all = openReadableSegments(options);
    const first = all.findLastIndex(({ previousIndex }) => previousIndex <= index);
    const end = all.findIndex(({ voidsEarlier }, at) => voidsEarlier && at > first);
    const segments = first < 0 ? [] : all.slice(first, end < 0 ? undefined : end);
    closeAll(all.filter((segment) => !segments.includes(segment)));
    if (segments.length === 0) return undefined;
    const view = new LogView(segments);
    attempt(() => view.#scan());
    return view;
  }

  /**
   * The entries of consecutive segments in any directories, up to `lastIndex`. Throws `RaftError`
   * when they are damaged.
   * @internal
   */
  static ofSegments(files: Files, given: readonly SegmentFile[], lastIndex: LogIndex): LogView {
    const segments: ScannedSegment[] = [];
    return orClose({ closeSync: () => closeAll(segments) }, () => {
      for (const each of given) segments.push({ ...each, file: openSegmentFile(files, each.path) });
      const view = new LogView(segments);
      view.#scan();
      if (view.lastIndex < lastIndex) {
        const what = `it ends at index ${view.lastIndex} instead of ${lastIndex}`;
        throw new RaftError('DAMAGED', `Cannot trust the log: ${what}`);
      }
      if (view.lastIndex > lastIndex) view.#table.truncateAfter(lastIndex);
      return view;
    });
  }

  private constructor(segments: readonly ScannedSegment[]) {
    this.#segments = segments;
    this.#table = new LogIndexTable(segments[0]!.previousIndex);
  }

  #scan(): void {
    scanSegments(this.#segments, (found) => this.#take(found));
  }

  /** Entries up to here are gone, and a snapshot replaces them. */
  get baseIndex(): LogIndex {
    return this.#table.baseIndex;
  }

  get lastIndex(): LogIndex {
    return this.#table.lastIndex;
  }

  /** The term of an entry that exists. */
  termAt(index: LogIndex): Term {
    return this.#table.termAt(index);
  }

  /** Total size of the payloads after `index`. */
  byteLengthBehind(index: LogIndex): number {
    let byteLength = 0;
    for (let at = Math.max(index, this.baseIndex) + 1; at <= this.lastIndex; at += 1) {
      byteLength += this.#table.at(at).byteLength;
    }
    return byteLength;
  }

  /**
   * The newest membership in the log, committed or not. Throws `RaftError` when its entry is
   * damaged.
   */
  get membership(): Membership | undefined {
    for (let index = this.lastIndex; index > this.baseIndex; index -= 1) {
      if (this.#table.kindAt(index) !== 'configuration') continue;
      return decodeMembership(this.#read(index).payload, index);
    }
    return undefined;
  }

  /** The entries from `firstIndex` to the end. Throws `RaftError` at a damaged one. */
  *entries(firstIndex: LogIndex): Generator<Entry> {
    for (let index = firstIndex; index <= this.lastIndex; index += 1) yield this.#read(index);
  }

  close(): void {
    closeAll(this.#segments);
  }

  #take(found: ScannedFrame): void {
    const { segmentNumber } = found.segment;
    for (const { row, offset } of locateEntries(found)) {
      const { index, byteLength, checksum, kind, term, stamp } = row;
      if (index <= this.baseIndex) {
        this.#table.truncateAfter(this.baseIndex);
        continue;
      }
      checkFollows(index, this.lastIndex, found.frame.frameNumber);
      // The entry replaces those that were at its index and after it.
      if (index <= this.lastIndex) this.#table.truncateAfter(index - 1);
      this.#table.push({ segmentNumber, offset, byteLength, checksum, kind, term, stamp });
    }
  }

  #read(index: LogIndex): Entry {
    const { segmentNumber, offset, byteLength, checksum, kind, term, stamp } =
      this.#table.at(index);
    const segment = this.#segments.find((each) => each.segmentNumber === segmentNumber)!;
    const payload = Buffer.allocUnsafeSlow(byteLength);
    segment.file.readSync(payload, offset);
    if (crc32(payload) !== checksum) {
      throw new RaftError('DAMAGED', `Entry ${index} in "${segment.path}" is damaged`);
    }
    return { index, term, kind, stamp, byteLength, checksum, payload };
  }
}
