// `identity.json`: which replica of which cluster a directory belongs to.
//
// It is written once, when the replica founds the cluster or is to join it, with random ids that
// are never reused. The only later change is the record that the replica is initialized, which is
// durable before its first vote: from then on a missing vote file or log is a loss, and is never
// made anew.

import { join } from 'node:path';
import type { FileIdentity, Files } from '../effects/effects.js';
import { RaftError } from '../errors.js';
import type { ReplicaIdentity } from '../identity.js';
import type { Member, Membership } from '../membership.js';
import { SetupError } from './errors.js';
import { readText, replaceText } from './text-files.js';

export interface IdentityFile {
  readonly format: 1;
  /** 32 hexadecimal digits. */
  readonly clusterId: string;
  /** The number of its Raft group, from 0. Default 1, because most programs have one. */
  readonly group?: number;
  readonly self: Member;
  /**
   * The members that the group began with; empty when the replica joined later and learns them from
   * the log.
   */
  readonly membership: Omit<Membership, 'index'>;
  /** The identity of the vote file; null until the replica is initialized. */
  readonly born: FileIdentity | null;
}

const groupDefault = 1;

export function identityPath(directory: string): string {
  return join(directory, 'identity.json');
}

export function replicaIdentityOf(file: IdentityFile): ReplicaIdentity {
  const { clusterId, group = groupDefault, self } = file;
  return { clusterId, group, replicaId: self.replicaId };
}

/** Throws `SetupError` when there is no file, `RaftError` when it cannot be read. */
export function readIdentityFile(files: Files, directory: string): IdentityFile {
  const path = identityPath(directory);
  const text = readText(files, path);
  if (text === undefined) {
    throw new SetupError(
      `Cannot open "${directory}": no replica was set up there, with \`foundCluster\` or ` +
        '`joinCluster`. If one was, the directory is lost or not mounted: then remove that ' +
        'member and join with a new one, which gets a new id',
    );
  }
  let parsed: Partial<IdentityFile>;
  try {
    parsed = JSON.parse(text);
  } catch (cause) {
    throw new RaftError('DAMAGED', `Cannot read "${path}": it is not JSON`, { cause });
  }
  if (parsed.format !== 1) {
    throw new RaftError('VERSION', `Cannot read "${path}": it has format ${parsed.format}, not 1`);
  }
  return parsed as IdentityFile;
}

/** Durable on return; a crash leaves the old file or the new one. */
export function writeIdentityFile(files: Files, directory: string, identity: IdentityFile): void {
  replaceText(files, identityPath(directory), `${JSON.stringify(identity, undefined, 2)}\n`);
}
