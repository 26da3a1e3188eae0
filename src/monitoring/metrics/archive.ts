// The rows of INFO persistence about the archive. They are the same at all ports of a server.

import type { ArchiveFacts } from '../../backup/schedule/index.js';
import type { ServerContext } from '../../frontend/index.js';
import type { Metric, Value } from './metric.js';

/** `facts` is undefined without an archive. */
function ofArchive(read: (facts: ArchiveFacts | undefined) => Value | undefined) {
  return ({ process }: ServerContext) => read(process.archive?.());
}

export const archiveMetrics: readonly Metric[] = [
  {
    name: 'archive_enabled',
    meaning: '1 if the option `archive` is set. Otherwise the other archive fields are omitted',
    read: ofArchive((facts) => (facts === undefined ? 0 : 1)),
  },
  {
    name: 'archive_from_ms',
    meaning: 'The earliest Unix time that the archive can restore, or 0',
    read: ofArchive((facts) => facts && (facts.status?.range?.fromMs ?? 0)),
  },
  {
    name: 'archive_until_ms',
    meaning: 'The latest Unix time that the archive can restore, or 0',
    read: ofArchive((facts) => facts && (facts.status?.range?.untilMs ?? 0)),
  },
  {
    name: 'archive_lag_seconds',
    meaning: 'The period whose writes would be lost with all servers; normally below 10',
    read: ofArchive((facts) => facts && Math.floor(facts.lagMs / 1000)),
  },
  {
    name: 'archive_gaps',
    meaning: 'Periods within `archive-keep` that cannot be restored',
    read: ofArchive((facts) => facts && (facts.status?.gaps ?? 0)),
  },
  {
    name: 'archive_needs_base',
    meaning: '1 while new writes cannot be restored until a base backup is uploaded',
    read: ofArchive((facts) => facts && (facts.status?.needsBase ? 1 : 0)),
  },
  {
    name: 'archive_uploader',
    meaning: 'The number of the server that uploads, or 0 if none has reported yet',
    read: ofArchive((facts) => facts && (facts.status?.uploader ?? 0)),
  },
  {
    name: 'archive_last_check_ms',
    meaning: 'Unix time of the last check of the archived objects, or 0',
    read: ofArchive((facts) => facts && (facts.status?.checkedMs ?? 0)),
  },
  {
    name: 'archive_last_status',
    meaning: '`err` if uploading or the last check failed, else `ok`',
    read: ofArchive((facts) => facts && (facts.problem === undefined ? 'ok' : 'err')),
  },
  {
    name: 'archive_last_error',
    meaning: 'The reason for `err`, or empty',
    // The reason may quote the storage service. Clients split INFO at line breaks, and parse a
    // value with `=` as a list of pairs.
    read: ofArchive((facts) => facts && (facts.problem ?? '').replace(/[\s=]+/g, ' ')),
  },
];
