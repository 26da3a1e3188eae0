// What servers do, from the differences between their vitals. Only the monotonic clock of one run
// counts, so a restart or a wall clock that jumps makes no peak.

import { durationBoundsMs } from '../../statistics/index.js';
import type { ReplicaVitals, Vitals } from '../vitals.js';
import type { Figures } from './browser/overview.js';
import type { Told } from './vitals-exchange.js';

export interface Rates {
  /** Since the vitals before. */
  readonly requestsPerSecond: number;
  readonly errorsPerSecond: number;
  /** Requests in a second, by the buckets of their durations. */
  readonly durations: readonly number[];
}

export interface Activity extends Rates {
  /** Left out if the server has never had a search. */
  readonly searchesPerSecond?: number;
  /** Left out if there were none in the last seconds. */
  readonly coldReads?: { readonly perSecond: number; readonly meanMs: number };
  /** Of the last seconds, from 0 to 1. It is 0 while too few of them were seen. */
  readonly stalledShare: number;
  /** How busy each thread was in those seconds. Left out with one thread. */
  readonly threadShares?: readonly number[];
  /** The snapshots that it sends, as far as they have been seen to advance. */
  readonly transfers: readonly {
    readonly group: number;
    readonly server: number;
    readonly bytesPerSecond: number;
  }[];
}

export interface Heard extends Told {
  /** Left out until there are two vitals to compare. */
  readonly activity?: Activity;
}

const windowMs = 10_000;
/** A server may miss one question or two, as during a long command. */
const missedMax = 2;

/** The vitals of the last seconds, of the servers that still answer. */
export class RecentVitals {
  #byServer = new Map<number, readonly Vitals[]>();
  /** For each of the last questions, the servers that have answered. */
  #answered: readonly ReadonlySet<number>[] = [];

  isSilent(server: number): boolean {
    return this.#answered.length > missedMax && !this.#answered.some((each) => each.has(server));
  }

  add(answers: readonly Told[]): Heard[] {
    const answered = new Set(answers.map(({ server }) => server));
    this.#answered = [...this.#answered.slice(-missedMax), answered];
    const before = this.#byServer;
    this.#byServer = new Map();
    return answers.map((told) => {
      const { server, vitals } = told;
      if (vitals === undefined) return told;
      const earlier = (before.get(server) ?? []).filter(({ runId, monotonicMs }) => {
        const agoMs = vitals.monotonicMs - monotonicMs;
        return runId === vitals.runId && agoMs > 0 && agoMs <= windowMs;
      });
      this.#byServer.set(server, [...earlier, vitals]);
      return earlier.length === 0 ? told : { ...told, activity: activityOf(earlier, vitals) };
    });
  }
}

export function ratesBetween(last: Vitals, now: Vitals): Rates {
  const seconds = (now.monotonicMs - last.monotonicMs) / 1000;
  const { count, errorCount, durations } = last.requests;
  return {
    requestsPerSecond: (now.requests.count - count) / seconds,
    errorsPerSecond: (now.requests.errorCount - errorCount) / seconds,
    durations: now.requests.durations.map((each, at) => (each - (durations[at] ?? 0)) / seconds),
  };
}

/** A point of the charts, from the rates of all servers and the lags of all groups. */
export function figuresOf(all: readonly Rates[], lags: readonly (number | null)[]): Figures {
  return {
    requests: all.length === 0 ? null : sum(all, (each) => each.requestsPerSecond),
    errors: all.length === 0 ? null : sum(all, (each) => each.errorsPerSecond),
    p50: percentileMs(all, durationBoundsMs, 0.5),
    p99: percentileMs(all, durationBoundsMs, 0.99),
    lag: lags.length === 0 ? null : longestLag(lags),
  };
}

/** Null while a member is not connected: its leader cannot know what it has. */
export function lagOf({ members }: ReplicaVitals): number | null {
  return longestLag(members.map((each) => (each.isConnected ? each.lagEntries : null)));
}

/** Unknown, which is null, if any of them is. */
export function longestLag(lags: readonly (number | null)[]): number | null {
  return lags.every((lag) => lag !== null) ? Math.max(0, ...lags) : null;
}

function activityOf(earlier: readonly Vitals[], now: Vitals): Activity {
  const oldest = earlier[0]!;
  const seenMs = now.monotonicMs - oldest.monotonicMs;
  const threadShares = now.threads?.map(({ busyMs }, at) =>
    Math.min(1, Math.max(0, busyMs - oldest.threads![at]!.busyMs) / seenMs),
  );
  const { searchCount = 0 } = now.requests;
  const searchesPerSecond = (1000 * (searchCount - (oldest.requests.searchCount ?? 0))) / seenMs;
  return {
    ...ratesBetween(earlier.at(-1)!, now),
    ...(searchCount > 0 && { searchesPerSecond }),
    ...coldReadsBetween(oldest, now, seenMs),
    stalledShare:
      seenMs < windowMs / 2 ? 0 : Math.min(1, (now.stalledMs - oldest.stalledMs) / seenMs),
    ...(threadShares && seenMs >= windowMs / 2 && { threadShares }),
    transfers: now.replicas.flatMap((replica) => transferRates(replica, earlier, now.monotonicMs)),
  };
}

function coldReadsBetween(
  { cold: then }: Vitals,
  { cold: now }: Vitals,
  ms: number,
): Pick<Activity, 'coldReads'> {
  if (then === undefined || now === undefined || now.reads === then.reads) return {};
  const reads = now.reads - then.reads;
  return {
    coldReads: { perSecond: (1000 * reads) / ms, meanMs: (now.readMs - then.readMs) / reads },
  };
}

function transferRates(
  { group, transfers }: ReplicaVitals,
  earlier: readonly Vitals[],
  nowMs: number,
): Activity['transfers'] {
  return transfers.flatMap(({ server, doneBytes, totalBytes }) => {
    for (const { replicas, monotonicMs } of earlier) {
      const then = replicas
        .find((each) => each.group === group)
        ?.transfers.find((each) => each.server === server && each.totalBytes === totalBytes);
      if (then === undefined || then.doneBytes >= doneBytes) continue;
      const bytesPerSecond = ((doneBytes - then.doneBytes) * 1000) / (nowMs - monotonicMs);
      return [{ group, server, bytesPerSecond }];
    }
    return [];
  });
}

/**
 * The duration that this share of all requests stays below; null without requests. Within a bucket
 * they count as evenly spread. Beyond the last bound, it is that bound.
 */
export function percentileMs(
  activities: readonly Pick<Activity, 'durations'>[],
  boundsMs: readonly number[],
  share: number,
): number | null {
  const counts = Array.from({ length: boundsMs.length + 1 }, (_, at) =>
    sum(activities, ({ durations }) => durations[at] ?? 0),
  );
  let left = share * sum(counts, (count) => count);
  if (left === 0) return null;
  for (const [at, upper] of boundsMs.entries()) {
    const [count, lower] = [counts[at]!, boundsMs[at - 1] ?? 0];
    if (left <= count) return lower + ((upper - lower) * left) / count;
    left -= count;
  }
  return boundsMs.at(-1)!;
}

export function sum<Item>(items: readonly Item[], numberOf: (item: Item) => number): number {
  return items.reduce((total, item) => total + numberOf(item), 0);
}
