// Checks the manifest that a peer offers, before it is used: its names become file names here, and
// its lengths and numbers decide what is read, written and replaced.

import { attempt, shown } from '../../errors.js';
import type { ReplicaIdentity } from '../../identity.js';
import { type Membership, membershipOf } from '../../membership.js';
import { isFileName, isNatural } from '../manifest.js';
import type { SnapshotFile, SnapshotManifest } from '../store.js';

/** Returns the manifest, or what is wrong with it, as the end of a sentence. */
export function decodeOfferedManifest(
  bytes: Buffer,
  self: ReplicaIdentity,
): SnapshotManifest | string {
  let manifest: Partial<SnapshotManifest>;
  try {
    manifest = JSON.parse(bytes.toString()) as Partial<SnapshotManifest>;
  } catch {
    return 'its manifest is not JSON';
  }
  if (manifest === null || typeof manifest !== 'object') return 'its manifest is not an object';
  if (manifest.format !== 1)
    return `its format is ${shown(manifest.format)}, which is unknown here`;
  if (manifest.clusterId !== self.clusterId) {
    return `it belongs to cluster ${shown(manifest.clusterId)}, not ${self.clusterId}`;
  }
  if (manifest.group !== self.group) {
    return `it belongs to group ${shown(manifest.group)}, not ${self.group}`;
  }
  const wrong = wrongField(manifest);
  if (wrong !== undefined) return `its manifest has a wrong ${wrong}`;
  const { membership } = manifest as SnapshotManifest;
  return { ...(manifest as SnapshotManifest), membership: plainMembership(membership) };
}

function wrongField(manifest: Partial<SnapshotManifest>): string | undefined {
  const { snapshotId, index, term, stamp, createdMs, membership, files } = manifest;
  if (typeof snapshotId !== 'string' || !/^[0-9a-f]{32}$/.test(snapshotId)) return 'snapshotId';
  if (!isNatural(index) || index === 0) return 'index';
  if (!isNatural(term) || term === 0) return 'term';
  if (!isNatural(stamp)) return 'stamp';
  if (!isNatural(createdMs)) return 'createdMs';
  if (!isMembership(membership)) return 'membership';
  if (!Array.isArray(files) || files.length === 0) return 'files';
  if (!files.every(isFile)) return 'file';
  if (new Set(files.map(({ name }) => name)).size !== files.length) return 'file';
  return undefined;
}

function isFile(file: SnapshotFile | null): boolean {
  if (file === null || !isFileName(file.name)) return false;
  return isNatural(file.byteLength) && isNatural(file.crc32) && file.crc32 <= 0xffff_ffff;
}

/** Otherwise the snapshot would be refused only after all of it was received. */
function isMembership(membership: Membership | null | undefined): boolean {
  if (membership === undefined || membership === null || !isNatural(membership.index)) return false;
  return attempt(() => plainMembership(membership)) === undefined;
}

/** The membership as a configuration entry has it. Throws `RaftError`. */
function plainMembership({ index, voters, learners }: Membership): Membership {
  return membershipOf({ format: 1, voters, learners }, index);
}
