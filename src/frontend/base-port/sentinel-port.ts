// Connects the Sentinel of a server with the clients of its base port.

import { pushReply } from '../../../resp/internal.js';
import { clusterDownReply } from '../../link/index.js';
import type { BlockedClients } from '../blocked/blocked-clients.js';
import type { Session } from '../connection/session.js';
import { SharedReply } from '../connection/shared-reply.js';
import type { Frontend } from '../frontend.js';
import { switchMasterChannel } from '../sentinel-view.js';
import { Sentinel, type SentinelOptions } from './sentinel.js';

const switchMaster = Buffer.from(switchMasterChannel);

/**
 * With `failoverDetector`, ioredis closes permanently if +switch-master arrives while it asks for
 * the master, and its question waits for the same election as that message. So it gets the message
 * this much later. If it has reconnected by then, it has also closed the subscribed connection.
 */
const ioredisDelayMs = 1000;

function isFailoverDetector({ libraryName, subscriptions }: Session): boolean {
  return (
    libraryName.startsWith('ioredis') && subscriptions?.channel.has(switchMasterChannel) === true
  );
}

export function attachSentinel(
  options: Omit<SentinelOptions, 'onTick' | 'publish' | 'sendClientsAway' | 'tellOthers'>,
  { subscriptions, connected }: Frontend,
  blocked: BlockedClients,
): Sentinel {
  function publish(channel: string, text: string): void {
    const message = { channel: Buffer.from(channel), text: Buffer.from(text), isSharded: false };
    if (channel !== switchMasterChannel) return subscriptions.deliverOwn(message);
    subscriptions.deliverOwn({ ...message, isFor: (session) => !isFailoverDetector(session) });
    const detectors = [...connected].filter(({ session }) => isFailoverDetector(session));
    options.timers.after(ioredisDelayMs, () => {
      const reply = new SharedReply(pushReply(['message', message.channel, message.text]));
      for (const connection of detectors) {
        // It may have unsubscribed.
        if (!isFailoverDetector(connection.session)) continue;
        connection.push(reply);
        connection.flush();
      }
    });
  }

  const sentinel = new Sentinel({
    ...options,
    publish,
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
