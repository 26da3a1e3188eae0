// The state of the cluster's archive, from what its servers know.

import type { ArchiveFacts } from '../../backup/schedule/index.js';
import type { Facts } from './facts.js';

/** The field `archive` of `holt cluster status --json`. Times are ISO times. */
export interface ArchiveSummary {
  /** The server that uploads. Left out until one has reported. */
  readonly uploader?: number;
  /** The restorable range. Both are left out until there is one. */
  readonly from?: string;
  readonly until?: string;
  /** No uploader has read the archive, so it may have a range all the same. */
  readonly isRangeUnknown?: true;
  readonly lagSeconds: number;
  readonly gaps: number;
  readonly needsBase: boolean;
  readonly lastCheck?: string;
  readonly error?: string;
}

/** Undefined if no server that has answered has an archive. */
export function archiveOf(facts: Facts): ArchiveSummary | undefined {
  const known = bestInformed(facts);
  if (known === undefined) return undefined;
  const { status, lagMs, problem } = known;
  const iso = (ms: number): string => new Date(ms).toISOString();
  return {
    ...(status && { uploader: status.uploader }),
    ...(status?.range && { from: iso(status.range.fromMs), until: iso(status.range.untilMs) }),
    ...((status === undefined || status.isUnread) && { isRangeUnknown: true }),
    lagSeconds: Math.floor(lagMs / 1000),
    gaps: status?.gaps ?? 0,
    needsBase: status?.needsBase ?? false,
    ...(status?.checkedMs !== undefined && { lastCheck: iso(status.checkedMs) }),
    ...(problem !== undefined && { error: problem }),
  };
}

function bestInformed({ status, servers }: Facts): ArchiveFacts | undefined {
  const all = servers.flatMap(({ vitals }) => vitals?.archive ?? []);
  all.sort((a, b) => a.lagMs - b.lagMs);
  // Without a range, a server counts the lag from its own start, so the longest is the truest.
  const latest = all.find((each) => each.status?.range !== undefined) ?? all.at(-1);
  // The leader of the metadata group uploads, and only it knows why its uploader does not run.
  const leader = servers.find(({ server }) => status.isCurrent && server === status.directory[0]);
  const own = leader?.vitals?.archive;
  if (own?.status?.range !== undefined) return own;
  return latest && { ...latest, problem: own?.problem ?? latest.problem };
}
