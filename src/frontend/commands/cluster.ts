// The commands from which cluster clients build their maps.
// https://redis.io/docs/latest/commands/?group=cluster
//
// Every member shows the same map: the leader as master with all slots of its group, and the
// others, including learners, as its replicas. SLOTS omits those that cannot be used, because
// clients connect to every node in it. A replica that is not a member returns an error, so that
// clients ask another one; they would accept an empty map. Clients compare and parse these texts
// literally: see the format at each function.

import {
  errorReply,
  errors,
  mapReply,
  okReply,
  type Reply,
  verbatim,
} from '../../../resp/internal.js';
import { arg, countSlots, keySlot, slotCount } from '../../../sqlite-sm/internal.js';
import { busPortOffset, type GroupMember, type Shard, shardId } from '../../cluster/index.js';
import { auditOf } from '../audit.js';
import { notMemberReply } from '../client-errors.js';
import type { Session } from '../connection/session.js';
import type { ServerContext } from '../server-context.js';
import { container, helpRow, runSubcommand } from './containers.js';
import { migration } from './migration.js';
import { setSlot, shardOfNode } from './setslot.js';
import { slotStats } from './slot-stats.js';
import type { CommandRow, Run, Subcommand, Subcommands } from './table.js';

/** Clients compare this text literally. */
const noClusterReply = errorReply('ERR This instance has cluster support disabled');

/** Only members can answer commands about the map. */
function ofMembers(
  run: (context: ServerContext, shards: readonly Shard[], args: readonly Buffer[]) => Reply,
): Run {
  return (context, _session, args) => {
    const shards = context.shards();
    return shards.length === 0 ? notMemberReply : run(context, shards, args);
  };
}

/** [first, last, [host, port, id, metadata], …] for each range, the master first. */
function clusterSlots(_context: ServerContext, shards: readonly Shard[]): Reply {
  return shards.flatMap(({ slots, usable }) => {
    const nodes = usable.map((member) => [
      member.host,
      member.clientPort,
      member.replicaId,
      mapReply([]),
    ]);
    return slots.map(([first, last]) => [first, last, ...nodes]);
  });
}

/** Only links within the group. Replicas of different groups are not connected. */
function clusterLinks({ replica }: ServerContext): Reply {
  return (replica?.links() ?? []).map(({ direction, peer, sinceMs, unsentBytes }) =>
    mapReply([
      ['direction', direction],
      ['node', peer],
      ['create-time', sinceMs],
      ['events', unsentBytes > 0 ? 'rw' : 'r'],
      ['send-buffer-allocated', unsentBytes],
      ['send-buffer-used', unsentBytes],
    ]),
  );
}

function clusterShards({ replica }: ServerContext, shards: readonly Shard[]): Reply {
  // Never 0, because clients consider a replica at 0 to be empty.
  const offset = Math.max(1, replica?.raft().appliedIndex ?? 0);
  return shards.map(({ slots, master, slaves, healthOf }) => {
    const node = (member: GroupMember): Reply =>
      mapReply([
        ['id', member.replicaId],
        ['port', member.clientPort],
        ['ip', member.host],
        ['endpoint', member.host],
        ['role', member === master ? 'master' : 'replica'],
        ['replication-offset', offset],
        ['health', healthOf(member)],
      ]);
    return mapReply([
      ['slots', slots.flat()],
      ['nodes', [master, ...slaves].map(node)],
    ]);
  });
}

/**
 * One line per node, ended by a line feed: id, address, flags, master, ping sent, pong received,
 * epoch, link state, and the slots of a master.
 */
function clusterNodes(context: ServerContext, shards: readonly Shard[]): Reply {
  const lines = shards.flatMap((shard) => {
    const { master, slaves, slots } = shard;
    const ranges = slots.map(([first, last]) =>
      first === last ? ` ${first}` : ` ${first}-${last}`,
    );
    return [
      `${nodeText(context, shard, master)}${ranges.join('')}\n`,
      ...slaves.map((slave) => `${nodeText(context, shard, slave)}\n`),
    ];
  });
  return verbatim(lines.join(''));
}

/** Everything except for the slots. */
function nodeText(
  { topology }: ServerContext,
  { master, epoch, healthOf }: Shard,
  member: GroupMember,
): string {
  const { replicaId, host, clientPort } = member;
  const isMaster = member === master;
  const isSelf = replicaId === topology.selfId;
  const isFailed = healthOf(member) === 'fail';
  const flags =
    (isSelf ? 'myself,' : '') + (isMaster ? 'master' : 'slave') + (isFailed ? ',fail' : '');
  return (
    `${replicaId} ${host}:${clientPort}@${clientPort + busPortOffset} ${flags} ` +
    `${isMaster ? '-' : master.replicaId} 0 0 ${epoch} ${isFailed ? 'disconnected' : 'connected'}`
  );
}

/** Clients split each line at its one colon. */
function clusterInfo({ replica, topology, shards }: ServerContext): Reply {
  const all = shards();
  const slotsOf = (some: readonly Shard[]): number =>
    countSlots(some.flatMap(({ slots }) => slots));
  const assigned = slotsOf(all);
  const ok = slotsOf(all.filter(({ isLed }) => isLed));
  const isUp = topology.isMember && topology.leader !== undefined && assigned === slotCount;
  const fields: [string, string | number][] = [
    ['cluster_enabled', replica === undefined ? 0 : 1],
    ['cluster_state', isUp ? 'ok' : 'fail'],
    ['cluster_slots_assigned', assigned],
    ['cluster_slots_ok', ok],
    ['cluster_slots_pfail', 0],
    ['cluster_slots_fail', assigned - ok],
    ['cluster_known_nodes', all.reduce((sum, { slaves }) => sum + 1 + slaves.length, 0)],
    ['cluster_size', all.filter(({ slots }) => slots.length > 0).length],
    ['cluster_current_epoch', Math.max(0, ...all.map(({ epoch }) => epoch))],
    ['cluster_my_epoch', topology.epoch],
  ];
  return verbatim(fields.map(([name, value]) => `${name}:${value}\r\n`).join(''));
}

function clusterReplicas(
  context: ServerContext,
  shards: readonly Shard[],
  args: readonly Buffer[],
): Reply {
  const id = args[2]!.toString('latin1');
  const shard = shards.find(({ master }) => master.replicaId === id);
  if (shard !== undefined) return shard.slaves.map((slave) => nodeText(context, shard, slave));
  return shardOfNode(shards, id) !== undefined
    ? errorReply('ERR The specified node is not a master')
    : errorReply(`ERR Unknown node ${id}`);
}

/** Always empty: nodes do not report others as failed, because each group elects its own leader. */
function clusterCountFailureReports(
  _context: ServerContext,
  shards: readonly Shard[],
  args: readonly Buffer[],
): Reply {
  const id = args[2]!.toString('latin1');
  return shardOfNode(shards, id) !== undefined ? 0 : errorReply(`ERR Unknown node ${id}`);
}

function clusterCountKeysInSlot(
  context: ServerContext,
  _session: Session,
  args: readonly Buffer[],
): Reply {
  const text = args[2]!.toString('latin1');
  if (!isInteger(text)) return errors.notInteger;
  const slot = Number(text);
  if (slot < 0 || slot >= slotCount) return errorReply('ERR Invalid slot');
  return context.replica?.keysInSlot(slot) ?? 0;
}

function clusterGetKeysInSlot(
  context: ServerContext,
  session: Session,
  args: readonly Buffer[],
): Reply {
  const [slot, limit] = args.slice(2).map((arg) => arg.toString('latin1'));
  if (!isInteger(slot!) || !isInteger(limit!)) return errors.notInteger;
  if (Number(slot) < 0 || Number(slot) >= slotCount || Number(limit) < 0) {
    return errorReply('ERR Invalid slot or number of keys');
  }
  // The groups move the keys of this slot, and not the client.
  if (session.givenSlot === Number(slot)) return [];
  if (context.replica === undefined) return [];
  const count = Math.min(Number(limit), context.replica.keysInSlot(Number(slot)));
  return context.replica.namesInSlot(Number(slot), count);
}

function isInteger(text: string): boolean {
  return /^(?:0|-?[1-9]\d{0,17})$/.test(text);
}

/** Commands that change a Redis Cluster. `holt cluster` changes this one. */
function refused(sentence: string): Subcommand {
  const reply = errorReply(`ERR ${sentence}`);
  return { arity: -2, run: () => reply };
}

const slotsAreGivenOut = refused(
  'Holt gives out the slots itself: see `holt cluster create` and `holt cluster move-slots`',
);

/** As in Redis, the reply is sent when the failover begins. */
function clusterFailover(context: ServerContext, session: Session, args: readonly Buffer[]): Reply {
  const { topology, replica } = context;
  const isOption =
    args[2] === undefined || /^(?:force|takeover)$/i.test(args[2].toString('latin1'));
  if (args.length > 3 || !isOption) return errors.syntax;
  if (replica === undefined || topology.master === topology.self) {
    return errorReply('ERR You should send CLUSTER FAILOVER to a replica');
  }
  if (topology.leader === undefined)
    return errorReply('ERR The group has no leader that could hand over');
  auditOf(context, session, args)(okReply);
  replica.takeOver();
  return okReply;
}

const helpLines = [
  'COUNT-FAILURE-REPORTS <id>',
  '    Return 0: replicas do not report each other.',
  'COUNTKEYSINSLOT <slot>',
  '    Count the keys of a hash slot.',
  'FAILOVER [FORCE|TAKEOVER]',
  '    Let this replica lead its group.',
  'GETKEYSINSLOT <slot> <count>',
  '    Return the names of up to <count> keys of a hash slot.',
  'INFO',
  '    Tell whether all hash slots are served, and by how many replicas.',
  'KEYSLOT <key>',
  '    Return the hash slot that a key belongs to.',
  'LINKS',
  '    Describe the connections of this replica with others.',
  'MIGRATION (IMPORT <first> <last> ...|STATUS (ID <id>|ALL)|CANCEL (ID <id>|ALL))',
  '    Move hash slots to the group of this replica, show such moves, or cancel them.',
  'MYID',
  '    Return the ID of this replica.',
  'MYSHARDID',
  '    Return the ID of the group of this replica.',
  'NODES',
  '    Describe each replica in a line:',
  '    <id> <ip:port@bus-port> <flags> <id of its leader> 0 0 <epoch> <link> <slots> ...',
  'REPLICAS <id>',
  '    Describe each follower of a leader in a line, as NODES does.',
  'SETSLOT <slot> (IMPORTING|MIGRATING|NODE <id>|STABLE)',
  '    Move a hash slot to the group of a replica, when that replica is told NODE.',
  'SLOT-STATS (SLOTSRANGE <first> <last>|ORDERBY <metric> [LIMIT <count>] [ASC|DESC])',
  '    Return key-count, cpu-usec, network-bytes-in and network-bytes-out of hash slots.',
  'SLOTS',
  '    Return the replicas for each range of hash slots: first and last slot, then address, port',
  '    and ID of each, the leader first.',
  'SHARDS',
  '    Describe each group, with its hash slots and replicas.',
];

/** The columns that most subcommands have in common. */
const usual = {
  flags: ['stale'],
  tips: ['nondeterministic_output'],
  since: '3.0.0',
} as const;

const administrative = {
  flags: ['admin', 'stale'],
  tips: ['nondeterministic_output'],
  since: '3.0.0',
  complexity: 'O(N) for N replicas in the cluster',
} as const;

const taskArguments = [arg.string('task-id', { token: 'ID' }), arg.token('ALL')];

const subcommands: Subcommands = {
  addslots: slotsAreGivenOut,
  addslotsrange: slotsAreGivenOut,
  bumpepoch: refused('Epochs are the terms of the groups, which elections raise'),
  'count-failure-reports': {
    ...administrative,
    arity: 3,
    arguments: [arg.string('node-id')],
    summary: 'Return 0: replicas do not report each other.',
    complexity: 'O(1)',
    run: ofMembers(clusterCountFailureReports),
  },
  countkeysinslot: {
    ...usual,
    arity: 3,
    arguments: [arg.integer('slot')],
    tips: [],
    summary: 'Count the keys of a hash slot.',
    complexity: 'O(1)',
    run: clusterCountKeysInSlot,
  },
  delslots: slotsAreGivenOut,
  delslotsrange: slotsAreGivenOut,
  failover: {
    arity: -2,
    arguments: [arg.oneOfTokens('options', ['FORCE', 'TAKEOVER'], arg.optional)],
    flags: ['no_async_loading', 'admin', 'stale'],
    since: '3.0.0',
    summary: 'Let this replica lead its group.',
    complexity: 'O(1)',
    run: clusterFailover,
  },
  flushslots: slotsAreGivenOut,
  forget: refused(
    'Use `holt cluster remove-group`, `holt cluster remove-server` ' +
      'or `holt cluster remove-replica`',
  ),
  getkeysinslot: {
    ...usual,
    arity: 4,
    arguments: [arg.integer('slot'), arg.integer('count')],
    summary: 'Return the names of some keys of a hash slot.',
    complexity: 'O(N) for N keys returned',
    run: clusterGetKeysInSlot,
  },
  help: helpRow('cluster', '5.0.0', helpLines),
  info: {
    ...usual,
    arity: 2,
    summary: 'Tell whether all hash slots are served, and by how many replicas.',
    complexity: 'O(N) for N replicas in the cluster',
    run: clusterInfo,
  },
  keyslot: {
    ...usual,
    arity: 3,
    arguments: [arg.string('key')],
    tips: [],
    summary: 'Return the hash slot that a key belongs to.',
    complexity: 'O(N) for N bytes in the name',
    run: (_context, _session, args) => keySlot(args[2]!),
  },
  links: {
    ...usual,
    arity: 2,
    since: '7.0.0',
    summary: 'Describe the connections of this replica with others.',
    complexity: 'O(N) for N replicas in the group',
    run: clusterLinks,
  },
  meet: refused('Start the other server with `holt server --join`'),
  migration: {
    arity: -4,
    arguments: [
      arg.oneOf('subcommand', [
        arg.block('import', [arg.integer('start-slot'), arg.integer('end-slot')], {
          token: 'IMPORT',
          ...arg.multiple,
        }),
        arg.oneOf('cancel', taskArguments, { token: 'CANCEL' }),
        arg.oneOf('status', taskArguments, { token: 'STATUS' }),
      ]),
    ],
    flags: ['no_async_loading', 'admin', 'stale'],
    since: '8.4.0',
    summary: 'Move hash slots to the group of this replica, show such moves, or cancel them.',
    complexity: 'O(N) for N hash slots',
    run: () => errorReply('ERR MIGRATION is not allowed in a transaction'),
    block: migration,
  },
  myid: {
    ...usual,
    arity: 2,
    tips: [],
    summary: 'Return the ID of this replica.',
    complexity: 'O(1)',
    run: ({ topology }) => topology.self.replicaId,
  },
  myshardid: {
    ...usual,
    arity: 2,
    since: '7.2.0',
    summary: 'Return the ID of the group of this replica.',
    complexity: 'O(1)',
    run: ({ clusterId, topology }) => shardId(clusterId, topology.group),
  },
  nodes: {
    ...usual,
    arity: 2,
    summary: 'Describe each replica in a line.',
    complexity: 'O(N) for N replicas in the cluster',
    run: ofMembers(clusterNodes),
  },
  replicate: refused('Use `holt cluster add-replica`'),
  replicas: {
    ...administrative,
    arity: 3,
    arguments: [arg.string('node-id')],
    since: '5.0.0',
    summary: 'Describe each follower of a leader in a line.',
    run: ofMembers(clusterReplicas),
  },
  reset: refused('Remove the server with `holt cluster remove-server`, and stop it'),
  saveconfig: {
    arity: 2,
    flags: ['no_async_loading', 'admin', 'stale'],
    since: '3.0.0',
    summary: 'Return OK: the map of the cluster is always on disk.',
    complexity: 'O(1)',
    run: () => okReply,
  },
  'set-config-epoch': refused('Epochs are the terms of the groups, which elections raise'),
  setslot: {
    arity: -4,
    run: () => errorReply('ERR SETSLOT is not allowed in a transaction'),
    block: setSlot,
  },
  shards: {
    ...usual,
    arity: 2,
    flags: ['loading', 'stale'],
    since: '7.0.0',
    summary: 'Describe each group, with its hash slots and replicas.',
    complexity: 'O(N) for N replicas in the cluster',
    run: ofMembers(clusterShards),
  },
  slaves: {
    ...administrative,
    arity: 3,
    arguments: [arg.string('node-id')],
    summary: 'Do what CLUSTER REPLICAS does.',
    run: ofMembers(clusterReplicas),
  },
  'slot-stats': slotStats,
  slots: {
    ...usual,
    arity: 2,
    flags: ['loading', 'stale'],
    summary: 'Return the replicas for each range of hash slots.',
    complexity: 'O(N) for N replicas in the cluster',
    run: ofMembers(clusterSlots),
  },
};

/** From now on a follower answers this client's reads, as fresh as the leader's. */
function readonly(_context: ServerContext, session: Session): Reply {
  session.isReadonly = true;
  return okReply;
}

function readwrite(_context: ServerContext, session: Session): Reply {
  session.isReadonly = false;
  return okReply;
}

/** It announces a command for a slot that is being moved here, which does not happen yet. */
function asking(): Reply {
  return okReply;
}

/** The columns that most of these commands have in common. */
const ofConnection = {
  categories: ['@fast', '@connection'],
  group: 'cluster',
  since: '3.0.0',
  complexity: 'O(1)',
} as const;

export const clusterCommands = [
  {
    ...ofConnection,
    name: 'asking',
    arity: 1,
    flags: ['fast'],
    summary: 'Return OK: clients are redirected by MOVED alone.',
    run: asking,
  },
  container({
    name: 'cluster',
    group: 'cluster',
    since: '3.0.0',
    summary: 'Show the cluster as Cluster clients see it.',
    showsState: true,
    subcommands,
    run(context, session, args) {
      const isHidden =
        context.replica === undefined && context.settings.values.basePortCluster === 'no';
      return isHidden
        ? noClusterReply
        : runSubcommand('cluster', subcommands, context, session, args);
    },
  }),
  {
    ...ofConnection,
    name: 'readonly',
    arity: 1,
    flags: ['loading', 'stale', 'fast'],
    summary: 'Let followers answer what this client reads.',
    run: readonly,
  },
  {
    ...ofConnection,
    name: 'readwrite',
    arity: 1,
    flags: ['loading', 'stale', 'fast'],
    summary: 'Let only leaders answer this client, as before READONLY.',
    run: readwrite,
  },
] as const satisfies readonly CommandRow[];
