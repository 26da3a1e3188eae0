// `holt adopt`: confirms that a directory was moved on purpose.
//
// A copied or restored directory may be older than what its replica acknowledged, so a server
// refuses to start from one. Only the operator knows that the directory is the newest and that no
// other copy of it runs.

import fs from 'node:fs';
import { join } from 'node:path';
import {
  adoptDirectory as adoptReplica,
  adoptStorage,
  hasTakenPart,
  nodeFiles,
  voteFileIdentity,
} from '../../raft/internal.js';
import { groupDirectory, readIdentity, recordInitialized } from '../datadir/index.js';
import { DirectoryError, lockDirectory } from '../disk/index.js';
import { metadataDirectory } from '../metadata/index.js';

export function runAdopt(args: { readonly dir: string }): void {
  let identity = readIdentity(args.dir);
  const unlock = lockDirectory(args.dir);
  try {
    const { clusterId } = identity;
    for (const { group, replicaId, born: voteFile } of identity.replicas) {
      const directory = groupDirectory(args.dir, group);
      const ids = { clusterId, group, replicaId };
      const isInitialized =
        voteFile !== null || hasTakenPart({ directory, identity: ids, files: nodeFiles });
      if (!isInitialized) continue;
      const found = adoptStorage(nodeFiles, directory);
      if (found === undefined) {
        throw new DirectoryError(`Cannot adopt "${args.dir}": group ${group} has no vote file`);
      }
      // The copy may have been made during a write: the next start builds the database anew.
      fs.rmSync(join(directory, 'live.db.marker'), { force: true });
      identity = recordInitialized(args.dir, identity, group, found);
      process.stdout.write(`adopted the replica of group ${group} in ${args.dir}\n`);
    }
    const directory = metadataDirectory(args.dir);
    if (voteFileIdentity(nodeFiles, directory) === undefined) return;
    adoptReplica(directory);
    process.stdout.write(`adopted the replica of the cluster's metadata in ${args.dir}\n`);
  } finally {
    unlock();
  }
}
