// Rewrites the calls of a batch so that each concerns one group.
//
// The source replicates only commands that have succeeded, so MSET, DEL and SMOVE are just split.
// Others, such as RENAME or LMOVE, need values. The importer is the only writer, so it reads them
// before the batch, replays the calls that change them on a scratch keyspace, and sends the
// results.

import { isErrorReply, type Reply } from '../../../../resp/internal.js';
import {
  commandKeys,
  type NamedKey,
  scratchReplica,
  slotOf,
} from '../../../../sqlite-sm/internal.js';
import { type Call, callOf, idOf, isKeyword, keysOf, putCall, writtenKeys } from './calls.js';
import type { Caller, Groups } from './groups.js';
import { refusalOf } from './position.js';

export type Transactions = readonly (readonly Call[])[];

interface Needed extends NamedKey {
  /** For a list, this many elements at each end are enough. Infinite: the whole value. */
  readonly count: number;
}

const moves = new Set(['lmove', 'rpoplpush']);
/** They look only at the ends of a list. */
const atEnds = new Set(
  'del lpop lpush lpushx persist pexpireat rpop rpush rpushx unlink'.split(' '),
);

function isCrossGroup({ groupOfSlots }: Groups, call: Call): boolean {
  const keys = keysOf(call);
  if (keys.length < 2) return false;
  return new Set(keys.map(({ db, name }) => groupOfSlots[slotOf(db, name)])).size > 1;
}

/** Leaves the calls that need values as they are. */
export function split(groups: Groups, call: Call): Call[] {
  if (!isCrossGroup(groups, call)) return [call];
  const { command, db, args } = call;
  const keys = commandKeys(command, args);
  switch (command.name) {
    case 'del':
    case 'unlink':
      return keys.map((key) => callOf(db, [args[0]!, key]));
    case 'mset':
    case 'msetnx':
      return keys.map((key, at) => callOf(db, ['set', key, args[2 * at + 2]!]));
    case 'msetex': {
      const options = args.slice(2 + 2 * keys.length);
      const expiry = options.filter((each) => !isKeyword(each, 'nx') && !isKeyword(each, 'xx'));
      return keys.map((key, at) => callOf(db, ['set', key, args[2 * at + 3]!, ...expiry]));
    }
    case 'smove':
      return ['srem', 'sadd'].map((name, at) => callOf(db, [name, keys[at]!, args[3]!]));
    default:
      return [call];
  }
}

/** After `split`. Holt must have applied all earlier batches. */
export async function resolve(
  groups: Groups,
  holt: Caller,
  transactions: Transactions,
): Promise<Transactions> {
  const { needed, replayed } = dependenciesOf(groups, transactions.flat());
  const replica = scratchReplica(Math.random, Date.now());
  const run = ({ command, db, args }: Call): Reply => {
    const reply = replica(db, args);
    if (!isErrorReply(reply)) return reply;
    throw refusalOf(reply.text, `${command.name.toUpperCase()} cannot be imported`);
  };
  for (const call of await fetch(holt, needed)) run(call);
  return transactions.map((calls) =>
    calls.flatMap((call) => {
      if (!replayed.has(call)) return call;
      // Its destination is not needed later, and may hold an outdated value here.
      const stale = replayed.get(call);
      if (stale !== undefined) run(callOf(stale.db, ['del', stale.name]));
      const reply = run(call);
      return isCrossGroup(groups, call) ? resultsOf(call, reply, run) : call;
    }),
  );
}

/** Goes backwards, to find the keys and the earlier calls that the results depend on. */
function dependenciesOf(groups: Groups, calls: readonly Call[]) {
  let needed = new Map<string, Needed>();
  const replayed = new Map<Call, NamedKey | undefined>();
  for (const call of calls.toReversed()) {
    const { command, args } = call;
    const keys = keysOf(call);
    if (command.name === 'swapdb') needed = swapped(needed, args);
    if (keys.length === 0 && !command.isScript) replayed.set(call, undefined);
    if (!keys.some((key) => needed.has(idOf(key))) && !isCrossGroup(groups, call)) continue;
    const isMove = moves.has(command.name);
    const popCount = command.name.endsWith('pop') ? Number(String(args[2] ?? 1)) : 1;
    const more = isMove || atEnds.has(command.name) ? popCount : Number.POSITIVE_INFINITY;
    for (const key of isMove ? keys.slice(0, 1) : keys) {
      needed.set(idOf(key), { ...key, count: (needed.get(idOf(key))?.count ?? 0) + more });
    }
    replayed.set(call, isMove && !needed.has(idOf(keys[1]!)) ? keys[1] : undefined);
  }
  return { needed: [...needed.values()], replayed };
}

function swapped(needed: Map<string, Needed>, args: readonly Buffer[]): Map<string, Needed> {
  const [one, other] = [Number(String(args[1])), Number(String(args[2]))];
  const keys = [...needed.values()].map((key) =>
    key.db === one || key.db === other ? { ...key, db: one + other - key.db } : key,
  );
  return new Map(keys.map((key) => [idOf(key), key]));
}

/** Returns calls that create the keys. */
async function fetch(holt: Caller, keys: readonly Needed[]): Promise<Call[]> {
  const commands = keys.flatMap(({ db, name, count }) => [
    ['SELECT', String(db)],
    ['HOLT', 'IMPORT-PEEK', name, String(count < 2 ** 31 ? count : 0)],
  ]);
  const replies = await holt.callAll([...commands, ['SELECT', '0']]);
  return keys.map((key, at) => {
    const [first, second] = replies[2 * at + 1] as [Buffer[] | Buffer | null, Buffer[] | Buffer];
    if (!Array.isArray(first)) return putCall(key, first, String(second));
    return callOf(key.db, ['rpush', key.name, ...first, ...(second as Buffer[])]);
  });
}

function resultsOf(call: Call, reply: Reply, run: (call: Call) => Reply): Call[] {
  const { command, db, args } = call;
  if (!moves.has(command.name)) {
    return writtenKeys(call).map((key) => {
      const read = (name: string): Reply => run(callOf(key.db, [name, key.name]));
      return putCall(key, read('dump') as Buffer | null, String(read('pexpiretime')));
    });
  }
  if (reply === null) return [];
  return [
    callOf(db, [isKeyword(args[3], 'left') ? 'lpop' : 'rpop', args[1]!]),
    callOf(db, [
      isKeyword(args[4], 'right') ? 'rpush' : 'lpush',
      args[2]!,
      Buffer.from(reply as Buffer),
    ]),
  ];
}
