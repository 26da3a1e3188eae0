// A row of the tables that `/metrics` is made from: a metric family, as Prometheus calls it.
//
// A server has a proxy and up to 99 replicas, and `/metrics` shows it as one instance. `from` says
// which of them are read. It is chosen so that the sum over all servers counts nothing twice.

import type { ServerContext } from '../../../frontend/index.js';
import { type Durations, durationBoundsMs } from '../../../statistics/index.js';
import type { Metric } from '../metric.js';
import { metricSections } from '../sections.js';

export type Origin =
  /** The base port, for what concerns the process or the cluster. */
  | 'server'
  /** The base port and all replicas. */
  | 'ports'
  | 'replicas'
  /** Each replica by itself, with the label `group`. */
  | 'group';

/** Of a histogram: the count of each bucket, not cumulative, and then the sum of all values. */
export type Buckets = readonly number[];

/** The labels are as in the text, without the braces. */
export type Sample = readonly [labels: string, value: number | Buckets];

/** Undefined: it does not apply. */
export type Reading = number | readonly Sample[] | undefined;

export interface Family {
  readonly name: string;
  readonly type: 'counter' | 'gauge' | 'histogram' | 'summary';
  /** One sentence, without a full stop. */
  readonly meaning: string;
  readonly from: Origin;
  /** How the values of several ports become one. Omitted: they are added. */
  readonly merge?: 'max' | 'min';
  /** A sum over ports whose parts CONFIG RESETSTAT does not set back to 0. */
  readonly survivesReset?: true;
  /** Besides `group`. */
  readonly labels?: readonly string[];
  /** Of a histogram or summary: the upper bounds of all buckets but the last. */
  readonly bounds?: readonly number[];
  /** The field of INFO that it shows. */
  readonly field?: string;
  readonly read: (context: ServerContext) => Reading;
}

const fields: ReadonlyMap<string, Metric> = new Map(
  metricSections.flatMap(({ metrics }) => metrics).map((metric) => [metric.name, metric]),
);

/** INFO has these words where Prometheus has 1 and 0. */
const wordValues: Readonly<Record<string, number>> = { ok: 1, err: 0 };

/** The family that shows a field of INFO. `scale` turns its unit into that of the name. */
export function ofField(
  field: string,
  name: string,
  from: Origin,
  { scale = 1, ...columns }: Partial<Family> & { readonly scale?: number } = {},
): Family {
  const metric = fields.get(field);
  if (metric === undefined || !('read' in metric)) throw new Error(`INFO has no field ${field}`);
  const readField = metric.read;
  return {
    name,
    from,
    field,
    meaning: `${field} of INFO: ${metric.meaning}`,
    type: metric.isCounter ? 'counter' : 'gauge',
    read: (context) => {
      const value = readField(context);
      if (typeof value === 'string') return wordValues[value] ?? Number(value) * scale;
      return value === undefined ? undefined : value * scale;
    },
    ...columns,
  };
}

const durationBoundsSeconds = durationBoundsMs.map((milliseconds) => milliseconds / 1000);

/** A histogram in seconds. */
export function ofDurations(
  name: string,
  from: Origin,
  meaning: string,
  durationsOf: (context: ServerContext) => Durations | undefined,
): Family {
  return {
    name,
    from,
    meaning,
    type: 'histogram',
    bounds: durationBoundsSeconds,
    survivesReset: true,
    read: (context) => {
      const durations = durationsOf(context);
      if (durations === undefined) return undefined;
      const buckets = durations.counts.slice();
      buckets.push(durations.totalMs / 1000);
      return [['', buckets]];
    },
  };
}

/** `name="value"`, for a value that may hold anything. */
export function label(name: string, value: string | number): string {
  const text = String(value).replace(/["\\\n]/g, (found) => `\\${found === '\n' ? 'n' : found}`);
  return `${name}="${text}"`;
}
