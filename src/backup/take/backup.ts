// `holt backup`: copies all data while the cluster serves.
//
// It reads snapshots at the ports for clients, so it can run on any machine. The backup gets its
// name only when its databases have passed their check, and every byte on the disk matches the
// checksums of the manifests.

import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { nodeFiles, type SnapshotManifest, snapshotBytes } from '../../../raft/internal.js';
import type { SlotRange } from '../../../sqlite-sm/internal.js';
import { type AdminClient, type AdminReply, AdminReplyError } from '../../cluster/index.js';
import { DirectoryError, makeScratch } from '../../disk/index.js';
import type { ClusterStatus } from '../../metadata/index.js';
import type { AccessArguments } from '../../tooling/access.js';
import { backupUploader, type EncryptionArguments } from '../../tooling/buckets.js';
import { checkFreeSpace, onDisk } from '../../tooling/disk-error.js';
import { inMebibytes, Progress } from '../../tooling/progress.js';
import { fieldsOf } from '../../tooling/reply-fields.js';
import { withReplica } from '../../tooling/with-replica.js';
import { checkBackup, keepUsers } from '../offline/index.js';
import { type BackupSource, copyAll, type Shard, type SnapshotReader } from './backup-copy.js';
import { readUsers } from './backup-users.js';

export interface BackupArguments extends AccessArguments, EncryptionArguments {
  /** A directory or `s3://bucket/path` that does not exist yet. */
  readonly to: string;
  /** `host:port` of any replica. */
  readonly connect: string;
}

/** Throws `DirectoryError` or `RaftError`. */
export async function runBackup(args: BackupArguments): Promise<void> {
  const progress = new Progress();
  const upload = await backupUploader(args, progress);
  const target = resolve(args.to);
  if (upload === undefined && fs.existsSync(target)) {
    throw new DirectoryError(
      `Cannot back up to "${args.to}": it exists, and nothing is overwritten`,
    );
  }
  const parent = upload === undefined ? dirname(target) : tmpdir();
  const scratch = onDisk(parent, () =>
    makeScratch({ parent, purpose: 'backup', heedsSignals: true }),
  );
  try {
    const whole = join(scratch.path, 'backup');
    onDisk(parent, () => fs.mkdirSync(whole));
    const passedOver = new Map<string, string>();
    const unchecked = new Set<string>();
    const place = {
      directory: whole,
      disk: parent,
      checkFreeSpace: (leftBytes: number) => checkFreeSpace(parent, leftBytes),
      onPassedOver: (replica: string, reason: string) => passedOver.set(replica, reason),
      onUnchecked: (what: string) => unchecked.add(what),
    };
    const cluster = new ClientSource(args);
    const { manifests, doubt } = await copyAll(cluster, place, progress);
    const users = await cluster.users();
    if (users !== undefined) onDisk(parent, () => keepUsers(whole, users));
    progress.begin('reading the backup back');
    for (const what of checkBackup(whole, users)) unchecked.add(what);
    if (upload !== undefined) await upload(whole, manifests[0]!.clusterId);
    else {
      onDisk(parent, () => {
        nodeFiles.syncDirectorySync(whole);
        fs.renameSync(whole, target);
        nodeFiles.syncDirectorySync(parent);
      });
    }
    progress.end();
    for (const manifest of manifests) {
      process.stdout.write(
        `backed up index ${manifest.index} of group ${manifest.group}, ` +
          `${inMebibytes(snapshotBytes(manifest))} MiB, to ${args.to}\n`,
      );
    }
    for (const [replica, reason] of passedOver) {
      // The operator knows already that a server is down or runs an earlier release.
      if (!/damaged|differs/.test(reason)) continue;
      process.stderr.write(`warning: replica ${replica} was skipped: ${reason}\n`);
    }
    if (unchecked.size > 0) process.stderr.write(newerServersWarning([...unchecked].sort()));
    if (doubt !== undefined) process.stderr.write(`warning: ${doubt}\n`);
  } finally {
    progress.end();
    scratch.remove();
  }
}

function newerServersWarning(unchecked: readonly string[]): string {
  return (
    'warning: the servers are newer than this program. All files match their checksums, but it ' +
    `could not check ${unchecked.join(', ')}. Verify and restore this backup with the holt ` +
    "program of the servers' release\n"
  );
}

class ClientSource implements BackupSource {
  readonly #args: BackupArguments;
  readonly #addresses: Set<string>;

  constructor(args: BackupArguments) {
    this.#args = args;
    this.#addresses = new Set([args.connect]);
  }

  async shards(): Promise<Shard[]> {
    const shards = await this.#ask(readShards);
    for (const address of shards.flatMap(({ replicas }) => replicas)) this.#addresses.add(address);
    // The replica of --connect is asked before the others of its group.
    const { connect } = this.#args;
    return shards.map(({ slots, replicas }) => ({
      slots,
      replicas: replicas.includes(connect) ? [...new Set([connect, ...replicas])] : replicas,
    }));
  }

  withSnapshot(
    connect: string,
    use: (snapshot: SnapshotReader) => Promise<void>,
    cut?: string,
  ): Promise<SnapshotManifest> {
    return withReplica({ ...this.#args, connect }, async (client) => {
      const begin = ['HOLT', 'BACKUP', 'BEGIN', ...(cut === undefined ? [] : [cut])];
      const manifest: SnapshotManifest = JSON.parse(String(await client.command(...begin)));
      const { snapshotId } = manifest;
      await use({
        manifest,
        read: (name, offset) =>
          client.bytes('HOLT', 'BACKUP', 'READ', snapshotId, name, String(offset)),
      });
      await client.command('HOLT', 'BACKUP', 'END', snapshotId);
      return manifest;
    });
  }

  users(): Promise<string | undefined> {
    return this.#ask((client) => readUsers(client, this.#args));
  }

  /** Asks about the whole cluster: at --connect, or at another replica if that one has gone. */
  async #ask<Result>(question: (client: AdminClient) => Promise<Result>): Promise<Result> {
    let first: unknown;
    for (const connect of this.#addresses) {
      try {
        return await withReplica({ ...this.#args, connect }, question);
      } catch (error) {
        // A refusal is an answer. Another server might have no users, and so none to refuse.
        if ((error as Error).cause instanceof AdminReplyError) throw error;
        first ??= error;
      }
    }
    throw first;
  }
}

/** As `readShards`, at a base port with `base-port-cluster no`. */
async function shardsInStatus(client: AdminClient): Promise<Shard[]> {
  const text = String(await client.command('HOLT', 'CLUSTER', 'STATUS'));
  return (JSON.parse(text) as ClusterStatus).groups.map(({ slots, replicas }) => ({
    slots: [...slots],
    replicas: replicas
      .toSorted((one, other) => Number(one.state === 'leader') - Number(other.state === 'leader'))
      .map(({ address }) => address),
  }));
}

/** Replicas are named by their addresses. The master comes last, because it has the most work. */
export async function readShards(client: AdminClient): Promise<Shard[]> {
  let shards: readonly AdminReply[];
  try {
    shards = (await client.command('CLUSTER', 'SHARDS')) as readonly AdminReply[];
  } catch (error) {
    const isHidden = error instanceof AdminReplyError && error.message.includes('cluster support');
    if (isHidden) return shardsInStatus(client);
    throw error;
  }
  return shards.map((shard) => {
    const fields = fieldsOf(shard);
    const bounds = fields.slots as readonly number[];
    const slots = bounds.flatMap((first, at): SlotRange[] =>
      at % 2 === 0 ? [[first, bounds[at + 1]!]] : [],
    );
    const replicas = (fields.nodes as readonly AdminReply[])
      .map(fieldsOf)
      .sort((one, other) => Number(one.role === 'master') - Number(other.role === 'master'))
      .map(({ endpoint, port }) => `${endpoint}:${port}`);
    return { replicas, slots };
  });
}
