// CLUSTER SLOT-STATS, with Valkey's syntax, replies and errors.
// https://valkey.io/commands/cluster-slot-stats/
//
// A replica port shows the slots of its group, with the requests that this replica has answered. A
// base port shows all slots, with the sum over all replicas.

import {
  type ErrorReply,
  errorReply,
  errors,
  mapReply,
  type Reply,
} from '../../../resp/internal.js';
import { arg, type SlotRange, slotCount } from '../../../sqlite-sm/internal.js';
import type { SlotUsage } from '../../cluster/index.js';
import { slotsInRanges } from '../../transactions/index.js';
import { subcommandSyntaxError } from './containers.js';
import { whenReported } from './holt-reports.js';
import { parseCount } from './numbers.js';
import { type Block, lowerCase, type Run, type Subcommand } from './table.js';

const metrics = [
  ['key-count', 'keys'],
  ['cpu-usec', 'cpuUsec'],
  ['network-bytes-in', 'bytesIn'],
  ['network-bytes-out', 'bytesOut'],
] as const;

type Counts = Readonly<Record<(typeof metrics)[number][1], ArrayLike<number>>>;
/** Chooses and orders the slots of the reply. They are given in ascending order. */
type Selection = (slots: number[], counts: Counts) => number[];

const invalidSlot = errorReply('ERR Invalid or out of range slot');
const unknownMetric = errorReply('ERR Unrecognized sort metric for ORDERBY.');
const repeatedOption = errorReply('ERR Multiple filters of the same type are disallowed.');
const invalidLimit = errorReply(
  `ERR Limit has to lie in between 1 and ${slotCount} (maximum number of slots).`,
);
const notInTransaction = errorReply(
  'ERR On a base port, CLUSTER SLOT-STATS is not allowed in a transaction',
);

function parse(args: readonly Buffer[]): Selection | ErrorReply {
  const filter = lowerCase(args[2]!);
  if (filter === 'orderby') return parseOrder(args);
  if (filter !== 'slotsrange' || args.length !== 5) {
    return subcommandSyntaxError('cluster', args[1]!.toString('latin1'));
  }
  const [first, last] = args.slice(3).map((each) => numberIn(each, 0, slotCount - 1));
  if (first === undefined || last === undefined) return invalidSlot;
  if (first > last) {
    return errorReply(`ERR Start slot number ${first} is greater than end slot number ${last}`);
  }
  return (slots) => slots.filter((slot) => slot >= first && slot <= last);
}

function parseOrder(args: readonly Buffer[]): Selection | ErrorReply {
  const given = lowerCase(args[3]!);
  const metric = metrics.find(([name]) => name === given)?.[1];
  if (metric === undefined) return unknownMetric;
  let limit: number | undefined;
  let direction: string | undefined;
  for (let at = 4; at < args.length; at++) {
    const option = lowerCase(args[at]!);
    if (option === 'limit' && at + 1 < args.length) {
      const count = numberIn(args[++at]!, 1, slotCount);
      if (count === undefined) return invalidLimit;
      if (limit !== undefined) return repeatedOption;
      limit = count;
    } else if (option === 'asc' || option === 'desc') {
      if (direction !== undefined) return repeatedOption;
      direction = option;
    } else return errors.syntax;
  }
  const sign = direction === 'asc' ? 1 : -1;
  // The sort is stable, so the lower slot wins a tie in both directions.
  return (slots, { [metric]: values }) =>
    slots.sort((a, b) => sign * (Math.round(values[a]!) - Math.round(values[b]!))).slice(0, limit);
}

function numberIn(given: Buffer, least: number, most: number): number | undefined {
  const number = parseCount(given);
  return number !== undefined && number >= least && number <= most ? number : undefined;
}

function replyOf(select: Selection, slots: readonly SlotRange[], counts: Counts): Reply {
  return select(slotsInRanges(slots), counts).map((slot) => [
    slot,
    mapReply(metrics.map(([name, metric]) => [name, Math.round(counts[metric][slot]!)])),
  ]);
}

const ofReplica: Run = ({ replica, statistics }, _session, args) => {
  const select = parse(args);
  if (typeof select !== 'function') return select;
  if (replica === undefined) return notInTransaction;
  const { slots, keys } = replica.keysBySlot();
  return replyOf(select, slots, { ...statistics.slotLoad.counters, keys });
};

const ofCluster: Block = (context, _session, args) => {
  if (context.replica !== undefined) return undefined;
  const select = parse(args);
  if (typeof select !== 'function') return select;
  return whenReported(context, { kind: 'slots' }, (usage: SlotUsage) =>
    usage.unknownGroups.length > 0
      ? refusalOf(usage)
      : replyOf(select, [[0, slotCount - 1]], usage),
  );
};

function refusalOf({ unknownGroups: [group], unknownServers }: SlotUsage): ErrorReply {
  const older = unknownServers.find(({ why }) => why === 'older');
  return errorReply(
    older === undefined
      ? `TRYAGAIN Group ${group} has no leader that answers, or is handing over slots`
      : `ERR Server ${older.server} runs an older release, which has no slot statistics`,
  );
}

export const slotStats: Subcommand = {
  arity: -4,
  arguments: [
    arg.oneOf('filter', [
      arg.block('slotsrange', [arg.integer('start-slot'), arg.integer('end-slot')], {
        token: 'SLOTSRANGE',
      }),
      arg.block(
        'orderby',
        [
          arg.string('metric'),
          arg.integer('limit', { token: 'LIMIT', ...arg.optional }),
          arg.oneOfTokens('order', ['ASC', 'DESC'], arg.optional),
        ],
        { token: 'ORDERBY' },
      ),
    ]),
  ],
  flags: ['loading', 'stale'],
  tips: ['nondeterministic_output', 'request_policy:all_shards'],
  since: '8.2.0',
  summary: 'Return the number of keys and the load of hash slots.',
  complexity: 'O(N log N) for N hash slots',
  asksGroups: true,
  run: ofReplica,
  block: ofCluster,
};
