// The two ends of a channel on one thread, with wake-ups that take a random time.

import type { Timers } from '../../raft/index.js';
import { Channel, channelMemory } from '../../src/threads/channel.js';
import { ChannelConnection } from '../../src/threads/channel-connection.js';

export function simChannel(
  timers: Timers,
  random: () => number,
  ringBytes: number,
): [Channel, Channel] {
  const memory = channelMemory(ringBytes);
  // Now and then the other thread is busy.
  const delayMs = (): number => random() * (random() < 0.02 ? 20 : 0.1);
  const end = (side: 0 | 1): Channel =>
    new Channel({
      memory,
      side,
      wakePeer: () => timers.after(delayMs(), () => ends[1 - side]!.poll()),
      defer: (flush) => timers.atTurnEnd(flush),
      timers,
    });
  const ends: [Channel, Channel] = [end(0), end(1)];
  return ends;
}

export function connectOver([one, other]: readonly [Channel, Channel]) {
  const opened = new ChannelConnection(one);
  return [opened, new ChannelConnection(other, opened.stream)] as const;
}
