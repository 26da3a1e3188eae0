// What the shell has to know about a command before it sends it.

import { defaultRequestLimits } from '../../../resp/internal.js';

export type Command = readonly (string | Buffer)[];

export function isTooLarge(command: Command): boolean {
  const bytes = command.reduce((sum, word) => sum + Buffer.byteLength(word), 0);
  return bytes > defaultRequestLimits.commandBytesMax;
}

/** In lower case, and cut short: an argument may have megabytes. */
export function keywordAt(command: Command, at: number): string {
  return (command[at] ?? '').slice(0, 32).toString().toLowerCase();
}

function isOneOf(command: Command, names: readonly string[]): boolean {
  return names.some((name) => name.split(' ').every((word, at) => keywordAt(command, at) === word));
}

/** Its replies continue until the connection is closed. */
export function isSubscription(command: Command): boolean {
  return isOneOf(command, ['subscribe', 'psubscribe', 'ssubscribe', 'monitor']);
}

/** It has a reply for each channel. */
export function isUnsubscribe(command: Command): boolean {
  return isOneOf(command, ['unsubscribe', 'punsubscribe', 'sunsubscribe']);
}

export function mayLogIn(command: Command): boolean {
  return isOneOf(command, ['auth', 'hello']);
}

/** Such a command prevents matching replies to commands. */
export function breaksReplyOrder(command: Command): boolean {
  return isOneOf(command, [
    'sync',
    'psync',
    'replconf ack',
    'client reply off',
    'client reply skip',
  ]);
}

/** redis-cli prints its reply as plain text in every format. */
export function isReport(command: Command): boolean {
  return isOneOf(command, [
    'info',
    'lolwut',
    'client info',
    'client list',
    'cluster info',
    'cluster nodes',
    'latency doctor',
    'latency graph',
    'memory doctor',
    'memory malloc-stats',
  ]);
}
