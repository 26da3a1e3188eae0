// Asks the ports of a server for their readings, a few in each turn, so that clients are served
// in between.
//
// A sum of counters would fall when a replica leaves the server or CONFIG RESETSTAT is sent to one
// port. Prometheus takes any fall for a restart from 0, and would show the whole rest as a burst.
// So what such a port had counted is kept, and counters never fall while the process runs.

import type { Family, MeasuredPort, PortReadings } from './metrics/index.js';
import { Totals } from './totals.js';

export interface Collected {
  readonly totals: Totals;
  readonly ports: readonly PortReadings[];
}

export interface CollectorOptions {
  readonly ports: () => readonly MeasuredPort[];
  readonly monotonicMs: () => number;
  /** Resolves when the event loop has served the sockets. */
  readonly nextTurn: () => Promise<void>;
}

const turnMs = 1;
/** More than there are commands. Scripts make up errors, and may do so anew after each reset. */
const keptSeriesMax = 1000;

export class Collector {
  readonly #options: CollectorOptions;
  #last = new Map<MeasuredPort, PortReadings>();
  /** What ports had counted before they left or were reset. */
  readonly #kept = new Totals();
  #lastTotals = new Totals();
  #running: Promise<unknown> = Promise.resolve();

  constructor(options: CollectorOptions) {
    this.#options = options;
  }

  /** One after the other, because each compares with the one before. */
  collect(wantsDetails: boolean): Promise<Collected> {
    const collected = this.#running.then(() => this.#collect(wantsDetails));
    this.#running = collected.catch(() => undefined);
    return collected;
  }

  async #collect(wantsDetails: boolean): Promise<Collected> {
    const { ports, monotonicMs, nextTurn } = this.#options;
    const totals = new Totals();
    const present = new Map<MeasuredPort, PortReadings>();
    let turnEndMs = monotonicMs() + turnMs;
    const all = ports();
    let open = all;
    for (const port of all) {
      if (monotonicMs() >= turnEndMs) {
        await nextTurn();
        turnEndMs = monotonicMs() + turnMs;
        open = ports();
      }
      if (!open.includes(port)) continue;
      const readings = await new Promise<PortReadings>((send) => port.read(wantsDetails, send));
      present.set(port, readings);
      totals.add(readings);
    }
    for (const [port, last] of this.#last) this.#keep(last, present.get(port));
    for (const series of this.#kept.series) {
      if (series.size <= keptSeriesMax) continue;
      for (const labels of [...series.keys()].slice(keptSeriesMax)) series.delete(labels);
    }
    this.#last = present;
    totals.addTotals(this.#kept);
    // Seconds that are added in another order may come out lower in their last digit.
    totals.raiseTo(this.#lastTotals, isSummedCounter);
    this.#lastTotals = totals;
    return { totals, ports: [...present.values()] };
  }

  #keep(last: PortReadings, now: PortReadings | undefined): void {
    if (now === undefined) this.#kept.add(last, isSummedCounter);
    else if (now.resetCount !== last.resetCount) {
      this.#kept.add(last, (family) => isSummedCounter(family) && family.survivesReset !== true);
    }
  }
}

/** A series with the label `group` ends with its replica, and that is no fall. */
function isSummedCounter({ type, from }: Family): boolean {
  return type !== 'gauge' && (from === 'ports' || from === 'replicas');
}
