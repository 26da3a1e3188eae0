// The status of the cluster with the dashboard's problems, for `holt cluster status`.

import type { ClusterStatus, GroupStatus, ServerStatus } from '../../metadata/index.js';
import { type ArchiveSummary, archiveOf } from './archive.js';
import type { Problem } from './browser/overview.js';
import { type Facts, factsOf, type GroupFacts } from './facts.js';
import { problemsOf } from './problems/index.js';

/** The reply to HOLT CLUSTER DIAGNOSE, which `holt cluster status --json` prints. */
export interface Diagnosis extends ClusterStatus {
  /** Left out without an archive. */
  readonly archive?: ArchiveSummary;
  /** The worst first. */
  readonly problems: readonly Problem[];
}

export function diagnosisOf(facts: Facts, mayReadKeys: boolean): Diagnosis {
  const archive = archiveOf(facts);
  const status = { ...facts.status, ...(archive && { archive }) };
  const problems = problemsOf(facts, mayReadKeys);
  if (status.isCurrent) return { ...status, problems };
  // Such a status has the last known leaders, which may be dead. The servers' answers replace them.
  const groups = facts.groups.map((group) => withPresentLeader(group, facts.lost));
  const servers = status.servers.map(
    (each): ServerStatus => ({
      ...each,
      state: facts.servers.some(({ server, vitals }) => server === each.server && vitals)
        ? 'up'
        : each.state,
      leads: groups.filter(({ leader }) => leader === each.server).length,
    }),
  );
  return { ...status, servers, groups, problems };
}

/** For when the servers cannot be asked: only the problems that the status itself shows. */
export function diagnosisByStatus(status: ClusterStatus, mayReadKeys: boolean): Diagnosis {
  const heard = status.servers.map(({ server }) => ({ server, ageMs: 0 }));
  const self = status.servers.find(({ state }) => state !== 'down')?.server ?? 0;
  return diagnosisOf(
    factsOf(self, status, heard, () => false),
    mayReadKeys,
  );
}

function withPresentLeader({ led: _, ...group }: GroupFacts, lost: Facts['lost']): GroupStatus {
  const replicas = group.replicas.map((replica): GroupStatus['replicas'][number] => {
    if (replica.state === 'leaving' || replica.state === 'starting') return replica;
    if (replica.server === group.leader) return { ...replica, state: 'leader' };
    if (lost.has(replica.server)) return { ...replica, state: 'behind' };
    return replica.state === 'leader' ? { ...replica, state: 'voter' } : replica;
  });
  return { ...group, replicas };
}
