// Keeps the controller from giving leaderships to a server that cannot hold them.
//
// A server whose link flaps looks healthy in between. It would get a leadership, lose it in an
// election, and get it again every few seconds, and each time clients would wait for a timeout.

import type { GroupReport } from './group-report.js';

/** A leadership that lasts this long was no mistake. */
const probationMs = 30_000;
/** Writes wait during a handover, so one that never succeeds counts as a loss too. */
const takeOverMsMax = 3000;
/** The first loss costs nothing, because a restart or an operator may be its cause. */
const secondLossMs = 15_000;
const pauseMsMax = 30 * 60_000;
/** Losses are forgotten this long after the last pause has ended. */
const forgottenMs = 10 * 60_000;

interface Given {
  readonly server: number;
  readonly replicaId: string;
  readonly atMs: number;
  hasLed: boolean;
}

export class LeaderReturns {
  /** By group. */
  readonly #given = new Map<number, Given>();
  #metadataGiven: Pick<Given, 'atMs' | 'server'> | undefined;
  /** By server. */
  readonly #losses = new Map<number, { count: number; lostMs: number; untilMs: number }>();

  onGiven(group: number, server: number, replicaId: string, nowMs: number): void {
    const earlier = this.#given.get(group);
    if (earlier?.replicaId === replicaId && !earlier.hasLed) return;
    this.#given.set(group, { server, replicaId, atMs: nowMs, hasLed: false });
  }

  /**
   * The controller does not see what becomes of this, because it moves with the metadata group. If
   * it has to hand that group over again, the earlier attempt has not lasted.
   */
  onMetadataGiven(server: number, nowMs: number): void {
    const earlier = this.#metadataGiven;
    this.#metadataGiven = { server, atMs: nowMs };
    if (earlier?.server === server && nowMs - earlier.atMs < forgottenMs)
      this.#onLost(earlier, nowMs);
  }

  /** To be called regularly. A server that is not connected has ended, which is another fault. */
  look(
    reports: ReadonlyMap<number, Pick<GroupReport, 'leaderId'>>,
    isUp: (server: number) => boolean,
    nowMs: number,
  ): void {
    for (const [group, given] of this.#given) {
      const leaderId = reports.get(group)?.leaderId;
      given.hasLed ||= leaderId === given.replicaId;
      const isDue = given.hasLed || nowMs - given.atMs >= takeOverMsMax;
      const isLost = isDue && leaderId !== undefined && leaderId !== given.replicaId;
      if (isLost && isUp(given.server)) this.#onLost(given, nowMs);
      if (isLost || nowMs - given.atMs >= probationMs) this.#given.delete(group);
    }
    for (const [server, { untilMs }] of this.#losses) {
      if (nowMs - untilMs >= forgottenMs) this.#losses.delete(server);
    }
  }

  isPaused(server: number, nowMs: number): boolean {
    return nowMs < (this.#losses.get(server)?.untilMs ?? Number.NEGATIVE_INFINITY);
  }

  #onLost({ server, atMs }: Pick<Given, 'atMs' | 'server'>, nowMs: number): void {
    const earlier = this.#losses.get(server);
    // The server loses all its groups together, and that counts once.
    if (earlier !== undefined && atMs < earlier.lostMs) return;
    const count = (earlier?.count ?? 0) + 1;
    const pauseMs = count === 1 ? 0 : Math.min(secondLossMs * 4 ** (count - 2), pauseMsMax);
    this.#losses.set(server, { count, lostMs: nowMs, untilMs: nowMs + pauseMs });
  }
}
