// The log on disk: a journal of frames, of which at most one is being written.
//
// It is based on three ideas:
//   - A write is one frame, on sectors of its own. No write ever touches a sector with acknowledged
//     bytes, so a torn write can only damage itself.
//   - Nothing is overwritten to truncate. An entry with index k replaces everything at or above k
//     that was written before it; reading the journal forwards gives the log. A new segment may
//     replace all segments before it, together with a snapshot (`reset`).
//   - With one write in flight, a frame proves that all frames before it were durable. By that,
//     recovery distinguishes a torn write from damage (`recovery.ts`). Nothing proves that the last
//     frame was durable, so a start writes it again.
//
// A failed write or sync is never retried: what is on the disk is unknown from then on, and the
// owner ends the process.
//
// Segments that a snapshot replaces are dropped one at a time, oldest first, and reused under a new
// header: a recycled segment saves the zeros of a new one.

import assert from 'node:assert/strict';
import type { Block, BufferPool } from '../buffer-pool.js';
import { type EntryKind, type LogIndex, LogTerms, type Term } from '../core/index.js';
import { crc32 } from '../crc32.js';
import type { Done, FileHandle } from '../effects/effects.js';
import { type Entry, type EntryRow, entryRowBytes } from '../entry.js';
import { attempt, diskError, orClose, type RaftError } from '../errors.js';
import { DroppedSegments } from './dropped-segments.js';
import {
  alignFrame,
  decodeFrame,
  frameAlignment,
  frameBytes,
  frameHeaderBytes,
  writeEntryRows,
  writeFrameHeader,
} from './frame.js';
import { type EntryLocation, LogIndexTable } from './log-index.js';
import { checkDurable, type JournalOptions, openLog } from './opening.js';
import { scanWithReadAhead } from './read-ahead.js';
import { checkFollows, damaged, locateEntries, type ScanResult, scanSegments } from './recovery.js';
import type { ScannedFrame, ScannedSegment } from './scanned.js';
import {
  createSegmentSync,
  encodeSegmentHeader,
  firstSegmentBytes,
  type Segment,
  type SegmentHeader,
  segmentHeaderBytes,
  segmentIdBytes,
  segmentPath,
} from './segment.js';
import type { SegmentFile } from './segment-file.js';
import { indexedSegmentBytesMin, SegmentIndex } from './segment-index.js';
import { nextPiece, SegmentReads, type WantedEntry } from './segment-reads.js';
import { countSkimmable } from './skim.js';
import { type Spare, Spares } from './spares.js';

interface PendingAppend {
  readonly entries: readonly Entry[];
  readonly frame: Buffer | undefined;
  readonly done: Done;
}

/** The last entry that is included in a snapshot. */
interface SnapshotEnd {
  readonly index: LogIndex;
  readonly term: Term;
}

/** The space that the files of a log take. */
export interface LogDiskUse {
  /** Full segments, which a snapshot can free. */
  readonly closedBytes: number;
  /** The segment that is written to, and the next one. The log always has these. */
  readonly openBytes: number;
  /** The part of `openBytes` that is not written yet. */
  readonly unwrittenBytes: number;
  /** Further segments that are kept for reuse. */
  readonly spareBytes: number;
}

export class Journal {
  /**
   * Called for each dropped segment. Returns true if it has moved the file elsewhere. The next
   * one waits for `onDurable`, so that a power loss leaves no gap in the log.
   * @internal
   */
  retire: ((segment: SegmentFile, onDurable: () => void) => boolean) | undefined;
  readonly #options: JournalOptions;
  #table: LogIndexTable;
  #baseTerm: Term;
  /** Ascending. Writes go to the last segment. */
  #segments: Segment[];
  #nextOffset = segmentHeaderBytes;
  #isCurrentSparse = false;
  #nextFrameNumber = 1;
  #previousCrc = 0;
  #index: SegmentIndex | undefined;
  readonly #spares: Spares;
  /** Segments without current entries. */
  readonly #dropped: DroppedSegments;
  /** The one write in flight, including one that waits for the next segment. */
  #pending: PendingAppend | undefined;
  #isResetting = false;
  #isClosed = false;
  #endsInEmptyFrame = false;
  #readsUnderWay = 0;
  /** Files of full segments, to be closed when no read is under way. */
  #filesToClose: FileHandle[] = [];
  /** The number of segments that the start may skim, and the first segment after them. */
  readonly #skimCount: number;
  readonly #firstCheckedSegment: number;
  /** Entries of skimmed segments up to here have been checked since. */
  #checkedIndex: LogIndex = 0;

  /** Opens or creates the log. Synchronous, because nothing is served yet. Throws `RaftError`. */
  static open(options: JournalOptions): Journal {
    const scanned = openLog(options);
    const journal = new Journal(options, scanned);
    orClose(journal, () => {
      const onFrame = (found: ScannedFrame): void => journal.#takeScanned(found);
      journal.#load(scanSegments(scanned, onFrame, journal.#skimCount));
    });
    return journal;
  }

  /** As `open`, but faster, and the loop goes on. Errors are thrown or passed to `done`. */
  static openInBackground(
    options: JournalOptions,
    done: (error: Error | undefined, journal: Journal | undefined) => void,
  ): void {
    const scanned = openLog(options);
    const journal = new Journal(options, scanned);
    const onFrame = (found: ScannedFrame): void => journal.#takeScanned(found);
    scanWithReadAhead(scanned, onFrame, journal.#skimCount, (scanError, result) => {
      const error = scanError ?? attempt(() => journal.#load(result!));
      if (error === undefined) return done(undefined, journal);
      journal.closeSync();
      done(error, undefined);
    });
  }

  private constructor(options: JournalOptions, scanned: readonly ScannedSegment[]) {
    this.#options = options;
    this.#spares = new Spares(options);
    this.#dropped = new DroppedSegments({
      ...options,
      spares: this.#spares,
      retire: (segment, onDurable) => this.retire?.(segment, onDurable) === true,
      isReading: () => this.#readsUnderWay > 0,
      currentByteLength: () => this.#currentByteLength,
    });
    const first = scanned[0]!;
    this.#table = new LogIndexTable(first.previousIndex);
    this.#baseTerm = first.previousTerm;
    this.#segments = scanned.map((segment) => ({ ...segment, indexMax: 0 }));
    const tailBytes = 2 * options.maxSegmentFileSize;
    this.#skimCount = options.defersCheck === true ? countSkimmable(scanned, tailBytes) : 0;
    this.#firstCheckedSegment = scanned[this.#skimCount]!.segmentNumber;
  }

  #load(result: ScanResult): void {
    const options = this.#options;
    checkDurable(options, result);
    if (result.isTornFrameDropped) {
      options.onWarning(
        `Dropped frame ${result.nextFrameNumber}, which was being written when this replica ` +
          'stopped; it was never acknowledged',
      );
    }
    this.#nextOffset = result.nextOffset;
    this.#nextFrameNumber = result.nextFrameNumber;
    this.#previousCrc = result.previousCrc;
    this.#repeatLastFrame(result.last);
    this.#closeOlder();
    this.#spares.onUsed(this.#nextOffset, this.#currentByteLength);
  }

  // ---------------------------------------------------------------------------- contents

  /** Entries up to here are gone, and a snapshot replaces them. */
  get baseIndex(): LogIndex {
    return this.#table.baseIndex;
  }

  get lastIndex(): LogIndex {
    return this.#table.lastIndex;
  }

  /** Undefined outside baseIndex … lastIndex. */
  termAt(index: LogIndex): Term | undefined {
    if (index === this.baseIndex) return this.#baseTerm;
    return index > this.baseIndex && index <= this.lastIndex
      ? this.#table.termAt(index)
      : undefined;
  }

  get isWriting(): boolean {
    return this.#pending !== undefined || this.#isResetting;
  }

  /** The number of the last durable frame. */
  get lastFrameNumber(): number {
    return this.#nextFrameNumber - 1;
  }

  get endsInEmptyFrame(): boolean {
    return this.#endsInEmptyFrame;
  }

  /** Total size of all segment files. */
  get byteLength(): number {
    return this.#segments.reduce((sum, segment) => sum + segment.byteLength, 0);
  }

  /** @internal */
  get diskUse(): LogDiskUse {
    const [nextBytes = 0, ...others] = this.#spares.allocatedBytes;
    const currentBytes = this.#isCurrentSparse ? this.#nextOffset : this.#currentByteLength;
    return {
      closedBytes: this.byteLength - this.#currentByteLength,
      openBytes: currentBytes + nextBytes,
      unwrittenBytes: currentBytes + nextBytes - this.#nextOffset,
      spareBytes: others.reduce((sum, bytes) => sum + bytes, 0),
    };
  }

  /** @internal Entries up to here are in full segments. */
  get closedIndex(): LogIndex {
    return this.#segments.at(-1)!.previousIndex;
  }

  get segmentCount(): number {
    return this.#segments.length;
  }

  /**
   * Ascending, including dropped ones that are still there. The last one ends at its last frame.
   * @internal
   */
  get segmentFiles(): SegmentFile[] {
    const current = { ...this.#segments.at(-1)!, byteLength: this.#nextOffset };
    return [...this.#dropped.waiting, ...this.#segments.slice(0, -1), current];
  }

  /** Approximate size of the log after `index`, including padding. */
  bytesBehind(index: LogIndex): number {
    const from = Math.max(index, this.baseIndex);
    if (from >= this.lastIndex) return 0;
    const first = this.#table.at(from + 1);
    let bytes = this.#nextOffset - first.offset;
    for (const { segmentNumber, byteLength } of this.#segments.slice(0, -1)) {
      if (segmentNumber >= first.segmentNumber) bytes += byteLength;
    }
    return bytes;
  }

  at(index: LogIndex): EntryLocation {
    return this.#table.at(index);
  }

  /** The first entry after `index` whose payload has not been checked since the start, if any. */
  uncheckedAfter(index: LogIndex): LogIndex | undefined {
    const next = Math.max(index, this.#checkedIndex, this.baseIndex) + 1;
    if (next > this.lastIndex) return undefined;
    return this.#table.at(next).segmentNumber < this.#firstCheckedSegment ? next : undefined;
  }

  /** All entries up to `index` have been read. */
  onChecked(index: LogIndex): void {
    this.#checkedIndex = index;
  }

  /** The terms of the whole log, for the core. */
  terms(): LogTerms {
    const terms = new LogTerms(this.baseIndex, this.#baseTerm);
    for (let index = this.baseIndex + 1; index <= this.lastIndex; index += 1) {
      terms.push(this.#table.termAt(index));
    }
    return terms;
  }

  // ---------------------------------------------------------------------------- writing

  /**
   * Appends the entries as one frame. Calls `done` when it is durable. At most one call at a time.
   *
   * `frame`, when given, is a buffer with the rows and payloads of exactly these entries in place,
   * with room for the header in front and for the padding at the end. It is written as it is.
   * Neither it nor the payloads may change until `done`.
   */
  append(entries: readonly Entry[], frame: Buffer | undefined, done: Done): void {
    assert(!this.isWriting, 'At most one write in flight');
    assert(!this.#isClosed);
    const first = entries[0];
    if (first !== undefined) {
      assert(first.index > this.baseIndex, 'Cannot append behind a snapshot');
      assert(first.index <= this.lastIndex + 1, 'Cannot leave a gap in the log');
    }
    const { failure } = this.#dropped;
    if (failure !== undefined) return done(diskError('remove a log segment', failure));
    this.#pending = { entries, frame, done };
    if (this.#fits(this.#pending)) this.#write(this.#pending);
    else this.#finishSegment(this.#pending);
  }

  /**
   * Appends an empty frame, which proves that the last one was complete. Synchronous, for start and
   * stop.
   */
  appendEmptySync(): void {
    assert(!this.isWriting, 'At most one write in flight');
    const frame = this.#encode([], undefined);
    const current = this.#segments.at(-1)!;
    // If there is no space the frame is omitted: the header of the next segment proves the same.
    if (this.#nextOffset + frameAlignment > current.byteLength) return;
    current.file!.writeSync(Buffer.concat(frame.parts), this.#nextOffset);
    this.#onWritten([], frame);
  }

  closeSync(): void {
    assert(!this.isWriting, 'A write is in flight');
    this.#isClosed = true;
    this.#dropped.close();
    this.#spares.close();
    for (const { file } of this.#segments) file?.closeSync();
  }

  /** The size of the segment that is written to. */
  get #currentByteLength(): number {
    return this.#segments.at(-1)!.byteLength;
  }

  #fits(pending: PendingAppend): boolean {
    const end = this.#currentIndex?.positionWith(pending.entries.length);
    return this.#nextOffset + frameBytes(pending.entries) <= (end ?? this.#currentByteLength);
  }

  /** Only a log whose starts defer their check has a use for indexes. */
  get #currentIndex(): SegmentIndex | undefined {
    const current = this.#segments.at(-1)!;
    if (!this.#options.defersCheck || current.byteLength < indexedSegmentBytesMin) return undefined;
    if (this.#index?.segment !== current) this.#index = new SegmentIndex(current);
    return this.#index;
  }

  #write(pending: PendingAppend): void {
    const frame = this.#encode(pending.entries, pending.frame);
    const current = this.#segments.at(-1)!;
    current.file!.write(frame.parts, this.#nextOffset, (error) => {
      this.#pending = undefined;
      if (error !== undefined) return pending.done(diskError('write to the log', error));
      this.#onWritten(pending.entries, frame);
      if (this.#nextOffset === segmentHeaderBytes + frame.byteLength)
        this.#options.onFirstFrame?.();
      this.#spares.onFrame(frame.byteLength);
      this.#spares.onUsed(this.#nextOffset, this.#currentByteLength);
      pending.done(undefined);
    });
  }

  #encode(entries: readonly Entry[], frame: Buffer | undefined): EncodedFrame {
    const byteLength = frameBytes(entries);
    const rowsEnd = frameHeaderBytes + entries.length * entryRowBytes;
    const bodyEnd = entries.reduce((sum, entry) => sum + entry.payload.length, rowsEnd);
    const head = frame ?? Buffer.allocUnsafeSlow(rowsEnd);
    if (frame === undefined) writeEntryRows(head, frameHeaderBytes, entries);
    const header = {
      segmentId: this.#segments.at(-1)!.segmentId,
      frameNumber: this.#nextFrameNumber,
      previousCrc: this.#previousCrc,
      entryCount: entries.length,
      bodyBytes: bodyEnd - frameHeaderBytes,
    };
    const crc = writeFrameHeader(head, header);
    if (frame !== undefined) {
      assert(frame.length >= byteLength, 'No room for the padding of the frame');
      frame.fill(0, bodyEnd, byteLength);
      return { parts: [frame.subarray(0, byteLength)], byteLength, crc };
    }
    const parts = [head, ...entries.map((entry) => entry.payload).filter((p) => p.length > 0)];
    if (bodyEnd < byteLength) parts.push(zeroBlock.subarray(0, byteLength - bodyEnd));
    return { parts, byteLength, crc };
  }

  #onWritten(entries: readonly Entry[], frame: EncodedFrame): void {
    const segment = this.#segments.at(-1)!;
    let offset = this.#nextOffset + frameHeaderBytes + entries.length * entryRowBytes;
    for (const entry of entries) {
      this.#put(segment, entry, offset);
      offset += entry.payload.length;
    }
    this.#currentIndex?.add(this.#nextOffset, {
      frameNumber: this.#nextFrameNumber,
      previousCrc: this.#previousCrc,
      crc: frame.crc,
      rows: entries,
    });
    this.#nextOffset += frame.byteLength;
    this.#nextFrameNumber += 1;
    this.#previousCrc = frame.crc;
    this.#endsInEmptyFrame = entries.length === 0;
  }

  #put(segment: Segment, row: EntryRow, offset: number): void {
    const { index, byteLength, checksum, kind, term, stamp } = row;
    const { segmentNumber } = segment;
    assert(index <= this.lastIndex + 1, `The log has a gap before index ${index}`);
    if (index <= this.lastIndex) this.#table.truncateAfter(index - 1);
    this.#table.push({ segmentNumber, offset, byteLength, checksum, kind, term, stamp });
    segment.indexMax = Math.max(segment.indexMax, index);
  }

  // ---------------------------------------------------------------------------- reading

  /**
   * Reads the payloads of first … last from the files and checks them. They are in `blocks` of the
   * pool, which the caller releases.
   */
  read(
    firstIndex: LogIndex,
    lastIndex: LogIndex,
    pool: BufferPool,
    done: (error: Error | undefined, entries: readonly Entry[], blocks: readonly Block[]) => void,
  ): void {
    // Look up all entries now: the log may be truncated or compacted while the files are read.
    const wanted: WantedEntry[] = [];
    const reads = new SegmentReads(this.#options.files);
    const openError = attempt(() => {
      for (let index = firstIndex; index <= lastIndex; index += 1) {
        const location = this.#table.at(index);
        wanted.push({ index, location, file: reads.fileOf(this.#segmentOf(location)) });
      }
    });
    const entries: Entry[] = [];
    const blocks: Block[] = [];
    const finish = (error: Error | undefined): void => {
      reads.close();
      this.#readsUnderWay -= 1;
      if (this.#readsUnderWay === 0) {
        for (const file of this.#filesToClose.splice(0)) file.closeSync();
      }
      if (error === undefined) return done(undefined, entries, blocks);
      for (const block of blocks) block.release();
      done(error, [], []);
    };
    const next = (): void => {
      const piece = nextPiece(wanted, entries.length);
      if (piece === undefined) return finish(undefined);
      const block = pool.take(piece.byteLength);
      blocks.push(block);
      const bytes = block.buffer.subarray(0, piece.byteLength);
      piece.file.read(bytes, piece.offset, (error) => {
        if (error !== undefined) return finish(diskError('read the log', error));
        for (const { index, location } of piece.entries) {
          const start = location.offset - piece.offset;
          const payload = bytes.subarray(start, start + location.byteLength);
          if (crc32(payload) !== location.checksum) {
            return finish(this.#changedOnDisk(index, location));
          }
          entries.push({ index, payload, ...entryRow(location) });
        }
        next();
      });
    };
    this.#readsUnderWay += 1;
    if (openError === undefined) next();
    else finish(diskError('read the log', openError));
  }

  /** Reads all entries of a kind. Synchronous, for a start. Throws `RaftError`. */
  readKindSync(kind: EntryKind): Entry[] {
    const entries: Entry[] = [];
    const reads = new SegmentReads(this.#options.files);
    try {
      for (let index = this.baseIndex + 1; index <= this.lastIndex; index += 1) {
        if (this.#table.kindAt(index) !== kind) continue;
        const location = this.#table.at(index);
        const payload = Buffer.allocUnsafeSlow(location.byteLength);
        reads.fileOf(this.#segmentOf(location)).readSync(payload, location.offset);
        if (crc32(payload) !== location.checksum) throw this.#changedOnDisk(index, location);
        entries.push({ index, payload, ...entryRow(location) });
      }
    } finally {
      reads.close();
    }
    return entries;
  }

  #changedOnDisk(index: LogIndex, { segmentNumber }: EntryLocation): RaftError {
    const path = segmentPath(this.#options.directory, segmentNumber);
    const what = `entry ${index} in segment ${segmentNumber} has changed on the disk ("${path}")`;
    return damaged(what);
  }

  #segmentOf(location: EntryLocation): Segment {
    const first = this.#segments[0]!.segmentNumber;
    const segment = this.#segments[location.segmentNumber - first];
    assert(segment?.segmentNumber === location.segmentNumber);
    return segment;
  }

  // ---------------------------------------------------------------------------- segments

  /**
   * Everything up to `index` is in a durable snapshot: drops the segments that hold nothing else.
   * Returns the new base index. The files are removed one by one in the background. After a crash
   * some may still exist, and the log is longer than necessary. A write may be in flight: it goes
   * to the newest segment, which is never dropped.
   */
  compactTo(index: LogIndex): LogIndex {
    const dropped: Segment[] = [];
    let { baseIndex } = this;
    while (this.#segments.length > 1 && this.#segments[0]!.indexMax <= index) {
      const next = this.#segments[1]!;
      // A restart may have written entries again in a later segment. They also have to be at or
      // below `index`.
      if (next.previousIndex > index || next.previousIndex > this.lastIndex) break;
      dropped.push(this.#segments.shift()!);
      baseIndex = Math.max(baseIndex, next.previousIndex);
    }
    if (baseIndex > this.baseIndex) {
      // The term in the header does not count, because the entry may have been replaced after the
      // segment began.
      this.#baseTerm = this.#table.termAt(baseIndex);
      this.#table.compactTo(baseIndex);
    }
    this.#dropped.add(dropped);
    return baseIndex;
  }

  /**
   * A snapshot whose last entry is (index, term) replaces the whole log, which begins anew after
   * it, empty. All earlier segments are void from the moment when the new one has its name; calls
   * `done` when that is durable. Nothing may be written meanwhile.
   */
  reset(index: LogIndex, term: Term, done: Done): void {
    assert(!this.isWriting, 'At most one write in flight');
    assert(!this.#isClosed);
    this.#isResetting = true;
    const end: SnapshotEnd = { index, term };
    const finish = (error: Error | undefined): void => {
      this.#isResetting = false;
      if (error !== undefined) return done(diskError('begin the log anew', error));
      this.#dropped.add(this.#restartBehind(end));
      done(undefined);
    };
    const needed = segmentHeaderBytes + frameAlignment;
    // A segment that has to be made is small, because the snapshot may have left little space.
    this.#spares.take(needed, firstSegmentBytes / 2, (error, spare) => {
      if (error !== undefined) return finish(error);
      this.#beginSegment(spare!, end, finish);
    });
  }

  /** As `reset`, at a start. The void segments are removed when it returns. */
  resetSync(index: LogIndex, term: Term): void {
    assert(!this.isWriting && !this.#dropped.isDropping, 'At a start only');
    const { files, directory } = this.#options;
    const end: SnapshotEnd = { index, term };
    this.#beginSegmentSync(segmentHeaderBytes + frameAlignment, end);
    this.#closeOlder();
    for (const { path } of this.#restartBehind(end)) files.remove(path);
    files.syncDirectorySync(directory);
  }

  /** Keeps only the newest segment. Returns the others, which are void. */
  #restartBehind({ index, term }: SnapshotEnd): Segment[] {
    this.#table = new LogIndexTable(index);
    this.#baseTerm = term;
    this.#endsInEmptyFrame = false;
    return this.#segments.splice(0, this.#segments.length - 1);
  }

  /**
   * Nothing is written to these files any more. A descriptor must not be closed during a read,
   * because its number may be reused.
   */
  #closeOlder(): void {
    for (const segment of this.#segments.slice(0, -1)) {
      if (segment.file === undefined) continue;
      if (this.#readsUnderWay === 0) segment.file.closeSync();
      else this.#filesToClose.push(segment.file);
      segment.file = undefined;
    }
  }

  /** @internal An `append` took this long, which influences how new segments are made. */
  onTimed(milliseconds: number): void {
    this.#spares.onTimed(milliseconds);
  }

  /** Keeps recycled segments for a log of this size, if that is more than the usual number. */
  keepSpares(logBytes: number): void {
    this.#spares.keep(logBytes);
  }

  /**
   * Takes back a retired segment as a spare. Returns false, without `done`, if it is of no use.
   * @internal
   */
  recycle(segment: SegmentFile, done: Done): boolean {
    const { files, directory } = this.#options;
    let spare: Spare | undefined;
    attempt(() => {
      const isWhole = files.stat(segment.path)?.byteLength === segment.byteLength;
      if (!isWhole || this.#isClosed || this.#readsUnderWay > 0) return;
      spare = this.#spares.recycle(segment, this.#currentByteLength);
    });
    if (spare === undefined) return false;
    files.syncDirectory(directory, (error) => {
      if (error === undefined) this.#spares.add(spare!);
      done(error);
    });
    return true;
  }

  /** @internal Removes spare segments until `diskUse.spareBytes` is at most this. */
  trimSpares(bytesMax: number): void {
    this.#spares.trim(bytesMax);
  }

  /** Removes recycled segments, because the disk is short of space. */
  removeSpares(): void {
    this.#spares.removeAll();
  }

  /** The pending frame does not fit, so it goes to a new segment. */
  #finishSegment(pending: PendingAppend): void {
    const index = this.#currentIndex?.encode();
    // A segment's first frame, and those of a start or a stop, may have taken the space.
    if (index === undefined || index.position < this.#nextOffset) return this.#rotate(pending);
    this.#segments.at(-1)!.file!.write([index.bytes], index.position, (error) => {
      if (error === undefined) this.#rotate(pending);
      else this.#failPending('write to the log', error);
    });
  }

  #rotate(pending: PendingAppend): void {
    const needed = segmentHeaderBytes + frameBytes(pending.entries);
    this.#spares.take(needed, this.#currentByteLength, (spareError, spare) => {
      if (spareError !== undefined) return this.#failPending('create a log segment', spareError);
      this.#beginSegment(spare!, undefined, (error) => {
        if (error !== undefined) return this.#failPending('begin a log segment', error);
        this.#write(pending);
      });
    });
  }

  /** `snapshot`: it replaces everything in earlier segments. */
  #beginSegment(spare: Spare, snapshot: SnapshotEnd | undefined, done: Done): void {
    const { files, directory, identity } = this.#options;
    const header = this.#nextHeader(spare.byteLength, snapshot);
    const path = segmentPath(directory, header.segmentNumber);
    let file: FileHandle;
    try {
      file = files.open(spare.path, 'durable');
    } catch (error) {
      return done(error as Error);
    }
    const fail = (error: Error): void => {
      file.closeSync();
      done(error);
    };
    file.write([encodeSegmentHeader(identity, header)], 0, (error) => {
      if (error !== undefined) return fail(error);
      const renameError = attempt(() => files.rename(spare.path, path));
      if (renameError !== undefined) return fail(renameError);
      files.syncDirectory(directory, (syncError) => {
        if (syncError !== undefined) return fail(syncError);
        this.#segments.push({ ...header, path, file, indexMax: 0 });
        this.#isCurrentSparse = spare.isSparse === true;
        this.#closeOlder();
        this.#nextOffset = segmentHeaderBytes;
        done(undefined);
      });
    });
  }

  #nextHeader(byteLength: number, snapshot: SnapshotEnd | undefined): SegmentHeader {
    const previousIndex = snapshot?.index ?? this.lastIndex;
    return {
      segmentId: this.#options.chance.bytes(segmentIdBytes),
      segmentNumber: this.#segments.at(-1)!.segmentNumber + 1,
      firstFrameNumber: this.#nextFrameNumber,
      previousCrc: this.#previousCrc,
      previousIndex,
      previousTerm: snapshot?.term ?? this.termAt(previousIndex)!,
      voidsEarlier: snapshot !== undefined,
      byteLength,
    };
  }

  #failPending(action: string, error: Error): void {
    const pending = this.#pending!;
    this.#pending = undefined;
    pending.done(diskError(action, error));
  }

  // ---------------------------------------------------------------------------- start

  #takeScanned(found: ScannedFrame): void {
    const segment = this.#segments.find((s) => s.segmentNumber === found.segment.segmentNumber)!;
    if (segment === this.#segments.at(-1)) this.#currentIndex?.add(found.offset, found.frame);
    for (const { row, offset } of locateEntries(found)) {
      // As described in `compactTo`, the segment's header may have an older entry at the base.
      if (row.index === this.baseIndex) this.#baseTerm = row.term;
      if (row.index <= this.baseIndex) {
        // Replaced entries may be left of which all but this one are covered by the snapshot. This
        // entry replaces them, too.
        this.#table.truncateAfter(this.baseIndex);
        continue;
      }
      checkFollows(row.index, this.lastIndex, found.frame.frameNumber);
      this.#put(segment, row, offset);
    }
    this.#endsInEmptyFrame = found.frame.entryCount === 0;
  }

  /**
   * The last frame may be in the page cache and not on the disk: the process may have died during
   * the write, or the write failed. A sync would not help, because the kernel considers the pages
   * of a failed write clean. So the frame is written again before this replica sends anything:
   * after itself, because it may have been acknowledged, and under its own number, because the
   * first copy may be lost in a power cut. The next frame is chained to either copy.
   */
  #repeatLastFrame(last: ScannedFrame | undefined): void {
    if (last === undefined) return;
    const { frame } = last;
    const isProven =
      frame.frameNumber < this.#nextFrameNumber &&
      last.segment.segmentNumber < this.#segments.at(-1)!.segmentNumber;
    // The header of the next segment proves that the frame was durable.
    if (isProven) return;
    const bytes = Buffer.allocUnsafeSlow(frame.byteLength);
    last.segment.file.readSync(bytes, last.offset);
    assert.equal(decodeFrame(bytes, frame.segmentId)?.crc, frame.crc);
    this.#nextFrameNumber = frame.frameNumber;
    this.#previousCrc = frame.previousCrc;
    if (this.#nextOffset + bytes.length > this.#currentByteLength) {
      this.#beginSegmentSync(segmentHeaderBytes + bytes.length, undefined);
    }
    const current = this.#segments.at(-1)!;
    const segment = { ...current, file: current.file! };
    const { segmentId } = segment;
    // Within its segment the copy must be equal to the last byte, or the next frame would be
    // chained to neither.
    const isSameSegment = segment.segmentNumber === last.segment.segmentNumber;
    const crc = isSameSegment ? frame.crc : writeFrameHeader(bytes, { ...frame, segmentId });
    segment.file.writeSync(bytes, this.#nextOffset);
    this.#takeScanned({ segment, offset: this.#nextOffset, frame: { ...frame, segmentId, crc } });
    this.#nextOffset += bytes.length;
    this.#nextFrameNumber += 1;
    this.#previousCrc = crc;
  }

  #beginSegmentSync(bytesNeeded: number, snapshot: SnapshotEnd | undefined): void {
    const { maxSegmentFileSize } = this.#options;
    // As in `reset`: after a snapshot there may be little space, and a start must not fail for lack
    // of it.
    const usual = snapshot === undefined ? this.#currentByteLength * 2 : firstSegmentBytes;
    const byteLength = Math.max(Math.min(usual, maxSegmentFileSize), alignFrame(bytesNeeded));
    const header = this.#nextHeader(byteLength, snapshot);
    this.#segments.push({ ...header, ...createSegmentSync(this.#options, header), indexMax: 0 });
    this.#nextOffset = segmentHeaderBytes;
  }
}

function entryRow(location: EntryLocation): Omit<Entry, 'index' | 'payload'> {
  const { term, kind, stamp, byteLength, checksum } = location;
  return { term, kind, stamp, byteLength, checksum };
}

interface EncodedFrame {
  readonly parts: readonly Buffer[];
  readonly byteLength: number;
  readonly crc: number;
}

const zeroBlock = Buffer.alloc(frameAlignment);
