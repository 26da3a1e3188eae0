// HOLT: commands that Redis does not have, for operators and for servers among themselves. The
// `holt` program uses them, and so can any client with admin commands.
//
// A change is answered when it is complete, or cannot be made.

import { errorReply, mapReply, type Reply, wrongArity } from '../../../resp/internal.js';
import { isNonce } from '../../cluster/index.js';
import { auditOf } from '../audit.js';
import { noGroupReply } from '../client-errors.js';
import type { Session } from '../connection/session.js';
import { feedHelp } from '../feeds/feed-command.js';
import type { MemberRow } from '../member-administration.js';
import type { ServerContext } from '../server-context.js';
import { backupHelp, runBackup } from './backup.js';
import { container, helpRow, neverInTransaction, unknownSubcommand } from './containers.js';
import { blockOnCluster, clusterHelp } from './holt-cluster.js';
import { locksHelp, runLocks } from './holt-locks.js';
import { blockOnReport, reportsHelp } from './holt-reports.js';
import { blockOnSnapshot, snapshotHelp } from './holt-snapshot.js';
import { waitForRedisReplicas } from './psync.js';
import { type Blocking, lowerCase, type Subcommands } from './table.js';
import { untilOutcome } from './when-settled.js';

const underWayReply = errorReply('UNCERTAIN The change is still under way: see HOLT MEMBERS LIST');

function row(member: MemberRow): Reply {
  return mapReply([
    ['id', member.replicaId],
    ['server', member.serverNumber],
    ['address', member.address],
    ['role', member.role],
    ['match', member.matchIndex ?? null],
    ['lag', member.lag ?? null],
    ['linked', member.isLinked ? 1 : 0],
  ]);
}

/** By the first word: the corresponding command of `holt cluster`. */
const changesElsewhere: Readonly<Record<string, string>> = {
  add: 'add-replica GROUP SERVER',
  promote: 'add-replica GROUP SERVER',
  remove: 'remove-replica GROUP SERVER',
  replace: 'move-replica GROUP FROM TO',
};

/** The subcommands that change nothing. */
function members(context: ServerContext, _session: Session, args: readonly Buffer[]): Reply {
  const verb = args[2]!.toString('latin1', 0, 128);
  const name = lowerCase(args[2]!);
  const elsewhere = Object.hasOwn(changesElsewhere, name) ? changesElsewhere[name] : undefined;
  if (elsewhere !== undefined) {
    return errorReply(
      `ERR the cluster's metadata decides about members: use \`holt cluster ${elsewhere}\``,
    );
  }
  if (name !== 'list') return unknownSubcommand('holt', verb);
  if (args.length !== 3) return wrongArity('holt|members|list');
  return context.replica?.members.list().map(row) ?? noGroupReply;
}

function transferLeader(
  context: ServerContext,
  session: Session,
  args: readonly Buffer[],
): Blocking | Reply | undefined {
  const { replica } = context;
  if (lowerCase(args[2]!) !== 'transfer-leader') return undefined;
  if (args.length > 4) return wrongArity('holt|members|transfer-leader');
  if (replica === undefined) return noGroupReply;
  const audit = auditOf(context, session, args);
  let outcome: Reply | undefined;
  // It rejects only because of a bug, which then crashes the process like any other.
  replica.members.transferLeader(args[3]?.toString('latin1')).then((reply) => {
    outcome = reply;
    audit(reply);
  });
  // The leader may change as a part of it, and the other replicas name the next one.
  return untilOutcome(() => outcome, underWayReply);
}

function identity(context: ServerContext, _session: Session, args: readonly Buffer[]): Reply {
  const nonce = args[2]!.toString('latin1');
  if (!isNonce(nonce)) return errorReply('ERR expected a nonce of 64 hexadecimal digits');
  if (args.length > 4) return wrongArity('holt|identity');
  if (args.length === 4 && !isOfServer(context, args)) return errorReply('ERR wrong proof');
  return context.cluster.introduce(nonce);
}

/** A server that joins proves that it knows the bus secret, and needs no user. */
function isOfServer({ cluster }: ServerContext, args: readonly Buffer[]): boolean {
  if (args.length !== 4 || lowerCase(args[1]!) !== 'identity') return false;
  return cluster.isServer(args[2]!.toString('latin1'), args[3]!.toString('latin1'));
}

/** docs/cli.md is made from these lines too. */
export const holtHelp = [
  'IDENTITY <nonce> [<proof>]',
  '    Return cluster and metadata group, and a proof of the bus secret.',
  'MEMBERS LIST',
  '    Return the members of the group. The leader knows how much of the log each has.',
  'MEMBERS TRANSFER-LEADER [<member>]',
  '    Make another voter the leader.',
  'WAIT-FOLLOWERS <milliseconds> [<replication id>]',
  '    Return how many Redis replicas of this port have all writes acknowledged so far.',
  'FINISH-UPGRADE',
  '    Enable the corrected results and limits of this release now. It rules out a downgrade.',
  'WORK-BUDGET',
  '    Return for each group how many times the usual work a command or script may do.',
  'SET-WORK-BUDGET <factor>',
  '    Set that to a number from 1 to 8. Other clients wait while a long command runs.',
  'IMPORT-APPLY | IMPORT-OWN | IMPORT-PEEK | IMPORT-STATUS',
  '    Used by `holt import --follow`.',
  ...feedHelp,
  ...clusterHelp,
  ...reportsHelp,
  ...snapshotHelp,
  ...backupHelp,
  ...locksHelp,
];

/** The columns that most subcommands have in common. */
const usual = {
  flags: ['admin', 'blocking', 'no_multi', 'noscript', 'stale'],
  categories: ['@admin', '@slow', '@blocking', '@dangerous'],
  tips: ['nondeterministic_output'],
  since: '-',
} as const;

const subcommands: Subcommands = {
  help: helpRow('holt', '-', holtHelp),
  backup: {
    ...usual,
    arity: -3,
    summary: 'Take a snapshot of this replica, and return its files piece by piece.',
    complexity: 'O(N) for N bytes of data, in the background; O(1) for a piece',
    run: neverInTransaction,
    block: (context, _session, args) => runBackup(context, args.slice(1)),
  },
  cluster: {
    arity: -3,
    run: neverInTransaction,
    block: (...call) => blockOnReport(...call) ?? blockOnCluster(...call),
  },
  feed: {
    ...usual,
    arity: -3,
    summary: 'Create, show and drop change feeds.',
    complexity: 'O(N) for N groups and feeds',
    run: neverInTransaction,
  },
  identity: {
    arity: -3,
    flags: ['admin', 'noscript', 'stale'],
    tips: ['nondeterministic_output'],
    since: '-',
    summary: 'Return who this server is, with a proof that it knows the bus secret.',
    complexity: 'O(N) for N members',
    run: identity,
  },
  loans: {
    ...usual,
    arity: -3,
    summary: 'Show and free the slots that commands over several groups hold.',
    complexity: 'O(N) for N commands of a round',
    run: neverInTransaction,
    block: runLocks,
  },
  members: {
    ...usual,
    arity: -3,
    summary: 'Show who takes part in the group, and let another one lead.',
    complexity: 'O(N) for N members',
    run: members,
    block: transferLeader,
  },
  snapshot: {
    ...usual,
    arity: -2,
    summary: 'Take a snapshot of this replica, and return where it is.',
    complexity: 'O(N) for N bytes of data, in the background',
    run: neverInTransaction,
    block: (context, _session, args) => blockOnSnapshot(context, args),
  },
  'wait-followers': {
    ...usual,
    arity: -3,
    summary: 'Wait until the Redis replicas of this port have all acknowledged writes.',
    complexity: 'O(N) for N groups',
    run: neverInTransaction,
    block: waitForRedisReplicas,
  },
};

export const holtCommand = container({
  name: 'holt',
  since: '-',
  flags: usual.flags,
  categories: usual.categories,
  tips: usual.tips,
  summary: 'Show the cluster and change it, take snapshots and backups.',
  needsNoUser: isOfServer,
  subcommands,
});
