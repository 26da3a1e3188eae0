// A server's connection to the leader of the metadata group.
//
// It tries the known replicas one after the other and follows their redirects. Without a leader it
// stays with a voter for a while and then tries others, so that it finds the next leader by itself.
// Commands of clients never wait for this connection.

import {
  type Ailment,
  type Clock,
  type Connection,
  type PeerAddress,
  type ReplicaId,
  Silence,
  type Timers,
} from '../../raft/internal.js';
import {
  type ClusterMap,
  type ClusterProblems,
  type GroupLeadership,
  lostMajorityAdvice,
} from '../cluster/index.js';
import { Channel } from './channel.js';
import type { GroupReport, GroupStep, GroupStepDone, SlotStep } from './group-report.js';
import type { HeldReplica } from './held-replicas.js';
import type { MetadataStanding } from './hub.js';
import { metadataVersion } from './least-version.js';
import { updatedMap } from './map-update.js';
import {
  type MetadataMessage,
  messageFormat,
  pingMs,
  type ServerCondition,
  type ServerMessage,
  silenceMsMax,
} from './messages.js';
import { type Answer, type ClusterRequest, refused, versionOf } from './requests.js';
import { type ReplicaSample, samplesInReport } from './state-comparison.js';
import type { ThreadGroups } from './thread-leaders.js';

/** What the link asks of its server, and tells it. */
export interface LinkedServer {
  /** The reports of the groups that this server leads. */
  readonly reports: () => readonly GroupReport[];
  /** The replicas of this server that do not apply their log. */
  readonly held?: () => readonly HeldReplica[];
  readonly isDiskLow?: () => boolean;
  /** Why the server should lead no group. */
  readonly ailment?: () => Ailment | undefined;
  /** Whether the server is in the zone that its option `leader-zone` names. */
  readonly isPreferred?: () => boolean;
  readonly threadGroups?: () => ThreadGroups;
  /** The last sample that each replica of this server took of its state. */
  readonly samples?: () => readonly ReplicaSample[];
  readonly onProblems: (problems: ClusterProblems) => void;
  /** Takes a step of a group that this server leads. `done` is called once. */
  readonly takeStep: (step: GroupStep | SlotStep, done: GroupStepDone) => void;
  /** The server was removed from the cluster. */
  readonly onRemoved: () => void;
}

export interface LinkOptions extends LinkedServer {
  /** 0 for a server that is about to join. */
  readonly serverNumber: number;
  /** The version of the program, for people. */
  readonly version?: string;
  readonly timers: Timers;
  readonly clock: Clock;
  readonly random: () => number;
  /** Connects to the server with a replica of the metadata group. Calls back once. */
  readonly dial: (
    peer: PeerAddress,
    done: (error: Error | undefined, connection: Connection | undefined) => void,
  ) => void;
  /** All known replicas of the metadata group, whether or not they vote. */
  readonly peers: () => readonly PeerAddress[];
  /** The newest map on this server. */
  readonly map: () => ClusterMap;
  readonly onMap: (map: ClusterMap) => void;
  readonly onLeaderships: (leaderships: readonly GroupLeadership[]) => void;
}

/** The pause between two attempts is between this and twice as long. */
const retryMs = 150;
/** The pause before a redirect is followed: for a moment two replicas may name each other. */
const redirectMs = 20;
const removedRetryMs = 30_000;
const dialMsMax = 3000;
/** How long to stay with a replica that knows no leader. */
const leaderlessMsMax = 3000;
const reportMs = 500;
/** How long a request waits for a leader before it is refused. */
const askMsMax = 10_000;

const noneHeld = JSON.stringify([]);

interface Pending {
  readonly request: ClusterRequest;
  readonly done: (answer: Answer) => void;
  readonly cancelTimeout: () => void;
  isSent: boolean;
}

export class MetadataLink {
  readonly #options: LinkOptions;
  readonly #pending = new Map<number, Pending>();
  #nextId = 1;
  #channel: Channel<ServerMessage, MetadataMessage> | undefined;
  #isLeading = false;
  /** The newest apply version that the other side knows. */
  #peerVersion = 1;
  readonly #silence: Silence;
  #reported = new Map<number, GroupReport>();
  #reportedHeld = noneHeld;
  #reportedThreads = '[]';
  #reportedCondition = '{}';
  #reportedSamples: readonly ReplicaSample[] = [];
  #voters: readonly PeerAddress[] = [];
  /** The replica to which this server is connected. */
  #peer: PeerAddress | undefined;
  /** The replica that was last named as the leader, to be tried next. */
  #leader: PeerAddress | undefined;
  #attempt = 0;
  #isStopped = false;
  #isReportDue = false;
  #isRemoved = false;
  /** Ends the attempt to connect, or the pause before the next one. */
  #cancelDial: (() => void) | undefined;
  #cancelLeaderless: (() => void) | undefined;
  readonly #cancelTimers: readonly (() => void)[];

  constructor(options: LinkOptions) {
    this.#options = options;
    const { timers, clock } = options;
    this.#silence = new Silence(pingMs, clock.monotonicMs());
    this.#cancelTimers = [
      timers.every(pingMs, () => this.#ping()),
      timers.every(reportMs, () => this.#report()),
    ];
    this.#dial();
  }

  /** The leader to which this server is connected. */
  get leaderId(): ReplicaId | undefined {
    return this.#isLeading ? this.#peer?.replicaId : undefined;
  }

  /** The leader has said that the cluster no longer has this server. */
  get isRemoved(): boolean {
    return this.#isRemoved;
  }

  /**
   * A replica that does not vote hears of no leader, but its server is connected to one. This adds
   * the leader, so that servers that ask here can be sent there.
   */
  completed(standing: MetadataStanding): MetadataStanding {
    if (standing.isVoter || standing.leader !== undefined || !this.#isLeading) return standing;
    return { ...standing, leader: this.#peer, voters: this.#voters };
  }

  /**
   * The server's own replica has heard of a new leader. A frozen leader does not say that it was
   * replaced.
   */
  follow(leader: PeerAddress): void {
    if (this.#channel !== undefined && leader.replicaId === this.#peer?.replicaId) return;
    this.#leader = leader;
    if (this.#channel !== undefined) this.#channel.close('another one leads');
    // Sentinel clients learn of the new leader only when this link has reached it.
    else if (!this.#isRemoved) this.#dial();
  }

  /** The state of a group that this server leads has changed. */
  touch(): void {
    if (this.#isReportDue) return;
    this.#isReportDue = true;
    this.#options.timers.after(0, () => {
      this.#isReportDue = false;
      this.#report();
    });
  }

  /** `done` is called once. A request waits for a leader for up to 10 s. */
  ask(request: ClusterRequest, done: (answer: Answer) => void): void {
    const id = this.#nextId;
    this.#nextId += 1;
    // A removed server has no leader to wait for. Changes wait anyway: some callers retry at once.
    const waitMs = this.#isRemoved && request.kind === 'status' ? 0 : askMsMax;
    const cancelTimeout = this.#options.timers.after(waitMs, () => {
      const isSent = this.#pending.get(id)?.isSent === true;
      this.#answer(id, isSent ? uncertain : this.#isRemoved ? removed : noLeader);
    });
    this.#pending.set(id, { request, done, cancelTimeout, isSent: false });
    this.#sendPending();
  }

  stop(): void {
    this.#isStopped = true;
    for (const cancel of this.#cancelTimers) cancel();
    this.#cancelLeaderless?.();
    this.#channel?.close('the server stops');
    for (const id of [...this.#pending.keys()]) this.#answer(id, noLeader);
  }

  // ---------------------------------------------------------------------------- connecting

  #dial(): void {
    this.#cancelDial?.();
    if (this.#isStopped) return;
    const peer = this.#nextPeer();
    if (peer === undefined) return this.#dialLater();
    let isOver = false;
    const cancelTimeout = this.#options.timers.after(dialMsMax, () => {
      isOver = true;
      this.#dialLater();
    });
    this.#cancelDial = () => {
      isOver = true;
      cancelTimeout();
    };
    this.#options.dial(peer, (error, connection) => {
      if (isOver) return connection?.destroy();
      isOver = true;
      cancelTimeout();
      if (error !== undefined) return this.#dialLater();
      if (this.#isStopped) return connection!.destroy();
      this.#peer = peer;
      this.#begin(connection!);
    });
  }

  #dialLater(ms = retryMs * (1 + this.#options.random())): void {
    this.#cancelDial = this.#options.timers.after(ms, () => this.#dial());
  }

  /**
   * First the replica that was named as the leader, then all in turn, voters more often than
   * others.
   */
  #nextPeer(): PeerAddress | undefined {
    const leader = this.#leader;
    this.#leader = undefined;
    if (leader !== undefined) return leader;
    const all = this.#options.peers();
    const voters = this.#voters.length > 0 ? this.#voters : all;
    const turn = Math.floor(this.#attempt / 2);
    const from = this.#attempt % 2 === 0 ? voters : all;
    this.#attempt += 1;
    return from[turn % from.length];
  }

  #begin(connection: Connection): void {
    const { serverNumber, version, map, clock } = this.#options;
    this.#isRemoved = false;
    const channel = new Channel<ServerMessage, MetadataMessage>(connection);
    this.#channel = channel;
    channel.start({
      onMessage: (message) => this.#onMessage(message),
      onClose: () => this.#onClose(),
    });
    this.#silence.end(clock.monotonicMs());
    const { revision } = map();
    channel.send({
      kind: 'hello',
      format: messageFormat,
      serverNumber,
      revision,
      applyVersion: metadataVersion,
      ...(version !== undefined && { version }),
    });
    this.#report();
    this.#limitLeaderless();
  }

  #onClose(): void {
    this.#channel = undefined;
    this.#isLeading = false;
    this.#reported = new Map();
    this.#reportedHeld = noneHeld;
    this.#reportedThreads = '[]';
    this.#reportedCondition = '{}';
    this.#reportedSamples = [];
    this.#cancelLeaderless?.();
    for (const [id, { isSent, request }] of this.#pending) {
      if (isSent && !isRepeatable(request)) this.#answer(id, uncertain);
    }
    for (const pending of this.#pending.values()) pending.isSent = false;
    if (this.#isRemoved) this.#dialLater(removedRetryMs);
    else if (this.#leader === undefined) this.#dialLater();
    else this.#dialLater(redirectMs);
  }

  #limitLeaderless(): void {
    this.#cancelLeaderless?.();
    const channel = this.#channel;
    this.#cancelLeaderless = this.#options.timers.after(leaderlessMsMax, () => {
      if (!this.#isLeading) channel?.close('it knows no leader');
    });
  }

  #ping(): void {
    const channel = this.#channel;
    const nowMs = this.#options.clock.monotonicMs();
    this.#silence.check(nowMs);
    if (channel === undefined) return;
    if (this.#silence.isLongerThan(silenceMsMax, nowMs)) channel.close('nothing was heard from it');
    else channel.send({ kind: 'ping' });
  }

  // ---------------------------------------------------------------------------- messages

  #onMessage(message: MetadataMessage): void {
    this.#silence.end(this.#options.clock.monotonicMs());
    switch (message.kind) {
      case 'welcome':
        this.#voters = message.voters;
        this.#isLeading = message.isLeading;
        this.#peerVersion = message.applyVersion ?? 1;
        if (message.isLeading) this.#sendPending();
        else this.#limitLeaderless();
        return;
      case 'elsewhere':
        this.#voters = message.voters;
        this.#leader = message.leader;
        return this.#channel?.close('another one leads');
      case 'removed':
        return this.#onRemoved();
      case 'map': {
        const map = updatedMap(this.#options.map(), message.update);
        // When it connects again, the server says which revision it has.
        if (map === undefined) return this.#channel?.close('its update is for another map');
        this.#options.onMap(map);
        const { serverNumber } = this.#options;
        const isThere = map.servers.some((server) => server.serverNumber === serverNumber);
        return isThere ? undefined : this.#onRemoved();
      }
      case 'leaderships':
        return this.#options.onLeaderships(message.leaderships);
      case 'troubles':
        return this.#options.onProblems(message.troubles);
      case 'answer':
        return this.#onAnswer(message.id, message.answer);
      case 'step': {
        const { id, step } = message;
        const channel = this.#channel;
        return this.#options.takeStep(step, (problem) => {
          // Send the report first, because the next step is computed from it.
          this.#report();
          channel?.send({ kind: 'stepDone', id, trouble: problem });
        });
      }
      case 'pong':
        return;
    }
  }

  /**
   * The server goes on asking now and then: a leader that is being deposed may know less than it
   * does.
   */
  #onRemoved(): void {
    this.#isRemoved = true;
    this.#options.onRemoved();
    for (const [id, { request }] of this.#pending) {
      if (request.kind === 'status') this.#answer(id, removed);
    }
    this.#channel?.close('this server was removed');
  }

  #report(): void {
    const channel = this.#channel;
    if (channel === undefined) return;
    const reports = this.#options.reports();
    const now = new Map(reports.map((report) => [report.group, report]));
    const changed = reports.filter(
      (report) => JSON.stringify(report) !== JSON.stringify(this.#reported.get(report.group)),
    );
    const ended = [...this.#reported.keys()].filter((group) => !now.has(group));
    this.#reported = now;
    const held = this.#options.held?.() ?? [];
    const isHeldNew = JSON.stringify(held) !== this.#reportedHeld;
    this.#reportedHeld = JSON.stringify(held);
    const taken = this.#options.samples?.() ?? [];
    const samples = taken.filter((sample) => !this.#reportedSamples.includes(sample));
    this.#reportedSamples = taken;
    const condition = this.#condition();
    const isConditionNew = JSON.stringify(condition) !== this.#reportedCondition;
    this.#reportedCondition = JSON.stringify(condition);
    const threadGroups = this.#options.threadGroups?.() ?? [];
    const areThreadsNew = JSON.stringify(threadGroups) !== this.#reportedThreads;
    this.#reportedThreads = JSON.stringify(threadGroups);
    const hasOtherChanges = isHeldNew || isConditionNew || areThreadsNew;
    if (changed.length + ended.length + samples.length === 0 && !hasOtherChanges) return;
    channel.send({
      kind: 'report',
      reports: changed,
      ended,
      ...(isHeldNew && { held }),
      ...condition,
      ...(areThreadsNew && { threadGroups }),
      ...(samples.length > 0 && samplesInReport(samples)),
    });
  }

  #condition(): ServerCondition {
    const ailment = this.#options.ailment?.();
    return {
      ...(this.#options.isDiskLow?.() && { isDiskLow: true }),
      ...(ailment && { ailment }),
      ...(this.#options.isPreferred?.() && { isPreferred: true }),
    };
  }

  #sendPending(): void {
    if (!this.#isLeading) return;
    for (const [id, pending] of this.#pending) {
      if (pending.isSent) continue;
      if (versionOf(pending.request) > this.#peerVersion) {
        this.#answer(id, oldLeader);
        continue;
      }
      pending.isSent = true;
      this.#channel!.send({ kind: 'ask', id, request: pending.request });
    }
  }

  #onAnswer(id: number, answer: Answer): void {
    const pending = this.#pending.get(id);
    const isMissed = answer.kind === 'refused' && answer.code === 'noLeader';
    if (pending === undefined || !isMissed) return this.#answer(id, answer);
    // The leader was deposed in the meantime. The request is sent to the next one.
    pending.isSent = false;
    this.#options.timers.after(retryMs, () => this.#sendPending());
  }

  #answer(id: number, answer: Answer): void {
    const pending = this.#pending.get(id);
    if (pending === undefined) return;
    this.#pending.delete(id);
    pending.cancelTimeout();
    pending.done(answer);
  }
}

/** Whether the request, sent a second time, changes nothing and gets the same answer. */
function isRepeatable({ kind }: ClusterRequest): boolean {
  return kind === 'status' || kind === 'preview' || kind === 'join' || kind === 'born';
}

const noLeader = refused(
  'noLeader',
  'the cluster cannot be changed now: the metadata group has no leader, ' +
    'or this server cannot reach it. A majority of its voters must be up, also to add or replace ' +
    'a server. `holt cluster status` shows which servers are down, and which groups still serve. ' +
    lostMajorityAdvice,
);

const removed = refused(
  'noLeader',
  'this server is removed from the cluster: stop it, and ask another one',
);

const oldLeader = refused(
  'impossible',
  'the leader of the metadata group runs a release without this command: upgrade all servers',
);

const uncertain = refused(
  'uncertain',
  'the connection to the metadata group was lost: ' +
    '`holt cluster status` shows whether the change was made',
);
