// How options are presented in `--help` and docs/options.md.

import { type OptionName, type OptionRow, optionRows } from './options.js';

/** Each topic extends from this row of the table to the next one that is named here. */
const topicStarts: Partial<Record<OptionName, string>> = {
  dir: 'Server and cluster',
  bind: 'Network',
  requirepass: 'Authentication',
  tls: 'TLS',
  'http-port': 'Monitoring',
  maxclients: 'Clients',
  'slowlog-log-slower-than': 'Monitoring',
  'election-timeout-ms': 'Raft',
  'max-segment-file-size': 'Storage',
  archive: 'Backups',
  'min-free-disk': 'Storage',
  'slot-move-rate': 'Server and cluster',
  'value-memory': 'Memory and eviction',
  'log-level': 'Monitoring',
};

export function topicOf(option: string): string {
  let topic = '';
  for (const name of optionRows.keys()) {
    topic = topicStarts[name as OptionName] ?? topic;
    if (name === option) break;
  }
  return topic;
}

/** As in `512mb`. */
export function sizeText(bytes: number): string {
  const at = [1, 2, 3, 4].findLastIndex((power) => bytes > 0 && bytes % 1024 ** power === 0);
  return at < 0 ? `${bytes}` : `${bytes / 1024 ** (at + 1)}${'kmgt'[at]}b`;
}

/** The default value with its unit. Empty for an option whose default is the empty string. */
export function defaultText({ type, unit, default: value }: OptionRow): string {
  if (type === 'memory' || type === 'outputLimits') {
    return `${value}`.replace(/\d+/g, (bytes) => sizeText(Number(bytes)));
  }
  return unit === undefined ? `${value}` : `${value} ${unit}`;
}
