// Replies to commands that do not run.

import { type ErrorReply, errorReply, type Reply } from '../../resp/internal.js';

export const crossSlotReply = errorReply("CROSSSLOT Keys in request don't hash to the same slot");
export const clusterDownReply = errorReply('CLUSTERDOWN The cluster is down');
/** Nobody serves the group, and waiting does not help. */
export function heldReply(group: number): ErrorReply {
  return errorReply(
    `CLUSTERDOWN Group ${group} waits at a command that ends its servers: ` +
      '`holt cluster status` shows it, and docs/operations.md says what to do',
  );
}
/** Its first word is one that no client retries by itself. */
export const uncertainReply = errorReply(
  'UNCERTAIN The leadership was lost while the command was being stored: it may have taken ' +
    'effect, or may take effect later, or never. Read before you send it again',
);
/** From a proxy: the group has refused the command, but the reason was lost with the connection. */
export const refusedUnheardReply = errorReply(
  'TRYAGAIN The command was refused, and the reason got lost: it has not taken effect',
);
/**
 * From a proxy. It does not say that the command had no effect, because many clients would then
 * send the command again.
 */
export const leadersLostReply = errorReply(
  'UNCERTAIN Two leaders in turn ended or fell silent while they had the command. It may be what ' +
    'ended them, and is not sent to another one',
);
export const linksLostReply = errorReply(
  'UNCERTAIN Again and again the connection to the leader was lost while it had the command. ' +
    'It may be the reason, and is not sent any more',
);
/** Redis' reply for a slot without an owner. */
export const slotNotServedReply = errorReply('CLUSTERDOWN Hash slot not served');
export const diskLowReply = errorReply(
  'MISCONF The disk has less free space than min-free-disk, after the space for the next ' +
    'snapshot: commands that need more are refused, deletes and reads go on. Delete keys or make ' +
    'room on the disk',
);
/** `server`: undefined for the leader's own. */
export function diskFullReply(server: number | undefined): ErrorReply {
  const disk = server === undefined ? 'The disk' : `The disk of server ${server}`;
  return errorReply(
    `MISCONF ${disk} is full, and has no space left even for deletes. Reads go on. Make room on ` +
      'the disk or enlarge it',
  );
}
export function voterDiskLowReply(server: number | undefined): ErrorReply {
  return errorReply(
    `MISCONF The disk of server ${server ?? '?'}, which is needed for a majority, is too small ` +
      'for the data: commands that need more space are refused, deletes and reads go on. Delete ' +
      'keys or make room on that disk',
  );
}
/**
 * Redis' reply. All voters keep the data, so the `maxmemory` of another server may be the least.
 */
export function maxmemoryReply(serverNumber: number | undefined): ErrorReply {
  const where = serverNumber === undefined ? '' : ` at server ${serverNumber}`;
  return errorReply(`OOM command not allowed when used memory > 'maxmemory'${where}.`);
}
export const memoryFullReply = errorReply(
  'OOM command not allowed: names, and values that cannot be left to the disk, ' +
    'fill the memory for them (value-memory). Deletes and reads go on',
);
/** The leader has free memory, and a voter has none. */
export function voterMemoryFullReply(serverNumber: number): ErrorReply {
  return errorReply(
    'OOM command not allowed: names and short values fill the memory for them at ' +
      `server ${serverNumber} (value-memory), which has to hold them, too. Deletes and reads go on`,
  );
}
export const handingOverReply = errorReply(
  'TRYAGAIN Some slots are being handed over to another group: nothing was deleted',
);
export const slotsMovingReply = errorReply(
  'TRYAGAIN Slots are moving, and the command would have missed their keys: nothing was done',
);
/** The two-phase commit that locks them cannot finish, because a group has no leader. */
export const slotsLockedReply = errorReply(
  'CLUSTERDOWN Slots are held for a command over several groups, and one of these has no leader',
);
export function movedReply({
  slot,
  to,
}: {
  readonly slot: number;
  readonly to: { readonly host: string; readonly clientPort: number };
}): Reply {
  return errorReply(`MOVED ${slot} ${to.host}:${to.clientPort}`);
}

/** Not all servers of the group know the command yet, or databases above 15. */
export const unknownElsewhereReply = errorReply(
  'ERR unknown command or database: not all servers of the group know it',
);

/** The same, for a script whose user may not do everything. */
export const limitedUserReply = errorReply(
  'ERR this user may not do everything, and can run scripts only when all servers of the group ' +
    'know users',
);

/** For one request of a batch. `unknownElsewhereReply` would turn two-phase commit off. */
export const needsUpgradeReply = errorReply(
  'ERR unknown command or option until all servers are upgraded and connected. Nothing was done',
);
