// INFO commandstats, latencystats and errorstats: what became of each command.

import type { MetricSection } from './metric.js';

export const commandstatsSection: MetricSection = {
  title: 'Commandstats',
  isExtra: true,
  metrics: [
    {
      name: 'cmdstat_<command>',
      isCounter: true,
      meaning:
        'Calls, execution time without waits, rejected or redirected calls, and failed ' +
        'calls. The time of a transaction counts for EXEC',
      lines: ({ statistics }) =>
        [...statistics.commands].map(([name, counts]) => {
          const { calls, microseconds, rejectedCalls, failedCalls } = counts;
          const each = calls === 0 ? 0 : microseconds / calls;
          return [
            `cmdstat_${name}`,
            `calls=${calls},usec=${Math.round(microseconds)},usec_per_call=${each.toFixed(2)},` +
              `rejected_calls=${rejectedCalls},failed_calls=${failedCalls}`,
          ];
        }),
    },
  ],
};

export const latencystatsSection: MetricSection = {
  title: 'Latencystats',
  isExtra: true,
  metrics: [
    {
      name: 'latency_percentiles_usec_<command>',
      meaning:
        'p50, p99 and p99.9 of the execution time, rounded up to a bucket of LATENCY ' +
        'HISTOGRAM (at most double)',
      lines: ({ statistics }) =>
        [...statistics.commands]
          .map(([name, { histogram }]) => [name, histogram.cumulative(), histogram] as const)
          .filter(([, rows]) => rows.length > 0)
          .map(([name, , histogram]) => [
            `latency_percentiles_usec_${name}`,
            [50, 99, 99.9]
              .map((percent) => `p${percent}=${histogram.percentile(percent).toFixed(3)}`)
              .join(','),
          ]),
    },
  ],
};

export const errorstatsSection: MetricSection = {
  title: 'Errorstats',
  metrics: [
    {
      name: 'errorstat_<code>',
      isCounter: true,
      meaning: 'Error replies by their first word, for the first 128 words of up to 64 letters',
      lines: ({ statistics }) =>
        [...statistics.errors].map(([code, count]) => [`errorstat_${code}`, `count=${count}`]),
    },
  ],
};
