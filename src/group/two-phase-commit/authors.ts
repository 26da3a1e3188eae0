// Attributes the changes of a batch to clients, for CLIENT TRACKING. The coordinator sends this
// with each commit, and it is never stored: without it, a change counts as another client's, which
// costs at most an invalidation that NOLOOP would have suppressed.

import { type Author, PendingCommand } from '../../link/index.js';
import { type CoordinatorRequest, type Division, hasWrites } from '../../transactions/index.js';
import type { CrossGroupCall } from '../sessions/cross-group-requests.js';

/** By slot. */
export type Authors = ReadonlyMap<number, Author>;

type Request = CoordinatorRequest & { readonly call: CrossGroupCall; readonly division: Division };

export const noAuthors: Authors = new Map();

/** A slot has an author when only one transaction of the batch may write to it. */
export function authorsIn(group: number, requests: readonly Request[]): Authors {
  if (requests.every(({ call }) => call.author === undefined)) return noAuthors;
  const authors = new Map<number, Author>();
  const written = new Set<number>();
  for (const { call, transaction, division } of requests) {
    if (!hasWrites(transaction)) continue;
    for (const slot of new Set(division.parts.get(group)?.slots)) {
      if (written.has(slot)) authors.delete(slot);
      else if (call.author !== undefined) authors.set(slot, call.author);
      written.add(slot);
    }
  }
  return authors;
}

/** A two-phase commit step in the log. Only a commit has authors. */
export class CommitCommand extends PendingCommand {
  authors = noAuthors;
}
