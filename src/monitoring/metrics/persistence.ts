// INFO persistence: snapshots and the Raft log, under the names of RDB and AOF.

import { lastSaveSeconds } from '../../frontend/index.js';
import { archiveMetrics } from './archive.js';
import { backupMetrics } from './backups.js';
import { idleMetrics } from './idle.js';
import { constant, type MetricSection } from './metric.js';

/** -1 when there is no such time. */
function wholeSeconds(milliseconds: number | undefined): number {
  return milliseconds === undefined ? -1 : Math.floor(milliseconds / 1000);
}

function rounded(bytes: number | undefined): number | undefined {
  return bytes === undefined ? undefined : Math.max(0, Math.round(bytes));
}

export const persistenceSection: MetricSection = {
  title: 'Persistence',
  metrics: [
    constant('loading', 0, 'a server accepts clients when its state is loaded'),
    constant('async_loading', 0),
    {
      name: 'rdb_changes_since_last_save',
      meaning:
        'Key changes since the last snapshot or startup; all are durable. A proxy sums over ' +
        'all groups',
      read: ({ replica, groupSnapshots }) =>
        replica?.snapshots.changes() ?? groupSnapshots?.changes,
    },
    {
      name: 'rdb_bgsave_in_progress',
      meaning: '1 while a snapshot is being taken',
      read: ({ replica, groupSnapshots }) =>
        (replica?.snapshots.status() ?? groupSnapshots)?.isTaking ? 1 : 0,
    },
    {
      name: 'rdb_last_save_time',
      unit: 's',
      meaning:
        'Unix time of the last snapshot, or else of startup. A proxy reports the oldest ' +
        'among the groups',
      read: lastSaveSeconds,
    },
    {
      name: 'rdb_last_bgsave_status',
      meaning: '`err` if the last snapshot failed, else `ok`',
      read: ({ replica }) => (replica?.snapshots.status().lastError === undefined ? 'ok' : 'err'),
    },
    {
      name: 'rdb_last_bgsave_time_sec',
      meaning: 'Duration of the last snapshot; -1 if there was none since startup',
      read: ({ replica }) => wholeSeconds(replica?.snapshots.status().lastMs),
    },
    {
      name: 'rdb_current_bgsave_time_sec',
      meaning: 'Duration of the running snapshot, or -1',
      read: ({ replica }) => wholeSeconds(replica?.snapshots.status().takingMs),
    },
    constant('aof_enabled', 1, 'the Raft log holds every write'),
    constant('aof_rewrite_in_progress', 0),
    constant('aof_last_rewrite_time_sec', -1, 'the log is truncated, never rewritten'),
    constant('aof_current_rewrite_time_sec', -1),
    constant('aof_last_bgrewrite_status', 'ok'),
    constant('aof_last_write_status', 'ok', 'the server exits if a write fails'),
    {
      name: 'aof_current_size',
      unit: 'bytes',
      meaning: 'Size of the Raft log',
      read: ({ replica }) => replica?.raft().logBytes ?? 0,
    },
    { ...constant('aof_base_size', 0, 'no part of the log is permanent'), unit: 'bytes' },
    idleMetrics('persistence'),
    {
      name: 'disk_free_bytes',
      meaning: 'Free space on the disk of this replica, read once a second',
      read: ({ replica }) => replica?.disk.freeBytes ?? 0,
    },
    {
      name: 'disk_total_bytes',
      meaning: 'Size of that disk',
      read: ({ replica }) => replica?.disk.totalBytes,
    },
    {
      name: 'disk_min_free_bytes',
      meaning: 'The option `min-free-disk`',
      read: ({ settings }) => settings.values.minFreeDisk,
    },
    {
      name: 'disk_low',
      meaning:
        '1 while the data does not fit on the disk, so that writes that need space are refused',
      read: ({ replica }) => (replica?.disk.isLow ? 1 : 0),
    },
    {
      name: 'disk_usable_bytes',
      meaning: "Free space, together with what the server's databases, snapshots and logs take",
      read: ({ replica }) => rounded(replica?.disk.balance?.capacityBytes),
    },
    {
      name: 'disk_needed_bytes',
      meaning: "The least usable space for the server's data, by [the formula](sizing.md#the-disk)",
      read: ({ replica }) => replica?.disk.neededBytes,
    },
    {
      name: 'disk_log_allowance_bytes',
      meaning: 'What the logs of the server may take, after the data and the next snapshots',
      read: ({ replica }) => rounded(replica?.disk.balance?.allowanceBytes),
    },
    {
      name: 'disk_log_room_bytes',
      meaning: 'The part of that allowance that the logs do not use. The history borrows it',
      read: ({ replica }) => rounded(replica?.disk.balance?.roomBytes),
    },
    {
      name: 'history_cut_short',
      meaning: '1 while the history is shorter than `history-window` for lack of disk space',
      read: ({ replica }) => replica && Number(replica.history?.isCutShort ?? false),
    },
    {
      name: 'history_seconds',
      meaning: 'How far back the history reaches. A proxy reports what all leaders have',
      read: ({ replica, groupSnapshots, nowMs }) => {
        const startMs = replica?.history?.earliest?.stamp ?? groupSnapshots?.historyStartMs;
        return startMs === undefined ? 0 : Math.max(0, wholeSeconds(nowMs() - startMs));
      },
    },
    ...backupMetrics,
    ...archiveMetrics,
  ],
};
