// Tracked reads that were executed, but whose replies still wait behind earlier commands of their
// connection. An invalidation must follow these replies, or the client would cache the old value.

import { NameMap, NameSet } from '../../../sqlite-sm/internal.js';
import type { PendingCommand } from '../../link/index.js';

interface UnsentRead {
  /** As latin1. */
  readonly names: NameSet;
  readonly changed: NameSet;
}

export class UnsentReads {
  readonly #byCommand = new Map<PendingCommand, UnsentRead>();
  readonly #byName = new NameMap<Set<UnsentRead>>();

  /** May be called again for a command that is read in parts. */
  add(command: PendingCommand, names: readonly string[]): void {
    const read = this.#byCommand.get(command) ?? { names: new NameSet(), changed: new NameSet() };
    this.#byCommand.set(command, read);
    for (const name of names) {
      read.names.add(name);
      this.#byName.set(name, (this.#byName.get(name) ?? new Set()).add(read));
    }
  }

  /** Returns false when no unsent reply has the key, so its invalidation need not wait. */
  markChanged(name: string): boolean {
    const reads = this.#byName.get(name);
    if (reads === undefined) return false;
    this.#byName.delete(name);
    for (const read of reads) read.changed.add(name);
    return true;
  }

  markAllChanged(): void {
    for (const name of this.#byName.keys()) this.markChanged(name);
  }

  /** The reply was sent. Returns the keys whose invalidations have waited for it. */
  remove(command: PendingCommand): string[] {
    const read = this.#byCommand.get(command);
    if (read === undefined) return [];
    this.#byCommand.delete(command);
    for (const name of read.names) {
      const reads = this.#byName.get(name);
      if (reads?.delete(read) === true && reads.size === 0) this.#byName.delete(name);
    }
    return [...read.changed];
  }
}
