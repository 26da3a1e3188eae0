// The cluster as a scheduled backup reads it: over the bus, as a server. So users, passwords and
// the certificates of clients do not matter (docs/decisions/backups.md#scheduled-backups).

import {
  type Connection,
  EncryptedNetwork,
  nodeChance,
  nodeTimers,
  type PeerAddress,
} from '../../../raft/internal.js';
import { DirectoryError } from '../../disk/index.js';
import { backupTopic, dialMetadata } from '../../metadata/index.js';
import { type BackupLayout, SnapshotLink } from '../schedule/index.js';
import type { BackupSource } from './backup-copy.js';

type Replica = BackupLayout['groups'][number]['replicas'][number] & { readonly group: number };

export function busSource(clusterId: string, askLayout: () => Promise<BackupLayout>): BackupSource {
  let layout: BackupLayout;
  const replicas = new Map<string, Replica>();
  return {
    async shards() {
      layout = await askLayout();
      return layout.groups.map(({ group, slots, replicas: placed }) => {
        for (const replica of placed) replicas.set(replica.replicaId, { ...replica, group });
        return { slots, replicas: placed.map(({ replicaId }) => replicaId) };
      });
    },
    async withSnapshot(replicaId, use, cut) {
      const { group, serverNumber, server } = replicas.get(replicaId)!;
      let link: SnapshotLink | undefined;
      try {
        link = new SnapshotLink(await dial(clusterId, layout, server), nodeTimers);
        const manifest = await link.begin(replicaId, cut);
        await use({ manifest, read: link.read.bind(link) });
        return manifest;
      } catch (cause) {
        if (cause instanceof DirectoryError) throw cause;
        const { message, code } = cause as NodeJS.ErrnoException;
        const text = `Cannot copy group ${group} from server ${serverNumber}: ${message || code}`;
        throw new DirectoryError(text, { cause });
      } finally {
        link?.close();
      }
    },
  };
}

export function dial(
  clusterId: string,
  { replicaId, secret, isEncrypted }: BackupLayout,
  server: PeerAddress,
): Promise<Connection> {
  const network = new EncryptedNetwork({ secrets: [secret], acceptsPlain: !isEncrypted });
  const effects = { network, timers: nodeTimers, chance: nodeChance };
  const connect = dialMetadata({ clusterId, replicaId, secret }, effects, backupTopic);
  return new Promise((resolve, reject) =>
    connect(server, (error, connection) => (error ? reject(error) : resolve(connection!))),
  );
}
