// Adapts a `MessagePort` of Node.js to the interface that sqlite-sm uses.

import { isMainThread, type MessagePort } from 'node:worker_threads';
import type { DiskPort } from '../../sqlite-sm/internal.js';

/**
 * A thread's first transfer makes V8 discard all of its optimized code that uses typed arrays, and
 * check each access from then on. So the main thread copies buffers of up to this size.
 */
const copiedBytesMax = isMainThread ? 1024 * 1024 : 0;
const isTransferred = ({ byteLength }: ArrayBuffer): boolean => byteLength > copiedBytesMax;

/** `watchEnd` calls back when the other thread has exited. */
export function diskPort<Sent, Received>(
  port: MessagePort,
  watchEnd: (onEnd: (reason: Error) => void) => void,
): DiskPort<Sent, Received> {
  return {
    post: (message, transfer) => port.postMessage(message, transfer?.filter(isTransferred) ?? []),
    listen(onMessage, onEnd) {
      port.on('message', onMessage);
      watchEnd(onEnd);
    },
    close: () => port.close(),
  };
}
