// What distinguishes the two kinds of port for data commands.
//
//                 base port                        replica port
//   keys          any                              one slot, otherwise CROSSSLOT
//   target        the leader of the owning group   the local replica, otherwise MOVED
//   leader lost   asks the next leader             MOVED or UNCERTAIN
//   admission     when the leader gets the frame   at once

import type { ErrorReply, Reply } from '../../resp/internal.js';
import {
  type Command,
  concernsDatabase,
  featureVersions,
  keyInOtherDatabase,
  permissionsBytesMax,
  singleShardSlot,
  slotOf,
  versionOfCommand,
} from '../../sqlite-sm/internal.js';
import type { Route, Router } from '../cluster/index.js';
import {
  type CommandLog,
  isFlush,
  type LocalReplica,
  limitedUserReply,
  type PendingCommand,
  type PendingRead,
  type ReplyTarget,
  unknownElsewhereReply,
} from '../link/index.js';
import { tooManyRulesReply, unknownCommand } from './client-errors.js';
import type { Session } from './connection/session.js';

/** A command that several groups carry out, each a part of it. */
export interface SpreadCommand {
  readonly parts: readonly { readonly slot: number; readonly args: Buffer[] }[];
  /** Returns what receives the replies of the parts. It answers `whole` when it has all. */
  readonly gather: (whole: PendingCommand) => Gathering;
}

export interface Gathering extends ReplyTarget {
  /** In the order of the parts. */
  add(part: PendingCommand): void;
}

/** An error when the command cannot be split, or is wrong as a whole. */
export type SpreadOf = (command: Command, args: readonly Buffer[]) => SpreadCommand | ErrorReply;

/** The routing of commands that concern several groups. */
export interface CrossGroupRouting {
  readonly spreadOf: SpreadOf;
  /** A flush of several groups is a two-phase commit. Undefined: it is routed by the map. */
  routeOfFlush(): Route | undefined;
  /** Runs SCAN, KEYS, RANDOMKEY or DBSIZE. */
  readKeyspace(pending: PendingRead, command: Command): void;
  /**
   * Whether a command for the slot could overtake the unanswered writes of its client, because they
   * use different links. EXEC counts as a write.
   */
  wouldOvertake(session: Session, slot: number, isWrite: boolean): boolean;
  /** Whether one leader in this process serves all keys of the database. */
  isLocal(database: number): boolean;
  /** Whether a read stays behind the unanswered reads of its client. */
  admitsRead(session: Session, slot: number, keys: readonly Buffer[]): boolean;
}

export interface RoutingPolicy {
  readonly router: Router;
  readonly log: CommandLog;
  /** At a replica port. */
  readonly replica?: LocalReplica;
  /** At a base port. */
  readonly groups?: CrossGroupRouting;
}

export function routeOfCommand(
  { router, groups }: RoutingPolicy,
  session: Session,
  command: Command,
  keys: readonly Buffer[],
  args: readonly Buffer[],
): Route {
  const isRead = !command.isWrite;
  // At a base port, the target of MOVE or COPY may be in the group of another database.
  const other = groups === undefined ? undefined : keyInOtherDatabase(command, args);
  if (other !== undefined) {
    let slot: number | undefined = slotOf(other.db, other.name);
    for (const key of keys) {
      if (slot !== undefined) slot = router.join(slot, slotOf(session.selectedDatabase, key));
    }
    if (slot !== undefined) return router.routeOfSlot(slot, isRead, session);
  }
  const singleShard = singleShardSlot(session.selectedDatabase);
  if (singleShard !== undefined && (keys.length > 0 || concernsDatabase(command))) {
    return router.routeOfSlot(singleShard, isRead, session);
  }
  const isCounted = keys.length === 0 && command.hasCountedKeys;
  // With a wrong number of keys, any group refuses it.
  if (isCounted && !command.flags.includes('no_mandatory_keys')) {
    return router.routeOfSlot(0, isRead, session);
  }
  const route = router.route(keys, isRead, session);
  if (route.kind === 'spread' && command.name === 'swapdb') {
    // It has to be atomic, so it takes the way of a command with keys in several groups.
    const [first = 0, second = 0] = router.slotsOfGroups ?? [];
    return router.routeOfSlot(router.join(first, second) ?? first, isRead, session);
  }
  if (keys.length === 0 && isFlush(command) && (route.kind === 'here' || route.kind === 'spread')) {
    return groups?.routeOfFlush() ?? route;
  }
  // A script without keys runs once, wherever that is.
  return isCounted && route.kind === 'spread' ? router.routeOfSlot(0, isRead, session) : route;
}

/** The members of the group may not all know the command, or the database. */
export function versionRefusal(
  log: CommandLog,
  session: Session,
  command: Command,
  slot: number,
  args: readonly Buffer[],
): Reply | undefined {
  const { applyVersion = 1 } = command;
  if (applyVersion > 1 && !log.hasVersion(applyVersion, slot)) return unknownCommand(args);
  if (command.runsScripts === true) {
    const refusal = refusalOfScripts(session.scriptPermissions, log, slot);
    if (refusal !== undefined) return refusal;
  }
  const isKnown = isKnownToGroup(log, command, session.selectedDatabase, slot, args);
  return isKnown ? undefined : unknownElsewhereReply;
}

/** Whether all members know the command and the database, and any options in `args`. */
export function isKnownToGroup(
  log: CommandLog,
  command: Command,
  database: number,
  slot: number,
  args?: readonly Buffer[],
): boolean {
  const version = versionOfCommand(command, database, args);
  return version === 1 || log.hasVersion(version, slot);
}

/** The answer where the group cannot run scripts of such a user. */
export function refusalOfScripts(
  permissions: Buffer | undefined,
  log: CommandLog,
  slot: number,
): ErrorReply | undefined {
  if (permissions === undefined) return undefined;
  if (permissions.length > permissionsBytesMax) return tooManyRulesReply;
  return log.hasVersion(featureVersions.scriptUsers, slot) ? undefined : limitedUserReply;
}

/** A write may be answered before it is applied, but INFO and its like have to show it. */
export function lacksOwnWrites({ replica }: RoutingPolicy, session: Session): boolean {
  return replica !== undefined && replica.appliedIndex < session.lastWriteIndex;
}
