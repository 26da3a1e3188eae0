// CLIENT TRACKING of one client: which of its reads are remembered, so that it can be told when the
// keys change. `../subscriptions/key-tracking.ts` remembers them.

import { pushReply, type Reply } from '../../../resp/internal.js';
import { type Command, commandKeys, NameSet } from '../../../sqlite-sm/internal.js';

export class ClientTracking {
  /** The id of the client that is told instead; 0: none. */
  redirect = 0;
  /** It is told of all keys with certain prefixes, whatever it reads. */
  isBroadcast = false;
  isOptIn = false;
  isOptOut = false;
  /** It is not told of its own changes. */
  isNoLoop = false;
  /** CLIENT CACHING was sent, and is about the next command. */
  isCachingGiven = false;
  /** The client that is to be told instead has gone. */
  isRedirectBroken = false;
  /** For broadcasts, as latin1. */
  readonly prefixes = new NameSet();

  /** Whether the client may keep what the next command reads. */
  get keepsNext(): boolean {
    if (this.isOptIn) return this.isCachingGiven;
    return !(this.isOptOut && this.isCachingGiven);
  }
}

/** Whether the client may keep the reply. */
export function mayBeKept({ isWrite, isScript }: Command): boolean {
  return !isWrite || isScript === true;
}

/** The keys that a command reads, as latin1. Those of a script are known only when it has run. */
export function readNamesOf(command: Command, args: readonly Buffer[]): string[] {
  if (command.isWrite || command.isScript === true) return [];
  return commandKeys(command, args).map((key) => key.toString('latin1'));
}

/** The RESP3 message for these keys; null for all keys. */
export function invalidationOf(names: readonly string[] | null): Reply {
  return pushReply(['invalidate', names?.map((name) => Buffer.from(name, 'latin1')) ?? null]);
}
