// The options that should have the same value on all servers. No data is at risk if they differ,
// but behaviour then depends on which server leads, or on which one a client has reached.

import { fieldOf, type OptionName, type ServerOptions } from './options.js';

export const commonOptionNames: readonly OptionName[] = [
  'replace-after',
  'balance-leaders',
  'leader-zone',
  'slot-move-rate',
  'sentinel-names',
  'sentinel-replicas',
  'election-timeout-ms',
  'heartbeat-period-ms',
  'search-default-dialect',
  'read-mode',
  'history-window',
  'archive',
  'archive-keep',
  'archive-max-backlog',
  'maxmemory',
  'maxmemory-policy',
];

/** By name. */
export function commonOptionsOf(options: ServerOptions): Record<string, string> {
  return Object.fromEntries(
    commonOptionNames.map((name) => [name, String(options[fieldOf(name) as keyof ServerOptions])]),
  );
}
