// `holt adopt`: confirms that a directory was moved on purpose.
//
// A copied or restored directory may be older than what its replica acknowledged, so a server
// refuses to start from one. Only the operator knows that the directory is the newest and that no
// other copy of it runs.

import { join } from 'node:path';
import {
  adoptDirectory as adoptReplica,
  adoptStorage,
  hasTakenPart,
  nodeFiles,
  voteFileIdentity,
} from '../../raft/internal.js';
import { checkMarker, distrustDatabase } from '../../sqlite-sm/internal.js';
import { groupDirectory, readIdentity, recordInitialized } from '../datadir/index.js';
import { DirectoryError, lockDirectory, machineFiles } from '../disk/index.js';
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
      adoptDatabase(directory, replicaId);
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

/** Unless live.db was closed cleanly, it may have been copied during a write, and is rebuilt. */
function adoptDatabase(directory: string, replicaId: string): void {
  const path = join(directory, 'live.db');
  let isDurable = false;
  try {
    if (!checkMarker(machineFiles, path, 'another boot', replicaId).isTrusted) return;
    // The marker says that the file is on the disk, which a fresh copy is not.
    machineFiles.makeDurable?.(path);
    isDurable = true;
  } finally {
    if (!isDurable) distrustDatabase({ directory, files: machineFiles });
  }
}
