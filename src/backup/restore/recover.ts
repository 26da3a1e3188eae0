// `holt recover`: turns one surviving replica into a new cluster of one server.
//
// It is for the case that a majority is lost for good, or that the files of a single server are
// damaged. Everything in the survivor's log counts from then on, acknowledged or not, and
// everything else is lost, even if it was acknowledged. So the operator has to confirm it, and the
// old files are kept next to the new ones.
//
//   identity.json, group-1/, …   →  before-recovery-TIME/     as they were
//   new ids, and for each group a snapshot of its whole log   in their place

import fs from 'node:fs';
import { basename, join } from 'node:path';
import { nodeFiles } from '../../../raft/internal.js';
import { allMembers, groupMemberOf, type ServerAddress } from '../../cluster/index.js';
import {
  firstMap,
  groupDirectory,
  type Identity,
  identityPath,
  newIdentities,
  readIdentity,
  serverOf,
  writeIdentity,
} from '../../datadir/index.js';
import { DirectoryError, makeScratch, type Scratch } from '../../disk/index.js';
import { readMap, setUpMetadata, writeMap } from '../../metadata/index.js';
import { addressText } from '../../options/index.js';
import { isConfirmed } from '../../tooling/confirmation.js';
import { fullDiskError } from '../../tooling/disk-error.js';
import { bytesToRead, Progress } from '../../tooling/progress.js';
import {
  checkWhole,
  endOf,
  furthestOfEach,
  giveSnapshot,
  newestMembership,
  type OpenSource,
  openOwnSources,
  type PastGroup,
  usersIn,
  warningsOf,
  writeGroups,
} from '../offline/index.js';
import { intactSources } from './intact-sources.js';
import { checkHasAllGroups } from './missing-groups.js';

export interface RecoverArguments {
  /** The server's directory. */
  readonly dir: string;
  /** Skips the confirmation. */
  readonly yes: boolean;
}

const confirmation = 'recover';
/** Followed by the time of the recovery. */
const keptPrefix = 'before-recovery-';

/** Throws `DirectoryError` or `RaftError`. */
export async function runRecover(args: RecoverArguments): Promise<void> {
  const identity = readIdentity(args.dir);
  checkNotCutShort(args.dir, identity);
  checkHasAllGroups(args.dir, identity);
  const progress = new Progress();
  progress.begin(`reading "${args.dir}"`, bytesToRead(args.dir));
  const opened = openOwnSources(args.dir, identity, progress.reading(nodeFiles));
  progress.end();
  let scratch: Scratch | undefined;
  const scratchPath = (): string => {
    scratch ??= makeScratch({ parent: args.dir, purpose: 'recover', heedsSignals: true });
    return scratch.path;
  };
  try {
    const others = otherReplicas(identity, opened);
    const sources = furthestOfEach(await intactSources(opened, 'recover', scratchPath, progress));
    progress.end();
    process.stdout.write(warningText(args.dir, others, sources));
    if (!args.yes && !(await isConfirmed(confirmation))) {
      throw new DirectoryError('Not recovered: not confirmed');
    }
    const { successor, indexes, kept } = await replaceReplicas(
      args.dir,
      identity,
      serverOf(identity),
      sources,
      progress,
    );
    const at = indexes.map((index, group) => `group ${group + 1} at index ${index}`).join(', ');
    process.stdout.write(
      `recovered ${at} as cluster ${successor.clusterId}; the old files are in ${kept}\n`,
    );
  } catch (error) {
    throw fullDiskError(args.dir, error) ?? error;
  } finally {
    progress.end();
    scratch?.remove();
    for (const source of opened) source.close();
  }
}

/**
 * A recovery that was interrupted between its renames has moved the old files, but the identity is
 * still the old one.
 */
export function checkNotCutShort(directory: string, { clusterId }: Identity): void {
  const kept = fs
    .readdirSync(directory)
    .filter((name) => name.startsWith(keptPrefix))
    .sort()
    .at(-1);
  if (kept === undefined) return;
  const path = join(directory, kept);
  if (readIdentity(path).clusterId !== clusterId) return;
  const names = fs.readdirSync(path).filter((name) => name !== basename(identityPath(path)));
  throw new DirectoryError(
    `Cannot recover: an earlier recovery was interrupted. Move what is in "${path}" ` +
      `(${names.join(', ')}) back to "${directory}", replacing files of the same name, remove ` +
      `"${path}", and try again`,
  );
}

/** Returns the index of each group's state, and where the old files are. */
export async function replaceReplicas(
  directory: string,
  identity: Identity,
  address: ServerAddress,
  sources: readonly OpenSource[],
  progress: Progress,
): Promise<{
  readonly successor: Identity;
  readonly indexes: readonly number[];
  readonly kept: string;
}> {
  // Left by release 0.1.0 when it was interrupted.
  fs.rmSync(join(directory, 'recovering'), { recursive: true, force: true });
  const scratch = makeScratch({ parent: directory, purpose: 'recover', heedsSignals: true });
  const next = scratch.path;
  try {
    const users = usersIn([directory]);
    const groups = await writeGroups(sources, { kind: 'all' }, next, progress);
    checkWhole(groups, { kind: 'all' });
    const { desiredReplicas } = readMap(nodeFiles, directory, identity.clusterId) ?? identity;
    const successor = {
      ...successorOf(identity, address, groups),
      ...(desiredReplicas !== undefined && { desiredReplicas }),
    };
    for (const [at, { files, at: state }] of groups.entries()) {
      const group = at + 1;
      progress.begin(`group ${group}: copying`);
      await giveSnapshot(groupDirectory(next, group), successor, group, files, state, (...bytes) =>
        progress.report(...bytes),
      );
      fs.rmSync(files, { recursive: true });
    }
    const kept = keepOldFiles(directory);
    for (const { group } of successor.groups) {
      fs.renameSync(groupDirectory(next, group), groupDirectory(directory, group));
    }
    setUpMetadata(directory, successor.clusterId, serverOf(successor), successor.servers);
    if (users !== undefined) writeMap(nodeFiles, directory, { ...firstMap(successor), users });
    nodeFiles.syncDirectorySync(directory);
    // Last, so that no replica can be started from the directory before.
    writeIdentity(directory, successor);
    progress.end();
    for (const text of warningsOf(groups)) process.stderr.write(`warning: ${text}\n`);
    return { successor, indexes: groups.map(({ sourceIndex }) => sourceIndex), kept };
  } catch (error) {
    throw fullDiskError(directory, error) ?? error;
  } finally {
    progress.end();
    scratch.remove();
  }
}

function otherReplicas(identity: Identity, sources: readonly OpenSource[]): string[] {
  return sources.flatMap((source) =>
    allMembers(newestMembership(source, identity, source.group))
      .map(groupMemberOf)
      .filter(({ serverNumber }) => serverNumber !== identity.serverNumber)
      .map(({ host, clientPort }) => addressText({ host, port: clientPort })),
  );
}

function warningText(
  directory: string,
  others: readonly string[],
  sources: readonly OpenSource[],
): string {
  const ends = sources.map((source) => `${endOf(source).index} (group ${source.group})`);
  return [
    `The server in "${directory}" becomes a new cluster of its own. ` +
      `Its logs end at index ${ends.join(', ')}.`,
    '- Writes that the others acknowledged and that never reached it are lost.',
    '- Writes in its logs that were never acknowledged take effect.',
    ...(sources.length > 1
      ? [
          '- A log is applied only up to a transaction over several groups that another log ' +
            'lacks.',
        ]
      : []),
    `- The other replicas (${others.join(', ') || 'none'}) must never be started again: ` +
      'their data would diverge.',
    'If a majority of them can still be started, do that instead.',
    '',
  ].join('\n');
}

/** The same server as the only one, with new ids. */
function successorOf(
  { serverNumber }: Identity,
  address: ServerAddress,
  groups: readonly PastGroup[],
): Identity {
  const [fresh] = newIdentities([address], {
    groups: groups.length,
    replicas: 1,
    slots: groups.map(({ at }) => at.slots),
  });
  return {
    ...fresh!,
    serverNumber,
    servers: fresh!.servers.map((server) => ({ ...server, serverNumber })),
    groups: fresh!.groups.map((group) => ({
      ...group,
      members: group.members.map((member) => ({ ...member, serverNumber })),
    })),
  };
}

/** Moves all files of the old cluster. Returns their new directory. */
function keepOldFiles(directory: string): string {
  const time = new Date().toISOString().replaceAll(/[:.]/g, '-');
  const kept = join(directory, `${keptPrefix}${time}`);
  fs.mkdirSync(kept);
  fs.copyFileSync(identityPath(directory), identityPath(kept));
  for (const name of fs.readdirSync(directory)) {
    if (/^(group-\d+|directory|map\.json)$/.test(name)) {
      fs.renameSync(join(directory, name), join(kept, name));
    }
  }
  nodeFiles.syncDirectorySync(kept);
  return kept;
}
