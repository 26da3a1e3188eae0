// Brings the cluster to the state that its map describes, and answers requests to change the map.
//
// Only the leader of the metadata group does this. Before each round it confirms that it still
// leads, because a deposed leader would work from an old map. Then it takes the steps that
// `plan.ts` and `voters.ts` name: one at a time in each group, and in a few groups at a time. The
// next reports show the effect, and a step that was lost is planned again.

import assert from 'node:assert/strict';
import type { Clock, Membership, Timers } from '../../raft/internal.js';
import {
  applyChange,
  type ChangeResult,
  type MetadataChange,
  type MetadataStep,
} from './changes.js';
import { planEncryption } from './encryption.js';
import type { GroupStep, SlotStep } from './group-report.js';
import { recordToLeaveOut } from './held-replicas.js';
import type { MetadataHub, MetadataStanding } from './hub.js';
import {
  planHandovers,
  planMetadataLeader,
  planTransfers,
  planZoneTransfers,
} from './leader-places.js';
import { LeaderReturns } from './leader-returns.js';
import {
  leastVersionOf,
  repairVersion,
  slotMovesVersion,
  usersVersion,
  whatNeeds,
} from './least-version.js';
import { planGroupDrops } from './leaving-groups.js';
import { type MetadataState, publishedMap } from './metadata-state.js';
import { groupsAtOnce, isSound, type Observed, planDrops, planGroupSteps } from './plan.js';
import { previewOf } from './preview.js';
import { redundancyOf } from './redundancy.js';
import { planMissingReplicas, planRepairs } from './repair.js';
import {
  isAwaitingSuccessor,
  predecessorOf,
  whyNotAutomatic,
  whyNotReplaceable,
} from './replace-server.js';
import {
  type Answer,
  type ChangeRequest,
  type ClusterRequest,
  clockErrorMsMax,
  isChange,
  planRequest,
  refused,
  slotSteps,
  versionOf,
} from './requests.js';
import { planOwners, planSlotSteps } from './slot-plan.js';
import { vacateGroups } from './slot-shares.js';
import { clusterStatus } from './status.js';
import { nextVoterStep, type VoterStep } from './voters.js';

/** Group 0, as its leader uses it. Each callback is called once. */
export interface MetadataLog {
  readonly standing: MetadataStanding;
  readonly membership: Membership;
  /** `noLeader`: the change had certainly no effect. `uncertain`: this replica cannot tell. */
  replicate(
    change: MetadataChange,
    done: (result: ChangeResult | 'noLeader' | 'uncertain') => void,
  ): void;
  /** Whether this replica led just now and has applied everything committed. */
  confirm(done: (isLeading: boolean) => void): void;
  changeVoters(step: VoterStep, done: (problem: string | undefined) => void): void;
  transferLeadership(to: string): void;
}

export interface ControllerOptions {
  readonly log: MetadataLog;
  readonly hub: Pick<
    MetadataHub,
    | 'isUp'
    | 'upMs'
    | 'conditionOf'
    | 'threadGroups'
    | 'awayMs'
    | 'reports'
    | 'held'
    | 'differing'
    | 'takeStep'
    | 'knownVersion'
    | 'programVersion'
  >;
  readonly timers: Timers;
  readonly clock: Clock;
  /** Returns 40 hexadecimal digits that no other replica has. */
  readonly newReplicaId: () => string;
  /** The replicas of a server that is away for this long are built elsewhere; 0: never. */
  readonly replaceAfterMs: () => number;
  /** Whether leaders are spread over servers and threads. */
  readonly balancesLeaders: () => boolean;
  /** Whether the archive, if there is one, no longer needs this empty group. */
  readonly mayRemoveGroup?: ((group: number) => boolean) | undefined;
  /** Writes what the controller does to the server's log. */
  readonly onInfo: (fields: object, text: string) => void;
}

const roundMs = 200;
/** The pause before a failed step is taken again. */
const retryMs = 1000;
/** Milliseconds within which the servers that are up connect to a new leader. */
const arrivalMs = 2000;
/** A server can be replaced when it has been away for this long, so that elections are over. */
const replaceableMs = 4000;
/**
 * All servers and groups must be well for this long before leaders are balanced, so that a transfer
 * never adds to a failure. A move into the preferred zone only needs its target to be.
 */
const calmMs = 3000;
/**
 * After a failed step, threads are not balanced for this long. An exchange of leaderships that half
 * fails is undone, and repeating it at once would keep disturbing the healthy group.
 */
const exchangePauseMs = 300_000;
/** A voter of the metadata group that is away for this long is replaced. */
const goneMs = 60_000;
/** How often a change is planned again because other changes came first. */
const plansMax = 20;

interface NextSteps {
  /** Changes by which the map follows what is reported. */
  readonly mapSteps: readonly MetadataStep[];
  readonly slotSteps: readonly SlotStep[];
  readonly groupSteps: readonly GroupStep[];
  readonly voterStep: VoterStep | undefined;
  readonly reports: Observed['reports'];
}

function isEmpty({ mapSteps, slotSteps, groupSteps, voterStep }: NextSteps): boolean {
  const count = mapSteps.length + slotSteps.length + groupSteps.length;
  return count === 0 && voterStep === undefined;
}

/**
 * The map follows the moves of slots, and groups go that have none left. `isTelling`: a leader may
 * be about to follow an earlier plan, which had slots move to such a group.
 */
function planSlotUpdates(
  state: MetadataState,
  observed: Observed,
  isTelling: boolean,
): MetadataStep[] {
  if (state.slotPlans === undefined) return [];
  const owners = planOwners(state, observed.reports);
  return [
    ...(owners.length > 0 ? [{ kind: 'ownSlots', owners } as const] : []),
    // Slots may have arrived as an earlier plan had it.
    ...slotSteps(vacateGroups(state)),
    ...(isTelling ? [] : planGroupDrops(state, observed)),
  ];
}

export class MetadataController {
  readonly #options: ControllerOptions;
  /** Groups that take a step or wait after a failed one. */
  readonly #busyGroups = new Set<number>();
  #isWorking = false;
  #isChangingVoters = false;
  /** So many steps with slots were not answered yet. */
  #slotStepsUnderWay = 0;
  #calmSinceMs: number | undefined;
  /** When half of the servers or more were away for the last time. */
  #cutOffMs = Number.NEGATIVE_INFINITY;
  #stepFailedMs = Number.NEGATIVE_INFINITY;
  readonly #returns = new LeaderReturns();
  readonly #cancelRounds: () => void;

  constructor(options: ControllerOptions) {
    this.#options = options;
    this.#cancelRounds = options.timers.every(roundMs, () => this.#round());
  }

  stop(): void {
    this.#cancelRounds();
  }

  // ---------------------------------------------------------------------------- rounds

  #round(): void {
    const { log } = this.#options;
    if (!log.standing.isServing || log.standing.state.map.revision === 0) {
      this.#calmSinceMs = undefined;
      return;
    }
    const { hub, clock } = this.#options;
    this.#returns.look(hub.reports, (server) => hub.isUp(server), clock.monotonicMs());
    if (!this.#isWorking && this.#resignForZone()) return;
    if (this.#isWorking || isEmpty(this.#nextSteps())) return;
    this.#isWorking = true;
    log.confirm((isLeading) => {
      this.#isWorking = false;
      if (isLeading) this.#carryOut(this.#nextSteps());
    });
  }

  /** Returns whether this replica hands the metadata group over to the preferred zone. */
  #resignForZone(): boolean {
    const { log, clock, balancesLeaders, onInfo } = this.#options;
    if (!balancesLeaders()) return false;
    const { state, self } = log.standing;
    const voters = log.membership.voters.map(({ replicaId }) => replicaId);
    const target = planMetadataLeader(state, this.#observe(), self, voters);
    if (target === undefined) return false;
    this.#returns.onMetadataGiven(target.serverNumber, clock.monotonicMs());
    onInfo({ server: target.serverNumber }, 'moving the leader of the metadata group to its zone');
    log.transferLeadership(target.directoryReplicaId);
    return true;
  }

  #nextSteps(): NextSteps {
    const { log, hub, clock, balancesLeaders } = this.#options;
    const { state } = log.standing;
    const { map } = state;
    const observed = this.#observe();
    const drops = planDrops(state, (replicaId) => this.#isMember(replicaId));
    const groupSteps = [
      ...planHandovers(state, observed),
      ...planGroupSteps(state, observed),
      ...(balancesLeaders() ? planZoneTransfers(state, observed) : []),
    ];
    const isCalm =
      drops.length + groupSteps.length + this.#busyGroups.size === 0 && isSound(state, observed);
    if (!isCalm) this.#calmSinceMs = undefined;
    else this.#calmSinceMs ??= clock.monotonicMs();
    const maySpread =
      isCalm && balancesLeaders() && clock.monotonicMs() - this.#calmSinceMs! >= calmMs;
    const slotUpdates = planSlotUpdates(state, observed, this.#slotStepsUnderWay > 0);
    return {
      mapSteps: [
        ...drops,
        ...slotUpdates,
        ...this.#repairs(observed),
        ...planEncryption(map, observed.reports, (server) => hub.knownVersion(server)),
      ],
      slotSteps: planSlotSteps(state, observed.reports),
      groupSteps: maySpread ? planTransfers(state, observed) : groupSteps,
      voterStep: this.#isChangingVoters ? undefined : this.#voterStep(observed),
      reports: observed.reports,
    };
  }

  #observe(): Observed {
    const { hub, clock } = this.#options;
    const mayExchange = clock.monotonicMs() - this.#stepFailedMs >= exchangePauseMs;
    return {
      reports: hub.reports,
      isUp: (serverNumber) => hub.isUp(serverNumber),
      isDiskLow: (serverNumber) => hub.conditionOf(serverNumber).isDiskLow === true,
      isPreferred: (serverNumber) => hub.conditionOf(serverNumber).isPreferred === true,
      mayLead: (serverNumber) =>
        hub.conditionOf(serverNumber).ailment === undefined &&
        hub.upMs(serverNumber) >= calmMs &&
        !this.#returns.isPaused(serverNumber, clock.monotonicMs()),
      mayRemove: this.#options.mayRemoveGroup,
      threadGroups: (serverNumber) => (mayExchange ? hub.threadGroups(serverNumber) : []),
    };
  }

  #voterStep(observed: Observed): VoterStep | undefined {
    const { log, hub } = this.#options;
    const { state } = log.standing;
    const { map, leavingServers } = state;
    const step = nextVoterStep({
      servers: map.servers.filter(({ serverNumber }) => !leavingServers.includes(serverNumber)),
      membership: log.membership,
      isUp: observed.isUp,
      isGone: (serverNumber) => hub.awayMs(serverNumber) > goneMs,
    });
    return step?.kind === 'remove' && isAwaitingSuccessor(state, observed) ? undefined : step;
  }

  /** One kind at a time, because both choose servers and ports. */
  #repairs(observed: Observed): MetadataStep[] {
    const { log, newReplicaId } = this.#options;
    const rebuilds = this.#rebuilds(observed);
    if (rebuilds.length > 0) return rebuilds;
    return planMissingReplicas(log.standing.state, observed, newReplicaId);
  }

  #rebuilds(observed: Observed): MetadataStep[] {
    const { log, hub, clock, newReplicaId, replaceAfterMs } = this.#options;
    const limitMs = replaceAfterMs();
    if (limitMs === 0) return [];
    const { servers } = log.standing.state.map;
    const away = servers.filter(({ serverNumber }) => !hub.isUp(serverNumber));
    const nowMs = clock.monotonicMs();
    // When so many are missing at once, it is most likely the network. They get their time again
    // when that is over, because not all come back in the same moment.
    if (away.length * 2 >= servers.length) this.#cutOffMs = nowMs;
    if (nowMs - this.#cutOffMs <= limitMs) return [];
    const isGone = (serverNumber: number): boolean => hub.awayMs(serverNumber) > limitMs;
    return planRepairs(log.standing.state, observed, isGone, newReplicaId);
  }

  #carryOut({ mapSteps, slotSteps, groupSteps, voterStep, reports }: NextSteps): void {
    const { revision } = this.#options.log.standing.state.map;
    if (voterStep !== undefined) this.#changeVoters(voterStep);
    if (mapSteps.length > 0) this.#replicate({ expectedRevision: revision, steps: mapSteps });
    for (const step of slotSteps) this.#tellSlots(step, reports);
    for (const step of groupSteps) this.#take(step, reports);
  }

  #replicate(change: MetadataChange): void {
    assert(!this.#isWorking, 'two reconciliations of the map overlap');
    this.#isWorking = true;
    this.#options.log.replicate(change, () => {
      this.#isWorking = false;
    });
  }

  #take(step: GroupStep, reports: Observed['reports']): void {
    const { hub, log, timers, onInfo } = this.#options;
    const { group, kind } = step;
    const { state } = log.standing;
    if (this.#busyGroups.has(group) || this.#busyGroups.size >= groupsAtOnce(state)) return;
    const leaderId = reports.get(group)?.leaderId;
    const record = state.map.groups.find((each) => each.group === group);
    const leader = record?.replicas.find(({ replicaId }) => replicaId === leaderId);
    if (leader === undefined) return;
    this.#busyGroups.add(group);
    const replicaId = kind === 'addLearner' ? step.member.replicaId : step.replicaId;
    const server = record!.replicas.find((each) => each.replicaId === replicaId)?.serverNumber;
    onInfo({ group, step: kind, server }, 'reconfiguring a group');
    hub.takeStep(leader.serverNumber, step, (problem) => {
      if (problem !== undefined) {
        this.#stepFailedMs = this.#options.clock.monotonicMs();
        onInfo({ group, step: kind, server, trouble: problem }, 'it was not taken');
      } else if (kind === 'transferLeadership') {
        this.#returns.onGiven(group, server!, replicaId, this.#options.clock.monotonicMs());
      } else if (kind === 'confirmGone') {
        log.replicate({ steps: [{ kind: 'unplace', group, replicaId }] }, () => {});
      }
      // Wait until the next reports show the effect; longer after a failure.
      timers.after(problem === undefined ? roundMs : retryMs, () => this.#busyGroups.delete(group));
    });
  }

  /** The next reports say whether it was heard. */
  #tellSlots(step: SlotStep, reports: Observed['reports']): void {
    const { hub, log } = this.#options;
    const leaderId = reports.get(step.group)?.leaderId;
    const record = log.standing.state.map.groups.find(({ group }) => group === step.group);
    const leader = record?.replicas.find(({ replicaId }) => replicaId === leaderId);
    if (leader === undefined) return;
    this.#slotStepsUnderWay += 1;
    hub.takeStep(leader.serverNumber, step, () => {
      assert(this.#slotStepsUnderWay > 0, 'a slot step was answered twice');
      this.#slotStepsUnderWay -= 1;
    });
  }

  #changeVoters(step: VoterStep): void {
    const { log, timers, onInfo } = this.#options;
    assert(!this.#isChangingVoters, 'two membership changes of the metadata group overlap');
    this.#isChangingVoters = true;
    log.changeVoters(step, (problem) => {
      if (problem === undefined)
        onInfo({ step: step.kind }, 'the voters of the metadata group changed');
      timers.after(problem === undefined ? 0 : retryMs, () => {
        this.#isChangingVoters = false;
      });
    });
  }

  #isMember(replicaId: string): boolean {
    const { voters, learners } = this.#options.log.membership;
    return [...voters, ...learners].some((member) => member.replicaId === replicaId);
  }

  // ---------------------------------------------------------------------------- requests

  /** `done` is called once. `applyVersion`: the newest that the asking server knows. */
  ask(request: ClusterRequest, done: (answer: Answer) => void, applyVersion: number): void {
    const { log, clock } = this.#options;
    if (request.kind === 'status') {
      return log.confirm((isLeading) => done(isLeading ? this.#status() : noLeader));
    }
    if (request.kind === 'join') {
      const errorMs = request.wallMs - clock.wallMs();
      if (Math.abs(errorMs) > clockErrorMsMax) return done(wrongClock(errorMs));
      const least = leastVersionOf(log.standing.state);
      if (applyVersion < least) return done(tooOldToJoin(least));
      const lost = request.mayReplace
        ? predecessorOf(log.standing.state, request.server)
        : undefined;
      const replaces = request.replaces ?? lost;
      if (replaces !== undefined) return this.#replace({ ...request, replaces }, replaces, done);
    }
    const asked = request.kind === 'preview' ? request.request : request;
    if (!isChange(asked)) return done(noPreview);
    if (asked.kind === 'leaveOut') return this.#leaveOut(asked, request !== asked, done);
    const needed = this.#neededVersion(asked);
    const awaited = asked.kind === 'addGroup' ? slotMovesVersion : needed;
    // The asking server repeats the request.
    if (this.#isAwaitingServers(awaited)) return done(noLeader);
    const problem = this.#whyTooOld(needed);
    if (problem !== undefined) return done(refused('impossible', problem));
    if (request.kind !== 'preview') return this.#plan(asked, done, 0);
    log.confirm((isLeading) => done(isLeading ? this.#preview(asked) : noLeader));
  }

  #replace(
    request: Extract<ClusterRequest, { kind: 'join' }>,
    old: number,
    done: (answer: Answer) => void,
  ): void {
    const { log, hub } = this.#options;
    const { state } = log.standing;
    const { replaces, ...plain } = request;
    const isRepeated = state.map.servers.some((each) => each.serverId === request.server.serverId);
    if (isRepeated) return this.#plan(plain, done, 0);
    // The asking server repeats the request.
    if (!hub.isUp(old) && hub.awayMs(old) < replaceableMs) return done(noLeader);
    const observed = this.#observe();
    const text =
      whyNotReplaceable(state, observed, old) ??
      (request.mayReplace ? whyNotAutomatic(state, observed, request.server) : undefined) ??
      this.#whyTooOld(repairVersion, old);
    if (text === undefined) this.#plan(request, done, 0);
    else done(refused('impossible', text));
  }

  /**
   * The reports of servers may be older than this leadership, which is therefore confirmed first.
   */
  #leaveOut(
    request: Extract<ClusterRequest, { kind: 'leaveOut' }>,
    isPreview: boolean,
    done: (answer: Answer) => void,
  ): void {
    const { log, hub } = this.#options;
    log.confirm((isLeading) => {
      if (!isLeading) return done(noLeader);
      const { group, entry } = request;
      const { held, reports } = hub;
      const facts = { held, reports, knownVersion: (server: number) => hub.knownVersion(server) };
      const record = recordToLeaveOut(log.standing.state.map, facts, group, entry);
      if (typeof record === 'string') {
        return done(refused('impossible', record));
      }
      if (isPreview) return done({ kind: 'done', value: { slots: [], replicas: [], record } });
      this.#plan({ ...request, position: record.position }, done, 0);
    });
  }

  #preview(request: ChangeRequest): Answer {
    const { log, hub, newReplicaId } = this.#options;
    const { state } = log.standing;
    const canMoveSlots = this.#whyTooOld(slotMovesVersion) === undefined;
    const planned = planRequest(state, request, newReplicaId, canMoveSlots);
    if ('refusal' in planned) return refused('impossible', planned.refusal);
    const { state: after, result } = applyChange(state, planned.change);
    if (result.kind === 'refused') return result;
    return { kind: 'done', value: previewOf(state, after, planned.change.steps, hub.reports) };
  }

  #plan(request: ChangeRequest, done: (answer: Answer) => void, attempt: number): void {
    const { log, newReplicaId } = this.#options;
    const whyNoSlots = request.kind === 'addGroup' ? this.#whyTooOld(slotMovesVersion) : undefined;
    const { state } = log.standing;
    const planned = planRequest(state, request, newReplicaId, whyNoSlots === undefined);
    if ('refusal' in planned) {
      return done(refused('impossible', planned.refusal));
    }
    log.replicate(planned.change, (result) => {
      if (result === 'noLeader') return done(noLeader);
      if (result === 'uncertain') return done(uncertain);
      if (result.kind === 'refused') {
        if (result.code !== 'stale' || attempt >= plansMax) return done(result);
        return this.#plan(request, done, attempt + 1);
      }
      const { kind, ...made } = result;
      const { revision } = made;
      const note = whyNoSlots === undefined ? undefined : withoutSlots(whyNoSlots);
      const value = note === undefined ? this.#valueOf(request, made) : { revision, note };
      done({ kind: 'done', value });
    });
  }

  /** The apply version that all servers must know before the request can be granted. */
  #neededVersion(request: ChangeRequest): number {
    const version = versionOf(request);
    if (request.kind !== 'removeGroup') {
      return [slotMovesVersion, usersVersion, repairVersion].includes(version) ? version : 1;
    }
    const { groups } = this.#options.log.standing.state.map;
    const hasSlots = groups.some(({ group, slots }) => group === request.group && slots.length > 0);
    return hasSlots ? slotMovesVersion : 1;
  }

  /** Whether a server may be about to say of which release it is, and that matters. */
  #isAwaitingServers(needed: number): boolean {
    const { log, hub } = this.#options;
    const { state } = log.standing;
    if (needed <= leastVersionOf(state)) return false;
    return state.map.servers.some(({ serverNumber }) => {
      return hub.knownVersion(serverNumber) === undefined && hub.awayMs(serverNumber) < arrivalMs;
    });
  }

  /**
   * A server that does not know a change of the map could not apply it. After the first one of
   * these all servers know them: others are not admitted.
   */
  #whyTooOld(needed: number, except?: number): string | undefined {
    const { log, hub } = this.#options;
    const { state } = log.standing;
    const isKnownToAll = needed <= leastVersionOf(state);
    for (const { serverNumber } of state.map.servers) {
      if (serverNumber === except) continue;
      const known = hub.knownVersion(serverNumber);
      if (known === undefined && !isKnownToAll) {
        return (
          `server ${serverNumber} is not connected, and its release may be unable to ` +
          `${whatNeeds(needed)}: start the server, or remove it`
        );
      }
      if (known !== undefined && known < needed) {
        return (
          `the release of server ${serverNumber} cannot ${whatNeeds(needed)}: ` +
          'upgrade the server'
        );
      }
    }
    return undefined;
  }

  #valueOf(request: ClusterRequest, made: object): unknown {
    const { state } = this.#options.log.standing;
    const { map, founders } = state;
    if (request.kind === 'join') {
      const server = map.servers.find(({ serverId }) => serverId === request.server.serverId);
      return { server, map: publishedMap(state) };
    }
    if (request.kind !== 'born') return made;
    const record = map.groups.find(({ group }) => group === request.group);
    const replica = record?.replicas.find(({ replicaId }) => replicaId === request.replicaId);
    const isFounder = replica?.isFounder === true;
    const first = founders.find(({ group }) => group === request.group);
    return { members: isFounder ? (first?.members ?? []) : [] };
  }

  #status(): Answer {
    const { log, hub } = this.#options;
    const { state, self } = log.standing;
    const voters = log.membership.voters.map(({ replicaId }) => replicaId);
    const numbers = state.map.servers
      .filter(({ directoryReplicaId }) => voters.includes(directoryReplicaId))
      .sort((a, b) => Number(b.directoryReplicaId === self) - Number(a.directoryReplicaId === self))
      .map(({ serverNumber }) => serverNumber);
    const observed = this.#observe();
    const value = clusterStatus({
      ...observed,
      state,
      isCurrent: true,
      directory: numbers,
      held: hub.held,
      differing: hub.differing,
      ailmentOf: (serverNumber) => hub.conditionOf(serverNumber).ailment,
      versionOf: (serverNumber) => hub.programVersion(serverNumber),
      leaderIdOf: () => undefined,
    });
    const redundancy = redundancyOf(state.map, observed, voters);
    return { kind: 'done', value: { ...value, redundancy } };
  }
}

function withoutSlots(reason: string): string {
  return `the new group has no slots yet: ${reason}, and then run \`holt cluster spread-slots\``;
}

const noLeader = refused(
  'noLeader',
  'the leader of the metadata group has just changed: nothing was done, try again',
);

const noPreview = refused('impossible', 'this command changes nothing, so it has no preview');

function tooOldToJoin(least: number): Answer {
  const reason = {
    [slotMovesVersion]: 'whose slots have moved',
    [usersVersion]: 'that has users',
    [repairVersion]: 'that repairs its groups',
  }[least];
  return refused(
    'impossible',
    `the release of the new server cannot join a cluster ${reason}: upgrade the server`,
  );
}

const uncertain = refused(
  'uncertain',
  'the metadata group lost its leader meanwhile: ' +
    '`holt cluster status` shows whether the change was made',
);

function wrongClock(errorMs: number): Answer {
  const direction = errorMs > 0 ? 'ahead of' : 'behind';
  return refused(
    'clock',
    `its clock is ${Math.round(Math.abs(errorMs) / 1000)} s ${direction} that of the cluster. ` +
      `Set it first: with more than ${clockErrorMsMax / 1000} s, ` +
      'keys would expire at the wrong time',
  );
}
