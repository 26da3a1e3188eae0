// Writes term and vote, one write at a time. States that the core wants written meanwhile wait, and
// only the newest of them is written: a later term or vote includes the earlier ones.

import type { Ready } from '../core/index.js';
import type { VoteFile } from '../log/index.js';

type NewHardState = NonNullable<Ready['hardState']>;

export class VoteWriter {
  readonly #voteFile: Pick<VoteFile, 'isWriting' | 'write'>;
  readonly #onWritten: (version: number) => void;
  readonly #onFailed: (error: Error) => void;
  #waiting: NewHardState | undefined;

  constructor(
    voteFile: Pick<VoteFile, 'isWriting' | 'write'>,
    onWritten: (version: number) => void,
    onFailed: (error: Error) => void,
  ) {
    this.#voteFile = voteFile;
    this.#onWritten = onWritten;
    this.#onFailed = onFailed;
  }

  /** To be called in each turn: what had to wait is written as well. */
  take(next: NewHardState | undefined): void {
    if (next !== undefined) this.#waiting = next;
    const waiting = this.#waiting;
    if (waiting === undefined || this.#voteFile.isWriting) return;
    this.#waiting = undefined;
    const { version, ...hardState } = waiting;
    this.#voteFile.write(hardState, (error) => {
      if (error === undefined) this.#onWritten(version);
      else this.#onFailed(error);
    });
  }
}
