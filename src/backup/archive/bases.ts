// Base backups: a snapshot of one group, in parts. They go straight from a replica to the archive,
// so the uploader needs no disk. The replica has verified the database before it made its checksum.

import fs from 'node:fs';
import { basename, join } from 'node:path';
import {
  crc32,
  type Snapshot,
  type SnapshotManifest,
  snapshotBytes,
  type Timers,
} from '../../../raft/internal.js';
import type { ArchiveSource } from '../../group/index.js';
import { mapConcurrently, ObjectStoreError, partsOf } from '../../object-store/index.js';
import type { Base, BaseContents } from './manifest.js';
import { type ObjectRef, type Objects, objectBytes, padded } from './objects.js';
import { fromAnyReplica, type SourceGroup } from './replicas.js';

const transfersMax = 4;
const renewalMs = 15_000;

export function uploadBase(
  objects: Objects,
  group: SourceGroup,
  timers: Pick<Timers, 'every'>,
): Promise<Pick<Base, 'index' | 'stamp' | 'byteLength' | 'contents'>> {
  const upload = async ({ source }: { source: ArchiveSource }) => {
    const { leaseId, manifest: snapshot } = await source.beginBase();
    // A read reports a pin that has ended.
    const cancel = timers.every(renewalMs, () => source.renewBase(leaseId).catch(() => {}));
    try {
      const { index, stamp, snapshotId } = snapshot;
      const stem = `group-${group.group}/base-${padded(index)}`;
      const parts: ObjectRef[][] = [];
      for (const file of snapshot.files) {
        const read = (at: number) => source.readBase(leaseId, `${snapshotId}/${file.name}`, at);
        parts.push(await uploadFile(objects, stem, piecesOf(file, read)));
      }
      const contents = await objects.putJson(stem, { snapshot, parts } satisfies BaseContents);
      return { index, stamp, byteLength: snapshotBytes(snapshot), contents };
    } finally {
      cancel();
      await source.endBase(leaseId).catch(() => {});
    }
  };
  return fromAnyReplica(group, upload, (error) => error instanceof ObjectStoreError);
}

async function* piecesOf(
  file: SnapshotManifest['files'][number],
  read: (offset: number) => Promise<Buffer>,
): AsyncIterable<Buffer> {
  let checksum = 0;
  for (let offset = 0; offset < file.byteLength;) {
    const piece = await read(offset);
    if (piece.length === 0) throw new Error('its snapshot is cut short');
    checksum = crc32(piece, checksum);
    offset += piece.length;
    yield piece;
  }
  if (checksum !== file.crc32) throw new Error('its snapshot does not match its checksum');
}

async function uploadFile(objects: Objects, stem: string, pieces: AsyncIterable<Buffer>) {
  const put = async (part: Buffer): Promise<ObjectRef> => {
    const ref = await objects.putData(stem, part);
    // Read back, because older bases will be deleted for this one.
    await objects.get(ref.name);
    return ref;
  };
  const refs: ObjectRef[] = [];
  const parts = partsOf(pieces, objectBytes);
  for await (const ref of mapConcurrently(parts, transfersMax, put)) refs.push(ref);
  return refs;
}

/** `path`: an empty directory. */
export async function downloadBase(
  objects: Objects,
  contents: ObjectRef,
  path: string,
  onBytes: (byteLength: number) => void,
): Promise<Snapshot> {
  const { snapshot, parts } = await objects.getJson<BaseContents>(contents.name);
  const get = ({ name }: ObjectRef) => objects.getData(name);
  for (const [at, file] of snapshot.files.entries()) {
    let checksum = 0;
    for await (const part of mapConcurrently(parts[at]!, transfersMax, get)) {
      fs.appendFileSync(join(path, basename(file.name)), part, { mode: 0o600 });
      checksum = crc32(part, checksum);
      onBytes(part.length);
    }
    if (checksum !== file.crc32) throw objects.damage(contents.name, 'lists a damaged snapshot');
  }
  return { path, manifest: snapshot };
}
