// Hands over the messages of a port one at a time, with a turn of the event loop after each.
//
// Node.js delivers up to a thousand messages in a row if new ones keep arriving, as the slices of a
// write-back do. The copy of a snapshot, the cache warmer and the other groups of the database
// thread would then advance by one step for each 256 MiB that is written back.

import type { DiskPort } from '../../sqlite-sm/internal.js';

export function onePerTurn<Sent, Received>(
  port: DiskPort<Sent, Received>,
): DiskPort<Sent, Received> {
  const waiting: (() => void)[] = [];
  const runFirst = (): void => {
    const first = waiting.shift();
    if (waiting.length > 0) setImmediate(runFirst);
    first?.();
  };
  const add = (delivery: () => void): void => {
    if (waiting.push(delivery) === 1) setImmediate(runFirst);
  };
  return {
    ...port,
    listen(onMessage, onEnd) {
      port.listen(
        (message) => add(() => onMessage(message)),
        (reason) => add(() => onEnd(reason)),
      );
    },
  };
}
