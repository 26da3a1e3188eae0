// `identity.json`: the identity of a server, its replicas, and the first members of their groups.
//
// It is written by `holt init`, or by a server that joins, with random ids that are never used
// again. Later, `holt adopt` changes it, and so does a replica that is placed here, removed, or
// takes part for the first time. The present members of a group are in its log and snapshots.
//
// The fields have the names of release 0.1.0: `directory` stands for the metadata group, and `born`
// for initialized.

import { createHash, randomBytes } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import type { FileIdentity, Membership, ReplicaId } from '../../raft/internal.js';
import { type SlotRange, slotCount } from '../../sqlite-sm/internal.js';
import {
  asMember,
  busPortOffset,
  type ClusterMap,
  type FoundingPlan,
  firstGroups,
  type GroupMember,
  type GroupRecord,
  type LayoutSize,
  memberOf,
  type ServerAddress,
  type ServerRecord,
} from '../cluster/index.js';
import { DirectoryError, isObject, writeFileDurably } from '../disk/index.js';

export interface HostedReplica {
  readonly group: number;
  readonly replicaId: ReplicaId;
  /** Which file its vote file is; null until the replica is initialized. */
  readonly born: FileIdentity | null;
  /**
   * How the replica is listed once its group has added it. Only for replicas that join an existing
   * group.
   */
  readonly joinsAs?: GroupMember;
  /** The metadata group has not recorded it yet: until then it must not take part. */
  readonly isUnclaimed?: true;
  /** The revision of the map that placed the replica here. Older maps do not have it. */
  readonly placedAt?: number;
}

export interface Identity {
  readonly format: 1;
  /** 32 hexadecimal digits. */
  readonly clusterId: string;
  /** 32 hexadecimal digits. */
  readonly serverId: string;
  /** At least 1. */
  readonly serverNumber: number;
  /** 40 hexadecimal digits: the id of the server's replica of the metadata group. */
  readonly directoryReplicaId: ReplicaId;
  readonly replicas: readonly HostedReplica[];
  /** The servers with which the cluster began; empty when this server joined later. */
  readonly servers: readonly ServerRecord[];
  /** Only for a server that joined. */
  readonly joinedAs?: ServerRecord;
  /** The groups with which the cluster began, and those that have a replica here. */
  readonly groups: readonly FirstGroup[];
  /** As in the first map. The clusters of earlier releases began without it. */
  readonly isEncrypted?: true;
  /** As in the first map. */
  readonly desiredReplicas?: number;
  /** Only for a server that began from a `FoundingPlan`: the number of groups in it. */
  readonly foundingGroups?: number;
}

/** The first state of a group. */
export interface FirstGroup {
  readonly group: number;
  /** Empty when the server joined the group later. */
  readonly members: readonly GroupMember[];
  readonly slots: readonly SlotRange[];
}

export function identityPath(directory: string): string {
  return join(directory, 'identity.json');
}

/**
 * Identities of the servers of a new cluster. By default it has one group, with a replica on each.
 */
export function newIdentities(
  addresses: readonly ServerAddress[],
  { groups = 1, replicas = addresses.length, ...more }: Partial<LayoutSize> = {},
): Identity[] {
  const clusterId = randomBytes(16).toString('hex');
  const servers = addresses.map((address, at) => ({
    ...address,
    serverNumber: at + 1,
    serverId: randomBytes(16).toString('hex'),
    directoryReplicaId: randomBytes(20).toString('hex'),
  }));
  return identitiesOf(clusterId, servers, firstGroups(servers, { ...more, groups, replicas }));
}

/** The replicas of each group in a cluster that founders begin. */
export const foundingReplicas = 3;

/**
 * All founders must get the same layout from a plan, so it has nothing random. `slots`: those of
 * restored groups.
 */
export function foundingIdentity(
  plan: FoundingPlan,
  serverId: string,
  slots?: LayoutSize['slots'],
): Identity {
  const { clusterId, servers, groups } = plan;
  const size = { groups, replicas: foundingReplicas, ...(slots && { slots }) };
  const records = firstGroups(servers, size, (group, serverNumber) =>
    createHash('sha256')
      .update(`${clusterId} ${group} ${serverNumber}`)
      .digest()
      .toString('hex', 0, 20),
  );
  const own = identitiesOf(clusterId, servers, records).find((each) => each.serverId === serverId)!;
  return { ...own, desiredReplicas: foundingReplicas, foundingGroups: groups };
}

/** The plan from which the server began, if it did. */
export function foundingPlanOf(identity: Identity): FoundingPlan | undefined {
  const { clusterId, servers, foundingGroups: groups } = identity;
  return groups === undefined ? undefined : { clusterId, servers, groups };
}

function identitiesOf(
  clusterId: string,
  servers: readonly ServerRecord[],
  records: readonly GroupRecord[],
): Identity[] {
  const firsts = records.map(({ group, slots, replicas: placed }) => ({
    group,
    members: placed.map(asMember),
    slots,
  }));
  return servers.map(({ serverNumber, serverId, directoryReplicaId }) => ({
    format: 1,
    clusterId,
    serverId,
    serverNumber,
    directoryReplicaId,
    replicas: firsts.flatMap(({ group, members }) => {
      const own = members.find((member) => member.serverNumber === serverNumber);
      return own === undefined ? [] : [{ group, replicaId: own.replicaId, born: null }];
    }),
    servers,
    groups: firsts,
    isEncrypted: true,
  }));
}

/** The first map of the cluster, as far as this server knows it. */
export function firstMap(identity: Identity): ClusterMap {
  const { clusterId, servers, groups, isEncrypted, desiredReplicas } = identity;
  return {
    clusterId,
    ...(isEncrypted && { isEncrypted }),
    ...(desiredReplicas !== undefined && { desiredReplicas }),
    revision: servers.length > 0 ? 1 : 0,
    servers,
    groups: groups.map(({ group, slots, members }) => ({
      group,
      slots,
      replicas: members.map((member) => ({
        ...member,
        role: 'voter',
        isFounder: true,
        // Its own identity initializes what `holt init` made. No other server may claim it.
        isBorn: true,
      })),
    })),
  };
}

/** The identity of a server that joined and has no replicas yet. */
export function joinedIdentity(clusterId: string, joinedAs: ServerRecord): Identity {
  const { serverId, serverNumber, directoryReplicaId } = joinedAs;
  return {
    format: 1,
    clusterId,
    serverId,
    serverNumber,
    directoryReplicaId,
    replicas: [],
    servers: [],
    joinedAs,
    groups: [],
  };
}

/** The server's record, as the others know it. */
export function serverOf({ servers, serverNumber, joinedAs }: Identity): ServerRecord {
  return joinedAs ?? servers.find((server) => server.serverNumber === serverNumber)!;
}

/** Throws `DirectoryError`. */
function membersOf(identity: Identity, group: number): readonly GroupMember[] {
  const found = identity.groups.find((candidate) => candidate.group === group);
  if (found === undefined) throw new DirectoryError(`No members are recorded for group ${group}`);
  return found.members;
}

export function hostedReplica(identity: Identity, group: number): HostedReplica {
  return identity.replicas.find((replica) => replica.group === group)!;
}

/** This server's replica of a group, with the ports on which it listens. */
export function ownMember(identity: Identity, group: number): GroupMember {
  const { replicaId, joinsAs } = hostedReplica(identity, group);
  const listed = membersOf(identity, group).find((member) => member.replicaId === replicaId);
  const own = joinsAs ?? listed;
  if (own === undefined) {
    throw new DirectoryError(`Replica ${replicaId} is not among the members of group ${group}`);
  }
  return own;
}

/** All ports on which the server listens, with those of its listed replicas. */
export function portsOf(identity: Identity): readonly number[] {
  const { basePort } = serverOf(identity);
  const members = identity.replicas.map(({ group }) => ownMember(identity, group));
  return [basePort, basePort + busPortOffset].concat(
    members.flatMap(({ clientPort, busPort }) => [clientPort, busPort]),
  );
}

/** Throws `DirectoryError`. */
export function readIdentity(directory: string): Identity {
  const path = identityPath(directory);
  let text: string;
  try {
    text = fs.readFileSync(path, 'utf8');
  } catch (cause) {
    throw new DirectoryError(
      `Cannot read "${path}": is "${directory}" a directory made by \`holt init\`?`,
      { cause },
    );
  }
  return decodeIdentity(text, path);
}

/** `path` is for the message. Throws `DirectoryError`. */
export function decodeIdentity(text: string, path: string): Identity {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch (cause) {
    throw new DirectoryError(`Cannot read "${path}": it is not JSON`, { cause });
  }
  if (!isObject(parsed)) throw new DirectoryError(`Cannot read "${path}": it is not a JSON object`);
  if (parsed.format !== 1) {
    const found = typeof parsed.format === 'number' ? `format ${parsed.format}` : 'no format';
    throw new DirectoryError(`Cannot read "${path}": it has ${found}, expected 1`);
  }
  if (!isIdentity(parsed) || !canBeWritten(parsed)) {
    throw new DirectoryError(
      `Cannot read "${path}": it was changed, and its parts contradict each other`,
    );
  }
  return parsed;
}

function isIdentity(value: Record<string, unknown>): value is Record<string, unknown> & Identity {
  const { clusterId, serverId, serverNumber, directoryReplicaId, replicas, servers, groups } =
    value;
  const { joinedAs } = value;
  if (!isId(clusterId, 32) || !isId(serverId, 32) || !isCount(serverNumber)) return false;
  if (!isId(directoryReplicaId, 40)) return false;
  if (!Array.isArray(servers) || !servers.every(isServer)) return false;
  if (joinedAs === undefined) {
    if (!servers.some((server) => server.serverNumber === serverNumber)) return false;
  } else if (!isServer(joinedAs)) return false;
  if (!Array.isArray(replicas) || !replicas.every(isHostedReplica)) return false;
  if (!Array.isArray(groups) || !groups.every(isGroup)) return false;
  if (new Set(replicas.map(({ group }) => group)).size < replicas.length) return false;
  return replicas.every(({ group }) => groups.some((each) => each.group === group));
}

/**
 * A replica that starts for the first time changes the file. Unknown content may be nested too
 * deeply to be written.
 */
function canBeWritten(identity: Identity): boolean {
  try {
    return JSON.stringify(identity) !== undefined;
  } catch {
    return false;
  }
}

function isHostedReplica(value: unknown): value is HostedReplica {
  if (!isObject(value)) return false;
  const { group, replicaId, born: voteFile, joinsAs } = value;
  const isKnownFile =
    voteFile === null ||
    (isObject(voteFile) &&
      [voteFile.device, voteFile.inode, voteFile.birthMs].every(Number.isFinite));
  const isMemberOrNone = joinsAs === undefined || isMember(joinsAs);
  return isCount(group) && isId(replicaId, 40) && isKnownFile && isMemberOrNone;
}

function isGroup(value: unknown): value is Identity['groups'][number] {
  if (!isObject(value) || !isCount(value.group)) return false;
  const { members, slots } = value;
  if (!Array.isArray(slots) || !slots.every(isSlotRange)) return false;
  return Array.isArray(members) && members.every(isMember);
}

function isSlotRange(value: unknown): value is SlotRange {
  if (!Array.isArray(value) || value.length !== 2 || !value.every(Number.isInteger)) return false;
  const [first, last] = value as [number, number];
  return first >= 0 && first <= last && last < slotCount;
}

function isServer(value: unknown): value is ServerRecord {
  if (!isObject(value)) return false;
  const { serverNumber, serverId, directoryReplicaId, host, basePort, announced, zone } = value;
  if (!isCount(serverNumber) || !isId(serverId, 32) || !isId(directoryReplicaId, 40)) return false;
  const isTold = announced === undefined || isBase(announced);
  const isZone = zone === undefined || typeof zone === 'string';
  return isBase({ host, basePort }) && isTold && isZone;
}

function isBase(value: unknown): boolean {
  return isObject(value) && typeof value.host === 'string' && isCount(value.basePort);
}

function isMember(value: unknown): value is GroupMember {
  if (!isObject(value)) return false;
  const { replicaId, serverNumber, host, clientPort, busPort, announced } = value;
  if (!isId(replicaId, 40) || !isCount(serverNumber) || !isCount(busPort)) return false;
  return isAddress({ host, clientPort }) && (announced === undefined || isAddress(announced));
}

function isAddress(value: unknown): boolean {
  return isObject(value) && typeof value.host === 'string' && isCount(value.clientPort);
}

function isId(value: unknown, digits: number): value is string {
  return typeof value === 'string' && value.length === digits && /^[0-9a-f]*$/.test(value);
}

/** Whether the value can be the number of a server or group, or a port. */
function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) > 0;
}

export function writeIdentity(directory: string, identity: Identity): void {
  const bytes = Buffer.from(`${JSON.stringify(identity, undefined, 2)}\n`);
  writeFileDurably(identityPath(directory), bytes);
}

/**
 * Records that the replica of `group` takes part with this vote file. Durable when this returns.
 */
export function recordInitialized(
  directory: string,
  identity: Identity,
  group: number,
  voteFile: FileIdentity,
): Identity {
  const replicas = identity.replicas.map((replica) =>
    replica.group === group ? { ...replica, born: voteFile } : replica,
  );
  const changed = { ...identity, replicas };
  writeIdentity(directory, changed);
  return changed;
}

/**
 * The membership until the log or a snapshot says otherwise. It is empty where the server joined
 * the group later: the replica must not campaign before the group has made it a voter.
 */
export function initialMembership(identity: Identity, group: number): Membership {
  return { index: 0, voters: membersOf(identity, group).map(memberOf), learners: [] };
}
