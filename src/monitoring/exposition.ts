// The text that Prometheus reads: https://prometheus.io/docs/instrumenting/exposition_formats/

import { type Buckets, type Family, metricFamilies } from './metrics/index.js';
import type { Totals } from './totals.js';

export const expositionType = 'text/plain; version=0.0.4; charset=utf-8';

/** Escaped, and in ASCII like all the rest but the values of some labels. */
const heads = metricFamilies.map(
  ({ name, type, meaning }) =>
    `# HELP ${name} ${meaning.replace(/\\/g, '\\\\')}.\n# TYPE ${name} ${type}\n`,
);

/** As redis_exporter writes them, which is not from 0 to 1. */
const percentiles = [50, 99, 99.9];

export function expositionOf({ series }: Totals): string {
  let text = '';
  for (const [at, family] of metricFamilies.entries()) {
    if (series[at]!.size === 0) continue;
    text += heads[at];
    for (const [labels, value] of series[at]!) {
      text +=
        typeof value === 'number'
          ? line(family.name, labels, value)
          : distribution(family, labels, value);
    }
  }
  return text;
}

function line(name: string, labels: string, value: number): string {
  const text = Number.isFinite(value) ? value : String(value).replace('Infinity', 'Inf');
  return labels === '' ? `${name} ${text}\n` : `${name}{${labels}} ${text}\n`;
}

function distribution(
  { name, type, bounds = [] }: Family,
  labels: string,
  buckets: Buckets,
): string {
  const before = labels === '' ? '' : `${labels},`;
  let count = 0;
  const cumulative = buckets.slice(0, -1).map((each) => (count += each));
  let text = '';
  if (type === 'histogram') {
    for (const [at, seen] of cumulative.entries()) {
      text += line(`${name}_bucket`, `${before}le="${bounds[at] ?? '+Inf'}"`, seen);
    }
  } else {
    for (const percent of percentiles) {
      const at = cumulative.findIndex((seen) => seen >= (count * percent) / 100);
      text += line(name, `${before}quantile="${percent}"`, bounds[at] ?? bounds.at(-1)!);
    }
  }
  return text + line(`${name}_sum`, labels, buckets.at(-1)!) + line(`${name}_count`, labels, count);
}
