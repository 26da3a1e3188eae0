// Commits a change of the catalog in all groups that have the index, by two-phase commit.

import {
  errorReply,
  isErrorReply,
  packedReply,
  type Reply,
  unpackReply,
} from '../../resp/internal.js';
import {
  applyVersionOfItems,
  argsOfChange,
  awaited,
  featureVersions,
  type IndexChange,
  packSearchRequest,
  readQueryAnswer,
  singleShardSlot,
  type Task,
  type WordChange,
  writeKind,
} from '../../sqlite-sm/internal.js';
import { coordinatorOf } from '../cluster/index.js';
import {
  clusterDownReply,
  frameKind,
  refusedUnheardReply,
  unknownElsewhereReply,
} from '../link/index.js';
import { notKnown, packRequest, readAnswer } from '../transactions/index.js';
import type { SearchContext } from './context.js';
import { covers } from './coverage.js';

const retryMs = 10;
const deletionWaitMs = 3_600_000;

export function commit(
  context: SearchContext,
  db: number,
  change: IndexChange | WordChange,
): Task<Reply> {
  const args = argsOfChange(change);
  return commitInAll(
    context,
    db,
    args,
    Math.max(featureVersions.search, applyVersionOfItems(args[1])),
  );
}

/**
 * Runs a command in the groups of its keys, or without keys in all groups of the database. All of
 * those must know the apply version.
 */
export function* commitInAll(
  context: SearchContext,
  db: number,
  args: readonly Buffer[],
  version: number,
): Task<Reply> {
  const { access, scheduler, monotonicMs } = context;
  const commands = [{ kind: writeKind, db, args }] as const;
  const untilMs = monotonicMs() + context.holdMs();
  for (let tries = 0; monotonicMs() < untilMs; yield scheduler.sleep(retryMs)) {
    const coordinator = coordinatorOf(access.view.map);
    if (coordinator === undefined) continue;
    // A leader of an older release would close its link.
    const isKnown = access.knowVersion([coordinator, ...groupsOf(context, db)], version);
    if (isKnown === undefined) continue;
    if (!isKnown) return unknownElsewhereReply;
    const request = packRequest({ watched: [], commands, abortsOnError: true }, tries++, {
      conflicts: 0,
      copiesKeys: false,
    });
    const answer = yield* awaited<Reply>((done) => {
      access.linkTo(coordinator).call(frameKind.crossGroup, request, done);
    });
    if (answer === notKnown) return unknownElsewhereReply;
    // It had no effect.
    if (typeof answer === 'number' || answer === refusedUnheardReply) continue;
    // This link makes a `BulksReply` of the empty list of refusals.
    const { replies } = readAnswer(unpackReply(packedReply(answer)));
    return isErrorReply(replies) ? replies : (replies as Reply[])[0]!;
  }
  return clusterDownReply;
}

/**
 * Undefined when all groups have deleted the documents of the dropped index; otherwise an error.
 */
export function* awaitDeletion(
  context: SearchContext,
  db: number,
  id: string,
): Task<Reply | undefined> {
  const { access, scheduler, monotonicMs } = context;
  const request = packSearchRequest({ kind: 'awaitDeletion', id, timeoutMs: deletionWaitMs });
  for (let untilMs = 0; untilMs === 0 || monotonicMs() < untilMs; yield scheduler.sleep(retryMs)) {
    const slots = [];
    for (const group of groupsOf(context, db)) {
      const reply = yield* awaited<Reply>((done) => access.read(group, request, done));
      if (!isErrorReply(reply)) slots.push(readQueryAnswer(reply).slots);
    }
    if (covers(slots, singleShardSlot(db))) return undefined;
    untilMs ||= monotonicMs() + context.holdMs();
  }
  return errorReply(
    'UNCERTAIN The index was dropped, and its documents will be deleted, but a group has not ' +
      'confirmed that they are',
  );
}

function groupsOf({ access }: SearchContext, db: number): readonly number[] {
  const slot = singleShardSlot(db);
  if (slot === undefined) return access.owners;
  const owner = access.view.ownerOf(slot);
  return owner === undefined ? [] : [owner.group];
}
