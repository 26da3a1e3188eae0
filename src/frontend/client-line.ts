// A client in one line, as CLIENT LIST and ACL LOG show it.

import { textOf } from './access.js';
import type { Session } from './connection/session.js';
import type { ClientView } from './server-context.js';

function flagsOf({ session, isBlocked }: ClientView): string {
  const flags =
    (session.isMonitor ? 'O' : '') +
    (session.isReplica ? 'S' : '') +
    (session.subscriptions === undefined ? '' : 'P') +
    (session.transaction === undefined ? '' : 'x') +
    (isBlocked ? 'b' : '') +
    (session.tracking === undefined ? '' : 't') +
    (session.tracking?.isRedirectBroken === true ? 'R' : '') +
    (session.tracking?.isBroadcast === true ? 'B' : '') +
    (session.isReadonly ? 'r' : '') +
    (session.isNoEvict ? 'e' : '') +
    (session.isNoTouch ? 'T' : '');
  return flags || 'N';
}

/** A name may be as long as a request, and CLIENT LIST has the lines of all clients in one text. */
const shownLengthMax = 4096;

function shown(name: string): string {
  return name.length > shownLengthMax ? `${name.slice(0, shownLengthMax)}...` : name;
}

/** `command`: the one that is running. */
export function clientLine(
  client: ClientView,
  nowMs: number,
  command = client.session.lastCommand,
): string {
  const { session } = client;
  const { transaction, subscriptions } = session;
  const age = Math.floor((nowMs - session.connectedAtMs) / 1000);
  const idle = Math.floor((nowMs - session.lastCommandAtMs) / 1000);
  return (
    `id=${session.id} addr=${session.address} laddr=${session.localAddress} fd=${session.id} ` +
    `name=${shown(session.name)} age=${age} idle=${idle} flags=${flagsOf(client)} ` +
    `db=${session.database} sub=${subscriptions?.channel.size ?? 0} ` +
    `psub=${subscriptions?.pattern.size ?? 0} ssub=${subscriptions?.shard.size ?? 0} ` +
    `multi=${transaction?.count ?? -1} watch=${session.watched.count} ` +
    `qbuf=${client.inputBytes} qbuf-free=0 argv-mem=0 ` +
    `multi-mem=${transaction?.byteLength ?? 0} rbs=0 rbp=0 obl=0 oll=${client.pendingCount} ` +
    `omem=${client.outputBytes} tot-mem=${client.inputBytes + client.outputBytes} events=r ` +
    `cmd=${command || 'NULL'} user=${textOf(session.userName)} ` +
    `redir=${redirectOf(session)} ` +
    `resp=${session.protocol} ` +
    `lib-name=${shown(session.libraryName)} lib-ver=${shown(session.libraryVersion)} ` +
    `io-thread=0 tot-net-in=${session.bytesIn} tot-net-out=${session.bytesOut} ` +
    `tot-cmds=${session.commandCount}`
  );
}

/** The client that is told of changed keys instead of this one; 0: none, -1: nobody is. */
export function redirectOf({ tracking: mode }: Session): number {
  return mode?.redirect ?? -1;
}
