// The vitals of this server, from the same readings as `/metrics`.

import type { ServerContext } from '../frontend/index.js';
import { hottestOf } from '../statistics/index.js';
import type { Collected } from './collector.js';
import type { Readiness } from './readiness.js';
import type { ReplicaVitals, Vitals } from './vitals.js';

const slowCommandsMax = 10;

export function ownVitals(
  { totals, ports }: Collected,
  { topology, process, settings, nowMs }: ServerContext,
  readiness: Readiness,
  monotonicMs: number,
): Vitals {
  const of = (name: string): number => totals.numberOf(name) ?? 0;
  const details = ports.map((port) => port.details!);
  const certificateSecondsLeft = totals.numberOf('holt_tls_certificate_left_seconds');
  const authoritySecondsLeft = totals.numberOf('holt_tls_authority_left_seconds');
  const threads = process.threads?.() ?? [];
  const archive = process.archive?.();
  return {
    server: topology.self.serverNumber,
    version: process.version,
    runId: process.runId,
    monotonicMs,
    wallMs: nowMs(),
    httpPort: settings.values.httpPort,
    readiness: readiness.word,
    clients: { count: of('redis_connected_clients'), max: of('redis_max_clients') },
    requests: {
      count: of('redis_commands_processed_total'),
      errorCount: of('redis_total_error_replies'),
      uncertainCount: of('holt_uncertain_replies_total'),
      searchCount: of('holt_search_queries_total'),
      durations: totals.bucketsOf('holt_request_duration_seconds')!.slice(0, -1),
    },
    stalledMs: of('holt_event_loop_stalled_seconds_total') * 1000,
    ...(threads.length > 1 && { threads }),
    disk: {
      freeBytes: of('holt_disk_free_bytes'),
      totalBytes: of('holt_disk_total_bytes'),
      minFreeBytes: of('holt_disk_min_free_bytes'),
      isLow: of('holt_disk_low') === 1,
      usableBytes: of('holt_disk_usable_bytes'),
      neededBytes: of('holt_disk_needed_bytes'),
    },
    memory: {
      processBytes: of('redis_memory_used_bytes'),
      neededBytes: of('holt_value_memory_needed_bytes'),
      limitBytes: of('holt_value_memory_limit_bytes'),
      dataBytes: of('redis_memory_used_dataset_bytes'),
      maxBytes: of('redis_memory_max_bytes'),
      policy: settings.values.maxmemoryPolicy,
    },
    ...(of('holt_cold_data_bytes') > 0 && {
      cold: {
        bytes: of('holt_cold_data_bytes'),
        reads: of('holt_cold_reads_total'),
        readMs: 1000 * totals.bucketsOf('holt_cold_read_duration_seconds')!.at(-1)!,
      },
    }),
    ...(certificateSecondsLeft !== undefined && { certificateSecondsLeft }),
    ...(authoritySecondsLeft !== undefined && { authoritySecondsLeft }),
    ...(of('holt_backup_every_seconds') > 0 && {
      backup: {
        everySeconds: of('holt_backup_every_seconds'),
        ageSeconds: of('holt_backup_age_seconds'),
        hasFailed: of('holt_backup_last_status') === 0,
        hasHookFailed: of('holt_backup_hook_last_status') === 0,
      },
    }),
    ...(archive && { archive }),
    replicas: ports.flatMap(({ group, details: { replica } = {} }): ReplicaVitals[] => {
      if (replica === undefined) return [];
      const { standing, ...rest } = replica;
      const isCaughtUp = standing === 'ready' || standing === 'electing';
      return [{ group, ...rest, isCaughtUp, isHeld: standing === 'stuck' }];
    }),
    slowCommands: details
      .flatMap(({ slowCommands }) => slowCommands)
      .sort((a, b) => b.at - a.at)
      .slice(0, slowCommandsMax),
    hotKeys: hottestOf(details.map(({ keyUses }) => keyUses)),
  };
}
