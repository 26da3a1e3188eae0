// The rows of INFO persistence about scheduled backups. They are the same at all ports of a server.

import type { BackupFacts } from '../../backup/schedule/index.js';
import type { ServerContext } from '../../frontend/index.js';
import type { Metric, Value } from './metric.js';

/** `facts` is undefined without a schedule. */
function ofBackups(read: (facts: BackupFacts | undefined) => Value | undefined) {
  return ({ process }: ServerContext) => read(process.backups?.());
}

function statusOf(problem: string | undefined): string {
  return problem === undefined ? 'ok' : 'err';
}

export const backupMetrics: readonly Metric[] = [
  {
    name: 'backup_every_seconds',
    meaning: 'The option `backup-every`; 0: no scheduled backups',
    read: ofBackups((facts) => facts?.everySeconds ?? 0),
  },
  {
    name: 'backup_last_success_time',
    unit: 's',
    meaning: 'Unix time at which the last successful backup began, or 0',
    read: ofBackups((facts) => Math.floor((facts?.last?.begunMs ?? 0) / 1000)),
  },
  {
    name: 'backup_age_seconds',
    meaning:
      'Time since the last successful backup, or else since startup. Omitted without a ' +
      'schedule',
    read: ofBackups((facts) => facts && Math.floor(facts.ageMs / 1000)),
  },
  {
    name: 'backup_last_status',
    meaning: '`err` if the last attempt at a backup failed, else `ok`. The log has the reason',
    read: ofBackups((facts) => statusOf(facts?.problem)),
  },
  {
    name: 'backup_in_progress',
    meaning: '1 while this server copies or verifies a backup',
    read: ofBackups((facts) => (facts?.isInProgress === true ? 1 : 0)),
  },
  {
    name: 'backup_last_bytes',
    meaning: 'Size of the last successful backup, or 0',
    read: ofBackups((facts) => facts?.last?.bytes ?? 0),
  },
  {
    name: 'backup_last_duration_seconds',
    meaning: 'Time to copy and verify the last successful backup, or 0',
    read: ofBackups((facts) => (facts?.last?.durationMs ?? 0) / 1000),
  },
  {
    name: 'backup_failures',
    isCounter: true,
    meaning: 'Failed backups, excluding failed hooks',
    read: ofBackups((facts) => facts?.failures ?? 0),
  },
  {
    name: 'backup_hook_last_status',
    meaning: '`err` if the last run of `backup-hook` failed or took too long, else `ok`',
    read: ofBackups((facts) => statusOf(facts?.hookProblem)),
  },
];
