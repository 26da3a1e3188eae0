// Recall against queries per second of processor time, for each store and EF.

import { cpuSeconds } from '../cpu-time.js';
import { median } from '../median.js';
import type { Vectors } from './data.js';
import type { Search, Searcher, Store } from './stores.js';
import { recallOf, type Truth } from './truth.js';

export interface Point {
  readonly ef: number;
  readonly recall: number;
  readonly rate: number;
}

export interface Curve {
  readonly title: string;
  readonly buildSeconds: number;
  readonly points: readonly Point[];
}

const efs = [10, 14, 20, 28, 40, 56, 80, 120, 200];
/** A curve ends at this recall. */
const recallMax = 0.996;
const clientCount = 8;
/** V8 takes so many queries to compile their code. */
const warmUpCount = 6000;
/** Processor time is counted in hundredths of a second. */
const measuredSeconds = 0.4;

export async function processorSeconds(
  { pid }: Store,
  work: () => Promise<unknown>,
): Promise<number> {
  const before = cpuSeconds([pid]);
  await work();
  return cpuSeconds([pid]) - before;
}

/** Some connections, each of which sends one query at a time. */
export class Clients {
  readonly store: Store;
  readonly #searchers: readonly Searcher[];

  private constructor(store: Store, searchers: readonly Searcher[]) {
    this.store = store;
    this.#searchers = searchers;
  }

  static async of(store: Store): Promise<Clients> {
    const searchers = Array.from({ length: clientCount }, () => store.connect());
    return new Clients(store, await Promise.all(searchers));
  }

  async ask(queries: Vectors, search: Search): Promise<Truth> {
    const found: number[][] = [];
    let next = 0;
    const run = async (searcher: Searcher): Promise<void> => {
      for (let at = next++; at < queries.count; at = next++) {
        found[at] = await searcher(queries.at(at), search);
      }
    };
    await Promise.all(this.#searchers.map(run));
    return found;
  }

  async warmUp(queries: Vectors): Promise<void> {
    for (let count = 0; count < warmUpCount; count += queries.count)
      await this.ask(queries, { ef: 10 });
  }

  /** Queries per second of the server's processor time. */
  async rate(queries: Vectors, search: Search): Promise<number> {
    let [count, seconds] = [0, 0];
    for (; seconds < measuredSeconds; count += queries.count) {
      seconds += await processorSeconds(this.store, () => this.ask(queries, search));
    }
    return count / seconds;
  }
}

/**
 * A rate is the median of the rounds. The turns of the stores are short, because the machine
 * changes its speed within a minute, and V8 drops the code of a server that is idle for 6 s.
 */
export async function pointsOf(
  all: readonly Clients[],
  queries: Vectors,
  truth: Truth,
  rounds: number,
): Promise<Point[][]> {
  const points = all.map((): { ef: number; recall: number; rates: number[] }[] => []);
  for (const [at, clients] of all.entries()) {
    for (const ef of efs) {
      const recall = recallOf(await clients.ask(queries, { ef }), truth);
      points[at]!.push({ ef, recall, rates: [] });
      if (recall >= recallMax) break;
    }
  }
  for (let count = 0; count < 2 * warmUpCount; count += queries.count) {
    for (const clients of all) await clients.ask(queries, { ef: efs[0] });
  }
  for (const [step, ef] of efs.entries()) {
    for (let round = 0; round < rounds; round++) {
      for (const [at, clients] of all.entries()) {
        points[at]![step]?.rates.push(await clients.rate(queries, { ef }));
      }
    }
  }
  return points.map((own) =>
    own.map(({ ef, recall, rates }) => ({ ef, recall, rate: median(rates) })),
  );
}

/** Interpolated between two points. Undefined if the store does not reach this recall. */
export function rateAt({ points }: Curve, recall: number): number | undefined {
  const at = points.findIndex((point) => point.recall >= recall);
  if (at <= 0) return points[at]?.rate;
  const [low, high] = [points[at - 1]!, points[at]!];
  const share =
    Math.log((1 - recall) / (1 - low.recall)) /
    Math.log(Math.max(1e-4, 1 - high.recall) / (1 - low.recall));
  return low.rate * (high.rate / low.rate) ** share;
}
