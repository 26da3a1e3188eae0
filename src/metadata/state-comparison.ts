// Compares the samples that the replicas of a group take of their states
// (sqlite-sm/machine/audit/state-samples.ts).
//
// Replicas choose the same entries without being told, but not all of them have a sample of each:
// one may be behind, or of a release that takes none. Only samples of the same entry say something.

import type { ReplicaId } from '../../raft/internal.js';
import type { StateSample } from '../../sqlite-sm/internal.js';
import type { StateDifference } from '../cluster/index.js';

export interface ReplicaSample extends StateSample {
  readonly group: number;
  readonly replicaId: ReplicaId;
  /** The replica has found that its live.db differs from its memory. */
  readonly isFileDifferent?: boolean;
}

/** The fields of a server's report. */
export function samplesInReport(all: readonly ReplicaSample[]) {
  return {
    samples: all.filter(({ period }) => period === undefined),
    idleSamples: all.filter(({ period }) => period !== undefined),
  };
}

/** The part of a `ClusterMap` that the comparison needs. */
interface MappedReplicas {
  readonly groups: readonly {
    readonly group: number;
    readonly replicas: readonly { readonly replicaId: ReplicaId }[];
  }[];
}

/** Entries of a group whose samples are remembered: a replica may be some minutes behind. */
const entriesMax = 16;

export class StateComparison {
  /** By group, and by index and period in the order of their arrival. */
  readonly #samples = new Map<number, Map<string, Map<ReplicaId, ReplicaSample>>>();
  readonly #differences = new Map<number, StateDifference>();

  add(sample: ReplicaSample): void {
    const { group, index, period, replicaId } = sample;
    const ofGroup = this.#samples.get(group) ?? new Map<string, Map<ReplicaId, ReplicaSample>>();
    this.#samples.set(group, ofGroup);
    const moment = `${index} ${period}`;
    const ofEntry = ofGroup.get(moment) ?? new Map<ReplicaId, ReplicaSample>();
    ofGroup.set(moment, ofEntry.set(replicaId, sample));
    const [oldest] = ofGroup.keys();
    if (ofGroup.size > entriesMax) ofGroup.delete(oldest!);
    const replicaIds = othersThanMost([...ofEntry.values()]);
    if (replicaIds.length > 0) this.#differences.set(group, { group, index, replicaIds });
  }

  /** The last difference that was found in each group, as long as its replicas are there. */
  differences({ groups }: MappedReplicas): readonly StateDifference[] {
    if (this.#differences.size === 0) return [];
    return groups.flatMap(({ group, replicas }) => {
      const found = this.#differences.get(group);
      const isThere = (id: ReplicaId): boolean =>
        replicas.some(({ replicaId }) => replicaId === id);
      if (found === undefined) return [];
      return found.replicaIds.some(isThere) ? [found] : [];
    });
  }
}

/** Each part is compared among the samples that have it. */
function othersThanMost(samples: readonly ReplicaSample[]): ReplicaId[] {
  for (const part of ['hash', 'values', 'stored'] as const) {
    const having = samples.filter((sample) => sample[part] !== undefined);
    const others = othersIn(having, (sample) => sample[part]);
    if (others.length > 0) return others;
  }
  return samples.filter((sample) => sample.isFileDifferent).map(({ replicaId }) => replicaId);
}

/** All, when no hash is that of most. */
function othersIn(
  samples: readonly ReplicaSample[],
  hashOf: (sample: ReplicaSample) => unknown,
): ReplicaId[] {
  const isOfMost = (hash: unknown): boolean => {
    return 2 * samples.filter((sample) => hashOf(sample) === hash).length > samples.length;
  };
  return samples.filter((sample) => !isOfMost(hashOf(sample))).map(({ replicaId }) => replicaId);
}
