// The layout of a backup in a bucket.
//
//   PREFIX/data-CLUSTER-RANDOM/group-1/data.db.gz   each file of a backup; `.gz.age` if encrypted
//   PREFIX/holt-backup.json                         the manifest, written last
//
// Each upload has a folder of its own, so uploads never overwrite each other's data. Its name tells
// which cluster an unfinished upload belongs to.

import { randomBytes } from 'node:crypto';
import {
  type ObjectStore,
  ObjectStoreError,
  readJson,
  type StoredObject,
} from '../../object-store/index.js';

export interface Manifest {
  readonly format: 1;
  readonly folder: string;
  readonly isEncrypted: boolean;
  readonly files: readonly ManifestFile[];
  /** The `BackupRecord` of a scheduled backup. Servers must read it without a private key. */
  readonly schedule?: object | undefined;
}

export interface ManifestFile {
  readonly path: string;
  readonly byteLength: number;
  /** The size and checksum of the object, after compression and encryption. */
  readonly storedBytes: number;
  readonly sha256: string;
}

export const manifestName = 'holt-backup.json';

export function newFolder(clusterId: string): string {
  return `data-${clusterId}-${randomBytes(8).toString('hex')}`;
}

/** `name`: a key without the backup's prefix. Without `clusterId`, any cluster matches. */
export function isUploadOf(name: string, clusterId?: string): boolean {
  const owner = /^data-([0-9a-f]+)-[0-9a-f]{16}\//.exec(name)?.[1];
  return owner !== undefined && owner === (clusterId ?? owner);
}

export function keyOf(prefix: string, { folder, isEncrypted }: Manifest, path: string): string {
  return `${prefix}${folder}/${path}.gz${isEncrypted ? '.age' : ''}`;
}

/** A relative path that cannot leave its directory: no segment is empty or begins with a dot. */
export function isSafePath(path: unknown): boolean {
  if (typeof path !== 'string' || path.length > 200) return false;
  return path.split('/').every((segment) => /^\w[\w.-]*$/.test(segment));
}

/** Undefined if there is none. Returns an error if it is unusable, and throws store errors. */
export async function readManifest(
  store: ObjectStore,
  prefix: string,
): Promise<Manifest | ObjectStoreError | undefined> {
  const found: Partial<Manifest> | undefined = await readJson(store, prefix + manifestName);
  if (found === undefined || isManifest(found)) return found;
  const url = store.urlOf(prefix + manifestName);
  if (!(Number(found.format) > 1)) {
    return new ObjectStoreError('damaged', `"${url}" is not a valid manifest`);
  }
  const text = `A newer release wrote "${url}", so use the holt program of that release`;
  return new ObjectStoreError('failed', text);
}

function isManifest(found: Partial<Manifest>): found is Manifest {
  const { format, folder, isEncrypted, files } = found;
  if (format !== 1 || typeof isEncrypted !== 'boolean' || !isSafePath(folder)) return false;
  if (!Array.isArray(files) || files.length === 0 || !files.every(isFile)) return false;
  return new Set(files.map(({ path }) => path)).size === files.length;
}

function isFile(file: ManifestFile | null): boolean {
  if (file === null || !isSafePath(file.path) || typeof file.sha256 !== 'string') return false;
  return [file.byteLength, file.storedBytes].every((n) => Number.isSafeInteger(n) && n >= 0);
}

/** Whether a listing has each object of the backup, with the right size. */
export function hasAllObjects(
  prefix: string,
  manifest: Manifest,
  objects: readonly StoredObject[],
): boolean {
  const sizes = new Map(objects.map(({ key, byteLength }) => [key, byteLength]));
  return manifest.files.every(
    ({ path, storedBytes }) => sizes.get(keyOf(prefix, manifest, path)) === storedBytes,
  );
}
