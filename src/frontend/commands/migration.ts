// CLUSTER MIGRATION, with which tools for Redis Cluster move ranges of slots and wait for them.
//
// Holt stores no tasks. The id of a task names its groups and slots, as in `1:2:0-99,200-200`, so
// every replica can tell its state from the cluster's planned moves, also after a failover.

import { errorReply, errors, mapReply, type Reply, wrongArity } from '../../../resp/internal.js';
import { rangesOf, type SlotRange, slotCount, slotsIn } from '../../../sqlite-sm/internal.js';
import type { Shard } from '../../cluster/index.js';
import type {
  Answer,
  ClusterRequest,
  ClusterStatus,
  SlotMoveStatus,
} from '../../metadata/index.js';
import { auditOf } from '../audit.js';
import { notMemberReply } from '../client-errors.js';
import type { Session } from '../connection/session.js';
import type { ServerContext } from '../server-context.js';
import { clusterReply, waitForAnswer } from './holt-cluster.js';
import { type Blocking, lowerCase } from './table.js';
import { whenSettled } from './when-settled.js';

type Task = Pick<SlotMoveStatus, 'from' | 'to' | 'slots'>;

const invalidSlot = errorReply('ERR Invalid or out of range slot');
const notAtBasePort = errorReply('ERR CLUSTER MIGRATION works only on replica ports');

/** `args`: with CLUSTER and MIGRATION. */
export function migration(
  context: ServerContext,
  session: Session,
  args: readonly Buffer[],
): Blocking | Reply {
  if (context.replica === undefined) return notAtBasePort;
  if (context.shards().length === 0) return notMemberReply;
  const action = lowerCase(args[2]!);
  if (action === 'import') return importSlots(context, session, args);
  const selector = lowerCase(args[3]!);
  if (!['status', 'cancel'].includes(action) || !['id', 'all'].includes(selector)) {
    return errors.syntax;
  }
  if (args.length !== (selector === 'id' ? 5 : 4)) return wrongArity('cluster|migration');
  const { group } = context.topology;
  const select = ({ moves = [] }: ClusterStatus): readonly Task[] =>
    (args[4] === undefined ? moves : parseId(args[4])).filter(
      ({ from, to }) => from !== to && (from === group || to === group),
    );
  if (action === 'status') {
    return waitForAnswer(context, session, args, { kind: 'status' }, (value) => {
      const status = value as ClusterStatus;
      return select(status).flatMap((task) => describe(context, status, task) ?? []);
    });
  }
  const audit = auditOf(context, session, args);
  return whenSettled(context, cancel(context, select), (reply) => reply, audit);
}

/** Moves slots of one other group to the group of this replica. */
function importSlots(
  context: ServerContext,
  session: Session,
  args: readonly Buffer[],
): Blocking | Reply {
  if (args.length % 2 === 0) return wrongArity('cluster|migration');
  const slots = parseRanges(args.slice(3).map((arg) => arg.toString('latin1', 0, 20)));
  if (slots === undefined) return invalidSlot;
  const to = context.topology.group;
  const from = context.shards().find((shard) => contains(shard.slots, slots))?.group;
  if (from === undefined) return errorReply('ERR The slots must all belong to one group');
  if (from === to) return errorReply('ERR The group of this replica already owns these slots');
  const request = { kind: 'moveSlots', group: to, slots } as const;
  return waitForAnswer(context, session, args, request, () => idOf({ from, to, slots }));
}

/** Slots that have arrived stay at the target. Replies with the number of tasks that it ends. */
async function cancel(
  { cluster }: ServerContext,
  select: (status: ClusterStatus) => readonly Task[],
): Promise<Reply> {
  const ask = (request: ClusterRequest) =>
    new Promise<Answer>((resolve) => cluster.ask(request, resolve));
  const answer = await ask({ kind: 'status' });
  if (answer.kind !== 'done') return clusterReply(answer);
  const status = answer.value as ClusterStatus;
  if (!status.isCurrent) return errorReply('CLUSTERDOWN The metadata group has no leader');
  let count = 0;
  for (const task of select(status)) {
    const slots = common(task.slots, plannedSlots(status, task));
    if (slots.length === 0) continue;
    const outcome = await ask({ kind: 'moveSlots', group: task.from, slots });
    if (outcome.kind !== 'done') return clusterReply(outcome);
    count += 1;
  }
  return count;
}

/** Undefined if one of the groups does not exist. Holt does not record times or retries. */
function describe(context: ServerContext, status: ClusterStatus, task: Task): Reply | undefined {
  const shards = context.shards();
  const [source, target] = [task.from, task.to].map((it) => shards.find((s) => s.group === it));
  if (source === undefined || target === undefined) return undefined;
  return mapReply([
    ['id', idOf(task)],
    ['slots', textOf(task.slots, ' ')],
    ['source', source.master.replicaId],
    ['dest', target.master.replicaId],
    ['operation', task.to === context.topology.group ? 'import' : 'migrate'],
    ['state', stateOf(status, task, target)],
    ['last_error', ''],
    ...unrecorded.map((name) => [name, 0] as const),
  ]);
}

const unrecorded = ['retries', 'create_time', 'start_time', 'end_time', 'write_pause_ms'];

/** A task is completed only when CLUSTER NODES at this replica shows the new owner. */
function stateOf(status: ClusterStatus, task: Task, target: Shard): string {
  if (contains(target.slots, task.slots)) return 'completed';
  const arrived = status.groups.find(({ group }) => group === task.to)?.slots ?? [];
  const isPlanned = contains([...arrived, ...plannedSlots(status, task)], task.slots);
  return isPlanned || !status.isCurrent ? 'running' : 'canceled';
}

function plannedSlots({ moves = [] }: ClusterStatus, { from, to }: Task): readonly SlotRange[] {
  return moves.find((move) => move.from === from && move.to === to)?.slots ?? [];
}

function idOf({ from, to, slots }: Task): string {
  return `${from}:${to}:${textOf(slots, ',')}`;
}

/** No task if the id is malformed. */
function parseId(id: Buffer): Task[] {
  if (id.length > idLengthMax) return [];
  const [, from, to, ranges] = /^(\d+):(\d+):([\d,-]+)$/.exec(id.toString('latin1')) ?? [];
  const slots = ranges === undefined ? undefined : parseRanges(ranges.split(/[,-]/));
  return slots === undefined ? [] : [{ from: Number(from), to: Number(to), slots }];
}

const idLengthMax = 8 * slotCount;

/** `ends`: the first and the last slot of each range. Undefined if a range is invalid. */
function parseRanges(ends: readonly string[]): readonly SlotRange[] | undefined {
  if (ends.length % 2 !== 0 || ends.length > 2 * slotCount) return undefined;
  if (!ends.every((end) => /^\d+$/.test(end) && Number(end) < slotCount)) return undefined;
  const ranges: SlotRange[] = [];
  for (let at = 0; at < ends.length; at += 2) ranges.push([Number(ends[at]), Number(ends[at + 1])]);
  return ranges.every(([first, last]) => first <= last) ? rangesOf(slotsIn(ranges)) : undefined;
}

function textOf(slots: readonly SlotRange[], separator: string): string {
  return slots.map((range) => range.join('-')).join(separator);
}

function common(some: readonly SlotRange[], others: readonly SlotRange[]): readonly SlotRange[] {
  const isOther = slotsIn(others);
  return rangesOf(slotsIn(some).map((isIn, slot) => isIn & isOther[slot]!));
}

/** `part` is as `rangesOf` returns it. */
function contains(whole: readonly SlotRange[], part: readonly SlotRange[]): boolean {
  return String(common(whole, part)) === String(part);
}
