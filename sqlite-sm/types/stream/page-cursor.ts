// A position among the entries of a long stream.

import { Buffer } from 'node:buffer';
import type { StreamPage } from './stream-page.js';

const noBytes = Buffer.alloc(0);

export interface PageSource {
  /** Undefined behind the last segment. A fetch should include the `ahead` segments after it. */
  pageAt(segment: number, ahead: number): StreamPage | undefined;
}

/** It is valid until the next change. Moving it to a cold segment may throw `ColdMiss`. */
export class PageCursor {
  readonly #source: PageSource;
  readonly #firstSegment: number;
  #page: StreamPage | undefined;
  #offset = 0;
  segment: number;
  /** Within the segment. */
  index: number;
  bytes: Buffer = noBytes;
  nameStart = 0;
  valueStart = 0;
  end = 0;

  constructor(source: PageSource, segment: number, index: number) {
    this.#source = source;
    this.#firstSegment = segment;
    this.#page = source.pageAt(segment, 0);
    this.segment = segment;
    this.index = index - 1;
    this.next();
  }

  /** False behind the last entry. */
  get isAtEntry(): boolean {
    return this.#page !== undefined;
  }

  get number(): number {
    return this.#page!.numberAt(this.#offset);
  }

  get name(): Buffer {
    return this.bytes.subarray(this.nameStart, this.valueStart);
  }

  get value(): Buffer {
    return this.bytes.subarray(this.valueStart, this.end);
  }

  next(): void {
    if (++this.index === this.#page?.count) {
      // A read begins again after each fetch, so the fetches of a long walk have to grow.
      const passed = this.segment++ - this.#firstSegment;
      this.#page = this.#source.pageAt(this.segment, passed);
      this.index = 0;
    }
    const page = this.#page;
    if (page === undefined) return;
    const offset = page.offsetOf(this.index);
    this.#offset = offset;
    this.bytes = page.bytes;
    this.nameStart = page.nameStartAt(offset);
    this.valueStart = page.valueStartAt(offset);
    this.end = page.endAt(offset);
  }
}
