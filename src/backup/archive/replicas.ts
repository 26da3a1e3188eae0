// The cluster as the uploader sees it.

import type { RecordPlace } from '../../../sqlite-sm/internal.js';
import type { ArchiveSource } from '../../group/index.js';

export interface SourceReplica {
  readonly serverNumber: number;
  /** Its calls end, if need be with an error. */
  readonly source: ArchiveSource;
}

export interface SourceGroup {
  readonly group: number;
  readonly leftOut: readonly RecordPlace[];
  /** In the order in which they are asked. */
  readonly replicas: readonly SourceReplica[];
}

export interface SourceCluster {
  readonly groups: readonly SourceGroup[];
  readonly removedGroups: readonly number[];
  /** The longest `archive-keep` of any server. One that lacks it must not delete the history. */
  readonly keepMs?: number;
  /** As HOLT BACKUP USERS returns them. */
  readonly users: string | undefined;
}

/** The first result. Errors for which `isFinal` holds are not the replica's fault. */
export async function fromAnyReplica<Result>(
  { group, replicas }: SourceGroup,
  ask: (replica: SourceReplica) => Promise<Result>,
  isFinal: (error: unknown) => boolean = () => false,
): Promise<Result> {
  const reasons: string[] = [];
  for (const replica of replicas) {
    try {
      return await ask(replica);
    } catch (error) {
      if (isFinal(error)) throw error;
      const { message, code } = error as NodeJS.ErrnoException;
      reasons.push(`server ${replica.serverNumber}: ${message || code}`);
    }
  }
  throw new Error(`Cannot read group ${group} (${reasons.join('; ') || 'it has no replica'})`);
}
