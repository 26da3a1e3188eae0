// How a server connects to a replica of the metadata group: on its bus, with the secret of the
// cluster.

import { dialOwner, type RaftEffects } from '../../raft/internal.js';
import type { LinkOptions } from './link.js';

/** Through the port of the metadata group, servers send each other the map (`link.ts`) … */
export const mapTopic = 0;
/** … messages of clients to clients (`src/pubsub/`) … */
export const messagesTopic = 1;
/** … the wish of a replica to lead its group (`hand-over.ts`) … */
export const handOverTopic = 2;
/** … and snapshots for scheduled backups (`src/backup/schedule/`). */
export const backupTopic = 3;

export function dialMetadata(
  caller: { readonly clusterId: string; readonly replicaId: string; readonly secret: string },
  { network, timers, chance }: Pick<RaftEffects, 'network' | 'timers' | 'chance'>,
  topic = mapTopic,
): LinkOptions['dial'] {
  const { clusterId, replicaId, secret } = caller;
  const identity = { clusterId, group: 0, replicaId };
  const dialling = { network, timers, chance, identity, secret: Buffer.from(secret), topic };
  return (peer, done) => dialOwner(dialling, peer, done);
}
