// Uploads a verified backup from a local directory.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import {
  type Chunks,
  type Cipher,
  compress,
  type ObjectStore,
  ObjectStoreError,
  putJson,
  type StoredObject,
} from '../../object-store/index.js';
import {
  hasAllObjects,
  isSafePath,
  isUploadOf,
  keyOf,
  type Manifest,
  type ManifestFile,
  manifestName,
  newFolder,
} from './manifest.js';

export interface Upload {
  readonly directory: string;
  /** The size of each file, by its path in `directory`. */
  readonly files: Readonly<Record<string, number>>;
  readonly clusterId: string;
  readonly encrypt: Cipher | undefined;
  readonly onBytes?: (byteLength: number) => void;
  /** Called when the data is uploaded. Returns `Manifest.schedule`. */
  readonly beforeManifest?: () => Promise<object>;
}

/** Throws unless the prefix has nothing but unfinished uploads. Returns their URLs. */
export async function checkIsUnused(store: ObjectStore, prefix: string): Promise<string[]> {
  const unfinished = new Set<string>();
  for await (const { key } of store.list(prefix)) {
    const name = key.slice(prefix.length);
    if (!isUploadOf(name)) {
      throw new ObjectStoreError(
        'exists',
        `Cannot back up to "${store.urlOf(prefix)}": it exists, and nothing is overwritten`,
      );
    }
    unfinished.add(store.urlOf(prefix + name.split('/')[0]));
  }
  return [...unfinished];
}

export async function uploadBackup(
  store: ObjectStore,
  prefix: string,
  upload: Upload,
): Promise<void> {
  const files: ManifestFile[] = [];
  const folder = newFolder(upload.clusterId);
  const manifest: Manifest = { format: 1, folder, isEncrypted: !!upload.encrypt, files };
  let mayBeComplete = false;
  try {
    for (const path of Object.keys(upload.files)) {
      files.push(await uploadFile(store, keyOf(prefix, manifest, path), path, upload));
    }
    const schedule = await upload.beforeManifest?.();
    const objects: StoredObject[] = [];
    for await (const object of store.list(`${prefix}${folder}/`)) objects.push(object);
    if (!hasAllObjects(prefix, manifest, objects)) {
      const text = `Objects in "${store.urlOf(prefix)}" were lost or changed during the upload`;
      throw new ObjectStoreError('failed', text);
    }
    // The manifest may arrive even if its request fails. Then its objects must stay.
    mayBeComplete = true;
    await putJson(store, prefix + manifestName, { ...manifest, schedule }, { isExclusive: true });
  } catch (error) {
    if (!mayBeComplete) {
      await Promise.allSettled(
        files.map(({ path }) => store.remove(keyOf(prefix, manifest, path))),
      );
    }
    throw error;
  }
}

async function uploadFile(
  store: ObjectStore,
  key: string,
  path: string,
  { directory, files, encrypt, onBytes }: Upload,
): Promise<ManifestFile> {
  assert(isSafePath(path), `A download would refuse the name "${path}"`);
  const byteLength = files[path]!;
  const hash = createHash('sha256');
  let storedBytes = 0;
  async function* read(): AsyncIterable<Uint8Array> {
    for await (const chunk of fs.createReadStream(join(directory, path), readOptions)) {
      onBytes?.(chunk.length);
      yield chunk;
    }
  }
  async function* measured(chunks: Chunks): AsyncIterable<Uint8Array> {
    for await (const chunk of chunks) {
      hash.update(chunk);
      storedBytes += chunk.length;
      yield chunk;
    }
  }
  const compressed = compress(read());
  await store.put(key, measured(encrypt?.(compressed) ?? compressed), {
    expectedBytes: byteLength,
  });
  return { path, byteLength, storedBytes, sha256: hash.digest('hex') };
}

const readOptions = { highWaterMark: 1024 * 1024 };
