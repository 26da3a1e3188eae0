// PSYNC, with which a Redis or Valkey follows a base port (src/migration/export/follow/README.md),
// and HOLT WAIT-FOLLOWERS.

import { nodeTimers } from '../../../raft/internal.js';
import { errorReply, errors, okReply, type Reply } from '../../../resp/internal.js';
import {
  arg,
  databaseCount,
  type FollowerAbilities,
  type RdbFormat,
} from '../../../sqlite-sm/internal.js';
import {
  type RedisReplica,
  type RedisReplicaLink,
  redisReplicasMax,
} from '../../migration/export/index.js';
import { outputLimitsOf } from '../../options/index.js';
import type { Session, SyncWishes } from '../connection/session.js';
import { type ByteStream, transferRdb } from '../rdb-transfer.js';
import type { ServerContext } from '../server-context.js';
import { parseCount } from './numbers.js';
import { noLength, whyToStop } from './sync.js';
import type { Blocking, CommandRow } from './table.js';

const noBasePort = errorReply(
  'ERR PSYNC is not supported: this port has only a part of the keys. Follow a base port',
);
const noRight = errorReply('NOPERM A Redis replica also needs the right to use SYNC');
const tooMany = errorReply(
  `NOMASTERLINK This server has ${redisReplicasMax} Redis replicas already`,
);

function psync(context: ServerContext, session: Session, args: readonly Buffer[]): Reply {
  const { redisReplicas } = context.cluster;
  const wishes = session.syncWishes;
  if (redisReplicas === undefined || context.replica !== undefined) return noBasePort;
  if (args.length > 3 || session.isReplica) return errors.syntax;
  if (whyToStop(session) !== undefined) return noRight;
  if (wishes?.takesMark !== true) return noLength;
  const abilities = abilitiesOf(context, session);
  const offset = (parseCount(args[2]!) ?? 0) - 1;
  const known = redisReplicas.all.find(({ id }) => id === args[1]!.toString('latin1', 0, 41));
  const resumes = known?.canResume(offset) && known.abilities.format === abilities.format;
  if (!resumes) known?.drop('it needs a new snapshot');
  if (!resumes && redisReplicas.isFull) return tooMany;
  const link = linkOf(context, session, session.client!.toByteStream!(true));
  const redisReplica = resumes ? known! : redisReplicas.add(abilities, link);
  wishes.onAck = (acknowledged) => redisReplica.onAck(link, acknowledged);
  if (resumes) {
    link.write(Buffer.from('+CONTINUE\r\n'), () => {});
    redisReplica.resume(link, offset);
  } else {
    const mismatch = mismatchOf(abilities.format, wishes);
    if (mismatch !== undefined) redisReplica.drop(mismatch);
    sendSnapshot(redisReplica, redisReplicas.delayMsOf(link));
  }
  // It is never sent.
  return okReply;
}

function abilitiesOf({ settings }: ServerContext, { syncWishes }: Session): FollowerAbilities {
  const { followerFormat, followerDatabases, followerModules } = settings.values;
  return {
    format:
      followerFormat === 'auto' ? (syncWishes?.followerFormat ?? 'redis-7.2') : followerFormat,
    hasAllDatabases: followerDatabases >= databaseCount,
    isValkey: syncWishes?.isValkey === true,
    hasModules: followerModules === 'yes' && syncWishes?.isValkey !== true,
  };
}

/** A replica erases its data before it finds out that it cannot read the format. */
function mismatchOf(format: RdbFormat, greeting: SyncWishes): string | undefined {
  const { isValkey, followerFormat: proven } = greeting;
  const needs = {
    'redis-7.2': undefined,
    // Its greeting is that of Redis 7.0.
    'redis-7.4': isValkey ? 'Redis 7.4 or later' : undefined,
    'redis-8.8': proven === 'redis-7.4' ? undefined : 'Redis 8.8 with repl-rdb-channel on',
    'valkey-9': proven === 'valkey-9' ? undefined : 'Valkey 9 or later',
  }[format];
  return needs && `follower-format is ${format}, which needs ${needs}`;
}

function linkOf(
  { settings }: ServerContext,
  session: Session,
  stream: ByteStream,
): RedisReplicaLink {
  return {
    ...stream,
    address: session.address,
    port: session.syncWishes?.listeningPort ?? 0,
    user: session.userName,
    isClosed: () => stream.isClosed() || whyToStop(session) !== undefined,
    bytesMax: () => outputLimitsOf(settings.values.clientOutputBufferLimit, 'slave').hardBytes,
  };
}

function sendSnapshot(redisReplica: RedisReplica, delayMs: number): void {
  const { id, link, abilities } = redisReplica;
  void transferRdb({
    exports: { run: (_request, write) => redisReplica.sendSnapshot(write, delayMs) },
    request: { ...link, ...abilities, group: undefined, isOnlyLibraries: false },
    stream: link,
    wantsSummary: false,
    replicationId: id,
    whyToStop: () => undefined,
    timers: nodeTimers,
  });
}

/** Replies how many Redis replicas have applied every write that was acknowledged before. */
export function waitForRedisReplicas(
  { cluster, replica, blocked }: ServerContext,
  _session: Session,
  args: readonly Buffer[],
): Blocking | Reply {
  const timeoutMs = parseCount(args[2]!);
  if (timeoutMs === undefined || timeoutMs < 1 || timeoutMs >= 2 ** 31) return errors.notInteger;
  if (args.length > 4) return errors.syntax;
  const only = args[3]?.toString('latin1', 0, 41);
  const all = replica === undefined ? (cluster.redisReplicas?.all ?? []) : [];
  const connected = all
    .filter(({ id }) => (only ?? id) === id)
    .filter(({ status }) => status === 'online');
  if (connected.length === 0) return 0;
  let count = 0;
  let awaited = connected.length;
  for (const redisReplica of connected) {
    redisReplica.whenCurrent((isEqual) => {
      awaited -= 1;
      if (isEqual) count += 1;
      nodeTimers.atTurnEnd(() => blocked.check());
    });
  }
  return { isDone: () => awaited === 0, reply: () => count, timeoutMs };
}

export const psyncCommand: CommandRow = {
  name: 'psync',
  arity: -3,
  arguments: [arg.string('replicationid'), arg.integer('offset')],
  flags: ['admin', 'noscript', 'no_async_loading', 'no_multi'],
  since: '2.8.0',
  summary: 'Send the data and all later writes to a Redis or Valkey replica.',
  complexity: 'O(N) for N bytes of data, in the background',
  isBarrier: true,
  run: psync,
};
