// What a change of users means for the clients that are connected to a port.
//
// Whoever loses a right loses it at once. Its next command is checked anyway, so this is about what
// goes on without new commands: subscriptions, MONITOR, and commands that wait.

import { findCommand, mayUseChannel, refusalOf } from '../../../sqlite-sm/internal.js';
import type { AccessLog, Statistics } from '../../statistics/index.js';
import type { Users } from '../../users/index.js';
import { refusalReply } from '../access.js';
import type { BlockedClients } from '../blocked/blocked-clients.js';
import { userIsGoneReply } from '../client-errors.js';
import { clientLine } from '../client-line.js';
import type { Connection } from '../connection/connection.js';
import type { Session } from '../connection/session.js';
import type { KeyTracking } from '../subscriptions/key-tracking.js';
import type { Subscriptions } from '../subscriptions/subscriptions.js';

export interface PortOfClients {
  readonly users: Users;
  readonly blocked: BlockedClients;
  readonly subscriptions: Subscriptions;
  readonly tracking: KeyTracking;
  readonly statistics: Statistics;
  readonly accessLog: AccessLog;
  /** Wall clock, as CLIENT LIST shows it. */
  readonly nowMs: () => number;
}

export function takeUser(connection: Connection, port: PortOfClients): void {
  const { session } = connection;
  const user = port.users.find(session.userName);
  // The removed one and another of this name may have come with the same map.
  const isAnother = session.user !== undefined && user?.succeeds(session.user) === false;
  if (user === undefined || isAnother) return endGently(connection, port);
  // There is no password any more.
  if (!session.isAuthenticated && user.needsNoPassword) {
    session.isAuthenticated = true;
    connection.parser.authenticated = true;
  }
  if (user === session.user) return;
  session.user = user;
  if (session.permissions === undefined) return;
  if (!mayListenOn(session)) return connection.destroy();
  if (session.tracking !== undefined) port.tracking.makeForget(session);
  endForbiddenWait(connection, port);
}

/** The user was removed, perhaps by this client: it still gets the replies to its commands. */
function endGently(connection: Connection, port: PortOfClients): void {
  const { session } = connection;
  port.subscriptions.forget(session);
  port.tracking.end(session);
  session.isMonitor = false;
  session.isClosing = true;
  port.blocked.refuse(connection, userIsGoneReply);
  connection.flush();
}

/** As in Redis, the connection ends if one of its subscriptions is not allowed any more. */
function mayListenOn({ permissions, subscriptions, isMonitor }: Session): boolean {
  if (permissions === undefined) return true;
  const isAllowed = (name: string, isPattern: boolean): boolean =>
    mayUseChannel(permissions, Buffer.from(name, 'latin1'), isPattern);
  const { channel, pattern, shard } = subscriptions ?? {};
  return (
    [...(channel ?? []), ...(shard ?? [])].every((name) => isAllowed(name, false)) &&
    [...(pattern ?? [])].every((name) => isAllowed(name, true)) &&
    !(isMonitor && refusalOf(permissions, monitor, [], 0) !== undefined)
  );
}

const monitor = { name: 'monitor', keySpecs: [] } as const;

function endForbiddenWait(connection: Connection, port: PortOfClients): void {
  const { blocked, statistics, accessLog } = port;
  const { permissions, userName } = connection.session;
  const waiting = blocked.commandOf(connection);
  const command = waiting && findCommand(waiting.args[0]!);
  if (permissions === undefined || waiting === undefined || command === undefined) return;
  const refusal = refusalOf(permissions, command, waiting.args, waiting.db);
  // Only SORT has such options, and it does not wait.
  if (refusal === undefined || refusal.lacks === 'option') return;
  const { lacks: reason, name: object } = refusal;
  const reply = refusalReply(refusal, userName);
  blocked.refuse(connection, reply, () => {
    statistics.of(command.name).rejectedCalls += 1;
    statistics.countError(reply.text);
    const line = clientLine(connection, port.nowMs());
    accessLog.add({ reason, context: 'toplevel', object, userName, clientLine: line });
  });
}
