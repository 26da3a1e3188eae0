// Writes sets from their rows in a snapshot. No format of an export has expiry times of members.

import type { Buffer } from 'node:buffer';
import { firstVersions } from '../../rdb/file-parts.js';
import { valueTypes } from '../../rdb/value-types.js';
import { detailColumnIn, elementTableOf } from '../../storage/element-schema.js';
import { type ExportedValue, type ExportSource, StoredElements } from '../shared/export.js';
import { setType } from './set.js';

/** Of the members that have not expired. */
type Summary = [count: number, timedCount: number, lastMs: number];
type Member = [name: Buffer, expiresMs: number | null];

export function exportSets(source: ExportSource): (set: number) => ExportedValue | undefined {
  const { database, nowMs, isForReplica } = source;
  const members = new StoredElements<Member>(database, setType.code);
  const time = detailColumnIn(database, elementTableOf(setType.code)!);
  const summaries = database.prepareRow<Summary>(
    `SELECT count(*), count(${time}), max(${time})
     FROM set_members WHERE set_id = ? AND (${time} IS NULL OR ${time} > ?)`,
  );
  return (set) => {
    const [count, timedCount, lastMs] = summaries.get(set, nowMs)!;
    if (count === 0) return undefined;
    return {
      rdbType: valueTypes.set,
      // The file says in a note that the times are missing.
      version: timedCount === 0 ? firstVersions.keys : firstVersions.notes,
      // A set ends with its last member, and the key can tell that much.
      endMs: timedCount === count && !isForReplica ? lastMs : undefined,
      *write(writer, counts) {
        if (timedCount > 0) counts.untimedMembers = (counts.untimedMembers ?? 0) + timedCount;
        writer.unsigned(count);
        for (const [name, dueMs] of members.rows(set)) {
          if (dueMs === null || dueMs > nowMs) yield writer.string(name);
        }
      },
    };
  };
}
