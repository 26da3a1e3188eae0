// What unauthenticated clients may do at a base port with `sentinel-auth no`: the handshake of a
// client library, SENTINEL, and subscriptions to Sentinel's event channels.

import { switchMasterChannel } from '../sentinel-view.js';
import type { ServerContext } from '../server-context.js';
import { lowerCase, type Subcommands } from './table.js';

export function isOpenToAll({ sentinel, settings }: ServerContext): boolean {
  return (
    sentinel !== undefined && settings.values.sentinelAuth === 'no' && sentinel.names.length > 0
  );
}

/** Holt publishes only a few of them, but libraries subscribe to several in one command. */
const eventChannels: ReadonlySet<string> = new Set([
  switchMasterChannel,
  // The patterns of node-redis.
  '[-+]sdown',
  '[-+]odown',
  'switch-master',
  ...`+sdown -sdown +odown -odown +sentinel -dup-sentinel +reboot +role-change -role-change
    +reset-master +new-epoch +try-failover +elected-leader +failover-detected +failover-end
    +failover-end-for-timeout +tilt -tilt +slave +convert-to-slave +selected-slave +promoted-slave
    +slave-reconf-sent +slave-reconf-inprog +slave-reconf-done +replica +replica-reconf-sent
    +replica-reconf-inprog +replica-reconf-done +switch-primary`.split(/\s+/),
]);

/** For (P)SUBSCRIBE and (P)UNSUBSCRIBE. Other patterns could match applications' channels. */
export function isOpenSubscription(context: ServerContext, args: readonly Buffer[]): boolean {
  return (
    isOpenToAll(context) &&
    args.every((channel, at) => at === 0 || eventChannels.has(channel.toString('latin1', 0, 64)))
  );
}

/**
 * For CLIENT. An unknown subcommand is open too, and gets its usual error: libraries probe for
 * features that way, and give up on NOAUTH.
 */
export function isOpenClientCommand(
  context: ServerContext,
  args: readonly Buffer[],
  subcommands: Subcommands,
): boolean {
  if (!isOpenToAll(context)) return false;
  const name = lowerCase(args[1]!);
  return name === 'setinfo' || name === 'setname' || !Object.hasOwn(subcommands, name);
}
