// SYNC and REPLCONF. SYNC is for `redis-cli --rdb` and `holt export`: the client gets an RDB file,
// and no commands after it. Without `rdb-only` it is refused: a follower uses PSYNC (psync.ts).

import { nodeTimers } from '../../../raft/internal.js';
import { errorReply, errors, okReply, type Reply } from '../../../resp/internal.js';
import { rdbFormats, refusalOf } from '../../../sqlite-sm/internal.js';
import { exportsMax } from '../../migration/export/index.js';
import type { Session, SyncWishes } from '../connection/session.js';
import { transferRdb } from '../rdb-transfer.js';
import type { ServerContext } from '../server-context.js';
import { replication } from './refused.js';
import { type CommandRow, lowerCase } from './table.js';

const noReplica = errorReply(
  'ERR SYNC is not supported: a Redis replica has to use PSYNC at a base port. For a copy of the ' +
    'data use `holt export`, or `redis-cli --rdb` of version 6.2 or later',
);
const ofReplicas = errorReply(`ERR REPLCONF is not supported: ${replication}`);
export const noLength = errorReply(
  'ERR the length of the file is not known ahead: send REPLCONF capa eof',
);
const tooMany = errorReply(
  `ERR this server is sending ${exportsMax} exports already: try again later, or at another one`,
);

function replconf(_context: ServerContext, session: Session, args: readonly Buffer[]): Reply {
  if (args.length % 2 === 0) return errors.syntax;
  const wishes: SyncWishes = { ...session.syncWishes };
  for (let at = 1; at < args.length; at += 2) {
    const refusal = takeWish(wishes, args[at]!, args[at + 1]!);
    if (refusal !== undefined) return refusal;
  }
  session.syncWishes = wishes;
  return okReply;
}

/** No word that counts is longer, and errors show no more. */
const wordBytesMax = 128;

function takeWish(wishes: SyncWishes, option: Buffer, given: Buffer): Reply | undefined {
  const value = lowerCase(given.subarray(0, wordBytesMax));
  switch (lowerCase(option.subarray(0, wordBytesMax))) {
    case 'capa':
      if (value === 'eof') wishes.takesMark = true;
      if (value === 'holt-modules') wishes.hasModules = true;
      // Redis 8.0 introduced it.
      if (value === 'rdb-channel-repl') wishes.followerFormat = 'redis-7.4';
      return undefined;
    case 'version':
      // Only Valkey sends it.
      wishes.isValkey = true;
      if (Number.parseInt(value, 10) >= 9) wishes.followerFormat = 'valkey-9';
      return undefined;
    case 'ack':
      if (wishes.onAck === undefined) return ofReplicas;
      if (/^\d+$/.test(value)) wishes.onAck(Number(value));
      return undefined;
    case 'listening-port':
      if (/^\d{1,5}$/.test(value)) wishes.listeningPort = Number(value);
      return undefined;
    case 'fack':
    case 'ip-address':
      return undefined;
    case 'rdb-only':
      if (value !== '0' && value !== '1') return errors.notInteger;
      wishes.isOnlyFile = value === '1';
      return undefined;
    case 'rdb-filter-only':
      if (value !== 'functions') {
        return errorReply(`ERR Unsupported rdb-filter-only option: ${shown(given)}`);
      }
      wishes.isOnlyLibraries = true;
      return undefined;
    case 'holt-export':
      wishes.exportFormat = rdbFormats.find((format) => format === value);
      return wishes.exportFormat === undefined
        ? errorReply(`ERR expected one of ${rdbFormats.join(', ')}`)
        : undefined;
    default:
      return ofReplicas;
  }
}

function shown(word: Buffer): string {
  return word.toString('utf8', 0, wordBytesMax);
}

function sync({ cluster, replica, topology }: ServerContext, session: Session): Reply {
  const { isOnlyFile, takesMark, isOnlyLibraries = false, exportFormat } = session.syncWishes ?? {};
  const { exports } = cluster;
  if (isOnlyFile !== true || exports === undefined) return noReplica;
  if (takesMark !== true) return noLength;
  if (exports.isFull) return tooMany;
  const isOfHolt = exportFormat !== undefined;
  void transferRdb({
    exports,
    request: {
      group: replica === undefined || isOfHolt ? undefined : topology.group,
      format: exportFormat ?? rdbFormats[0],
      isOnlyLibraries,
      hasModules: session.syncWishes?.hasModules,
      user: session.userName,
      address: session.address,
    },
    stream: session.client!.toByteStream!(),
    wantsSummary: isOfHolt,
    whyToStop: () => whyToStop(session),
    timers: nodeTimers,
  });
  // It is never sent.
  return okReply;
}

/** Whoever loses a right loses it at once. */
export function whyToStop({ isClosing, permissions }: Session): string | undefined {
  if (isClosing) return 'the server is stopping, or the user was removed';
  const isRefused = permissions && refusalOf(permissions, { name: 'sync', keySpecs: [] }, [], 0);
  return isRefused ? 'the user may not use SYNC any more' : undefined;
}

export const syncCommands = [
  {
    name: 'replconf',
    arity: -1,
    flags: ['admin', 'noscript', 'loading', 'stale', 'allow_busy'],
    since: '3.0.0',
    summary: 'Say what SYNC or PSYNC is to send, or acknowledge it.',
    complexity: 'O(1)',
    run: replconf,
  },
  {
    name: 'sync',
    arity: 1,
    flags: ['admin', 'noscript', 'no_async_loading', 'no_multi'],
    since: '1.0.0',
    summary: 'Send the data as an RDB file, for `redis-cli --rdb`.',
    complexity: 'O(N) for N bytes of data, in the background',
    // The file follows all replies, and has the client's earlier writes.
    isBarrier: true,
    run: sync,
  },
] as const satisfies readonly CommandRow[];
