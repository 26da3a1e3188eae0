// How commands read from and write to `s3://bucket/path`.

import fs from 'node:fs';
import { basename, join } from 'node:path';
import type * as Remote from '../backup/remote/index.js';
import { filesOf } from '../backup/schedule/index.js';
import { DirectoryError } from '../disk/index.js';
import { bucketAddressOf, lacksKeyFile, noKeyFileText } from '../options/index.js';
import type { ArgumentsOf } from './arguments.js';
import { checkFreeSpace, fullDiskError } from './disk-error.js';
import { UsageError } from './exit.js';
import { Progress } from './progress.js';

export const encryptionOptions = {
  'encrypt-to': {
    type: 'string',
    array: true,
    describe: 'Encrypt what is uploaded to s3:// for this age public key. Can be repeated',
  },
} as const;

export type EncryptionArguments = ArgumentsOf<typeof encryptionOptions>;

export const decryptionOptions = {
  'decryption-key-file': {
    type: 'string',
    describe: 'The file with the age private key, for an encrypted backup or archive',
  },
} as const;

export type DecryptionArguments = ArgumentsOf<typeof decryptionOptions>;

export function isBucket(text: string): boolean {
  return bucketAddressOf(text) !== undefined;
}

async function openBucket(url: string) {
  // A computed address keeps this code out of the bundle that servers load.
  const entry = new URL('../backup/remote/index.js', import.meta.url);
  const remote: typeof Remote = await import(entry.href);
  const { bucket, prefix } = bucketAddressOf(url)!;
  return { remote, store: await remote.openS3Store(bucket), prefix };
}

/** Undefined for a local path. */
async function openTarget({ to, encryptTo }: EncryptionArguments & { readonly to: string }) {
  // As from a variable that is not set.
  if (encryptTo?.length === 0) throw new UsageError('--encrypt-to needs an age public key');
  if (!isBucket(to)) {
    if (encryptTo === undefined) return undefined;
    throw new UsageError('--encrypt-to works only with --to s3://bucket/path');
  }
  const bucket = await openBucket(to);
  // This comes first, because its error for a key that is not valid is more precise.
  const encrypt = bucket.remote.encryptor(encryptTo ?? []);
  if (lacksKeyFile(encryptTo ?? [])) throw new UsageError(`In --encrypt-to, ${noKeyFileText}`);
  return { ...bucket, encrypt };
}

/** Checks `to` before the work begins, and returns what uploads to it, unless it is local. */
export async function backupUploader(
  args: EncryptionArguments & { readonly to: string },
  progress: Progress,
): Promise<((directory: string, clusterId: string) => Promise<void>) | undefined> {
  const target = await openTarget(args);
  if (target === undefined) return undefined;
  const { remote, store, prefix, encrypt } = target;
  const unfinished = await remote.checkIsUnused(store, prefix);
  return async (directory, clusterId) => {
    const files = filesOf(directory);
    progress.begin('uploading', sum(Object.values(files)));
    const onBytes = (byteLength: number): void => progress.add(byteLength);
    await remote.uploadBackup(store, prefix, { directory, files, clusterId, encrypt, onBytes });
    progress.end();
    for (const url of unfinished) {
      process.stderr.write(`warning: "${url}" is from an unfinished upload, and can be deleted\n`);
    }
  };
}

/** The same for a single file, which is not compressed. */
export async function fileUploader(
  args: EncryptionArguments & { readonly to: string },
  progress: Progress,
): Promise<((path: string) => Promise<void>) | undefined> {
  const target = await openTarget(args);
  if (target === undefined) return undefined;
  const { store, prefix, encrypt } = target;
  if (prefix === '' || args.to.endsWith('/')) {
    throw new UsageError('--to needs the name of an object, as in s3://bucket/dump.rdb');
  }
  const key = prefix.slice(0, -1);
  for await (const object of store.list(key)) {
    if (object.key !== key) continue;
    throw new DirectoryError(`Cannot write "${args.to}": it exists, and nothing is overwritten`);
  }
  return (path) => {
    const expectedBytes = fs.statSync(path).size;
    progress.begin('uploading', expectedBytes);
    async function* read(): AsyncIterable<Uint8Array> {
      for await (const chunk of fs.createReadStream(path)) {
        progress.add(chunk.length);
        yield chunk;
      }
    }
    return store.put(key, encrypt?.(read()) ?? read(), { expectedBytes, isExclusive: true });
  };
}

/** Returns a local path for each source. Those in a bucket are downloaded below `scratch`. */
export async function localSources(
  {
    from = [],
    decryptionKeyFile,
  }: DecryptionArguments & { readonly from?: readonly string[] | undefined },
  scratch: () => string,
): Promise<string[]> {
  const paths: string[] = [];
  for (const source of from) {
    paths.push(isBucket(source) ? await download(source, scratch(), decryptionKeyFile) : source);
  }
  return paths;
}

export class MissingKeyError extends DirectoryError {}

async function download(url: string, disk: string, keyFile: string | undefined): Promise<string> {
  const { remote, store, prefix } = await openBucket(url);
  const decrypt = keyFile === undefined ? undefined : remote.decryptor(readKeyFile(keyFile));
  const backup = await remote.openBackup(store, prefix);
  const { isEncrypted, files } = backup.manifest;
  if (isEncrypted && decrypt === undefined) {
    throw new MissingKeyError(`"${url}" is encrypted: give --decryption-key-file`);
  }
  if (!isEncrypted && decrypt !== undefined) {
    process.stderr.write(`warning: "${url}" is not encrypted\n`);
  }
  const totalBytes = sum(files.map(({ byteLength }) => byteLength));
  checkFreeSpace(disk, totalBytes);
  const progress = new Progress();
  progress.begin('downloading', totalBytes);
  try {
    // Messages name a source after its directory.
    const directory = join(fs.mkdtempSync(join(disk, 'download-')), basename(url));
    await remote.downloadBackup(backup, directory, decrypt, (bytes) => progress.add(bytes));
    return directory;
  } catch (error) {
    throw fullDiskError(disk, error) ?? error;
  } finally {
    progress.end();
  }
}

/** Compares the objects of a backup with their checksums, without decrypting them. */
export async function checkObjects(url: string): Promise<void> {
  const { remote, store, prefix } = await openBucket(url);
  const backup = await remote.openBackup(store, prefix);
  const progress = new Progress();
  progress.begin('reading', sum(backup.manifest.files.map(({ storedBytes }) => storedBytes)));
  await remote.checkObjects(backup, (bytes) => progress.add(bytes)).finally(() => progress.end());
}

export function readKeyFile(path: string): string {
  try {
    return fs.readFileSync(path, 'utf8');
  } catch (error) {
    // The argument is not quoted, because it may be the key itself.
    const { code } = error as NodeJS.ErrnoException;
    throw new DirectoryError(`Cannot read the file in --decryption-key-file: ${code}`);
  }
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0);
}
