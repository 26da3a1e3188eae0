// Snapshots for tests of backups, intact and damaged.

import fs from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import type { SnapshotManifest } from '../../../../raft/index.js';
import { encodeManifest } from '../../../../raft/snapshot/manifest.js';
import { type SlotRange, takeSlotsArgs } from '../../../../sqlite-sm/index.js';
import { MachineHarness } from '../../../sqlite-sm/machine-fixture.js';
import { takeSnapshot } from '../../../sqlite-sm/snapshot-fixture.js';

export function manifestOf(group: number, snapshotId: string, data: Buffer): SnapshotManifest {
  const voter = { replicaId: 'a'.repeat(40), host: '127.0.0.1', port: 1, attributes: {} };
  return {
    format: 1,
    snapshotId,
    clusterId: 'c'.repeat(32),
    group,
    index: 1,
    term: 1,
    stamp: 1,
    createdMs: 1,
    membership: { index: 1, voters: [voter], learners: [] },
    files: [{ name: 'data.db', byteLength: data.length, crc32: crc32(data) }],
  };
}

/** The bytes of `data.db` of a group with these slots and some keys. */
export async function databaseOf(slots: SlotRange): Promise<Buffer> {
  const harness = new MachineHarness();
  harness.raiseVersion();
  harness.run(...takeSlotsArgs([slots]));
  const key = (n: number): string => `{${slots[0] === 0 ? 'b' : 'a'}}${n}`;
  harness.runBatch(Array.from({ length: 200 }, (_, n) => ['SET', key(n), 'x'.repeat(1000)]));
  const { directory } = await takeSnapshot(harness.machine);
  harness.machine.close();
  return fs.readFileSync(join(directory, 'data.db'));
}

/** With 16 KiB overwritten in the middle. */
export function damagedCopy(data: Buffer): Buffer {
  const start = Math.floor(data.length / 2);
  return Buffer.from(data).fill(0xa5, start, start + 16 * 1024);
}

/** The checksum is right, whatever `data` is. */
export function writeGroup(backup: string, group: number, data: Buffer): void {
  const directory = join(backup, `group-${group}`);
  fs.mkdirSync(directory, { recursive: true });
  fs.writeFileSync(join(directory, 'data.db'), data);
  const manifest = encodeManifest(manifestOf(group, 'a'.repeat(32), data));
  fs.writeFileSync(join(directory, 'manifest.json'), manifest);
}
