// Gives the only server of a cluster another address.
//
// Addresses are part of the membership in logs and snapshots. So the data is copied into a cluster
// with new ids, as `holt recover` does. With a single replica that loses nothing.

import fs from 'node:fs';
import { nodeFiles } from '../../../raft/internal.js';
import {
  isComplete,
  newestMembership,
  type OpenSource,
  openOwnSources,
} from '../../backup/offline/index.js';
import { withIntactSnapshots } from '../../backup/restore/intact-sources.js';
import { replaceReplicas } from '../../backup/restore/recover.js';
import { allMembers, type ServerAddress } from '../../cluster/index.js';
import { type Identity, readIdentity, serverOf } from '../../datadir/index.js';
import { DirectoryError } from '../../disk/index.js';
import { readMap } from '../../metadata/index.js';
import { addressText } from '../../options/index.js';
import { Progress } from '../../tooling/progress.js';
import { shellWord } from '../../tooling/shell-word.js';

/** `onChecked` is called before anything changes. Throws `DirectoryError` or `RaftError`. */
export async function changeAddress(
  directory: string,
  address: ServerAddress,
  onChecked: () => void,
): Promise<void> {
  const identity = readIdentity(directory);
  const { servers } = readMap(nodeFiles, directory, identity.clusterId) ?? identity;
  if (servers.length !== 1 || identity.replicas.length === 0) throw refusal(directory, identity);
  const sources = openOwnSources(directory, identity);
  try {
    // map.json may be out of date.
    for (const source of sources) {
      const members = allMembers(newestMembership(source, identity, source.group));
      if (members.length !== 1) throw refusal(directory, identity);
    }
    const progress = new Progress();
    const intact: OpenSource[] = [];
    for (const source of sources) intact.push(await withIntactSnapshots(source, progress));
    // The old files are deleted below.
    const damaged = intact.find((source) => !isComplete(source));
    if (damaged !== undefined) {
      throw new DirectoryError(
        `Cannot change the address: the log or the snapshot of group ${damaged.group} is ` +
          `damaged. Run \`holt recover --dir ${shellWord(directory)}\` first`,
      );
    }
    onChecked();
    const { zone } = serverOf(identity);
    const next = { ...(zone !== undefined && { zone }), ...address };
    const { kept } = await replaceReplicas(directory, identity, next, intact, progress);
    // A half-removed directory under its old name would look like an interrupted recovery.
    const discarded = kept.replace(/before-recovery(?=[^/]*$)/, 'discarded');
    fs.renameSync(kept, discarded);
    fs.rmSync(discarded, { recursive: true });
  } finally {
    for (const source of sources) source.close();
  }
}

function refusal(directory: string, identity: Identity): DirectoryError {
  const { host, basePort: port } = serverOf(identity);
  return new DirectoryError(
    `"${directory}" holds the server at ${addressText({ host, port })}, and only a single server ` +
      'can change its address. Start it at that address, or give --dir for a new server',
  );
}
