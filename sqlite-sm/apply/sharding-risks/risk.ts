// A request that works in one group, and fails if its keys are in several.

import type { Buffer } from 'node:buffer';

export type ShardingReason =
  | 'undeclared-key'
  | 'whole-database'
  | 'no-cluster-flag'
  | 'sort-pattern'
  | 'mixed-transaction'
  | 'large-values'
  | 'many-keys'
  | 'long-script'
  | 'replica-port';

export interface ShardingRisk {
  readonly reason: ShardingReason;
  readonly kind: 'script' | 'function' | 'transaction' | 'command';
  /** A script's SHA-1, or the name of a function or command. For a transaction, one command's. */
  readonly name: string;
  readonly database: number;
  /** Of one of its keys, such as `bull:`. It helps to find the application. */
  readonly keyPrefix?: string | undefined;
}

const prefixBytesMax = 19;

/** Only a short first word, because the rest of a key may be a token or an email address. */
export function prefixOf(key: Buffer | undefined): string | undefined {
  return key && /^\{?[a-z_-]{1,16}\}?:/i.exec(key.toString('latin1', 0, prefixBytesMax))?.[0];
}
