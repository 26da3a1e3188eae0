import { type GroupMember, shardId } from '../../cluster/index.js';
import type { ReplicaContext, ServerContext } from '../../frontend/index.js';
import { idleMetrics } from './idle.js';
import { constant, type MetricSection, type Value } from './metric.js';

function isMaster({ topology }: ServerContext): boolean {
  return topology.master === topology.self;
}

/** Only at a follower. `master`: the leader that it follows. */
function ofSlave(
  read: (context: ServerContext, master: GroupMember, replica: ReplicaContext) => Value,
) {
  return (context: ServerContext) => {
    const { master } = context.topology;
    const { replica } = context;
    return replica && master && !isMaster(context) ? read(context, master, replica) : undefined;
  };
}

function roleOf(context: ServerContext): string {
  if (context.topology.master === undefined) return 'none';
  return isMaster(context) ? 'master' : 'slave';
}

/** The replicas that the leader has a link to, as lines of the section `replication`. */
function linkedSlaves(context: ServerContext): (readonly [string, string])[] {
  if (context.replica === undefined || !isMaster(context)) return [];
  const { peers } = context.replica.raft();
  return context.topology.slaves
    .flatMap((slave) => {
      const peer = peers.find(({ replicaId }) => replicaId === slave.replicaId);
      return peer?.isLinked === true ? [{ slave, offset: peer.matchIndex ?? 0 }] : [];
    })
    .map(({ slave, offset }, at) => [
      `slave${at}`,
      `ip=${slave.host},port=${slave.clientPort},state=online,offset=${offset},lag=0`,
    ]);
}

function redisReplicaLines({ cluster, replica }: ServerContext): (readonly [string, string])[] {
  const all = replica === undefined ? (cluster.redisReplicas?.all ?? []) : [];
  return all.map(({ id, link, status, failure, abilities, backlog, offset, isLossy }, at) => [
    `holt_follower${at}`,
    `addr=${link.address},state=${status},format=${abilities.format},` +
      `lag_bytes=${backlog.end - Math.max(0, offset)},lossy=${Number(isLossy)},` +
      `id=${id},port=${link.port}${failure === undefined ? '' : `,reason=${failure}`}`,
  ]);
}

function droppedLines({ cluster, replica }: ServerContext): (readonly [string, string])[] {
  const drops = replica === undefined ? (cluster.redisReplicas?.drops ?? []) : [];
  return drops.map(({ link, reason }, at) => [
    `holt_dropped_follower${at}`,
    // Clients split the line at commas and equals signs.
    `addr=${link.address},port=${link.port},reason=${reason.replace(/,? |[,=\r\n]/g, ' ')}`,
  ]);
}

export const replicationSection: MetricSection = {
  title: 'Replication',
  metrics: [
    {
      name: 'role',
      meaning:
        '`master` at the leader, `slave` elsewhere, ' +
        '`none` if this replica is not a member of its group',
      read: roleOf,
    },
    {
      name: 'master_host',
      meaning: "The leader's host, at a follower",
      read: ofSlave((_context, master) => master.host),
    },
    {
      name: 'master_port',
      meaning: "The leader's client port, at a follower",
      read: ofSlave((_context, master) => master.clientPort),
    },
    {
      name: 'master_link_status',
      meaning: '`up` while a leader is known, at a follower',
      read: ofSlave(({ topology }) => (topology.leader === undefined ? 'down' : 'up')),
    },
    {
      name: 'master_last_io_seconds_ago',
      meaning: '0 while a leader is known, else -1, at a follower',
      read: ofSlave(({ topology }) => (topology.leader === undefined ? -1 : 0)),
    },
    {
      name: 'master_sync_in_progress',
      meaning: '1 while a snapshot of the leader is received or read, at a follower',
      read: ofSlave((_context, _master, replica) => {
        const { isInstalling, snapshotTransfers } = replica.raft();
        const isReceiving = snapshotTransfers.some(({ direction }) => direction === 'receiving');
        return isInstalling || isReceiving ? 1 : 0;
      }),
    },
    {
      name: 'slave_repl_offset',
      meaning: 'Index of the last entry applied, at a follower',
      read: ofSlave((_context, _master, replica) => replica.raft().appliedIndex),
    },
    {
      name: 'slave_read_repl_offset',
      meaning: 'The same, at a follower',
      read: ofSlave((_context, _master, replica) => replica.raft().appliedIndex),
    },
    {
      name: 'slave_priority',
      meaning: 'Always 100, at a follower: Raft elects the leader',
      read: ofSlave(() => 100),
    },
    {
      name: 'slave_read_only',
      meaning: 'Always 1, at a follower',
      read: ofSlave(() => 1),
    },
    {
      name: 'replica_announced',
      meaning: 'Always 1, at a follower',
      read: ofSlave(() => 1),
    },
    {
      name: 'connected_slaves',
      meaning: 'Followers that are connected to the leader',
      read: (context) => linkedSlaves(context).length,
    },
    {
      name: 'slaveN',
      meaning: 'A connected follower; `offset` is the index up to which its log is durable',
      lines: linkedSlaves,
    },
    constant('master_failover_state', 'no-failover'),
    {
      name: 'master_replid',
      meaning: 'The same at all replicas of a group; it never changes',
      read: ({ clusterId, topology }) => shardId(clusterId, topology.group),
    },
    {
      name: 'master_replid2',
      meaning: 'Always zeros',
      read: () => '0'.repeat(40),
    },
    {
      name: 'master_repl_offset',
      meaning: 'Index of the last entry committed; at a follower, applied',
      read: (context) => {
        if (context.replica === undefined) return 0;
        const { commitIndex, appliedIndex } = context.replica.raft();
        return isMaster(context) ? commitIndex : appliedIndex;
      },
    },
    constant('second_repl_offset', -1),
    {
      name: 'holt_followerN',
      meaning:
        'A Redis or Valkey that follows this base port. `state=diverged`: it could not execute ' +
        'a command, which `reason` names',
      lines: redisReplicaLines,
    },
    {
      name: 'holt_dropped_followerN',
      meaning: 'One that was dropped or refused in the last minute, with the `reason`',
      lines: droppedLines,
    },
    {
      name: 'holt_import',
      meaning:
        '`none`, `running`, `stalled` if the importer has been silent for 15 s, or `failback` if ' +
        '`holt failback` has closed the cluster for writes',
      read: (context) => context.problems().importing ?? 'none',
    },
    idleMetrics('replication'),
  ],
};
