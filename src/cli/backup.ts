// `holt backup`: copies all data while the cluster serves.
//
// It reads snapshots at the ports for clients, so it can run on any machine. The backup gets its
// name only when every byte is on the disk and matches the checksums of the manifests.

import fs from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { nodeFiles, snapshotBytes } from '../../raft/index.js';
import type { SlotRange } from '../../sqlite-sm/index.js';
import { keepUsers } from '../admin/index.js';
import { type AdminClient, type AdminReply, AdminReplyError } from '../cluster/index.js';
import { DirectoryError, makeScratch } from '../disk/index.js';
import type { AccessArguments } from './access.js';
import { type BackupSource, copyAll, type Shard, type SnapshotReader } from './backup-copy.js';
import { checkRoom, onDisk } from './disk-error.js';
import { inMebibytes, Progress } from './progress.js';
import { fieldsOf } from './reply-fields.js';
import { withReplica } from './snapshot.js';

export interface BackupArguments extends AccessArguments {
  /** Does not exist yet. */
  readonly to: string;
  /** `host:port` of any replica. */
  readonly connect: string;
}

/** Throws `DirectoryError`. */
export async function runBackup(args: BackupArguments): Promise<void> {
  const target = resolve(args.to);
  if (fs.existsSync(target)) {
    throw new DirectoryError(
      `Cannot back up to "${args.to}": it exists, and nothing is overwritten`,
    );
  }
  const parent = dirname(target);
  const scratch = onDisk(parent, () =>
    makeScratch({ parent, purpose: 'backup', heedsSignals: true }),
  );
  const progress = new Progress();
  try {
    const whole = join(scratch.path, 'backup');
    onDisk(parent, () => fs.mkdirSync(whole));
    const place = {
      directory: whole,
      disk: parent,
      checkRoom: (leftBytes: number) => checkRoom(parent, leftBytes),
    };
    const { manifests, doubt } = await copyAll(clientSource(args), place, progress);
    const users = await withReplica(args, readUsers);
    if (users !== undefined) onDisk(parent, () => keepUsers(whole, users));
    onDisk(parent, () => {
      nodeFiles.syncDirectorySync(whole);
      fs.renameSync(whole, target);
      nodeFiles.syncDirectorySync(parent);
    });
    progress.end();
    for (const manifest of manifests) {
      process.stdout.write(
        `backed up index ${manifest.index} of group ${manifest.group}, ` +
          `${inMebibytes(snapshotBytes(manifest))} MiB, to ${args.to}\n`,
      );
    }
    if (doubt !== undefined) process.stderr.write(`warning: ${doubt}\n`);
  } finally {
    progress.end();
    scratch.remove();
  }
}

/** As JSON. Undefined: the cluster has none, or the server is of a release without them. */
async function readUsers(client: AdminClient): Promise<string | undefined> {
  try {
    return ((await client.command('HOLT', 'BACKUP', 'USERS')) as string | null) ?? undefined;
  } catch (error) {
    const isUnknown = error instanceof AdminReplyError && error.message === 'ERR syntax error';
    if (!isUnknown) throw error;
    return undefined;
  }
}

function clientSource(args: BackupArguments): BackupSource {
  return {
    async shards() {
      const shards = await withReplica(args, readShards);
      // The replica of --connect is asked before the others of its group.
      return shards.map(({ slots, replicas }) => ({
        slots,
        replicas: replicas.includes(args.connect) ? [args.connect, ...replicas] : replicas,
      }));
    },
    withSnapshot: (connect, use, cut) =>
      withReplica({ ...args, connect }, async (client) => {
        const manifest: SnapshotReader['manifest'] = JSON.parse(
          String(
            await client.command('HOLT', 'BACKUP', 'BEGIN', ...(cut === undefined ? [] : [cut])),
          ),
        );
        const { snapshotId } = manifest;
        await use({
          manifest,
          read: (name, offset) =>
            client.bytes('HOLT', 'BACKUP', 'READ', snapshotId, name, String(offset)),
        });
        await client.command('HOLT', 'BACKUP', 'END', snapshotId);
        return manifest;
      }),
  };
}

/** Replicas are named by their addresses. The master comes last, because it has the most work. */
async function readShards(client: AdminClient): Promise<Shard[]> {
  const shards = (await client.command('CLUSTER', 'SHARDS')) as readonly AdminReply[];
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
