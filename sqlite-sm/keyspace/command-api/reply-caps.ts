// MAXCOUNT and MAXSIZE of XREAD and XREADGROUP. COUNT limits each stream, and these limit the whole
// reply. The streams are served in the order of the command, until a cap is reached.

import type { Buffer } from 'node:buffer';

export interface Caps {
  readonly maxCount: number;
  readonly maxSize: number;
}

/** About what the protocol adds to a string, and to an entry with its id. */
const stringOverhead = 7;
const entryOverhead = 30;

export class ReplyCaps {
  readonly limitsSize: boolean;
  #countLeft: number;
  #bytesLeft: number;

  constructor({ maxCount, maxSize }: Caps) {
    this.limitsSize = Number.isFinite(maxSize);
    this.#countLeft = maxCount;
    this.#bytesLeft = maxSize;
  }

  /**
   * The entry that exceeds MAXSIZE is still returned. Otherwise a consumer would never get past an
   * entry that is longer than the cap.
   */
  get isReached(): boolean {
    return this.#countLeft === 0 || this.#bytesLeft <= 0;
  }

  /** How many entries a stream may still add at most, if COUNT is `limit`. */
  limitOf(limit: number): number {
    if (this.isReached) return 0;
    return Math.min(limit, this.#countLeft, Math.ceil(this.#bytesLeft / entryOverhead));
  }

  /** An entry with these fields and values is added to the reply. */
  add(fields: readonly Buffer[]): void {
    this.#countLeft -= 1;
    if (!this.limitsSize) return;
    this.#bytesLeft -= entryOverhead;
    for (const { length } of fields) this.#bytesLeft -= length + stringOverhead;
  }
}

export function hasCaps({ maxCount, maxSize }: Caps): boolean {
  return Number.isFinite(maxCount) || Number.isFinite(maxSize);
}
