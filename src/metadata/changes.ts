// Changes of the metadata: small steps, each a pure function of the state.
//
// The steps of a change are taken all or not at all, so that no reader sees a replica that was
// removed before its successor was placed. The planner (`requests.ts` or the controller) computes a
// change from one revision of the map and names that revision. If another change came first,
// nothing happens and the change is planned again. The planner makes all choices, such as places
// and ids, and writes them into the steps, because replicas of different versions must reach the
// same state.
//
// A step that was taken before changes nothing and is not an error: a sender that does not know
// what became of its change sends it again.

import { type RecordPlace, slotCount } from '../../sqlite-sm/internal.js';
import {
  asMember,
  type ClusterMap,
  type GroupRecord,
  type PlacedReplica,
  type ServerRecord,
} from '../cluster/index.js';
import { mayChangeUsers } from '../users/index.js';
import type { MetadataState } from './metadata-state.js';
import { type GroupSlots, withOwners, withSlotPlans } from './slot-plan.js';
import { type UsersStep, usersAfter } from './users-step.js';

export interface MetadataChange {
  /**
   * The change is refused as `stale` unless the map has this revision. By default any revision will
   * do.
   */
  readonly expectedRevision?: number;
  readonly steps: readonly MetadataStep[];
}

export type MetadataStep =
  /**
   * The layout that `holt init` made. Its replicas count as started, because the identities of
   * their servers list them.
   */
  | { readonly kind: 'found'; readonly map: Omit<ClusterMap, 'revision'> }
  /** With `serverNumber` 0 the server gets the next number. */
  | { readonly kind: 'addServer'; readonly server: ServerRecord }
  /** Retires a server and adds `server`, which may have the same address. */
  | { readonly kind: 'replaceServer'; readonly serverNumber: number; readonly server: ServerRecord }
  | { readonly kind: 'setReplicas'; readonly replicas: number }
  /** Nothing new is placed on the server from now on. */
  | { readonly kind: 'retireServer'; readonly serverNumber: number }
  /** Whether the server is to have no replicas, and stays in the cluster. */
  | { readonly kind: 'drainServer'; readonly serverNumber: number; readonly isDrained: boolean }
  /** Removes a server that has no replicas left. */
  | { readonly kind: 'dropServer'; readonly serverNumber: number }
  /** The numbers rise. */
  | { readonly kind: 'addGroups'; readonly groups: readonly GroupRecord[] }
  /** Removes a group that owns no slots. */
  | { readonly kind: 'removeGroup'; readonly group: number }
  /** The group is removed as soon as no slots and no moves are left with it. */
  | { readonly kind: 'retireGroup'; readonly group: number }
  /** These slots are to move to these groups. */
  | { readonly kind: 'planSlots'; readonly plans: readonly GroupSlots[] }
  | { readonly kind: 'pauseMoves'; readonly arePaused: boolean }
  /** These slots have moved to these groups. */
  | { readonly kind: 'ownSlots'; readonly owners: readonly GroupSlots[] }
  /** Servers connect to each other with encryption only, from now on and for good. */
  | { readonly kind: 'encrypt' }
  /** No replica of the group executes this record of its log. */
  | { readonly kind: 'leaveOut'; readonly group: number; readonly record: RecordPlace }
  | { readonly kind: 'place'; readonly group: number; readonly replica: PlacedReplica }
  /** A learner is to become a voter. */
  | { readonly kind: 'promote'; readonly group: number; readonly replicaId: string }
  /** A replica is to be removed from its group. */
  | { readonly kind: 'leave'; readonly group: number; readonly replicaId: string }
  /** The replica is gone: its group does not count it as a member any more. */
  | { readonly kind: 'unplace'; readonly group: number; readonly replicaId: string }
  /**
   * A replica is about to take part for the first time. `claim` identifies its vote file. A
   * different claim, from a copied or emptied directory, is always refused.
   */
  | {
      readonly kind: 'born';
      readonly group: number;
      readonly replicaId: string;
      readonly claim: string;
    }
  | UsersStep;

export type RefusalCode =
  | 'stale'
  | 'notFounded'
  | 'otherCluster'
  | 'serverRemoved'
  | 'serverTaken'
  | 'addressTaken'
  | 'unknownServer'
  | 'serverInUse'
  | 'unknownGroup'
  | 'groupTaken'
  | 'ownsSlots'
  | 'slotsTaken'
  | 'unknownReplica'
  | 'replicaTaken'
  | 'portTaken'
  | 'lastReplica'
  | 'stillMember'
  | 'alreadyBorn'
  | 'lastAdministrator';

export type ChangeResult =
  | {
      readonly kind: 'done';
      readonly revision: number;
      /** For a change that removes users: how many there were. */
      readonly removedUsers?: number;
    }
  | {
      readonly kind: 'refused';
      readonly code: RefusalCode;
      /** A sentence without a full stop. */
      readonly text: string;
    };

/** The reason why a step cannot be taken. It is only thrown within this file. */
class Refusal extends Error {
  readonly code: RefusalCode;

  constructor(code: RefusalCode, text: string) {
    super(text);
    this.code = code;
  }
}

export function applyChange(
  state: MetadataState,
  { expectedRevision, steps }: MetadataChange,
): { readonly state: MetadataState; readonly result: ChangeResult } {
  const { revision } = state.map;
  try {
    if (expectedRevision !== undefined && expectedRevision !== revision) {
      throw new Refusal('stale', `the map has revision ${revision}, not ${expectedRevision}`);
    }
    const next = steps.reduce(takeStep, state);
    if (next === state) return { state, result: { kind: 'done', revision } };
    const changed = { ...next, map: { ...next.map, revision: revision + 1 } };
    const removedUsers = (state.map.users?.length ?? 1) - (next.map.users?.length ?? 1);
    return {
      state: changed,
      result: { kind: 'done', revision: revision + 1, ...(removedUsers > 0 && { removedUsers }) },
    };
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    return { state, result: { kind: 'refused', code: error.code, text: error.message } };
  }
}

/** Returns the same state when there is nothing to do. */
function takeStep(state: MetadataState, step: MetadataStep): MetadataState {
  if (step.kind === 'found') return found(state, step.map);
  if (state.map.revision === 0) {
    throw new Refusal('notFounded', 'the metadata group does not know its cluster yet');
  }
  switch (step.kind) {
    case 'addServer':
      return addServer(state, step.server);
    case 'replaceServer':
      return replaceServer(state, step.serverNumber, step.server);
    case 'setReplicas':
      return setReplicas(state, step.replicas);
    case 'retireServer':
      return retireServer(state, step.serverNumber);
    case 'drainServer':
      return drainServer(state, step.serverNumber, step.isDrained);
    case 'dropServer':
      return dropServer(state, step.serverNumber);
    case 'addGroups':
      return addGroups(state, step.groups);
    case 'removeGroup':
      return removeGroup(state, step.group);
    case 'retireGroup':
      return retireGroup(state, step.group);
    case 'planSlots':
      for (const { group } of step.plans) findGroup(state, group);
      return withSlotPlans(state, step.plans);
    case 'pauseMoves':
      return pauseMoves(state, step.arePaused);
    case 'ownSlots':
      for (const { group } of step.owners) findGroup(state, group);
      return withOwners(state, step.owners);
    case 'encrypt':
      return state.map.isEncrypted ? state : { ...state, map: { ...state.map, isEncrypted: true } };
    case 'leaveOut':
      return leaveOut(state, step.group, step.record);
    case 'place':
      return place(state, step.group, step.replica);
    case 'promote':
      return setRole(state, step.group, step.replicaId, 'voter');
    case 'leave':
      return leave(state, step.group, step.replicaId);
    case 'unplace':
      return unplace(state, step.group, step.replicaId);
    case 'born':
      return markInitialized(state, step);
    case 'changeUsers':
      return changeUsers(state, step);
  }
}

// ------------------------------------------------------------------------------ servers

function found(state: MetadataState, map: Omit<ClusterMap, 'revision'>): MetadataState {
  if (state.map.revision > 0) {
    if (state.map.clusterId === map.clusterId) return state;
    throw new Refusal('otherCluster', `this is cluster ${state.map.clusterId}`);
  }
  const groups = map.groups.map((group) => ({
    ...group,
    replicas: group.replicas.map((replica) => ({ ...replica, isBorn: true })),
  }));
  return {
    ...state,
    map: { ...map, groups, revision: 0 },
    nextGroup: 1 + Math.max(0, ...groups.map(({ group }) => group)),
  };
}

function replaceServer(state: MetadataState, old: number, server: ServerRecord): MetadataState {
  const retired = retireServer(state, old);
  // With `desiredReplicas` in the map, releases that do not know this step cannot join.
  const marked = setReplicas(retired, state.map.desiredReplicas ?? 0);
  return addServer(marked, server, retired.leavingServers);
}

/** `vacating`: the numbers of servers whose addresses may be reused. */
function addServer(
  state: MetadataState,
  server: ServerRecord,
  vacating: readonly number[] = [],
): MetadataState {
  const { servers } = state.map;
  const { serverId, directoryReplicaId, host, basePort } = server;
  if (state.removedServers.some((removed) => removed.serverId === serverId)) {
    throw new Refusal(
      'serverRemoved',
      `server ${serverId} was removed from the cluster: ` +
        'give it an empty directory, to join as a new one',
    );
  }
  const known = servers.find((each) => each.serverId === serverId);
  if (known !== undefined) {
    const isSame =
      known.directoryReplicaId === directoryReplicaId &&
      known.host === host &&
      known.basePort === basePort;
    if (isSame) return state;
    throw new Refusal(
      'serverTaken',
      `the cluster has a server with this id, number ${known.serverNumber} at ` +
        `${known.host}:${known.basePort}`,
    );
  }
  const neighbour = servers.find(
    (each) =>
      each.host === host && each.basePort === basePort && !vacating.includes(each.serverNumber),
  );
  if (neighbour !== undefined) {
    throw new Refusal(
      'addressTaken',
      `${host}:${basePort} is the address of server ${neighbour.serverNumber}: ` +
        `remove that one first, if it is gone, or start with --replace ${neighbour.serverNumber}`,
    );
  }
  const numbers = [...servers, ...state.removedServers].map((each) => each.serverNumber);
  const serverNumber =
    server.serverNumber === 0 ? 1 + Math.max(0, ...numbers) : server.serverNumber;
  if (numbers.includes(serverNumber)) {
    throw new Refusal('serverTaken', `number ${serverNumber} was given to another server`);
  }
  return {
    ...state,
    map: {
      ...state.map,
      servers: [...servers, { ...server, serverNumber }].sort(
        (a, b) => a.serverNumber - b.serverNumber,
      ),
    },
  };
}

function retireServer(state: MetadataState, serverNumber: number): MetadataState {
  const server = findServer(state, serverNumber);
  if (state.leavingServers.includes(server.serverNumber)) return state;
  if (state.map.servers.length - state.leavingServers.length === 1) {
    throw new Refusal('serverInUse', `server ${serverNumber} is the last one`);
  }
  return { ...state, leavingServers: [...state.leavingServers, serverNumber] };
}

function drainServer(
  state: MetadataState,
  serverNumber: number,
  isDrained: boolean,
): MetadataState {
  findServer(state, serverNumber);
  const { slotPlans = [], drainedServers = [] } = state;
  if (drainedServers.includes(serverNumber) === isDrained) return state;
  const others = drainedServers.filter((each) => each !== serverNumber);
  const drained = isDrained ? [...others, serverNumber] : others;
  return { ...state, slotPlans, drainedServers: drained };
}

function dropServer(state: MetadataState, serverNumber: number): MetadataState {
  const { map } = state;
  const server = map.servers.find((each) => each.serverNumber === serverNumber);
  if (server === undefined) return state;
  const isUsed = map.groups.some(({ replicas }) =>
    replicas.some((replica) => replica.serverNumber === serverNumber),
  );
  if (isUsed || !state.leavingServers.includes(serverNumber)) {
    throw new Refusal('serverInUse', `server ${serverNumber} has replicas, or is to stay`);
  }
  return {
    ...state,
    map: { ...map, servers: map.servers.filter((each) => each !== server) },
    leavingServers: state.leavingServers.filter((each) => each !== serverNumber),
    ...(state.drainedServers && {
      drainedServers: state.drainedServers.filter((each) => each !== serverNumber),
    }),
    removedServers: [...state.removedServers, { serverId: server.serverId, serverNumber }],
  };
}

function findServer({ map }: MetadataState, serverNumber: number): ServerRecord {
  const server = map.servers.find((each) => each.serverNumber === serverNumber);
  if (server !== undefined) return server;
  throw new Refusal('unknownServer', `there is no server ${serverNumber}`);
}

// ------------------------------------------------------------------------------ groups

/** Indexes the present groups once for all new ones: a first layout may have thousands. */
function addGroups(state: MetadataState, groups: readonly GroupRecord[]): MetadataState {
  const { map } = state;
  const owned = new Uint8Array(slotCount);
  const ports = new Map(map.servers.map(({ serverNumber }) => [serverNumber, new Set<number>()]));
  for (const { slots, replicas } of map.groups) {
    for (const [first, last] of slots) owned.fill(1, first, last + 1);
    for (const { serverNumber, clientPort } of replicas) ports.get(serverNumber)?.add(clientPort);
  }
  let { nextGroup } = state;
  for (const { group, slots, replicas } of groups) {
    if (group < nextGroup) {
      throw new Refusal('groupTaken', `number ${group} was given to another group`);
    }
    nextGroup = group + 1;
    for (const [first, last] of slots) {
      if (owned.subarray(first, last + 1).includes(1)) {
        throw new Refusal('slotsTaken', 'other groups own some of the slots');
      }
      owned.fill(1, first, last + 1);
    }
    for (const [at, replica] of replicas.entries()) {
      const isTaken = ports.get(replica.serverNumber)?.has(replica.clientPort) === true;
      checkPlace(state, group, replica, replicas.slice(0, at), isTaken);
      ports.get(replica.serverNumber)!.add(replica.clientPort);
    }
  }
  const founders = groups.map(({ group, replicas }) => ({
    group,
    members: replicas.map(asMember),
  }));
  return {
    ...state,
    map: { ...map, groups: [...map.groups, ...groups] },
    nextGroup,
    founders: [...state.founders, ...founders],
  };
}

function removeGroup(state: MetadataState, group: number): MetadataState {
  const { map } = state;
  const record = map.groups.find((each) => each.group === group);
  if (record === undefined && group < state.nextGroup) return state;
  const { slots, replicas } = record ?? findGroup(state, group);
  if (slots.length > 0) {
    throw new Refusal('ownsSlots', `group ${group} owns slots: only an empty group can be removed`);
  }
  const { leavingGroups, slotPlans } = state;
  // It may own some of them already, and the map may not have followed yet.
  if (slotPlans?.some((plan) => plan.group === group)) {
    throw new Refusal(
      'ownsSlots',
      `hash slots are to move to group ${group}: move them to another group first`,
    );
  }
  return {
    ...state,
    ...(leavingGroups && { leavingGroups: leavingGroups.filter((each) => each !== group) }),
    map: { ...map, groups: map.groups.filter((each) => each !== record) },
    founders: state.founders.filter((each) => each.group !== group),
    births: withoutClaims(state, replicas),
  };
}

function retireGroup(state: MetadataState, group: number): MetadataState {
  const { map, nextGroup, leavingGroups = [] } = state;
  const isGone = group < nextGroup && map.groups.every((each) => each.group !== group);
  if (isGone) return state;
  findGroup(state, group);
  if (leavingGroups.includes(group)) return state;
  if (state.map.groups.length - leavingGroups.length === 1) {
    throw new Refusal('ownsSlots', `group ${group} is the last one: its slots have nowhere to go`);
  }
  return { ...state, leavingGroups: [...leavingGroups, group] };
}

function leaveOut(state: MetadataState, group: number, record: RecordPlace): MetadataState {
  const { leftOut = [] } = findGroup(state, group);
  const { index, position } = record;
  if (leftOut.some((known) => known.index === index && known.position === position)) return state;
  return withGroup(state, group, { leftOut: [...leftOut, { index, position }] });
}

function pauseMoves(state: MetadataState, arePaused: boolean): MetadataState {
  const { areMovesPaused, ...others } = state;
  if ((areMovesPaused === true) === arePaused) return state;
  const { slotPlans = [] } = state;
  return { ...others, slotPlans, ...(arePaused && { areMovesPaused: true }) };
}

function setReplicas(state: MetadataState, desiredReplicas: number): MetadataState {
  if (state.map.desiredReplicas === desiredReplicas) return state;
  return { ...state, map: { ...state.map, desiredReplicas } };
}

function findGroup({ map }: MetadataState, group: number): GroupRecord {
  const record = map.groups.find((each) => each.group === group);
  if (record !== undefined) return record;
  throw new Refusal('unknownGroup', `there is no group ${group}`);
}

function withGroup(
  state: MetadataState,
  group: number,
  change: Partial<GroupRecord>,
): MetadataState {
  const groups = state.map.groups.map((each) =>
    each.group === group ? { ...each, ...change } : each,
  );
  return { ...state, map: { ...state.map, groups } };
}

// ------------------------------------------------------------------------------ replicas

function place(state: MetadataState, group: number, replica: PlacedReplica): MetadataState {
  const { replicas } = findGroup(state, group);
  if (replicas.some((each) => each.replicaId === replica.replicaId)) return state;
  const isPortTaken = state.map.groups.some((each) =>
    each.replicas.some(
      ({ serverNumber, clientPort }) =>
        serverNumber === replica.serverNumber && clientPort === replica.clientPort,
    ),
  );
  checkPlace(state, group, replica, replicas, isPortTaken);
  return withGroup(state, group, { replicas: [...replicas, replica] });
}

/** `others` are the other replicas of the group. */
function checkPlace(
  state: MetadataState,
  group: number,
  { serverNumber, clientPort }: PlacedReplica,
  others: readonly PlacedReplica[],
  isPortTaken: boolean,
): void {
  findServer(state, serverNumber);
  if (state.leavingServers.includes(serverNumber)) {
    throw new Refusal('unknownServer', `server ${serverNumber} is being removed`);
  }
  if (others.some((each) => each.serverNumber === serverNumber)) {
    throw new Refusal(
      'replicaTaken',
      `server ${serverNumber} has a replica of group ${group} already`,
    );
  }
  if (isPortTaken) {
    throw new Refusal('portTaken', `server ${serverNumber} uses port ${clientPort} already`);
  }
}

function leave(state: MetadataState, group: number, replicaId: string): MetadataState {
  const { replicas } = findGroup(state, group);
  const isLast = replicas.every((each) => each.replicaId === replicaId || each.role !== 'voter');
  const isVoter = replicas.some((each) => each.replicaId === replicaId && each.role === 'voter');
  if (isLast && isVoter) {
    throw new Refusal('lastReplica', `it is the last voter of group ${group}`);
  }
  return setRole(state, group, replicaId, 'leaving');
}

function setRole(
  state: MetadataState,
  group: number,
  replicaId: string,
  role: PlacedReplica['role'],
): MetadataState {
  const { replicas } = findGroup(state, group);
  const replica = findReplica(replicas, group, replicaId);
  if (replica.role === role) return state;
  if (replica.role === 'leaving') {
    throw new Refusal('unknownReplica', `replica ${replicaId} is about to leave group ${group}`);
  }
  const next = replicas.map((each) => (each === replica ? { ...each, role } : each));
  return withGroup(state, group, { replicas: next });
}

function unplace(state: MetadataState, group: number, replicaId: string): MetadataState {
  const { replicas } = findGroup(state, group);
  const replica = replicas.find((each) => each.replicaId === replicaId);
  if (replica === undefined) return state;
  if (replica.role !== 'leaving') {
    throw new Refusal('stillMember', `replica ${replicaId} is to stay in group ${group}`);
  }
  const rest = replicas.filter((each) => each !== replica);
  return {
    ...withGroup(state, group, { replicas: rest }),
    births: withoutClaims(state, [replica]),
  };
}

function markInitialized(
  state: MetadataState,
  { group, replicaId, claim }: Extract<MetadataStep, { kind: 'born' }>,
): MetadataState {
  const { replicas } = findGroup(state, group);
  const replica = findReplica(replicas, group, replicaId);
  if (state.births[replicaId] === claim) return state;
  if (replica.isBorn) {
    throw new Refusal(
      'alreadyBorn',
      `replica ${replicaId} of group ${group} took part before, with other files: it must not ` +
        'come back without them',
    );
  }
  const next = replicas.map((each) => (each === replica ? { ...each, isBorn: true } : each));
  return {
    ...withGroup(state, group, { replicas: next }),
    births: { ...state.births, [replicaId]: claim },
  };
}

function findReplica(
  replicas: readonly PlacedReplica[],
  group: number,
  replicaId: string,
): PlacedReplica {
  const replica = replicas.find((each) => each.replicaId === replicaId);
  if (replica !== undefined) return replica;
  throw new Refusal('unknownReplica', `group ${group} has no replica ${replicaId}`);
}

function withoutClaims(
  { births }: MetadataState,
  gone: readonly PlacedReplica[],
): MetadataState['births'] {
  const ids = new Set(gone.map(({ replicaId }) => replicaId));
  return Object.fromEntries(Object.entries(births).filter(([replicaId]) => !ids.has(replicaId)));
}

// ------------------------------------------------------------------------------ users

function changeUsers(state: MetadataState, step: UsersStep): MetadataState {
  const users = usersAfter(state.map.users, step, state.map.revision);
  if (users === undefined || users === state.map.users) return state;
  // Whoever may be locked out here could not be let in again by anybody.
  if (!users.some(mayChangeUsers)) {
    throw new Refusal(
      'lastAdministrator',
      'nobody would be left who can log in with a password and may use ACL SETUSER',
    );
  }
  return { ...state, map: { ...state.map, users } };
}
