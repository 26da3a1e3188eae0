// INFO server and cpu: the process and its machine.

import { modulesAt, redisVersionAt } from '../../../sqlite-sm/internal.js';
import type { ServerContext } from '../../frontend/index.js';
import { idleMetrics } from './idle.js';
import { constant, type MetricSection } from './metric.js';

function upSeconds({ nowMs, process }: ServerContext): number {
  return Math.floor((nowMs() - process.startedAtMs) / 1000);
}

function seconds(microseconds: number): string {
  return (microseconds / 1e6).toFixed(6);
}

export const serverSection: MetricSection = {
  title: 'Server',
  metrics: [
    {
      name: 'redis_version',
      meaning: 'The Redis version that Holt is compatible with',
      read: ({ process }) => redisVersionAt(process.applyVersion()),
    },
    {
      name: 'redis_git_sha1',
      meaning: 'Always 00000000, as in a release of Redis',
      read: () => '00000000',
    },
    constant('redis_git_dirty', 0),
    {
      name: 'redis_mode',
      meaning: '`cluster`; at a proxy `standalone`',
      read: ({ replica }) => (replica === undefined ? 'standalone' : 'cluster'),
    },
    {
      name: 'holt_version',
      meaning: 'Version of Holt',
      read: ({ process }) => process.version,
    },
    {
      name: 'os',
      meaning: 'Operating system and processor',
      read: ({ process }) => process.system,
    },
    constant('arch_bits', 64),
    {
      name: 'process_id',
      meaning: 'The process id',
      read: ({ process }) => process.pid,
    },
    {
      name: 'run_id',
      meaning: 'Random, new with each start',
      read: ({ process }) => process.runId,
    },
    {
      name: 'tcp_port',
      meaning: 'Client port of this replica',
      read: ({ clientPort }) => clientPort,
    },
    {
      name: 'http_port',
      meaning: 'The option `http-port`; 0: none',
      read: ({ settings }) => settings.values.httpPort,
    },
    {
      name: 'availability_zone',
      meaning: 'The zone of the server; empty if it has none',
      read: ({ process }) => process.zone?.replace(/[\r\n]/g, ' ') ?? '',
    },
    {
      name: 'server_readiness',
      meaning: 'The word that `/readyz` answers',
      read: ({ process }) => process.health?.readiness().word,
    },
    {
      name: 'server_ready',
      meaning: '1 while `/readyz` answers 200',
      read: ({ process: { health } }) => health && Number(health.readiness().isReady),
    },
    {
      name: 'server_time_usec',
      meaning: 'Unix time',
      read: ({ nowMs }) => Math.floor(nowMs()) * 1000,
    },
    {
      name: 'uptime_in_seconds',
      meaning: 'Since the process started',
      read: upSeconds,
    },
    {
      name: 'uptime_in_days',
      meaning: 'The same in whole days',
      read: (context) => Math.floor(upSeconds(context) / 86_400),
    },
    { ...constant('hz', 10, 'how often a leader looks for expired keys'), unit: '1/s' },
    { ...constant('configured_hz', 10), unit: '1/s' },
    {
      name: 'lru_clock',
      unit: 's',
      meaning: 'Seconds since 1970, the lower 24 bits',
      read: ({ nowMs }) => Math.floor(nowMs() / 1000) % 2 ** 24,
    },
  ],
};

export const cpuSection: MetricSection = {
  title: 'CPU',
  metrics: [
    {
      name: 'used_cpu_sys',
      isCounter: true,
      unit: 's',
      meaning: 'System CPU time; CONFIG RESETSTAT does not reset it',
      read: ({ process }) => seconds(process.usage().systemMicroseconds),
    },
    {
      name: 'used_cpu_user',
      isCounter: true,
      unit: 's',
      meaning: 'User CPU time; CONFIG RESETSTAT does not reset it',
      read: ({ process }) => seconds(process.usage().userMicroseconds),
    },
    {
      name: 'event_loop_stalls',
      isCounter: true,
      meaning: 'How often the main thread, or one with replicas, was blocked for 100 ms or more',
      read: ({ process }) => process.health?.stalls().count,
    },
    {
      name: 'event_loop_stalled_ms',
      isCounter: true,
      meaning: 'Total duration of event loop stalls. Both stall counters survive CONFIG RESETSTAT',
      read: ({ process: { health } }) => health && Math.round(health.stalls().totalMs),
    },
    {
      name: 'threadN',
      meaning:
        'For each thread, 0 being the main one: `busy_ms` of its event loop, its `groups`, and ' +
        '`sockets`, which is always 0',
      lines: ({ process }) =>
        (process.threads?.() ?? []).map(({ busyMs, groups, sockets }, thread) => [
          `thread${thread}`,
          `busy_ms=${Math.round(busyMs)},groups=${groups.join(' ')},sockets=${sockets}`,
        ]),
    },
    idleMetrics('cpu'),
  ],
};

export const modulesSection: MetricSection = {
  title: 'Modules',
  metrics: [
    {
      name: 'module',
      meaning: 'One line for each module of Redis whose commands all groups of the server have',
      lines: ({ process }) =>
        modulesAt(process.applyVersion()).map(({ name, version }) => [
          'module',
          `name=${name},ver=${version},api=1,filters=0,usedby=[],using=[],options=[]`,
        ]),
    },
  ],
};
