// The readings of all ports of a server as one: added up, or labelled with their groups.

import { type Buckets, type Family, metricFamilies, type PortReadings } from './metrics/index.js';

/** By labels. */
export type Series = Map<string, number | number[]>;

/** The rows have many shapes, which V8 reads slowly, and each is needed for each port. */
const merges = metricFamilies.map(({ from, merge: how }) => ({ isOfGroup: from === 'group', how }));

export class Totals {
  /** By the order of `metricFamilies`. */
  readonly series: readonly Series[] = metricFamilies.map(() => new Map());

  add({ group, readings }: PortReadings, isMeant?: (family: Family) => boolean): void {
    const groupLabel = `group="${group}"`;
    for (let at = 0; at < readings.length; at++) {
      const reading = readings[at];
      if (reading === undefined || isMeant?.(metricFamilies[at]!) === false) continue;
      const series = this.series[at]!;
      const { isOfGroup, how } = merges[at]!;
      const own = isOfGroup ? groupLabel : '';
      if (typeof reading === 'number') merge(how, series, own, reading);
      else {
        for (const sample of reading) {
          merge(how, series, isOfGroup ? `${own},${sample[0]}` : sample[0], sample[1]);
        }
      }
    }
  }

  addTotals(other: Totals): void {
    for (const [at, family] of metricFamilies.entries()) {
      for (const [labels, value] of other.series[at]!) {
        merge(family.merge, this.series[at]!, labels, value);
      }
    }
  }

  /** Raises each value, and the sum of each histogram, to at least that of `floor`. */
  raiseTo(floor: Totals, isMeant: (family: Family) => boolean): void {
    for (const [at, family] of metricFamilies.entries()) {
      if (!isMeant(family)) continue;
      const series = this.series[at]!;
      for (const [labels, value] of series) {
        const least = floor.series[at]!.get(labels);
        if (least === undefined) continue;
        if (typeof value === 'number') series.set(labels, Math.max(value, least as number));
        else value[value.length - 1] = Math.max(value.at(-1)!, (least as Buckets).at(-1)!);
      }
    }
  }

  /** Of a family without labels; undefined when it does not apply. */
  numberOf(name: string): number | undefined {
    return this.#of(name) as number | undefined;
  }

  bucketsOf(name: string): Buckets | undefined {
    return this.#of(name) as Buckets | undefined;
  }

  #of(name: string): number | Buckets | undefined {
    const at = metricFamilies.findIndex((family) => family.name === name);
    if (at < 0) throw new Error(`There is no metric ${name}`);
    return this.series[at]!.get('');
  }
}

function merge(
  how: Family['merge'],
  series: Series,
  labels: string,
  value: number | Buckets,
): void {
  const known = series.get(labels);
  if (known === undefined) series.set(labels, typeof value === 'number' ? value : value.slice());
  else if (typeof known !== 'number') {
    for (let at = 0; at < known.length; at++) known[at]! += (value as Buckets)[at]!;
  } else if (how === undefined) series.set(labels, known + (value as number));
  else series.set(labels, Math[how](known, value as number));
}
