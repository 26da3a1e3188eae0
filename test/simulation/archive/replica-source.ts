// What a simulated replica offers to the uploader, as `src/server/replica/` puts it together.

import assert from 'node:assert/strict';
import { SnapshotPins } from '../../../src/frontend/index.js';
import type { HistoryOffer } from '../../../src/group/history/replica-history.js';
import {
  ArchiveBacklog,
  type ArchiveSource,
  archiveSource,
  LogSource,
} from '../../../src/group/index.js';
import { snapshotOffer } from '../../../src/server/replica/snapshot-offer.js';
import type { SimServer } from '../sim-server.js';

const backlogCheckMs = 100;
const pieceBytes = 64 * 1024;

/** Undefined in runs without an archive. */
export function backlogOf(server: SimServer): ArchiveBacklog | undefined {
  const { archiveMaxBacklog, process } = server;
  if (archiveMaxBacklog === undefined) return undefined;
  return new ArchiveBacklog({
    journal: process.storage.journal,
    settings: {
      archive: 'memory',
      get archiveMaxBacklog() {
        return archiveMaxBacklog();
      },
    },
    isDiskShort: () => server.isLow,
  });
}

export function startArchiveSource(server: SimServer, backlog: ArchiveBacklog): ArchiveSource {
  const { node, machine, storage, snapshots, timers } = server.process;
  timers.every(backlogCheckMs, () => node.compactLog());
  const pins = new SnapshotPins((snapshot) => snapshots.acquire(snapshot), timers);
  const offer = snapshotOffer(node, pins, { takeAtCut: () => assert.fail('A base has no cut') });
  const log = new LogSource({
    journal: storage.journal,
    files: server.disk,
    machine,
    backlog,
    confirmState: offer.confirmState,
    events: () => [],
  });
  return archiveSource(log, offer, historyOf(server));
}

/** `ReplicaHistory` needs real files. Here a pin has copies of the snapshots. */
function historyOf({ disk, process, world }: SimServer): Parameters<typeof archiveSource>[2] {
  const pins = new Map<string, ReadonlyMap<string, Buffer>>();
  return {
    offer() {
      const copies = new Map<string, Buffer>();
      for (const { path, manifest } of process.snapshots.all) {
        for (const { name, byteLength } of manifest.files) {
          const [file, bytes] = [disk.open(`${path}/${name}`, 'read'), Buffer.alloc(byteLength)];
          file.readSync(bytes, 0);
          file.closeSync();
          copies.set(`${manifest.snapshotId}/${name}`, bytes);
        }
      }
      const leaseId = `${world.eventCount}-${pins.size}`;
      pins.set(leaseId, copies);
      return { leaseId } as HistoryOffer;
    },
    async read(leaseId, name, offset) {
      const copies = pins.get(leaseId);
      if (copies === undefined) throw new Error('the pin has ended');
      return copies.get(name)!.subarray(offset, offset + pieceBytes);
    },
    renew: (leaseId) => pins.has(leaseId),
    end: (leaseId) => pins.delete(leaseId),
  };
}
