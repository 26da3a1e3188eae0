// Key changes, as a group reports them to frontends.

import { type ExecutedCommand, type KeyEvent, keyEventsOf } from '../../sqlite-sm/internal.js';

/** A request to the coordinator: the server whose proxy sent it, and its number there. */
export interface Author {
  readonly server: Buffer;
  readonly number: number;
}

/** The changes of keys by an applied command or transaction. */
export interface KeyEvents {
  /** The keys that it changed, as latin1. */
  readonly names: readonly string[] | 'all';
  readonly events: readonly KeyEvent[];
  /** For changes of a two-phase commit, when their client tracks keys. */
  readonly author?: Author;
  /** At a proxy, with `all`: the group that was flushed. */
  readonly group?: number;
}

export function eventsOf(executed: ExecutedCommand): KeyEvents {
  const { changes } = executed;
  const names = changes === 'all' ? changes : changes.map(({ name }) => name.toString('latin1'));
  return { names, events: keyEventsOf(executed) };
}

/** A command has looked for a value that is not there. */
export function eventsOfMiss(database: number, name: Buffer): KeyEvents {
  const event = { eventClass: 'm', event: 'keymiss', database, name: Buffer.from(name) } as const;
  return { names: [], events: [event] };
}
