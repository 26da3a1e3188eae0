import type { Scheduler } from '../../sqlite-sm/internal.js';
import type { ServerOptions } from '../options/index.js';
import type { GroupAccess } from './group-access.js';
import type { QueryMemory } from './query-memory.js';

/** A client, as of the moment at which its command was taken. */
export interface SearchClient {
  readonly isClosed: boolean;
  readonly isReadonly: boolean;
  readonly protocol: 2 | 3;
  readonly userName: string;
  /** Whether its user may read, or write, all keys that begin with these prefixes. */
  mayUse(call: ClientCall, prefixes: () => readonly string[], isWrite: boolean): boolean;
  /** As `usablePrefixes`, for reading. Undefined: the user has no restrictions. */
  readablePrefixes(call: ClientCall): readonly (readonly string[])[] | undefined;
}

export interface ClientCall {
  readonly db: number;
  readonly args: readonly Buffer[];
}

/** What the commands of one port share. */
export interface SearchContext {
  readonly access: GroupAccess;
  readonly scheduler: Scheduler;
  readonly memory: QueryMemory;
  readonly settings: Readonly<Pick<ServerOptions, 'searchTimeout' | 'searchDefaultDialect'>>;
  /** How long a command waits for a leader. */
  readonly holdMs: () => number;
  readonly monotonicMs: () => number;
  readonly random: () => number;
}

/** Names an index, a request or a page. */
export function randomToken({ random }: SearchContext): string {
  // Larger numbers take microseconds to convert.
  const third = (): string => ((random() * 2 ** 30) | 0).toString(36).padStart(6, '0');
  return third() + third() + third();
}
