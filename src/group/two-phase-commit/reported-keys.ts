// Keeps a batch from merging two changes of a key that a change feed reports.
//
// A participant sees the joined commands of a pipeline as one transaction, and gets only the final
// values of all transactions that run on copies. Either would give one event for several changes.

import { idOfKey, type NamedKey, type SqliteStateMachine } from '../../../sqlite-sm/internal.js';
import { type CoordinatorRequest, type Division, hasWrites } from '../../transactions/index.js';

const changeName = Buffer.from('holt|change-feeds');

/** Such a request has a batch of its own, so the others know which feeds there may be. */
export function changesFeeds({ transaction }: CoordinatorRequest): boolean {
  return isChangeOfFeeds(transaction.commands[0]?.args ?? []);
}

export function isChangeOfFeeds([name]: readonly Buffer[]): boolean {
  return name?.equals(changeName) === true;
}

export class ReportedKeys {
  readonly #feeds: SqliteStateMachine['feeds'];
  /** A change of the feeds may be committed, but is not applied here yet. */
  readonly #isChanging: boolean;
  readonly #copied = new Set<string>();

  constructor({ feeds, twoPhase }: Pick<SqliteStateMachine, 'feeds' | 'twoPhase'>) {
    this.#feeds = feeds;
    this.#isChanging = twoPhase.locks.some(({ parts }) => parts[0]?.includes(changeName));
  }

  /** Whether the proxy has to send its commands one by one. */
  mustSeparate(request: CoordinatorRequest, { keys }: Division): boolean {
    if (!request.mayBeJoined) return false;
    const ids = this.#idsOf(request, keys);
    return new Set(ids).size < ids.length;
  }

  /** Returns false if the request has to wait for the next batch. */
  add(request: CoordinatorRequest, { keys, needsContents }: Division): boolean {
    const ids = needsContents ? this.#idsOf(request, keys) : [];
    const areNew = !ids.some((id) => this.#copied.has(id));
    for (const id of ids) this.#copied.add(id);
    return areNew;
  }

  #idsOf({ transaction }: CoordinatorRequest, keys: readonly NamedKey[]): string[] {
    if ((this.#feeds.all.length === 0 && !this.#isChanging) || !hasWrites(transaction)) return [];
    return keys.filter((key) => this.#isChanging || this.#feeds.reports(key)).map(idOfKey);
  }
}
