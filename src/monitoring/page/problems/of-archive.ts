// What is wrong with the archive. All servers know of it, but it is one problem of the cluster.

import { type ArchiveSummary, archiveOf } from '../archive.js';
import type { Problem } from '../browser/overview.js';
import type { Facts } from '../facts.js';
import { counted, durationText, listed } from '../wording.js';

const lagSecondsMax = 60;

export function archiveProblems(facts: Facts): Problem[] {
  const archive = archiveOf(facts);
  if (archive === undefined) return [];
  return [uploadProblem(archive), gapProblem(archive), missingOption(facts)].flatMap(
    (problem) => problem ?? [],
  );
}

export function uploadProblem(archive: ArchiveSummary): Problem | undefined {
  const { uploader, until, lagSeconds, needsBase, error } = archive;
  const server = uploader === undefined ? 'the leader of the metadata group' : `server ${uploader}`;
  const withoutRange = archive.isRangeUnknown
    ? 'What the archive can restore is unknown, and new writes are not archived.'
    : 'Nothing can be restored from the archive yet.';
  const risk =
    until === undefined
      ? withoutRange
      : `Losing all servers would lose the writes of the last ${durationText(lagSeconds)}.`;
  if (error !== undefined) {
    return {
      id: 'archive-failed',
      level: 'failure',
      title: 'Archiving has failed',
      detail: `${error.replace(/\.$/, '')}. ${risk}`,
      advice:
        `Check the log of ${server}, its credentials, and that the storage is reachable and ` +
        'not full. Uploads are retried.',
    };
  }
  if (lagSeconds <= lagSecondsMax) return undefined;
  return {
    id: 'archive-lag',
    level: 'warning',
    title: 'The archive is behind',
    detail: risk,
    advice: needsBase
      ? `Wait until ${server} has uploaded a base backup.`
      : `Check that every group has a leader, and the bandwidth from ${server} to the storage.`,
  };
}

export function gapProblem({ gaps, needsBase }: ArchiveSummary): Problem | undefined {
  if (gaps === 0) return undefined;
  return {
    id: 'archive-gap',
    level: 'warning',
    title: `The archive has ${counted(gaps, 'gap')}`,
    detail: needsBase
      ? 'Times in a gap cannot be restored, nor can the present until a base backup is uploaded.'
      : 'Times in a gap cannot be restored. Later times are not affected.',
    advice:
      'If the storage was unreachable, raise archive-max-backlog. Otherwise check that nothing ' +
      'else deletes or changes its objects. A gap expires after archive-keep.',
  };
}

function missingOption(facts: Facts): Problem | undefined {
  const servers = facts.servers
    .filter(({ vitals }) => vitals !== undefined && vitals.archive === undefined)
    .map(({ server }) => server);
  if (servers.length === 0) return undefined;
  return {
    id: 'archive-option',
    level: 'warning',
    title: `The option archive is missing on ${listed('server', servers)}`,
    detail: 'Nothing is archived while such a server leads the metadata group.',
    advice: 'Start all servers with the same archive.',
    servers,
  };
}
