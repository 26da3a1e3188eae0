// The committed log of each group, with which the archive is compared.

import assert from 'node:assert/strict';
import type { CommittedEntry } from '../../../raft/index.js';
import type { Checkpoint } from '../../../src/backup/archive/manifest.js';
import { commandsIn, twoPhaseStepsOf } from '../entry-commands.js';

type Entry = Pick<CommittedEntry, 'index' | 'term' | 'stamp' | 'kind' | 'payload'>;

export interface LoggedEntry extends Entry {
  readonly group: number;
  /** When it was first applied, by the fastest clock. */
  readonly appliedMs: number;
}

export class CommittedLogs {
  readonly #logs = new Map<number, LoggedEntry[]>();
  /** By lock: the coordinator's decision, and the participant's commit. */
  readonly #commits = new Map<string, { decision: LoggedEntry; commit?: LoggedEntry }>();

  get groups(): readonly number[] {
    return [...this.#logs.keys()].sort();
  }

  /** From index 1. */
  of(group: number): readonly LoggedEntry[] {
    return this.#logs.get(group) ?? [];
  }

  onApplied(group: number, entry: Entry, appliedMs: number): void {
    const log = this.#logs.get(group) ?? [];
    this.#logs.set(group, log);
    if (entry.index <= log.length) return;
    assert.equal(entry.index, log.length + 1);
    const logged = { ...copyOf(entry), group, appliedMs };
    log.push(logged);
    for (const step of [...commandsIn(entry)].flatMap((each) => [...twoPhaseStepsOf(each)])) {
      if (step.kind === 'decide') {
        const lock = `${step.group} ${step.lock}`;
        if (!this.#commits.has(lock)) this.#commits.set(lock, { decision: logged });
      } else if (step.kind === 'release' && step.outcome !== '') {
        this.#commits.get(`${group} ${step.lock}`)!.commit ??= logged;
      }
    }
  }

  assertCommitted(group: number, entry: Entry): void {
    const committed = this.of(group)[entry.index - 1];
    const text = `The archived entry ${entry.index} of group ${group} is not the committed one`;
    assert.deepEqual(copyOf(entry), committed && copyOf(committed), text);
  }

  /** A checkpoint has no commit without its decision. It does not list removed groups. */
  assertConsistent({ ms, indexes }: Checkpoint): void {
    const has = ({ group, index, stamp }: LoggedEntry) => stamp <= ms && index <= indexes[group]!;
    for (const { decision, commit } of this.#commits.values()) {
      if (commit === undefined || !has(commit) || !(decision.group in indexes)) continue;
      assert(
        has(decision),
        `A checkpoint has half a transaction: entry ${commit.index} of group ${commit.group} ` +
          `without entry ${decision.index} of group ${decision.group}`,
      );
    }
  }
}

function copyOf({ index, term, stamp, kind, payload }: Entry): Entry {
  return { index, term, stamp, kind, payload: Buffer.from(payload) };
}
