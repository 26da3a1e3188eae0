// A replay whose states are only compared, and not kept.

import fs from 'node:fs';
import { join } from 'node:path';
import type {
  MachineEntry,
  QuickSample,
  RecordPlace,
  SqliteStateMachine,
} from '../../../sqlite-sm/internal.js';
import { ReplayMemory } from './past/memory.js';
import { applyAll, openState } from './past/state.js';
import { unheard } from './steps.js';

export class ReplayAudit {
  readonly #memory = new ReplayMemory();
  readonly #directory: string;
  readonly #machine: SqliteStateMachine;

  /** `snapshot`: its directory; undefined for the empty state. */
  constructor(scratch: string, snapshot: string | undefined, leftOut: readonly RecordPlace[]) {
    this.#directory = fs.mkdtempSync(join(scratch, 'audit-'));
    this.#machine = openState(this.#directory, snapshot, unheard, this.#memory);
    this.#machine.leaveOut(leftOut);
  }

  get appliedIndex(): number {
    return this.#machine.appliedIndex;
  }

  apply(entries: Iterable<MachineEntry>): Promise<void> {
    return applyAll(this.#machine, entries, this.#memory);
  }

  /** Long values are compared only if both sides have them in memory. */
  matches({ hash, values }: QuickSample): boolean {
    const own = this.#machine.audit.quickSample()!;
    return own.hash === hash && (own.values ?? values) === (values ?? own.values);
  }

  digest(): string {
    return this.#machine.audit.digest();
  }

  close(): void {
    this.#machine.close();
    fs.rmSync(this.#directory, { recursive: true });
  }
}
