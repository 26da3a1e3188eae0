// The requests of operators and servers to the metadata group, and the change that carries out
// each.
//
// The leader plans the change from the present state, with random ids. The change names the
// revision from which it was planned. If another change came first, it is planned again.

import { type SlotRange, slotCount } from '../../sqlite-sm/internal.js';
import {
  type GroupRecord,
  type PlacedReplica,
  replicasPerServerMax,
  type ServerRecord,
  slotsOf,
} from '../cluster/index.js';
import type { MetadataChange, MetadataStep, RefusalCode } from './changes.js';
import { fitsMessage } from './channel.js';
import { repairVersion, slotMovesVersion, usersVersion } from './least-version.js';
import { type MetadataState, openServers, publishedMap } from './metadata-state.js';
import { Placement } from './placement.js';
import { evenMoves } from './rebalance.js';
import { planReplacement } from './replace-server.js';
import { planScale, type ScaleRequest } from './scale.js';
import type { GroupSlots } from './slot-plan.js';
import { evenSlots, shareSlots, vacateGroups } from './slot-shares.js';
import { hasSpaceForUsers, tooManyUsers, type UsersStep } from './users-step.js';

/** Groups and servers are given by their numbers. */
export type ClusterRequest =
  /** Creates the first groups, which share all slots. */
  | { readonly kind: 'create'; readonly groups: number; readonly replicas: number }
  /** Adds a group, which gets its share of the slots. */
  | { readonly kind: 'addGroup'; readonly replicas: number }
  /** Its slots move to the other groups first. */
  | { readonly kind: 'removeGroup'; readonly group: number }
  /** Adds a replica. A learner that exists becomes a voter. */
  | {
      readonly kind: 'addReplica';
      readonly group: number;
      readonly server: number;
      readonly isLearner: boolean;
    }
  | { readonly kind: 'removeReplica'; readonly group: number; readonly server: number }
  | {
      readonly kind: 'moveReplica';
      readonly group: number;
      readonly from: number;
      readonly to: number;
    }
  | { readonly kind: 'removeServer'; readonly server: number }
  /** Moves its replicas to other servers. It gets none until that is taken back. */
  | { readonly kind: 'drainServer'; readonly server: number; readonly isDrained: boolean }
  /** Sets `desiredReplicas`. */
  | { readonly kind: 'setReplicas'; readonly replicas: number }
  /** Moves replicas to servers that have fewer. */
  | { readonly kind: 'rebalance' }
  /** Has slots move to a group, wherever they are. */
  | { readonly kind: 'moveSlots'; readonly group: number; readonly slots: readonly SlotRange[] }
  /** Gives all groups the same number of slots, with as few moves as possible. */
  | { readonly kind: 'spreadSlots' }
  | ScaleRequest
  /** The asked server answers this itself, with its `ServerCapacity`. */
  | { readonly kind: 'capacity' }
  | { readonly kind: 'pauseMoves'; readonly arePaused: boolean }
  /**
   * Leaves out the record at which all replicas of a group wait. `entry`: the entry that has the
   * record, so that no other record than the operator has seen is left out. The leader of the
   * metadata group adds `position`.
   */
  | {
      readonly kind: 'leaveOut';
      readonly group: number;
      readonly entry: number;
      readonly position?: number;
    }
  /** Tells what a change would move, and makes none. */
  | { readonly kind: 'preview'; readonly request: ClusterRequest }
  /** Sent by a new server. `wallMs` is its clock, in milliseconds since the epoch. */
  | {
      readonly kind: 'join';
      readonly server: ServerRecord;
      readonly wallMs: number;
      /** The number of a dead server whose replicas it takes over. */
      readonly replaces?: number;
      /** The leader sets `replaces`, if that is safe. Those before 0.14.0 ignore it. */
      readonly mayReplace?: boolean;
    }
  /** Sent by a server before a replica takes part for the first time: see the step `born`. */
  | Extract<MetadataStep, { kind: 'born' }>
  /** A change of users, with passwords as hashes. */
  | UsersStep
  /** `problems`: the asked server adds the problems that its dashboard would show. */
  | { readonly kind: 'status'; readonly problems?: { readonly mayReadKeys: boolean } };

/** `noLeader`: the request had no effect. `uncertain`: it may have had one. */
export type AnswerCode = RefusalCode | 'noLeader' | 'uncertain' | 'impossible' | 'clock';

export type Answer =
  /** `value` is the result, for requests that have one. */
  | { readonly kind: 'done'; readonly value?: unknown }
  | { readonly kind: 'refused'; readonly code: AnswerCode; readonly text: string };

export function refused(code: AnswerCode, text: string): Answer {
  return { kind: 'refused', code, text };
}

/** The requests that change the cluster. */
export type ChangeRequest = Exclude<ClusterRequest, { kind: 'status' | 'capacity' | 'preview' }>;

export function isChange(request: ClusterRequest): request is ChangeRequest {
  return !['status', 'capacity', 'preview'].includes(request.kind);
}

/** The first apply version whose servers can leave out records. */
export const leaveOutVersion = 4;

/** Leaders of earlier releases would take another request for a change without steps. */
const firstRequests: readonly ClusterRequest['kind'][] = [
  ...(['create', 'addGroup', 'removeGroup', 'addReplica', 'removeReplica', 'moveReplica'] as const),
  ...(['removeServer', 'rebalance', 'join', 'born', 'status'] as const),
];

/** The first apply version whose servers know the request. */
export function versionOf(request: ClusterRequest): number {
  const { kind } = request;
  if (kind === 'setReplicas' || replacedBy(request) !== undefined) return repairVersion;
  if (kind === 'changeUsers') return usersVersion;
  if (kind === 'leaveOut') return leaveOutVersion;
  return firstRequests.includes(kind) ? 1 : slotMovesVersion;
}

/** The number of the server that the request replaces, if it does. */
export function replacedBy(request: ClusterRequest): number | undefined {
  return request.kind === 'join' ? request.replaces : undefined;
}

/** More voters than this slow down writes without a useful gain in availability. */
const desiredReplicasMax = 9;

/** Others add a replica or so. */
const growing: readonly ClusterRequest['kind'][] = ['create', 'addGroup', 'scale', 'join'];

export type Planned = { readonly change: MetadataChange } | { readonly refusal: string };

/**
 * Milliseconds. A server whose clock differs by more is refused, because its keys would expire at
 * wrong times.
 */
export const clockErrorMsMax = 60_000;

/**
 * `newReplicaId` returns 40 hexadecimal digits that no replica has had. `canMoveSlots`: all servers
 * know how. A refusal is a sentence without a full stop.
 */
export function planRequest(
  state: MetadataState,
  request: ChangeRequest,
  newReplicaId: () => string,
  canMoveSlots: boolean,
): Planned {
  const planner = new RequestPlanner(state, newReplicaId, canMoveSlots);
  if (request.kind === 'changeUsers' && !hasSpaceForUsers(state.map.users, request)) {
    return { refusal: tooManyUsers };
  }
  const steps = planner.plan(request);
  if (typeof steps === 'string') return { refusal: steps };
  if (growing.includes(request.kind) && !fitsMessage([publishedMap(state), steps])) {
    return { refusal: 'the map of the cluster would be too large to be sent to its servers' };
  }
  // A request without choices fits any revision, and many servers may send one at once.
  const isPlain =
    ['join', 'born', 'changeUsers'].includes(request.kind) && replacedBy(request) === undefined;
  return { change: isPlain ? { steps } : { expectedRevision: state.map.revision, steps } };
}

class RequestPlanner {
  readonly #state: MetadataState;
  readonly #newReplicaId: () => string;
  readonly #canMoveSlots: boolean;
  /** The servers that may get replicas. */
  readonly #servers: readonly ServerRecord[];
  readonly #placement: Placement;

  constructor(state: MetadataState, newReplicaId: () => string, canMoveSlots: boolean) {
    this.#state = state;
    this.#newReplicaId = newReplicaId;
    this.#canMoveSlots = canMoveSlots;
    this.#servers = openServers(state);
    this.#placement = new Placement(this.#servers, state.map.groups);
  }

  /** Returns the steps, or a sentence that says why it cannot be done. */
  plan(request: ChangeRequest): MetadataStep[] | string {
    switch (request.kind) {
      case 'create':
        return this.#create(request.groups, request.replicas);
      case 'addGroup':
        return this.#addGroup(request.replicas);
      case 'removeGroup':
        return this.#removeGroup(request.group);
      case 'addReplica':
        return this.#addReplica(request.group, request.server, request.isLearner);
      case 'removeReplica': {
        const replica = this.#find(request.group, request.server);
        if (typeof replica === 'string') return replica;
        return [{ kind: 'leave', group: request.group, replicaId: replica.replicaId }];
      }
      case 'moveReplica':
        return this.#moveReplica(request.group, request.from, request.to);
      case 'removeServer':
        return this.#empty(request.server, {
          kind: 'retireServer',
          serverNumber: request.server,
        });
      case 'drainServer': {
        const { server: serverNumber, isDrained } = request;
        const step = { kind: 'drainServer', serverNumber, isDrained } as const;
        return isDrained ? this.#empty(serverNumber, step) : [step];
      }
      case 'rebalance':
        return evenMoves(this.#servers, this.#state.map.groups).flatMap(
          ({ item, target }) =>
            this.#placement.move(item.group, item.replica, target, this.#newReplicaId()) ?? [],
        );
      case 'moveSlots':
        return this.#moveSlots(request);
      case 'spreadSlots':
        return slotSteps(evenSlots(this.#state));
      case 'scale':
        return planScale(this.#state, request, this.#newReplicaId);
      case 'pauseMoves':
        return [request];
      case 'leaveOut': {
        const { group, entry: index, position } = request;
        if (position === undefined) return 'it is not known which record it is';
        return [{ kind: 'leaveOut', group, record: { index, position } }];
      }
      case 'join':
        if (request.replaces === undefined) return [{ kind: 'addServer', server: request.server }];
        return planReplacement(this.#state, request.replaces, request.server, this.#newReplicaId);
      case 'setReplicas':
        if (request.replicas <= desiredReplicasMax) return [request];
        return `give a number of replicas from 1 to ${desiredReplicasMax}, or 0 for no repair`;
      case 'born':
      case 'changeUsers':
        return [request];
      default:
        return 'this release does not know what is asked for: upgrade all servers';
    }
  }

  // ---------------------------------------------------------------------------- groups

  #create(groups: number, replicas: number): MetadataStep[] | string {
    if (this.#state.map.groups.length > 0) {
      return 'the cluster has groups already: add one with `holt cluster add-group`';
    }
    if (!isCount(groups) || groups > slotCount) return `there can be 1 to ${slotCount} groups`;
    const made: GroupRecord[] = [];
    for (let at = 0; at < groups; at += 1) {
      const group = this.#newGroup(this.#state.nextGroup + at, replicas, [slotsOf(at, groups)]);
      if (typeof group === 'string') return group;
      made.push(group);
    }
    return [{ kind: 'addGroups', groups: made }];
  }

  #addGroup(replicas: number): MetadataStep[] | string {
    const { map, nextGroup } = this.#state;
    const group = this.#newGroup(nextGroup, replicas, []);
    if (typeof group === 'string') return group;
    const added = { kind: 'addGroups', groups: [group] } as const;
    if (!this.#canMoveSlots) return [added];
    const state = { ...this.#state, map: { ...map, groups: [...map.groups, group] } };
    return [added, ...slotSteps(shareSlots(state, nextGroup))];
  }

  #removeGroup(group: number): MetadataStep[] {
    const { leavingGroups = [], slotPlans } = this.#state;
    const hasSlots = this.#group(group)?.slots.length !== 0;
    // As in a cluster of earlier releases, where no slot has ever moved.
    if (slotPlans === undefined && !hasSlots) return [{ kind: 'removeGroup', group }];
    const state = { ...this.#state, leavingGroups: [...leavingGroups, group] };
    return [{ kind: 'retireGroup', group }, ...slotSteps(vacateGroups(state))];
  }

  #moveSlots(request: Extract<ClusterRequest, { kind: 'moveSlots' }>): MetadataStep[] | string {
    const { group, slots } = request;
    if (this.#group(group) === undefined) return `there is no group ${group}`;
    if (this.#state.leavingGroups?.includes(group)) return `group ${group} is being removed`;
    const isValid = slots.every(([first, last]) => first <= last && last < slotCount);
    return isValid
      ? slotSteps([{ group, slots }])
      : `slots are 0 to ${slotCount - 1}, the first one first`;
  }

  #newGroup(group: number, count: number, slots: readonly SlotRange[]): GroupRecord | string {
    if (!isCount(count)) return 'a group has at least one replica';
    const numbers = this.#placement.fewest(group, count);
    if (numbers.length < count) {
      return (
        `${count} replicas of a group need as many servers with room for one: there are ` +
        `${numbers.length} (a server holds ${replicasPerServerMax})`
      );
    }
    const replicas = numbers.map((number) => this.#place(group, number, 'voter', true)!);
    return { group, slots, replicas };
  }

  #place(group: number, server: number, role: 'voter' | 'learner', isFounder: boolean) {
    return this.#placement.add(group, server, {
      replicaId: this.#newReplicaId(),
      role,
      isFounder,
    });
  }

  // ---------------------------------------------------------------------------- replicas

  #addReplica(group: number, server: number, isLearner: boolean): MetadataStep[] | string {
    const known = this.#find(group, server);
    if (typeof known !== 'string') {
      if (known.role !== 'learner' || isLearner) {
        return `server ${server} has a replica of group ${group} already`;
      }
      return [{ kind: 'promote', group, replicaId: known.replicaId }];
    }
    if (this.#group(group) === undefined) return `there is no group ${group}`;
    const replica = this.#place(group, server, isLearner ? 'learner' : 'voter', false);
    return replica === undefined ? this.#whyNoSpace(server) : [{ kind: 'place', group, replica }];
  }

  #moveReplica(group: number, from: number, to: number): MetadataStep[] | string {
    const replica = this.#find(group, from);
    if (typeof replica === 'string') return replica;
    if (replica.role === 'leaving') return `the replica on server ${from} is being removed already`;
    if (this.#placement.has(to, group)) {
      return `server ${to} has a replica of group ${group} already`;
    }
    return this.#placement.move(group, replica, to, this.#newReplicaId()) ?? this.#whyNoSpace(to);
  }

  /** Moves the replicas of a server to others. `last`: the step after that. */
  #empty(server: number, last: MetadataStep): MetadataStep[] | string {
    if (this.#state.map.servers.every(({ serverNumber }) => serverNumber !== server)) {
      return `there is no server ${server}`;
    }
    const steps: MetadataStep[] = [];
    const others = new Placement(
      this.#servers.filter(({ serverNumber }) => serverNumber !== server),
      this.#state.map.groups,
    );
    for (const { group, replicas } of this.#state.map.groups) {
      const replica = replicas.find(({ serverNumber }) => serverNumber === server);
      if (replica === undefined || replica.role === 'leaving') continue;
      const moved = others.replace(group, replica, this.#newReplicaId());
      if (moved === undefined) {
        return (
          `its replica of group ${group} has nowhere to go: add a server first, or remove the ` +
          `replica with \`holt cluster remove-replica ${group} ${server}\``
        );
      }
      steps.push(...moved);
    }
    return [...steps, last];
  }

  // ---------------------------------------------------------------------------- what there is

  #group(group: number): GroupRecord | undefined {
    return this.#state.map.groups.find((each) => each.group === group);
  }

  #find(group: number, server: number): PlacedReplica | string {
    const record = this.#group(group);
    if (record === undefined) return `there is no group ${group}`;
    return (
      record.replicas.find(({ serverNumber }) => serverNumber === server) ??
      `server ${server} has no replica of group ${group}`
    );
  }

  #whyNoSpace(server: number): string {
    if (this.#state.leavingServers.includes(server)) return `server ${server} is being removed`;
    if (this.#state.drainedServers?.includes(server)) {
      return `server ${server} is drained: \`holt cluster undrain ${server}\` ends that`;
    }
    const isKnown = this.#servers.some(({ serverNumber }) => serverNumber === server);
    return isKnown
      ? `server ${server} has ${replicasPerServerMax} replicas: there are ports for no more`
      : `there is no server ${server}`;
  }
}

export function slotSteps(plans: readonly GroupSlots[]): MetadataStep[] {
  return plans.length === 0 ? [] : [{ kind: 'planSlots', plans }];
}

function isCount(value: number): boolean {
  return Number.isInteger(value) && value >= 1;
}
