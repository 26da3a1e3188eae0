// Connects the Sentinel of a server with the clients of its base port.

import { clusterDownReply } from '../../link/index.js';
import type { BlockedClients } from '../blocked/blocked-clients.js';
import type { Frontend } from '../frontend.js';
import { switchMasterChannel } from '../sentinel-view.js';
import { Sentinel, type SentinelOptions } from './sentinel.js';

const switchMaster = Buffer.from(switchMasterChannel);

export function attachSentinel(
  options: Omit<SentinelOptions, 'onTick' | 'publish' | 'sendClientsAway' | 'tellOthers'>,
  { subscriptions, connected }: Frontend,
  blocked: BlockedClients,
): Sentinel {
  const sentinel = new Sentinel({
    ...options,
    publish: (channel, text) =>
      subscriptions.deliverOwn({
        channel: Buffer.from(channel),
        text: Buffer.from(text),
        isSharded: false,
      }),
    tellOthers: (words) => subscriptions.askOthers(words, () => {}),
    onTick: () => blocked.check(),
    sendClientsAway() {
      // A connection ends when the commands that were taken from it are answered.
      for (const connection of [...connected]) {
        connection.session.isClosing = true;
        // Such as BLPOP, which might wait for ever.
        if (blocked.commandOf(connection)) blocked.refuse(connection, clusterDownReply);
        connection.flush();
      }
    },
  });
  // Jedis sends its password to whichever address is in such a message.
  subscriptions.isReserved = (channel) =>
    channel.length === switchMaster.length && channel.equals(switchMaster) && sentinel.isInUse;
  return sentinel;
}
