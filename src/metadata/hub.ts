// The side of the metadata group in its connections with the servers.
//
// Every server is connected to the leader of the metadata group. It receives changes of the map and
// the leaders of all groups, reports the groups that it leads, requests changes, and is asked to
// take steps. A replica that does not lead names the leader. While there is none, voters keep their
// connections and go on spreading the leaders of groups, which needs no majority.

import {
  type Clock,
  type Connection,
  type PeerAddress,
  Silence,
  type Timers,
} from '../../raft/internal.js';
import type { ClusterMap, GroupLeadership, StateDifference } from '../cluster/index.js';
import { Channel, encodeMessage } from './channel.js';
import type { GroupReport, GroupStep, GroupStepDone, SlotStep } from './group-report.js';
import { type HeldReplica, heldGroups } from './held-replicas.js';
import { metadataVersion } from './least-version.js';
import { updateBetween } from './map-update.js';
import {
  type MetadataMessage,
  messageFormat,
  pingMs,
  type ServerCondition,
  type ServerMessage,
  silenceMsMax,
} from './messages.js';
import { type MetadataState, publishedMap } from './metadata-state.js';
import { ProblemWatch } from './problem-watch.js';
import { redundancyOf } from './redundancy.js';
import type { Answer, ClusterRequest } from './requests.js';
import { StateComparison } from './state-comparison.js';
import type { ThreadGroups } from './thread-leaders.js';

/** The state of the replica to which the hub belongs. */
export interface MetadataStanding {
  /** The id of this replica of the metadata group. */
  readonly self: string;
  readonly state: MetadataState;
  /** It leads and accepts changes. */
  readonly isServing: boolean;
  readonly isVoter: boolean;
  /** The replica that leads, if it is another one; undefined when none is known. */
  readonly leader: PeerAddress | undefined;
  readonly voters: readonly PeerAddress[];
}

export interface HubOptions {
  readonly standing: () => MetadataStanding;
  readonly timers: Timers;
  readonly clock: Clock;
  /**
   * Called while this replica serves. `done` is called once. `applyVersion`: the newest that the
   * asking server knows.
   */
  readonly onAsk: (
    request: ClusterRequest,
    done: (answer: Answer) => void,
    applyVersion: number,
  ) => void;
  readonly onWarning: (text: string) => void;
}

/**
 * Milliseconds. Updates within this time are sent together; the time grows with the number of
 * servers.
 */
const gatherMs = 20;
/** With this many servers the time doubles. */
const serversPerGathering = 50;
/** The number of past revisions from which an update can be computed. */
const historyMax = 100;
/** How often the reports are searched for replicas that are missing. */
const problemsMs = 500;
/** How long a server may take for a step of one of its groups. */
const stepMsMax = 15_000;

interface Session {
  readonly channel: Channel<MetadataMessage, ServerMessage>;
  readonly from: string;
  readonly silence: Silence;
  /** Undefined until the server has said who it is; 0 for a server that is about to join. */
  serverNumber: number | undefined;
  /** The revision of the server's map. */
  revision: number;
  applyVersion: number;
  /** The version of the program. */
  version: string | undefined;
  readonly reports: Map<number, GroupReport>;
  readonly steps: Map<number, GroupStepDone>;
  held: readonly HeldReplica[];
  condition: ServerCondition;
  /** When the server connected. */
  readonly sinceMs: number;
  threadGroups: ThreadGroups;
}

export class MetadataHub {
  readonly #options: HubOptions;
  readonly #sessions = new Set<Session>();
  readonly #byServer = new Map<number, Session>();
  /** When each server that is not connected was last seen. */
  readonly #goneSinceMs = new Map<number, number>();
  readonly #history = new Map<number, ClusterMap>();
  readonly #leaderships = new Map<number, GroupLeadership>();
  #unsentLeaderships = new Map<number, GroupLeadership>();
  /** Present while this replica serves: other replicas do not hear about all groups. */
  #problems: ProblemWatch | undefined;
  #toldProblems: Buffer | undefined;
  /** Begins anew with each time of serving, as the reports do. */
  #comparison = new StateComparison();
  #isGathering = false;
  #nextId = 1;
  #servingSinceMs: number | undefined;
  readonly #cancelChecks: readonly (() => void)[];

  constructor(options: HubOptions) {
    this.#options = options;
    this.#cancelChecks = [
      options.timers.every(pingMs, () => this.#checkSilence()),
      options.timers.every(problemsMs, () => this.#tellProblems()),
    ];
  }

  // ---------------------------------------------------------------------------- what is known

  isUp(serverNumber: number): boolean {
    return this.#byServer.has(serverNumber);
  }

  conditionOf(serverNumber: number): ServerCondition {
    return this.#byServer.get(serverNumber)?.condition ?? {};
  }

  /** For how long the server has been connected; 0 if it is not. */
  upMs(serverNumber: number): number {
    const session = this.#byServer.get(serverNumber);
    return session === undefined ? 0 : this.#options.clock.monotonicMs() - session.sinceMs;
  }

  threadGroups(serverNumber: number): ThreadGroups {
    return this.#byServer.get(serverNumber)?.threadGroups ?? [];
  }

  /** The newest apply version that the server knows; undefined while it is not connected. */
  knownVersion(serverNumber: number): number | undefined {
    return this.#byServer.get(serverNumber)?.applyVersion;
  }

  /** The version of the program that the server runs, if it is connected and tells. */
  programVersion(serverNumber: number): string | undefined {
    return this.#byServer.get(serverNumber)?.version;
  }

  /** Milliseconds since the server was last connected, as far as this replica can tell. */
  awayMs(serverNumber: number): number {
    if (this.isUp(serverNumber) || this.#servingSinceMs === undefined) return 0;
    const since = this.#goneSinceMs.get(serverNumber) ?? this.#servingSinceMs;
    return this.#options.clock.monotonicMs() - Math.max(since, this.#servingSinceMs);
  }

  /** The newest report of each group, from servers that are connected. */
  get reports(): ReadonlyMap<number, GroupReport> {
    const newest = new Map<number, GroupReport>();
    for (const { reports } of this.#byServer.values()) {
      for (const [group, report] of reports) {
        if (report.term >= (newest.get(group)?.term ?? 0)) newest.set(group, report);
      }
    }
    return newest;
  }

  /** The replicas that do not apply their log, on servers that are connected. */
  get held(): readonly HeldReplica[] {
    return [...this.#byServer.values()].flatMap(({ held }) => held);
  }

  get differing(): readonly StateDifference[] {
    return this.#comparison.differences(this.#options.standing().state.map);
  }

  // ---------------------------------------------------------------------------- connections

  accept(from: string, connection: Connection): void {
    const session: Session = {
      from,
      silence: new Silence(pingMs, this.#options.clock.monotonicMs()),
      serverNumber: undefined,
      revision: 0,
      applyVersion: 0,
      version: undefined,
      reports: new Map(),
      steps: new Map(),
      held: [],
      condition: {},
      sinceMs: this.#options.clock.monotonicMs(),
      threadGroups: [],
      channel: new Channel<MetadataMessage, ServerMessage>(connection),
    };
    this.#sessions.add(session);
    session.channel.start({
      onMessage: (message) => this.#onMessage(session, message),
      onClose: () => this.#onClose(session),
    });
  }

  /** The leader or the voters of the metadata group have changed. */
  onStandingChange(): void {
    const { isServing } = this.#options.standing();
    if (!isServing) this.#servingSinceMs = undefined;
    else this.#servingSinceMs ??= this.#options.clock.monotonicMs();
    for (const session of [...this.#sessions]) this.#welcome(session);
  }

  /** The map has changed. */
  onMapChange(): void {
    this.#gather();
  }

  stop(): void {
    for (const cancel of this.#cancelChecks) cancel();
    for (const { channel } of [...this.#sessions]) channel.close('the server stops');
  }

  #onMessage(session: Session, message: ServerMessage): void {
    session.silence.end(this.#options.clock.monotonicMs());
    switch (message.kind) {
      case 'hello':
        return this.#onHello(session, message);
      case 'report':
        session.held = message.held ?? session.held;
        session.threadGroups = message.threadGroups ?? session.threadGroups;
        session.condition = message;
        for (const sample of message.samples ?? []) this.#comparison.add(sample);
        for (const sample of message.idleSamples ?? []) this.#comparison.add(sample);
        return this.#onReport(session, message.reports, message.ended);
      case 'ask':
        return this.#onAsk(session, message.id, message.request);
      case 'stepDone': {
        const done = session.steps.get(message.id);
        session.steps.delete(message.id);
        return done?.(message.trouble);
      }
      case 'ping':
        return session.channel.send({ kind: 'pong' });
    }
  }

  #onHello(session: Session, hello: Extract<ServerMessage, { kind: 'hello' }>): void {
    const { format, serverNumber, revision, applyVersion = 1, version } = hello;
    if (format !== messageFormat) {
      this.#options.onWarning(`a server speaks format ${format} with the metadata group`);
      return session.channel.close('it speaks another format');
    }
    session.serverNumber = serverNumber;
    session.revision = revision;
    session.applyVersion = applyVersion;
    session.version = version;
    if (serverNumber > 0) {
      // A server has one connection. An older one is left from before the server was cut off.
      this.#byServer.get(serverNumber)?.channel.close('the server has connected again');
      this.#byServer.set(serverNumber, session);
      this.#goneSinceMs.delete(serverNumber);
    }
    this.#welcome(session);
    if (!this.#sessions.has(session)) return;
    if (this.#leaderships.size > 0) {
      session.channel.send({ kind: 'leaderships', leaderships: [...this.#leaderships.values()] });
    }
    if (this.#toldProblems !== undefined) session.channel.sendEncoded(this.#toldProblems);
    this.#gather();
  }

  /** Tells the server whether this replica serves, and otherwise where to go. */
  #welcome(session: Session): void {
    const { serverNumber, from, channel } = session;
    if (serverNumber === undefined) return;
    const { isServing, isVoter, leader, voters, state } = this.#options.standing();
    if (!isServing && (leader !== undefined || !isVoter)) {
      channel.send({ kind: 'elsewhere', leader, voters });
      return this.#forget(session);
    }
    const isKnown = state.map.servers.some(
      (server) => server.serverNumber === serverNumber && server.directoryReplicaId === from,
    );
    if (isServing && serverNumber > 0 && state.map.revision > 0 && !isKnown) {
      channel.send({ kind: 'removed' });
      return this.#forget(session);
    }
    const applyVersion = metadataVersion;
    channel.send({ kind: 'welcome', isLeading: isServing, voters, applyVersion });
  }

  #onClose(session: Session): void {
    this.#forget(session);
    for (const done of session.steps.values()) done('the connection to its server was lost');
    session.steps.clear();
  }

  /** The other side is closing the connection or has closed it. */
  #forget(session: Session): void {
    if (!this.#sessions.delete(session)) return;
    const { serverNumber } = session;
    if (serverNumber === undefined || this.#byServer.get(serverNumber) !== session) return;
    this.#byServer.delete(serverNumber);
    this.#goneSinceMs.set(serverNumber, this.#options.clock.monotonicMs());
  }

  #checkSilence(): void {
    const nowMs = this.#options.clock.monotonicMs();
    for (const { silence, channel } of [...this.#sessions]) {
      silence.check(nowMs);
      if (silence.isLongerThan(silenceMsMax, nowMs)) channel.close('nothing was heard from it');
    }
  }

  // ---------------------------------------------------------------------------- updates

  #onReport(session: Session, reports: readonly GroupReport[], ended: readonly number[]): void {
    for (const group of ended) session.reports.delete(group);
    for (const report of reports) {
      const { group, term, leaderId } = report;
      session.reports.set(group, report);
      if (term <= (this.#leaderships.get(group)?.term ?? 0)) continue;
      const leadership = { group, term, leaderId };
      this.#leaderships.set(group, leadership);
      this.#unsentLeaderships.set(group, leadership);
    }
    if (this.#unsentLeaderships.size > 0) this.#gather();
  }

  #gather(): void {
    if (this.#isGathering) return;
    this.#isGathering = true;
    const ms = gatherMs * (1 + this.#byServer.size / serversPerGathering);
    this.#options.timers.after(ms, () => {
      this.#isGathering = false;
      this.#tellMap();
      this.#tellLeaderships();
    });
  }

  #tellMap(): void {
    const { state } = this.#options.standing();
    if (state.map.revision === 0) return;
    const map = this.#history.get(state.map.revision) ?? publishedMap(state);
    this.#history.set(map.revision, map);
    const [oldest] = this.#history.keys();
    if (this.#history.size > historyMax) this.#history.delete(oldest!);
    const encoded = new Map<ClusterMap | undefined, Buffer>();
    for (const session of this.#byServer.values()) {
      if (session.revision >= map.revision) continue;
      const base = this.#history.get(session.revision);
      let bytes = encoded.get(base);
      if (bytes === undefined) {
        bytes = encodeMessage({ kind: 'map', update: updateBetween(base, map) });
        encoded.set(base, bytes);
      }
      session.channel.sendEncoded(bytes);
      session.revision = map.revision;
    }
  }

  #tellLeaderships(): void {
    if (this.#unsentLeaderships.size === 0) return;
    const bytes = encodeMessage({
      kind: 'leaderships',
      leaderships: [...this.#unsentLeaderships.values()],
    });
    this.#unsentLeaderships = new Map();
    for (const { channel } of this.#byServer.values()) channel.sendEncoded(bytes);
  }

  #tellProblems(): void {
    const { isServing, state, voters } = this.#options.standing();
    if (!isServing) {
      this.#problems = undefined;
      this.#toldProblems = undefined;
      this.#comparison = new StateComparison();
      return;
    }
    this.#problems ??= new ProblemWatch(this.#options.clock);
    const isUp = (serverNumber: number): boolean => this.isUp(serverNumber);
    const observed = { reports: this.reports, isUp };
    const found = this.#problems.look(state.map, observed);
    if (found === undefined) return;
    const held = heldGroups(state.map, this.held);
    const { differing } = this;
    const unhealthy = new Set([...found.failed, ...found.behind]);
    const voterIds = voters.map(({ replicaId }) => replicaId);
    const problems = {
      ...found,
      redundancy: redundancyOf(state.map, observed, voterIds, (id) => !unhealthy.has(id)),
      ...(held.length > 0 && { held }),
      ...(differing.length > 0 && { differing }),
    };
    const bytes = encodeMessage({ kind: 'troubles', troubles: problems });
    if (this.#toldProblems?.equals(bytes) === true) return;
    this.#toldProblems = bytes;
    for (const { channel } of this.#byServer.values()) channel.sendEncoded(bytes);
  }

  // ---------------------------------------------------------------------------- requests

  #onAsk({ channel, applyVersion }: Session, id: number, request: ClusterRequest): void {
    const answer = (given: Answer): void => channel.send({ kind: 'answer', id, answer: given });
    this.#options.onAsk(request, answer, applyVersion);
  }

  /** Asks the server to take a step of a group that it leads. `done` is called once. */
  takeStep(serverNumber: number, step: GroupStep | SlotStep, done: GroupStepDone): void {
    const session = this.#byServer.get(serverNumber);
    if (session === undefined) return done('its server is not connected');
    const id = this.#nextId;
    this.#nextId += 1;
    const cancel = this.#options.timers.after(stepMsMax, () => {
      if (session.steps.delete(id)) done('its server does not answer');
    });
    session.steps.set(id, (problem) => {
      cancel();
      done(problem);
    });
    session.channel.send({ kind: 'step', id, step });
  }
}
