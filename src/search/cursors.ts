// FT.AGGREGATE WITHCURSOR and FT.CURSOR at their coordinator. The rows behind the first page go to
// the leader of a group, whose number is in the low bits of the cursor.

import assert from 'node:assert/strict';
import { errorReply, isErrorReply, packedReplyLength, type Reply } from '../../resp/internal.js';
import {
  Arguments,
  aggregateReply,
  awaited,
  bytesOfArguments,
  type CursorScope,
  noPermission,
  PackedRows,
  type PagedRows,
  packSearchRequest,
  type SearchRequest,
  type Task,
} from '../../sqlite-sm/internal.js';
import { type ClientCall, randomToken, type SearchClient, type SearchContext } from './context.js';

const groupsMax = 2 ** 14;

export function* firstPage(
  context: SearchContext,
  client: SearchClient,
  { total, rows, cursor }: PagedRows,
  group: number,
  scope: CursorScope,
): Task<Reply> {
  assert(group < groupsMax, 'The number of a group does not fit into a cursor');
  const end = Math.min(rows.count, cursor.count);
  const page = yield* aggregateReply(total, rows.slice(0, end), client.protocol);
  if (end < cursor.count) return [page, 0];
  // JavaScript clients keep it as a number.
  const id = Math.floor(context.random() * 2 ** 38) * groupsMax + group;
  const request = {
    kind: 'keepCursor',
    id,
    user: client.userName,
    total,
    scope,
    ...cursor,
  } as const;
  const reply = yield* ask(context, request, rows.slice(end, rows.count).chunks);
  return isErrorReply(reply) ? reply : [page, id];
}

/** FT.CURSOR READ index id [COUNT count], and FT.CURSOR DEL index id. */
export function* runCursorCommand(
  context: SearchContext,
  client: SearchClient,
  call: ClientCall,
): Task<Reply> {
  const args = new Arguments(bytesOfArguments(call.args), 1);
  const isRead = args.accept('READ');
  if (!isRead && !args.accept('DEL')) return errorReply('Unknown subcommand');
  args.take('index');
  const [id, user] = [args.integer('cursor'), client.userName];
  const count = isRead && args.accept('COUNT') ? args.integer('COUNT', 1) : undefined;
  if (!args.isAtEnd) throw args.unknown();
  const isKnown = context.access.view.map.groups.some(({ group }) => group === id % groupsMax);
  if (!isKnown) return errorReply(isRead ? 'Cursor not found' : 'Cursor does not exist');
  if (!isRead) return yield* ask(context, { kind: 'dropCursor', id, user });
  const token = randomToken(context);
  const request = { kind: 'readCursor', id, user, count, token } as const;
  // The user may have lost rights since it opened the cursor.
  const asksForScope = client.readablePrefixes(call) !== undefined;
  let reply = yield* ask(context, { ...request, asksForScope });
  if (Buffer.isBuffer(reply)) {
    const { db, prefixes } = JSON.parse(String(reply)) as CursorScope;
    if (!client.mayUse({ ...call, db }, () => prefixes, false)) return noPermission;
    reply = yield* ask(context, request);
  }
  if (isErrorReply(reply)) return reply;
  const [hasMore, total, ...chunks] = reply as unknown as [number, number, ...Buffer[]];
  const holder = { heldBytes: 0 };
  try {
    // It counts twice, because the page is a copy of it.
    context.memory.add(holder, 2 * packedReplyLength(reply));
    const page = yield* aggregateReply(total, PackedRows.from(chunks), client.protocol);
    return [page, hasMore ? id : 0];
  } catch (error) {
    // The next page would skip these rows.
    yield* ask(context, { kind: 'dropCursor', id, user });
    throw error;
  } finally {
    context.memory.release(holder);
  }
}

function ask(
  { access }: SearchContext,
  request: SearchRequest & { readonly id: number },
  args?: readonly Buffer[],
): Task<Reply> {
  return awaited((done) =>
    access.read(request.id % groupsMax, packSearchRequest(request, args), done),
  );
}
