// A segment that is being scanned, and a frame that was found in it.

import type { FileHandle } from '../effects/effects.js';
import type { DecodedFrame } from './frame.js';
import type { SegmentHeader } from './segment.js';

export interface ScannedSegment extends SegmentHeader {
  readonly path: string;
  readonly file: FileHandle;
}

export interface ScannedFrame {
  readonly segment: ScannedSegment;
  /** The position of the frame, from the start of the segment. */
  readonly offset: number;
  readonly frame: DecodedFrame;
}
