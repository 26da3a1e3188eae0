// The state of a group while `holt import --follow` runs (src/cli/import/README.md). Only the
// importer writes then, nothing expires or is evicted, and no slots move.

import { errorReply } from '../../resp/index.js';
import type { Undo } from '../memory/undo.js';

/** Its JSON is in live.db, so the names of its fields stay. */
export interface ImportState {
  /** A fencing token. Each run of an importer has a new one. */
  readonly owner: string;
  /** The number of the last batch that this group has applied. */
  readonly batch: number;
  /** The importer's position in the source after that batch. Groups do not interpret it. */
  readonly position: string;
  /** When the importer last wrote here. */
  readonly seenMs: number;
}

export const importingReply = errorReply(
  'READONLY An import is in progress. `holt cutover` completes it, and `holt end-import` ' +
    'abandons it',
);

export class ImportMode {
  /** Undefined outside an import. */
  state: ImportState | undefined;
  readonly #undo: Undo;

  constructor(undo: Undo) {
    this.#undo = undo;
  }

  get isOn(): boolean {
    return this.state !== undefined;
  }

  /** For live.db and the digest; empty outside an import. */
  get text(): string {
    return this.state === undefined ? '' : JSON.stringify(this.state);
  }

  load(text: string): void {
    this.state = text === '' ? undefined : (JSON.parse(text) as ImportState);
  }

  replace(state: ImportState | undefined): void {
    const before = this.state;
    const undo = (): void => {
      this.state = before;
    };
    this.#undo.push({ undo, settle: () => {} });
    this.state = state;
  }
}
