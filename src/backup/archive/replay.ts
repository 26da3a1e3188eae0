// Rebuilds the state of all groups from an archive.

import { DirectoryError } from '../../disk/index.js';
import { type Bound, type PastMoment, replayHistories } from '../offline/index.js';
import { ArchivedGroup, type ReadOptions } from './archived-group.js';
import type { Manifest } from './manifest.js';
import type { Archive } from './opening.js';
import {
  gapsAt,
  isFromStart,
  isLoss,
  rangesOf,
  rangesText,
  reasonOfGap,
  timeText,
} from './ranges.js';

const salvaged = 'each group was taken as far as it goes, so they MAY BE OF DIFFERENT TIMES';

/** Without a bound, to the latest restorable time. */
export async function replayArchive(
  archive: Archive,
  asked: Bound,
  options: ReadOptions,
): Promise<PastMoment> {
  const { manifest } = archive;
  const { bound, warning } = options.salvages
    ? { bound: asked, warning: salvaged }
    : restorable(manifest, asked);
  const histories = manifest.groups
    .toSorted((one, other) => one.group - other.group)
    .map((chain) => new ArchivedGroup(archive, chain, options));
  try {
    const isComplete = !options.salvages;
    const moment = await replayHistories(histories, bound, { ...options, isComplete });
    const own = [archive.warning, warning, ...histories.flatMap(({ warnings }) => [...warnings])];
    return {
      ...moment,
      // Most later entries were not downloaded, so they cannot be counted.
      groups: moment.groups.map((group) => ({ ...group, omitted: '' })),
      warnings: [...own.filter((text) => text !== undefined), ...moment.warnings],
    };
  } catch (cause) {
    // An archive that has all logs from their start is tried for any time.
    const isEarly = asked.kind === 'time' && asked.ms < (rangesOf(manifest)[0]?.fromMs ?? 0);
    if (!isEarly || !(cause instanceof DirectoryError) || /Restorable: /.test(cause.message)) {
      throw cause;
    }
    throw new DirectoryError(`${cause.message}. ${rangesText(manifest)}`, { cause });
  } finally {
    for (const history of histories) history.close();
  }
}

/** Steps back from beyond the end, and from the seconds before the removal of a group. */
function restorable(manifest: Manifest, asked: Bound): { bound: Bound; warning?: string } {
  if (asked.kind === 'index') return { bound: asked };
  const gaps = manifest.gaps.filter(({ reason }) => reason !== 'damaged');
  const ranges = rangesOf({ ...manifest, gaps });
  if (ranges.length === 0) {
    throw new DirectoryError('Cannot restore: the first upload to the archive has not finished');
  }
  const endMs = manifest.checkpoint!.ms;
  const ms = asked.kind === 'all' ? endMs : Math.min(asked.ms, endMs);
  const inTheWay = gapsAt(manifest, ms);
  const range = ranges.findLast(({ fromMs }) => fromMs <= ms);
  if (range === undefined) {
    if (isFromStart(manifest)) return { bound: asked };
    throw new DirectoryError(`Cannot go back that far. ${rangesText(manifest)}`);
  }
  // Opening the groups fails with the reason.
  if (asked.kind === 'time' && inTheWay.some((gap) => isLoss(manifest, gap))) {
    return { bound: { kind: 'time', ms } };
  }
  if (asked.kind === 'time' && asked.ms <= range.untilMs) return { bound: asked };
  const bound = { kind: 'time', ms: range.untilMs } as const;
  if (asked.kind === 'all' && inTheWay.length === 0) return { bound };
  const reason = inTheWay[0] ? reasonOfGap(inTheWay[0]) : 'the archive ends there';
  return { bound, warning: `stepped back to ${timeText(bound.ms)}, because ${reason}` };
}
