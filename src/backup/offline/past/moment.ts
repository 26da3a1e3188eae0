// Replays the histories of all groups to one moment.
//
// Each group has its own clock. So at a given time a moving slot may be in two groups or in none,
// and at the very end of the logs one group may lack a step of a transaction. Complete histories
// have a consistent moment shortly before.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { DirectoryError } from '../../../disk/index.js';
import type { GroupHistory } from '../history.js';
import type { OpenSource } from '../source.js';
import type { StepListener } from '../steps.js';
import type { Bound } from './bound.js';
import { missingKeysWarning, withCauses } from './event.js';
import {
  areStepsWhole,
  checkTime,
  checkWhole,
  isEachSlotInOneGroup,
  leftOut,
  type PastGroup,
  settleGroups,
  warningsOf,
  writeGroup,
} from './groups.js';

export interface PastMoment {
  /** Each slot is in exactly one. `omitted` describes the later entries, as `leftOut` does. */
  readonly groups: readonly (PastGroup & { readonly omitted: string })[];
  /** The time of the state, in milliseconds since the epoch. */
  readonly reachedMs: number;
  /** Sentences without a full stop. */
  readonly warnings: readonly string[];
  /** The state before an event has fewer keys than the event counted. A warning says so. */
  readonly lacksKeys?: boolean;
}

export interface ReplayOptions {
  /**
   * The histories are of all groups, and reach the present. Otherwise they may be of different
   * times, and are combined as well as possible.
   */
  readonly isComplete: boolean;
  /** It is expected that the histories end before the bound. */
  readonly salvages?: boolean;
  /** Returns a directory that the caller removes. */
  readonly scratch: () => string;
  readonly progress: StepListener;
}

/** Each try replays everything, so there are few. */
const stepsBackMs = [100, 1000, 10_000, 60_000];

/** Throws `DirectoryError` or `RaftError`. */
export async function replayHistories(
  histories: readonly GroupHistory[],
  bound: Bound,
  options: ReplayOptions,
): Promise<PastMoment> {
  if (bound.kind === 'index' && histories.length > 1) {
    throw new DirectoryError(
      `Cannot go to index ${bound.index}: each of the ${histories.length} groups has its ` +
        'own log indexes. Give a time',
    );
  }
  const exact = await replay(histories, bound, options);
  if (exact !== undefined) return withCountCheck(exact, bound);
  const { ms } = bound as Extract<Bound, { kind: 'time' }>;
  const asked = new Date(ms).toISOString();
  const failure =
    `Cannot go to ${asked}: not every hash slot was in exactly one of the present groups. Slots ` +
    'were moving, or a group has been removed since. Give a later --until';
  for (const stepMs of stepsBackMs) {
    const earlier = await replay(histories, { kind: 'time', ms: ms - stepMs }, options).catch(
      (error) => {
        if (!(error instanceof DirectoryError)) throw error;
        throw new DirectoryError(`${failure}. An earlier time failed too: ${error.message}`);
      },
    );
    if (earlier === undefined) continue;
    const warning =
      `stepped back to ${new Date(earlier.reachedMs).toISOString()}, because a slot move or a ` +
      `transaction over several groups was under way at ${asked}`;
    return withCountCheck({ ...earlier, warnings: [warning, ...earlier.warnings] }, bound);
  }
  throw new DirectoryError(failure);
}

function withCountCheck(moment: PastMoment, bound: Bound): PastMoment {
  const warning = missingKeysWarning(bound, moment.groups);
  if (warning === undefined) return moment;
  return { ...moment, warnings: [...moment.warnings, warning], lacksKeys: true };
}

/** Undefined if `bound` is a time, and an earlier one has to be tried. */
async function replay(
  histories: readonly GroupHistory[],
  bound: Bound,
  { isComplete, salvages, scratch, progress }: ReplayOptions,
): Promise<PastMoment | undefined> {
  const sources: OpenSource[] = [];
  try {
    for (const history of histories) {
      const source = await history.open(bound);
      if (source !== undefined) sources.push(source);
    }
    if (sources.length === 0) {
      throw new DirectoryError('Cannot go back that far: that is before the first entry');
    }
    if (!isComplete && !salvages) checkTime(sources, bound);
    const directory = fs.mkdtempSync(join(scratch(), 'past-'));
    const written: PastGroup[] = [];
    const end = withCauses(bound, sources);
    for (const each of sources) written.push(await writeGroup(each, end, directory, progress));
    if (isComplete && bound.kind === 'time' && !isOneMoment(sources, written)) {
      fs.rmSync(directory, { recursive: true });
      return undefined;
    }
    const groups = await settleGroups(sources, written, directory, progress);
    checkWhole(groups, bound);
    const lastStamp = Math.max(...groups.map(({ at }) => at.stamp));
    return {
      groups: groups.map((each, position) => {
        const source = sources[position];
        assert(source !== undefined, 'There is one source for each group');
        return { ...each, omitted: leftOut(source, each.sourceIndex) };
      }),
      reachedMs: isComplete && bound.kind === 'time' ? bound.ms : lastStamp,
      warnings: warningsOf(groups),
    };
  } finally {
    for (const source of sources) source.close();
  }
}

/**
 * Whether the groups are consistent, so that no earlier time has to be tried.
 *
 * The state before an event may have a two-phase commit step without its cause. Such a step came
 * after the event, and `settleGroups` removes just that step. An earlier time would also drop
 * writes from before the event, such as the last keys that a FLUSHALL deleted.
 */
function isOneMoment(sources: readonly OpenSource[], groups: readonly PastGroup[]): boolean {
  const isBeforeEvent = groups.some(({ stop }) => stop !== undefined);
  return isEachSlotInOneGroup(groups) && (isBeforeEvent || areStepsWhole(sources, groups));
}
