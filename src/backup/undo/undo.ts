// The two steps of an undo: comparing a past state with a running cluster, and writing the
// difference. The reasons are in docs/decisions/backups.md#undo.

import { join } from 'node:path';
import { readSnapshotCatalog, type SlotRange, SnapshotKeys } from '../../../sqlite-sm/internal.js';
import type { Endpoint } from '../../migration/import/endpoint.js';
import type { Progress } from '../../tooling/progress.js';
import { compareKeys, type KeyContext } from './compare-keys.js';
import {
  type Change,
  compareDefinitions,
  type Definition,
  definitionsOfItem,
  libraryDefinition,
  writeDefinitions,
} from './definitions.js';
import { KeyPlan } from './key-plan.js';
import { Report } from './report.js';
import type { Scope } from './scope.js';
import { writeKeys } from './write-keys.js';

export interface Past {
  /** A snapshot of each group. Each slot is in one of them. */
  readonly groups: readonly {
    readonly files: string;
    readonly at: { readonly slots: readonly SlotRange[] };
  }[];
  readonly reachedMs: number;
}

/**
 * The endpoints that are passed to it must not reconnect by themselves. A new connection has no
 * WATCH, so the next transaction would overwrite a key that a client has changed.
 */
export class Undo {
  readonly planned = new Report();
  readonly written = new Report();
  readonly #scope: Scope;
  readonly #pastMs: number;
  readonly #keys: Omit<KeyContext, 'holt' | 'report'>;
  readonly #definitions: readonly Definition[];
  #changes: readonly Change[] = [];

  constructor(past: Past, scope: Scope, scratch: string, progress: Progress) {
    // The indexes and libraries of a group without slots are out of date.
    const groups = past.groups.filter(({ at }) => at.slots.length > 0);
    const snapshots = groups.map(({ files, at }) => new SnapshotKeys(files, at.slots, Math.random));
    const libraries = snapshots.flatMap((snapshot) => snapshot.libraries());
    this.#definitions = [
      ...libraries.map(({ name, source }) => libraryDefinition(name, source)),
      ...groups.flatMap(({ files }) => readSnapshotCatalog(files)).flatMap(definitionsOfItem),
    ];
    this.#keys = { snapshots, plan: new KeyPlan(join(scratch, 'plan.db')), progress };
    this.#scope = scope;
    this.#pastMs = past.reachedMs;
  }

  get hasLeftOut(): boolean {
    return this.planned.count('failed') + this.written.count('failed') > 0;
  }

  /** Changes nothing. */
  async compare(holt: Endpoint): Promise<void> {
    this.#changes = await compareDefinitions(holt, this.#definitions, this.#scope, this.planned);
    await compareKeys({ ...this.#keys, holt, report: this.planned }, this.#scope, this.#pastMs);
  }

  /** Indexes come after the keys. Otherwise a search would find only the keys restored so far. */
  async write(holt: Endpoint): Promise<void> {
    await writeKeys({ ...this.#keys, holt, report: this.written }, this.planned);
    await writeDefinitions(holt, this.#changes, this.written);
  }

  close(): void {
    for (const each of [this.#keys.plan, ...this.#keys.snapshots]) each.close();
  }
}
