// Turns a backup in a bucket into an ordinary backup in a local directory.

import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import {
  type Cipher,
  decompress,
  type ObjectStore,
  ObjectStoreError,
} from '../../object-store/index.js';
import {
  isUploadOf,
  keyOf,
  type Manifest,
  type ManifestFile,
  manifestName,
  readManifest,
} from './manifest.js';

export interface RemoteBackup {
  readonly store: ObjectStore;
  readonly prefix: string;
  readonly manifest: Manifest;
}

type OnBytes = (byteLength: number) => void;

const suggestionsMax = 10;
const listedMax = 100_000;

/** Reads the manifest, and compares it with a listing before anything is downloaded. */
export async function openBackup(store: ObjectStore, prefix: string): Promise<RemoteBackup> {
  const manifest = await readManifest(store, prefix);
  if (manifest instanceof Error) throw manifest;
  if (manifest === undefined) {
    const text = `"${store.urlOf(prefix)}" is not a backup: ${await describe(store, prefix)}`;
    throw new ObjectStoreError('missing', text);
  }
  const unseen = new Map(manifest.files.map((file) => [keyOf(prefix, manifest, file.path), file]));
  for await (const { key, byteLength } of store.list(`${prefix}${manifest.folder}/`)) {
    const expected = unseen.get(key)?.storedBytes ?? byteLength;
    if (byteLength !== expected) {
      throw damage(store, key, `has ${byteLength} bytes instead of ${expected}`);
    }
    // A manifest without the users would restore a cluster without passwords.
    if (!unseen.delete(key) && /\.gz(\.age)?$/.test(key)) {
      throw damage(store, key, 'is not in the manifest');
    }
  }
  for (const key of unseen.keys()) {
    await explainLoss({ store, prefix }, damage(store, key, 'is missing'));
  }
  return { store, prefix, manifest };
}

/** What is at a prefix without a manifest. In an emergency, Holt may be the only tool at hand. */
async function describe(store: ObjectStore, prefix: string): Promise<string> {
  const backups: string[] = [];
  let count = 0;
  for await (const { key } of store.list(prefix)) {
    const name = key.slice(prefix.length);
    if (isUploadOf(name)) return `its upload has not finished, or ${manifestName} was deleted`;
    if (name === 'group-1/data.db') return 'another program has uploaded it. Download it first';
    if (key.endsWith(`/${manifestName}`)) backups.push(store.urlOf(dirname(key)));
    if (++count === listedMax) return `it has no ${manifestName}`;
  }
  if (backups.length === 0) return count === 0 ? 'nothing is there' : `it has no ${manifestName}`;
  const shown = backups.sort().slice(-suggestionsMax);
  return [`choose one of the ${backups.length} below it, such as`, ...shown].join('\n  ');
}

/** Compares each object with its checksum, which needs no private key. */
export async function checkObjects(backup: RemoteBackup, onBytes: OnBytes): Promise<void> {
  for (const file of backup.manifest.files) {
    await checkObject(backup, file, onBytes).catch((error) => explainLoss(backup, error));
  }
}

/** A schedule deletes its old backups, whoever is reading them. That is no damage. */
async function explainLoss(
  { store, prefix }: Pick<RemoteBackup, 'prefix' | 'store'>,
  error: unknown,
): Promise<never> {
  const isLoss = error instanceof ObjectStoreError && ['damaged', 'missing'].includes(error.code);
  if (!isLoss || (await readManifest(store, prefix)) !== undefined) throw error;
  const text = `"${store.urlOf(prefix)}" was deleted while it was read, probably by backup-keep`;
  throw new ObjectStoreError('missing', `${text}. Use a newer backup`);
}

/** `decrypt` is required for an encrypted backup. `onBytes` counts the bytes of the files. */
export async function downloadBackup(
  backup: RemoteBackup,
  directory: string,
  decrypt: Cipher | undefined,
  onBytes: OnBytes,
): Promise<void> {
  const { store, prefix, manifest } = backup;
  // The smallest file shows a wrong key soonest.
  for (const file of manifest.files.toSorted((a, b) => a.storedBytes - b.storedBytes)) {
    const key = keyOf(prefix, manifest, file.path);
    async function* decoded(): AsyncIterable<Uint8Array> {
      const stored = checked(backup, file);
      let leftBytes = file.byteLength;
      try {
        for await (const chunk of decompress(manifest.isEncrypted ? decrypt!(stored) : stored)) {
          leftBytes -= chunk.length;
          if (leftBytes < 0) break;
          onBytes(chunk.length);
          yield chunk;
        }
      } catch (error) {
        throw await explain(backup, file, error as Error);
      }
      if (leftBytes !== 0) throw damage(store, key, 'does not have the size in the manifest');
    }
    const path = join(directory, file.path);
    fs.mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    await fs.promises
      .writeFile(path, decoded(), { flag: 'wx', mode: 0o600 })
      .catch((error) => explainLoss(backup, error));
  }
}

async function explain(backup: RemoteBackup, file: ManifestFile, error: Error): Promise<Error> {
  if (error instanceof ObjectStoreError) return error;
  const { store, prefix, manifest } = backup;
  if (!error.message.startsWith('no identity matched')) {
    return damage(store, keyOf(prefix, manifest, file.path), `is damaged: ${error.message}`);
  }
  // Damage in the header looks like a wrong key.
  await checkObject(backup, file, () => {});
  const text = `Cannot decrypt "${store.urlOf(prefix)}": it was encrypted for another key`;
  return new ObjectStoreError('failed', text);
}

async function checkObject(backup: RemoteBackup, file: ManifestFile, onBytes: OnBytes) {
  for await (const chunk of checked(backup, file)) onBytes(chunk.length);
}

async function* checked(
  { store, prefix, manifest }: RemoteBackup,
  { path, sha256 }: ManifestFile,
): AsyncIterable<Uint8Array> {
  const key = keyOf(prefix, manifest, path);
  const hash = createHash('sha256');
  // The last chunk is held back, so that no reader finishes before the comparison.
  let previous: Uint8Array | undefined;
  for await (const chunk of store.get(key)) {
    if (previous !== undefined) yield previous;
    hash.update(chunk);
    previous = chunk;
  }
  if (hash.digest('hex') !== sha256) throw damage(store, key, 'does not match its checksum');
  if (previous !== undefined) yield previous;
}

function damage(store: ObjectStore, key: string, text: string): ObjectStoreError {
  return new ObjectStoreError('damaged', `"${store.urlOf(key)}" ${text}`);
}
