// Operations on directories while no replica runs on them.
//
// A cluster is founded by one explicit act, once. A program that founded it at every start where it
// finds no files would, after a disk was lost, start an old replica that has forgotten its votes.

import { resolve } from 'node:path';
import type { Chance, Files } from '../effects/effects.js';
import type { Member } from '../membership.js';
import { adoptStorage, hasTakenPart } from '../storage.js';
import { nodeEffects } from './effects.js';
import { SetupError } from './errors.js';
import {
  identityPath,
  readIdentityFile,
  replicaIdentityOf,
  writeIdentityFile,
} from './identity-file.js';

export interface NewReplica {
  /** The directory of this replica alone. Made if it is missing. */
  readonly directory: string;
  /** The host at which the other replicas reach it. */
  readonly host: string;
  readonly port: number;
  /** Facts of your own about the member, such as its address for clients. JSON. */
  readonly attributes?: Readonly<Record<string, unknown>>;
}

export interface SetupEffects {
  readonly files: Files;
  readonly chance: Pick<Chance, 'bytes'>;
}

/**
 * Founds a cluster: makes the directories of its first members, each with an id of its own. Move
 * each to its machine before its replica is started for the first time. Throws `SetupError`, with
 * nothing done, when a directory has a replica already. After a crash in the middle, remove what
 * was made and repeat the call.
 */
export function foundCluster(
  replicas: readonly NewReplica[],
  effects: SetupEffects = nodeEffects,
): readonly Member[] {
  const { files, chance } = effects;
  checkNewReplicas(replicas, files);
  const clusterId = chance.bytes(16).toString('hex');
  const members = replicas.map((replica) => newMember(replica, chance));
  const membership = { voters: members, learners: [] };
  for (const [at, { directory }] of replicas.entries()) {
    files.makeDirectory(directory);
    const self = members[at]!;
    writeIdentityFile(files, directory, { format: 1, clusterId, self, membership, born: null });
  }
  return members;
}

/**
 * Makes the directory of a replica that is to join the cluster. Start the replica, and have the
 * leader add the returned member (`Raft.changeMembership`). Throws `SetupError` when the directory
 * has a replica already.
 */
export function joinCluster(
  replica: NewReplica,
  clusterId: string,
  effects: SetupEffects = nodeEffects,
): Member {
  const { files, chance } = effects;
  if (!/^[0-9a-f]{32}$/.test(clusterId)) throw new SetupError(`Cannot join "${clusterId}": no id`);
  checkNewReplicas([replica], files);
  const self = newMember(replica, chance);
  files.makeDirectory(replica.directory);
  const membership = { voters: [], learners: [] };
  writeIdentityFile(files, replica.directory, {
    format: 1,
    clusterId,
    self,
    membership,
    born: null,
  });
  return self;
}

/**
 * Makes the directory of one replica with given ids, for programs that manage several groups.
 * `voters` are the members that the group begins with, the same on all of them, and empty for a
 * replica that joins. Throws `SetupError` when the directory has a replica already.
 */
export function setUpReplica(
  replica: {
    readonly directory: string;
    readonly clusterId: string;
    /** The number of its Raft group, from 0. */
    readonly group: number;
    readonly self: Member;
    readonly voters: readonly Member[];
  },
  { files }: Pick<SetupEffects, 'files'> = nodeEffects,
): void {
  const { directory, clusterId, group, self, voters } = replica;
  checkNewReplicas([{ directory, ...self }], files);
  files.makeDirectory(directory);
  const membership = { voters, learners: [] };
  const identity = { format: 1, clusterId, group, self, membership, born: null } as const;
  writeIdentityFile(files, directory, identity);
}

/**
 * Confirms that a directory was moved on purpose, and that no other copy of it has run since.
 * Without this, a replica refuses to start on files other than those it was initialized with,
 * because a copy may lack something that the replica has promised.
 */
export function adoptDirectory(directory: string, effects: SetupEffects = nodeEffects): void {
  const { files } = effects;
  const file = readIdentityFile(files, directory);
  const identity = replicaIdentityOf(file);
  const isBorn = file.born !== null || hasTakenPart({ directory, identity, files });
  const born = isBorn ? adoptStorage(files, directory) : undefined;
  if (born === undefined) {
    throw new SetupError(
      `Cannot adopt "${directory}": its replica never ran, or lost its vote file`,
    );
  }
  writeIdentityFile(files, directory, { ...file, born });
}

function newMember(
  { host, port, attributes = {} }: NewReplica,
  chance: Pick<Chance, 'bytes'>,
): Member {
  return { replicaId: chance.bytes(20).toString('hex'), host, port, attributes };
}

function checkNewReplicas(replicas: readonly NewReplica[], files: Files): void {
  if (replicas.length === 0) throw new SetupError('Cannot found a cluster without members');
  const directories = new Set(replicas.map(({ directory }) => resolve(directory)));
  const addresses = new Set(replicas.map(({ host, port }) => `${host}:${port}`));
  if (directories.size < replicas.length || addresses.size < replicas.length) {
    throw new SetupError('Cannot set up: two members share a directory or an address');
  }
  for (const { directory, port } of replicas) {
    if (!Number.isInteger(port) || port < 1 || port > 65_535) {
      throw new SetupError(`Cannot set up "${directory}": ${port} is not a valid port`);
    }
    if (files.stat(identityPath(directory)) !== undefined) {
      throw new SetupError(`Cannot set up "${directory}": it has a replica already`);
    }
  }
}
