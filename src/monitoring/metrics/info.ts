// INFO: sections of `name:value` lines, each line ended by CR LF, made from the table of metrics.
// https://redis.io/docs/latest/commands/info/

import type { ServerContext } from '../../frontend/index.js';
import { type Metric, type MetricSection, metricSections } from './index.js';

/**
 * The named sections, in the order of the table. Unknown names are ignored, as in Redis. Without a
 * name, and for `default`, all sections that are not marked as extra; for `all` or `everything`,
 * all sections.
 */
export function infoText(context: ServerContext, names: readonly string[]): string {
  const wantsAll = names.includes('all') || names.includes('everything');
  const wantsDefault = names.length === 0 || names.includes('default');
  return metricSections
    .filter(({ isOfReplica }) => isOfReplica !== true || context.replica !== undefined)
    .filter(
      ({ title, isExtra }) =>
        wantsAll || (wantsDefault && isExtra !== true) || names.includes(title.toLowerCase()),
    )
    .map((section) => sectionText(context, section))
    .join('\r\n');
}

function sectionText(context: ServerContext, { title, metrics }: MetricSection): string {
  const lines = metrics.flatMap((metric) => linesOf(context, metric));
  return `# ${title}\r\n${lines.join('')}`;
}

function linesOf(context: ServerContext, metric: Metric): string[] {
  if ('lines' in metric) {
    return metric.lines(context).map(([name, value]) => `${name}:${value}\r\n`);
  }
  const value = metric.read(context);
  return value === undefined ? [] : [`${metric.name}:${value}\r\n`];
}
