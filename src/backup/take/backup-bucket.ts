// Scheduled backups in a bucket.
//
//   PREFIX/backup-20260301T020000Z-3f9a1c2e/   as `holt backup` uploads it
//   PREFIX/.holt-schedule-CLUSTER/             lease-SERVER, hook.json
//
// A backup's manifest is written last and deleted first. So the holder of the lock can delete
// this cluster's uploads that have none.

import { join } from 'node:path';
import { makeScratch, type Scratch } from '../../disk/index.js';
import {
  BucketLock,
  type Cipher,
  encryptor,
  type ObjectStore,
  putJson,
  readJson,
  type StoredObject,
} from '../../object-store/index.js';
import { onDisk } from '../../tooling/disk-error.js';
import {
  hasAllObjects,
  isUploadOf,
  manifestName,
  openBackup,
  readManifest,
  uploadBackup,
} from '../remote/index.js';
import {
  type BackupJob,
  type BackupRecord,
  type HookOutcome,
  hookOutcomeOf,
  isBackupName,
  isRecordOf,
} from '../schedule/index.js';
import type { BackupDestination } from './backup-destination.js';

const slowestDiskBytesPerMs = 10 * 1024;

export class BucketDestination implements BackupDestination {
  /** Containers and services often have only a small temporary directory, in memory. */
  readonly disk: string;
  readonly #store: ObjectStore;
  readonly #prefix: string;
  readonly #clusterId: string;
  readonly #hookKey: string;
  readonly #lock: BucketLock;
  readonly #encrypt: Cipher | undefined;
  readonly #scratch: Scratch;
  /** What `list` has found, by the names of the backups. */
  readonly #objects = new Map<string, StoredObject[]>();
  readonly #unfinished = new Set<string>();
  readonly #whole = new Set<string>();

  constructor(store: ObjectStore, prefix: string, job: BackupJob) {
    const work = `${prefix}.holt-schedule-${job.clusterId}/`;
    this.disk = job.dataDirectory;
    this.#store = store;
    this.#prefix = prefix;
    this.#clusterId = job.clusterId;
    this.#hookKey = `${work}hook.json`;
    this.#lock = new BucketLock(store, `${work}lease-`, job.serverId);
    this.#encrypt = encryptor(job.encryptTo);
    this.#scratch = onDisk(this.disk, () =>
      makeScratch({ parent: this.disk, purpose: 'backup', heedsSignals: false }),
    );
  }

  lock(): Promise<boolean> {
    return this.#lock.acquire();
  }

  async close(): Promise<void> {
    await this.#lock.release();
    this.#scratch.remove();
  }

  async list(): Promise<BackupRecord[]> {
    for await (const object of this.#store.list(`${this.#prefix}backup-`)) {
      const name = this.#backupOf(object.key);
      if (name === undefined) continue;
      if (!this.#objects.has(name)) this.#objects.set(name, []);
      this.#objects.get(name)!.push(object);
    }
    const records: BackupRecord[] = [];
    for (const [name, objects] of this.#objects) {
      const manifest = await readManifest(this.#store, this.#prefixOf(name));
      if (manifest === undefined) this.#unfinished.add(name);
      // A backup with an unusable manifest is neither counted nor deleted.
      if (manifest === undefined || manifest instanceof Error) continue;
      if (!isRecordOf(manifest.schedule, name, this.#clusterId)) continue;
      records.push(manifest.schedule);
      if (hasAllObjects(this.#prefixOf(name), manifest, objects)) this.#whole.add(name);
    }
    return records.sort((one, other) => other.sequence - one.sequence);
  }

  async isWhole({ name }: BackupRecord): Promise<boolean> {
    return this.#whole.has(name);
  }

  async removeUnfinished(): Promise<unknown[]> {
    const errors: unknown[] = [];
    try {
      for (const name of this.#unfinished) {
        await this.#lock.confirm();
        // Its uploader may only have been slow.
        if ((await readManifest(this.#store, this.#prefixOf(name))) !== undefined) continue;
        await this.#removeObjects(name);
      }
    } catch (error) {
      errors.push(error);
    }
    await this.#store
      .abortUploads(`${this.#prefix}backup-`, (key) => this.#backupOf(key) !== undefined)
      .catch((error) => errors.push(error));
    return errors;
  }

  temporaryPath(): string {
    return join(this.#scratch.path, 'backup');
  }

  beforeVerifying(byteLength: number): Promise<void> {
    return this.#lock.extend(Math.ceil(byteLength / slowestDiskBytesPerMs));
  }

  async publish(directory: string, record: () => BackupRecord): Promise<BackupRecord> {
    let backup = record();
    const { name, files, clusterId } = backup;
    await this.#lock.extend(0);
    const beforeManifest = async (): Promise<BackupRecord> => {
      await this.#lock.confirm();
      backup = record();
      return backup;
    };
    const upload = { directory, files, clusterId, encrypt: this.#encrypt, beforeManifest };
    await uploadBackup(this.#store, this.#prefixOf(name), upload);
    // If the lock expired just before the manifest arrived, another server may have deleted the
    // data. Older backups must not be deleted for this one then.
    await this.#lock.confirm();
    await openBackup(this.#store, this.#prefixOf(name)).catch(async (error) => {
      if (error.code === 'damaged') await this.#store.remove(this.#prefixOf(name) + manifestName);
      throw error;
    });
    this.#whole.add(name);
    return backup;
  }

  async remove(name: string): Promise<boolean> {
    await this.#store.remove(this.#prefixOf(name) + manifestName);
    await this.#removeObjects(name);
    return true;
  }

  locationOf(name: string): string {
    return this.#store.urlOf(this.#prefixOf(name));
  }

  async readHookOutcome(): Promise<HookOutcome | undefined> {
    return hookOutcomeOf(await readJson(this.#store, this.#hookKey));
  }

  writeHookOutcome(outcome: HookOutcome): Promise<void> {
    return putJson(this.#store, this.#hookKey, outcome);
  }

  #prefixOf(name: string): string {
    return `${this.#prefix}${name}/`;
  }

  /** The name of the scheduled backup, if this cluster has uploaded the object for one. */
  #backupOf(key: string): string | undefined {
    const [name = '', ...rest] = key.slice(this.#prefix.length).split('/');
    const isOwn = isBackupName(name) && isUploadOf(rest.join('/'), this.#clusterId);
    return isOwn && key.startsWith(this.#prefix) ? name : undefined;
  }

  async #removeObjects(name: string): Promise<void> {
    for (const { key } of this.#objects.get(name)!) await this.#store.remove(key);
  }
}
