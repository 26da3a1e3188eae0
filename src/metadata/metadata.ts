// A server's part in the metadata group: its replica of group 0, and its connection to the replica
// that leads it.
//
//   DIR/server-N/  map.json  directory/{identity.json, vote, log/, snapshots/}
//
//            replica of group 0 ── leads ─▶ controller ─▶ steps of groups
//                    │                          ▲
//                   hub ◀── connections ──── links of all servers ─▶ map, leaderships

import { join } from 'node:path';
import {
  type Connection,
  type Files,
  openRaft,
  type Raft,
  type RaftEffects,
  type RaftOptions,
  type ReplicaId,
  setUpReplica,
} from '../../raft/internal.js';
import type { ClusterMap, GroupLeadership, ServerRecord } from '../cluster/index.js';
import { networkOn, parseBind } from '../options/index.js';
import type { ChangeResult } from './changes.js';
import { MetadataController } from './controller.js';
import { backupTopic, dialMetadata, handOverTopic, mapTopic, messagesTopic } from './dial.js';
import type { GroupStepDone } from './group-report.js';
import { acceptHandOver, askToHandOver, type HandOver } from './hand-over.js';
import { MetadataHub, type MetadataStanding } from './hub.js';
import { type LinkedServer, MetadataLink } from './link.js';
import { MapFile, readMap } from './map-file.js';
import { MetadataMachine } from './metadata-machine.js';
import { emptyState } from './metadata-state.js';
import { ReplicatedLog } from './replicated-log.js';
import type { Answer, ClusterRequest } from './requests.js';
import { type ClusterStatus, clusterStatus } from './status.js';
import type { UsersChanged } from './users-step.js';
import { firstVoters, metadataMember } from './voters.js';

/** Takes messages for the server's log. */
export interface MetadataLogger {
  info(fields: object | string, text?: string): void;
  warn(fields: object | string, text?: string): void;
}

export interface MetadataConfig {
  /** The server's data directory. */
  readonly directory: string;
  readonly clusterId: string;
  /** This server, with the address at which others reach it. */
  readonly self: ServerRecord;
  /** The version of the program, which `holt cluster status` shows. */
  readonly version?: string;
  /** The map that this server has at its start. */
  readonly map: ClusterMap;
  readonly bind: string;
  readonly secret: string;
  readonly raft: Partial<RaftOptions>;
  /** Milliseconds after which the replicas of a lost server are built elsewhere; 0: never. */
  readonly replaceAfterMs?: () => number;
  /** Whether leaders are spread over servers and threads, which is the default. */
  readonly balancesLeaders?: () => boolean;
  /** Whether the archive, if there is one, no longer needs this empty group. */
  readonly mayRemoveGroup?: ((group: number) => boolean) | undefined;
  readonly effects: RaftEffects;
}

export interface MetadataEvents extends LinkedServer {
  /** The process must end. */
  onFatal(error: Error): void;
  /** There is a newer map. */
  onMap(map: ClusterMap): void;
  onLeadership(leadership: GroupLeadership): void;
  /** Another server is busy with a long command. `from` is its id in the metadata group. */
  onBusy?(from: ReplicaId): void;
  /** Another server wants to pass on messages. By default it is disconnected. */
  onMessages?(from: ReplicaId, connection: Connection): void;
  /** A scheduled backup wants a snapshot. By default it is disconnected. */
  onBackup?(connection: Connection): void;
}

/** How long an answer waits for the map of which it speaks. */
const mapMsMax = 5000;

const noStanding: MetadataStanding = {
  self: '',
  state: emptyState,
  isServing: false,
  isVoter: false,
  leader: undefined,
  voters: [],
};

/**
 * Creates the files of a server's replica of the metadata group, before the server starts for the
 * first time. A start must never create them, because the replica would have forgotten its votes.
 * `servers` are those with which the cluster begins; there are none when the server joins later.
 */
export function setUpMetadata(
  directory: string,
  clusterId: string,
  self: ServerRecord,
  servers: readonly ServerRecord[],
  effects?: Pick<RaftEffects, 'files'>,
): void {
  const voters = firstVoters(servers);
  const isVoter = voters.some(({ replicaId }) => replicaId === self.directoryReplicaId);
  setUpReplica(
    {
      directory: metadataDirectory(directory),
      clusterId,
      group: 0,
      self: metadataMember(self),
      voters: isVoter ? voters : [],
    },
    effects,
  );
}

export function metadataDirectory(directory: string): string {
  return join(directory, 'directory');
}

export class Metadata {
  readonly #config: MetadataConfig;
  readonly #effects: RaftEffects;
  readonly #events: MetadataEvents;
  readonly #log: MetadataLogger;
  readonly #machine: MetadataMachine;
  readonly #mapFile: MapFile;
  readonly #hub: MetadataHub;
  readonly #leaderships = new Map<number, GroupLeadership>();
  /** Those who wait for a revision of the map. */
  readonly #awaited = new Set<{
    readonly revision: number;
    readonly callback: () => void;
    readonly cancel: () => void;
  }>();
  #map: ClusterMap;
  #raft: Raft<ChangeResult> | undefined;
  #replicated: ReplicatedLog | undefined;
  #controller: MetadataController | undefined;
  #link: MetadataLink | undefined;

  /** Rejects with `RaftError` or `SetupError`, which say what to do. */
  static async start(
    config: MetadataConfig,
    events: MetadataEvents,
    log: MetadataLogger,
  ): Promise<Metadata> {
    const metadata = new Metadata(config, events, log);
    await metadata.#start();
    return metadata;
  }

  private constructor(config: MetadataConfig, events: MetadataEvents, log: MetadataLogger) {
    this.#config = config;
    const { effects } = config;
    this.#effects = effects;
    this.#events = events;
    this.#log = log;
    this.#map = newestMap(config, effects.files);
    this.#machine = new MetadataMachine(effects.files, () => this.#hub.onMapChange());
    this.#mapFile = new MapFile(effects.files, config.directory, (error) =>
      log.warn(`cannot store the cluster's map: ${error.message}`),
    );
    this.#hub = new MetadataHub({
      standing: () => {
        const standing = this.#replicated?.standing ?? noStanding;
        return this.#link?.completed(standing) ?? standing;
      },
      timers: effects.timers,
      clock: effects.clock,
      onAsk: (request, done, version) => this.#controller!.ask(request, done, version),
      onWarning: (text) => log.warn(text),
    });
  }

  /** The newest map that this server has received. */
  get map(): ClusterMap {
    return this.#map;
  }

  /** The replica that leads the metadata group, while this server hears from it. */
  get leaderId(): ReplicaId | undefined {
    const { isVoter, isServing, leader } = this.#replicated!.standing;
    // The link is the first to notice a leader that has ended, and a voter one that is silent.
    return isVoter && !isServing && leader === undefined ? undefined : this.#link!.leaderId;
  }

  /** Lets another server lead. False when this one does not lead, or no other can take over. */
  resign(): boolean {
    return this.#raft!.transferLeadership();
  }

  /** The state of a group that this server leads has changed. */
  touch(): void {
    this.#link?.touch();
  }

  /** Sends a request to the leader of the metadata group. `done` is called once. */
  ask(request: ClusterRequest, done: (answer: Answer) => void): void {
    this.#link!.ask(request, (answer) => {
      if (request.kind === 'status') return done(this.#statusFrom(answer));
      // The client may log in as the user at once.
      if (request.kind !== 'changeUsers' || answer.kind !== 'done') return done(answer);
      this.#whenKnown((answer.value as UsersChanged).revision, () => done(answer));
    });
  }

  /** Calls back when this server has the map of this revision, or cannot get it soon. */
  #whenKnown(revision: number, callback: () => void): void {
    if (this.#map.revision >= revision) return callback();
    const cancel = this.#effects.timers.after(mapMsMax, () => {
      this.#awaited.delete(waiting);
      callback();
    });
    const waiting = { revision, callback, cancel };
    this.#awaited.add(waiting);
  }

  /** Asks a server that leads a group to let another replica lead. `done` is called once. */
  handOver(server: number, request: HandOver, done: GroupStepDone): void {
    const leader = this.#map.servers.find(({ serverNumber }) => serverNumber === server);
    if (leader === undefined) return done(`there is no server ${server}`);
    const { timers } = this.#effects;
    this.#dial(handOverTopic)(metadataMember(leader), (error, connection) => {
      if (error !== undefined) return done(error.message);
      askToHandOver(connection!, request, timers, done);
    });
  }

  async stop(): Promise<void> {
    this.#controller?.stop();
    this.#link?.stop();
    this.#endWaits(Number.POSITIVE_INFINITY);
    this.#hub.stop();
    await this.#raft?.stop();
    await this.#mapFile.whenSaved();
  }

  async #start(): Promise<void> {
    const { directory, secret, raft, bind } = this.#config;
    const log = this.#log;
    const network = networkOn(parseBind(bind), this.#effects.network, (host, reason) =>
      log.warn({ host, reason }, 'skipping an unavailable address for the metadata group'),
    );
    this.#raft = await openRaft({
      directory: metadataDirectory(directory),
      machine: this.#machine,
      secret,
      options: raft,
      effects: { ...this.#effects, network },
      onOwnerConnection: (from, connection, topic) => this.#onConnection(from, connection, topic),
      onPeerBusy: (from) => this.#events.onBusy?.(from),
      events: {
        onFatal: (error) => this.#events.onFatal(error),
        onLeadershipChange: ({ term, isServing }) => {
          log.info({ term, isServing }, 'leadership of the metadata group changed');
          this.#onStanding();
        },
        onMembershipChange: () => this.#onStanding(),
        onWarning: (text) => log.warn(text),
        onInfo: (text) => log.info(text),
      },
    });
    this.#replicated = new ReplicatedLog(this.#raft, this.#machine);
    this.#controller = new MetadataController({
      log: this.#replicated,
      hub: this.#hub,
      timers: this.#effects.timers,
      clock: this.#effects.clock,
      newReplicaId: () => this.#effects.chance.bytes(20).toString('hex'),
      replaceAfterMs: this.#config.replaceAfterMs ?? (() => 0),
      balancesLeaders: this.#config.balancesLeaders ?? (() => true),
      mayRemoveGroup: this.#config.mayRemoveGroup,
      onInfo: (fields, text) => log.info(fields, text),
    });
    this.#link = this.#openLink();
    this.#onStanding();
  }

  #onConnection(from: ReplicaId, connection: Connection, topic: number): void {
    const { onMessages, onBackup } = this.#events;
    if (topic === mapTopic) this.#hub.accept(from, connection);
    else if (topic === messagesTopic && onMessages !== undefined) onMessages(from, connection);
    else if (topic === backupTopic && onBackup !== undefined) onBackup(connection);
    else if (topic === handOverTopic) {
      acceptHandOver(connection, ({ group, replicaId }, done) =>
        this.#events.takeStep({ kind: 'transferLeadership', group, replicaId }, done),
      );
    }
    // A server of a later release may speak of something else.
    else connection.destroy();
  }

  #openLink(): MetadataLink {
    const { self, version } = this.#config;
    const { timers, clock, chance } = this.#effects;
    return new MetadataLink({
      ...this.#events,
      ailment: () => this.#events.ailment?.() ?? this.#raft!.ailment,
      serverNumber: self.serverNumber,
      ...(version !== undefined && { version }),
      timers,
      clock,
      random: () => chance.random(),
      dial: this.#dial(mapTopic),
      peers: () => this.#map.servers.map(metadataMember),
      map: () => this.#map,
      onMap: (map) => this.#onMap(map),
      onLeaderships: (leaderships) => {
        for (const leadership of leaderships) this.#onLeadership(leadership);
      },
    });
  }

  #dial(topic: number): ReturnType<typeof dialMetadata> {
    const { clusterId, self, secret } = this.#config;
    const caller = { clusterId, replicaId: self.directoryReplicaId, secret };
    return dialMetadata(caller, this.#effects, topic);
  }

  #onMap(map: ClusterMap): void {
    if (map.revision <= this.#map.revision) return;
    this.#map = map;
    this.#mapFile.save(map);
    this.#log.info({ revision: map.revision }, 'the cluster has changed');
    this.#events.onMap(map);
    this.#endWaits(map.revision);
  }

  #endWaits(revision: number): void {
    for (const waiting of [...this.#awaited]) {
      if (waiting.revision > revision) continue;
      this.#awaited.delete(waiting);
      waiting.cancel();
      waiting.callback();
    }
  }

  #onLeadership(leadership: GroupLeadership): void {
    const { group, term } = leadership;
    if (term <= (this.#leaderships.get(group)?.term ?? 0)) return;
    this.#leaderships.set(group, leadership);
    this.#events.onLeadership(leadership);
  }

  #onStanding(): void {
    if (this.#replicated === undefined) return;
    this.#hub.onStandingChange();
    const { isServing, state, leader } = this.#replicated.standing;
    const leading = isServing ? metadataMember(this.#config.self) : leader;
    if (leading !== undefined) this.#link?.follow(leading);
    const { revision, ...first } = this.#config.map;
    if (!isServing || state.map.revision > 0 || first.servers.length === 0) return;
    // A cluster that was restored begins with its users.
    const { users } = this.#map;
    const map = { ...first, ...(users && { users }) };
    // If this leader is lost, the next one does it.
    this.#replicated.replicate({ steps: [{ kind: 'found', map }] }, () => {});
  }

  /** Without a leader, and once it is removed, a server answers with what it knows itself. */
  #statusFrom(answer: Answer): Answer {
    const { serverNumber } = this.#config.self;
    const given = answer.kind === 'done' ? (answer.value as ClusterStatus) : undefined;
    // The leader may answer between the removal and its message about it.
    const isRemoved =
      given === undefined
        ? this.#link!.isRemoved
        : serverNumber > 0 &&
          given.revision > 0 &&
          !given.servers.some(({ server }) => server === serverNumber);
    const isUnanswered = answer.kind === 'refused' && answer.code === 'noLeader';
    if (!isUnanswered && !isRemoved) return answer;
    const status = clusterStatus({
      state: { map: this.#map, leavingServers: [] },
      isCurrent: false,
      directory: [],
      reports: new Map(),
      held: this.#events.held?.() ?? [],
      isUp: () => false,
      versionOf: () => undefined,
      leaderIdOf: (group) => this.#leaderships.get(group)?.leaderId,
    });
    return { kind: 'done', value: isRemoved ? { ...status, removedServer: serverNumber } : status };
  }
}

function newestMap({ directory, clusterId, map }: MetadataConfig, files: Files): ClusterMap {
  const kept = readMap(files, directory, clusterId);
  return kept !== undefined && kept.revision >= map.revision ? kept : map;
}
