// Removes the segments that a snapshot has replaced, in the background.
//
// One at a time, oldest first, because a crash must not leave a gap between segments. Some files
// are kept under another name, to become new segments.

import type { Files } from '../effects/effects.js';
import { attempt } from '../errors.js';
import type { Segment } from './segment.js';
import type { Spare, Spares } from './spares.js';

export interface DroppedSegmentsOptions {
  readonly directory: string;
  readonly files: Files;
  readonly spares: Spares;
  /** Whether segments are being read: then their files cannot be reused. */
  readonly isReading: () => boolean;
  /** Returns true if the file was moved out of the directory, to be kept. */
  readonly retire: (segment: Segment, onDurable: () => void) => boolean;
  /** The size of the segment that is written to. */
  readonly currentByteLength: () => number;
}

export class DroppedSegments {
  readonly #options: DroppedSegmentsOptions;
  readonly #dropped: Segment[] = [];
  #isDropping = false;
  #isClosed = false;
  #failure: Error | undefined;

  constructor(options: DroppedSegmentsOptions) {
    this.#options = options;
  }

  /** No caller waits for a segment to be removed. The log has to ask before each write. */
  get failure(): Error | undefined {
    return this.#failure;
  }

  get isDropping(): boolean {
    return this.#isDropping;
  }

  /** Those whose files are still untouched, oldest first. */
  get waiting(): readonly Segment[] {
    return this.#dropped;
  }

  /** Nothing is written to them any more. */
  add(segments: readonly Segment[]): void {
    for (const segment of segments) this.#dropped.push(segment);
    // If a segment could not be removed, those after it stay too, or there would be a gap.
    if (!this.#isDropping && this.#failure === undefined) this.#dropNext();
  }

  /** The rest is left to the next start. */
  close(): void {
    this.#isClosed = true;
  }

  #dropNext(): void {
    const { files, spares, isReading, currentByteLength } = this.#options;
    const dropped = this.#isClosed ? undefined : this.#dropped.shift();
    this.#isDropping = dropped !== undefined;
    if (dropped === undefined) return;
    if (this.#options.retire(dropped, () => this.#finish(undefined))) return;
    let spare: Spare | undefined;
    const error = attempt(() => {
      if (!isReading()) spare = spares.recycle(dropped, currentByteLength());
    });
    if (error !== undefined) return this.#fail(error);
    if (spare !== undefined) return this.#finish(spare);
    // A read that is under way keeps the file's bytes, though not its name.
    files.removeLarge(dropped.path, (removeError) => {
      if (removeError !== undefined) return this.#fail(removeError);
      this.#finish(undefined);
    });
  }

  #finish(spare: Spare | undefined): void {
    const { files, directory, spares } = this.#options;
    files.syncDirectory(directory, (syncError) => {
      if (syncError !== undefined) return this.#fail(syncError);
      // Not earlier: a file that is reused as a new segment must not get its old name back.
      if (spare !== undefined) spares.add(spare);
      this.#dropNext();
    });
  }

  #fail(error: Error): void {
    this.#isDropping = false;
    this.#failure = error;
  }
}
