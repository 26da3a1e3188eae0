// What the other members tell the leader in their answers to its heartbeats: the memory that their
// servers need, and their backlogs. Committed entries are applied in any case, so the owner of the
// leader refuses growth for which a voter has no memory. A learner without enough of it is not
// promoted.

import type { HeartbeatReply, MemoryUse, ReplicaId } from '../core/index.js';
import type { Clock } from '../effects/effects.js';

const MiB = 1024 * 1024;

export class PeerReports {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  /** A member that is silent for longer is ignored. */
  readonly #newsMsMax: number;
  readonly #heard = new Map<ReplicaId, { readonly reply: HeartbeatReply; readonly ms: number }>();

  constructor(clock: Pick<Clock, 'monotonicMs'>, newsMsMax: number) {
    this.#clock = clock;
    this.#newsMsMax = newsMsMax;
  }

  onReply(reply: HeartbeatReply): void {
    this.#heard.set(reply.from, { reply, ms: this.#clock.monotonicMs() });
  }

  /** Undefined: it said nothing lately. Members of earlier releases leave fields out. */
  /** @internal */
  of(
    replicaId: ReplicaId,
  ): Pick<HeartbeatReply, 'ailment' | 'backlog' | 'hasBadLink' | 'memory'> | undefined {
    const heard = this.#heard.get(replicaId);
    if (heard === undefined) return undefined;
    return this.#clock.monotonicMs() - heard.ms <= this.#newsMsMax ? heard.reply : undefined;
  }
}

/** Why a learner could not hold the leader's state; undefined when it can, or when unknown. */
export function whyTooSmall(
  learner: MemoryUse | undefined,
  leader: MemoryUse | undefined,
): string | undefined {
  if (learner === undefined || leader === undefined) return undefined;
  const { limitBytes, neededBytes, groupBytes } = learner;
  // It may still lack most of the state.
  const soonBytes = neededBytes + Math.max(0, leader.groupBytes - groupBytes);
  if (soonBytes <= limitBytes) return undefined;
  return (
    `The learner's server would need ${Math.ceil(soonBytes / MiB)} MiB of memory ` +
    `for all that it has to hold, and may take ${Math.floor(limitBytes / MiB)} MiB`
  );
}
