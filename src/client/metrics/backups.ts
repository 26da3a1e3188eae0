// The rows of INFO persistence about scheduled backups. They are the same at all ports of a server.

import type { BackupFacts } from '../backup-facts.js';
import type { ServerContext } from '../server-context.js';
import type { Metric, Value } from './metric.js';

/** `facts` is undefined without a schedule. */
function ofBackups(read: (facts: BackupFacts | undefined) => Value | undefined) {
  return ({ process }: ServerContext) => read(process.backups?.());
}

function statusOf(trouble: string | undefined): string {
  return trouble === undefined ? 'ok' : 'err';
}

export const backupMetrics: readonly Metric[] = [
  {
    name: 'backup_every_seconds',
    kind: 'gauge',
    unit: 's',
    meaning: 'The option `backup-every`; 0: this server takes no backups by itself',
    read: ofBackups((facts) => facts?.everySeconds ?? 0),
  },
  {
    name: 'backup_last_success_time',
    kind: 'gauge',
    unit: 's',
    meaning: 'When the newest good backup began, since 1970; 0 while there is none',
    read: ofBackups((facts) => Math.floor((facts?.last?.begunMs ?? 0) / 1000)),
  },
  {
    name: 'backup_age_seconds',
    kind: 'gauge',
    unit: 's',
    meaning:
      "The time since then; while there is none, since the server's start. Omitted without a " +
      'schedule',
    read: ofBackups((facts) => facts && Math.floor(facts.ageMs / 1000)),
  },
  {
    name: 'backup_last_status',
    kind: 'text',
    meaning: '`err` if the last attempt at a backup failed, else `ok`. The log has the reason',
    read: ofBackups((facts) => statusOf(facts?.trouble)),
  },
  {
    name: 'backup_in_progress',
    kind: 'gauge',
    meaning: '1 while this server copies or verifies a backup',
    read: ofBackups((facts) => (facts?.isInProgress === true ? 1 : 0)),
  },
  {
    name: 'backup_last_bytes',
    kind: 'gauge',
    unit: 'bytes',
    meaning: 'Size of the newest good backup; 0 while there is none',
    read: ofBackups((facts) => facts?.last?.bytes ?? 0),
  },
  {
    name: 'backup_last_duration_seconds',
    kind: 'gauge',
    unit: 's',
    meaning: 'How long it took to copy and verify that backup; 0 while there is none',
    read: ofBackups((facts) => (facts?.last?.durationMs ?? 0) / 1000),
  },
  {
    name: 'backup_failures',
    kind: 'counter',
    meaning: "Attempts at a backup that failed since the server's start, without those of the hook",
    read: ofBackups((facts) => facts?.failures ?? 0),
  },
  {
    name: 'backup_hook_last_status',
    kind: 'text',
    meaning: '`err` if the last run of `backup-hook` failed or took too long, else `ok`',
    read: ofBackups((facts) => statusOf(facts?.hookTrouble)),
  },
];
