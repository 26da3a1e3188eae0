// Groups that can be removed without a gap in the archive.
//
// A removed group takes along the entries that are not archived yet. That costs nothing if it has
// no slots and no part in a transaction, and a recent checkpoint has its whole log: any later time
// is then restored without it.

import type { EntryId } from '../../group/index.js';
import type { SurveyedGroup } from './checkpoints.js';
import type { Checkpoint } from './manifest.js';

/** After an older checkpoint, the group may have had slots again without being seen. */
const checkpointAgeMsMax = 30_000;

export class IdleGroups {
  /** By group, of those that were idle at their last survey. */
  readonly #seen = new Map<number, { readonly last: EntryId; readonly isQuiet: boolean }>();

  /**
   * A group counts from its second survey without a new entry on. At the first one it may be about
   * to decide a transaction that it began while it had slots.
   */
  onSurvey(surveyed: readonly SurveyedGroup[]): void {
    for (const { group, second } of surveyed) {
      const isQuiet = this.#seen.get(group)?.last.index === second.last.index;
      if (second.isIdle) this.#seen.set(group, { last: second.last, isQuiet });
      else this.#seen.delete(group);
    }
  }

  /** Those that a restore does not need after `checkpoint`. */
  after(checkpoint: Checkpoint | undefined, nowMs: number): number[] {
    if (checkpoint === undefined || nowMs - checkpoint.ms > checkpointAgeMsMax) return [];
    const { ms, indexes } = checkpoint;
    return [...this.#seen]
      .filter(([group, { last, isQuiet }]) => isQuiet && last.index === indexes[group])
      .filter(([, { last }]) => last.stamp <= ms)
      .map(([group]) => group);
  }
}
