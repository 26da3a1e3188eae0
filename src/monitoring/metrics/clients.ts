// INFO clients.

import { idleMetrics } from './idle.js';
import type { MetricSection } from './metric.js';

function highest(numbers: readonly number[]): number {
  return numbers.reduce((most, number) => Math.max(most, number), 0);
}

export const clientsSection: MetricSection = {
  title: 'Clients',
  metrics: [
    {
      name: 'connected_clients',
      meaning: 'Client connections',
      read: ({ clients }) => clients().length,
    },
    {
      name: 'maxclients',
      meaning: 'The option of that name',
      read: ({ settings }) => settings.values.maxclients,
    },
    {
      name: 'client_recent_max_input_buffer',
      unit: 'bytes',
      meaning: 'The largest current input buffer of a client',
      read: ({ clients }) => highest(clients().map(({ inputBytes }) => inputBytes)),
    },
    {
      name: 'client_recent_max_output_buffer',
      unit: 'bytes',
      meaning: 'The largest current output buffer of a client',
      read: ({ clients }) => highest(clients().map(({ outputBytes }) => outputBytes)),
    },
    {
      name: 'blocked_clients',
      meaning: 'Clients in a blocking command, such as WAIT, or held by CLIENT PAUSE',
      read: ({ blocked, pause }) => blocked.count + pause.waitingCount,
    },
    {
      name: 'tracking_clients',
      meaning: 'Clients with CLIENT TRACKING',
      read: ({ tracking }) => tracking.counts.clients,
    },
    idleMetrics('clients'),
    {
      name: 'total_blocking_keys',
      meaning: 'Keys on which clients are blocked',
      read: ({ blocked }) => blocked.countKeys(false),
    },
    {
      name: 'total_blocking_keys_on_nokey',
      meaning: 'Keys whose deletion unblocks a client, as for XREADGROUP',
      read: ({ blocked }) => blocked.countKeys(true),
    },
  ],
};
