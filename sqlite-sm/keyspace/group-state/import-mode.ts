// The state of a group while `holt import --follow` runs (src/migration/import/README.md). Only the
// importer writes then, nothing expires or is evicted, and no slots move. `holt failback` uses the
// same state to close a group for writes.

import { type ErrorReply, errorReply } from '../../../resp/internal.js';
import type { Undo } from '../../memory/undo.js';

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
  /** There is no importer, and Redis replicas that are connected go on following. */
  readonly isFailback?: true;
}

export const failbackOwner = 'failback';

export const importingReply = errorReply(
  'READONLY An import is in progress. `holt cutover` completes it, and `holt end-import` ' +
    'abandons it',
);

const failbackReply = errorReply(
  'READONLY `holt failback` has moved the data to Redis. `holt end-import` opens Holt again',
);

/** The answer to a client's write. */
export function importRefusal(state: Pick<ImportState, 'isFailback'>): ErrorReply {
  return state.isFailback ? failbackReply : importingReply;
}

export class ImportMode {
  /** Undefined outside an import. */
  state: ImportState | undefined;
  /** The position with which the last import has ended. Empty during one. */
  lastPosition = '';
  readonly #undo: Undo;

  constructor(undo: Undo) {
    this.#undo = undo;
  }

  get isOn(): boolean {
    return this.state !== undefined;
  }

  /** For live.db and the digest; empty if there is nothing to store. */
  get text(): string {
    const { state, lastPosition } = this;
    if (state !== undefined) return JSON.stringify(state);
    return lastPosition === '' ? '' : JSON.stringify({ lastPosition });
  }

  load(text: string): void {
    const stored = JSON.parse(text || '{"lastPosition":""}') as
      | ImportState
      | { lastPosition: string };
    this.state = 'owner' in stored ? stored : undefined;
    this.lastPosition = 'owner' in stored ? '' : stored.lastPosition;
  }

  replace(state: ImportState | undefined, lastPosition = ''): void {
    const before = [this.state, this.lastPosition] as const;
    const undo = (): void => {
      [this.state, this.lastPosition] = before;
    };
    this.#undo.pushUndo(undo);
    this.state = state;
    this.lastPosition = lastPosition;
  }
}
