// Everything that the uploader of the archive can ask of a replica. Servers of different releases
// exchange these names and arguments.

import type { SnapshotManifest } from '../../../raft/internal.js';
import type { SnapshotOffer } from '../../backup/schedule/index.js';
import type { ReplicaHistory } from '../history/replica-history.js';
import type { LogSource } from './log-source.js';

export interface ArchiveSource extends Pick<LogSource, keyof LogSource> {
  /** Takes a snapshot that has all committed entries. An unused pin ends after a minute. */
  beginBase(): Promise<{ readonly leaseId: string; readonly manifest: SnapshotManifest }>;
  /** `name`: `SNAPSHOT-ID/FILE`. Returns a piece of the file. */
  readBase(leaseId: string, name: string, offset: number): Promise<Buffer>;
  renewBase(leaseId: string): Promise<unknown>;
  endBase(leaseId: string): Promise<unknown>;
}

export function archiveSource(
  log: LogSource,
  offer: SnapshotOffer,
  history: Pick<ReplicaHistory, 'offer' | 'read' | 'renew' | 'end'>,
): ArchiveSource {
  return {
    position: log.position.bind(log),
    locate: log.locate.bind(log),
    readLog: log.readLog.bind(log),
    release: log.release.bind(log),
    async beginBase() {
      if (!(await offer.confirmState()))
        throw new Error('it is behind, or its group has no leader');
      const { manifest } = await offer.pinSnapshot();
      // A pinned snapshot would keep all later log, however slow the bucket is. A pin of history
      // does not, and ends when the disk is short of space.
      try {
        return { leaseId: history.offer(true).leaseId, manifest };
      } finally {
        offer.pins.end(manifest.snapshotId);
      }
    },
    readBase: (leaseId, name, offset) => history.read(leaseId, name, offset),
    renewBase: async (leaseId) => history.renew(leaseId),
    endBase: async (leaseId) => history.end(leaseId),
  };
}

/** Calls a method by its name. The result is its bytes, or else JSON. */
export async function callSource(
  source: ArchiveSource,
  method: string,
  args: readonly unknown[],
): Promise<Buffer | string> {
  const isPlain = (arg: unknown) => typeof arg === 'string' || Number.isSafeInteger(arg);
  if (!Object.hasOwn(source, method) || !args.every(isPlain)) {
    throw new Error('it does not understand the request');
  }
  const result: unknown = await Reflect.apply(source[method as keyof ArchiveSource], source, args);
  return Buffer.isBuffer(result) ? result : JSON.stringify(result ?? null);
}
