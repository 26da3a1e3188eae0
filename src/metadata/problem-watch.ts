// Finds the replicas that are of no use to clients, from the reports to the metadata group.
//
// The leader of a group knows best which members have its log. For a group without a leader only
// the connections of the servers are known. A problem must last for a moment before it counts,
// because servers reconnect, groups elect, and a new leader has to hear from its followers first.

import type { Clock } from '../../raft/internal.js';
import type { ClusterMap, ClusterProblems } from '../cluster/index.js';
import { importingOf } from './group-report.js';
import type { Observed } from './plan.js';

/** Milliseconds for which a leader may miss a replica. */
const missedMsMax = 1500;
/** Milliseconds for which a group may be without a reported leader. */
const leaderlessMsMax = 3000;

export class ProblemWatch {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #beganMs: number;
  /**
   * The start of each problem: of a missing replica by its id, of a group without a leader by its
   * number.
   */
  readonly #sinceMs = new Map<string | number, number>();
  /** At the last look. */
  #failed: readonly string[] = [];

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
    this.#beganMs = clock.monotonicMs();
  }

  /** Called regularly. Undefined when it is too early to tell. */
  look({ groups }: ClusterMap, { reports, isUp }: Observed): ClusterProblems | undefined {
    const failed: string[] = [];
    const behind: string[] = [];
    const leaderless: number[] = [];
    for (const { group, replicas } of groups) {
      const report = reports.get(group);
      const isLeaderless = this.#lasts(group, report === undefined, leaderlessMsMax);
      if (isLeaderless) leaderless.push(group);
      for (const { replicaId, serverNumber, isBorn } of replicas) {
        const isMissed = report?.current.includes(replicaId) === false;
        const isLongMissed = this.#lasts(replicaId, isMissed, missedMsMax);
        // An election must not bring a replica back whose server is still down.
        const isStillLost = this.#failed.includes(replicaId) && (isMissed || report === undefined);
        const isLost = !isUp(serverNumber) && (isLeaderless || isStillLost);
        const isOfNoUse = !isBorn || isLongMissed || isLost;
        if (isOfNoUse) (isUp(serverNumber) ? behind : failed).push(replicaId);
      }
    }
    this.#failed = failed;
    if (this.#clock.monotonicMs() - this.#beganMs < leaderlessMsMax) return undefined;
    return { failed, behind, leaderless, ...importingOf(reports.values()) };
  }

  #lasts(what: string | number, isSo: boolean, ms: number): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (!isSo) this.#sinceMs.delete(what);
    else if (!this.#sinceMs.has(what)) this.#sinceMs.set(what, nowMs);
    return isSo && nowMs - this.#sinceMs.get(what)! >= ms;
  }
}
