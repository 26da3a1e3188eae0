// The replicas of a server: those that its identity lists, changed as the cluster map says.
//
//   placed here ─▶ files created, listed ─▶ the metadata group agrees ─▶ started
//   gone from the map ─▶ stopped, removed
//
// A replica whose port is taken is tried again until the port is free, and one that could not apply
// an entry is started again; the others continue.
//
// Listed replicas start without the metadata group. A replica that took part before according to
// the map, and is not listed here, has lost its files. It is never created again, because it would
// have forgotten its votes.

import fs from 'node:fs';
import {
  type Ailment,
  createStorage,
  nodeChance,
  nodeDescriptors,
  nodeFiles,
} from '../../raft/internal.js';
import type { ReplicaReport, ReportRequest } from '../cluster/index.js';
import {
  asMember,
  type ClusterMap,
  type ClusterProblems,
  type ClusterView,
  type GroupLeadership,
  type GroupMember,
  isToTakePart,
  type PlacedReplica,
  type Standing,
} from '../cluster/index.js';
import {
  type HostedReplica,
  hostedReplica,
  type Identity,
  portsOf,
  recordInitialized,
  serverOf,
  writeIdentity,
} from '../datadir/index.js';
import { isOutOfSpace, type Logger, noRoomForSnapshot } from '../group/index.js';
import type {
  Answer,
  GroupReport,
  GroupStep,
  GroupStepDone,
  HeldReplica,
  ReplicaSample,
  SlotStep,
} from '../metadata/index.js';
import type { MeasuredPort } from '../monitoring/index.js';
import type { ServerOptions, SettingsChange } from '../options/index.js';
import { FirstPort } from './first-port.js';
import { logOfGroup } from './process/log.js';
import type { RunningReplica } from './replica/replica.js';
import type { ReplicaConfig, ReplicaEvents } from './replica/replica-config.js';
import { startReplica } from './replica/start-replica.js';
import type { ServerThreads } from './threads/server-threads.js';

export interface HostedReplicasOptions extends Omit<ReplicaEvents, 'onFailed'> {
  readonly options: ServerOptions;
  readonly identity: Identity;
  readonly log: Logger;
  readonly configOf: (identity: Identity, hosted: HostedReplica, map: ClusterMap) => ReplicaConfig;
  readonly directoryOf: (group: number) => string;
  /** What the server has heard about the cluster. */
  readonly view: Pick<ClusterView, 'leaderships' | 'problems'>;
  /** Undefined: all replicas run on this thread. */
  readonly placer?: Pick<ServerThreads, 'startReplica'> | undefined;
  /** The present options. */
  readonly settings: () => SettingsChange;
}

const retryMs = 1000;
/** A start may copy and replay gigabytes before it finds that the disk is still full. */
const spaceRetryMs = 10_000;
/** File descriptors of a replica: SQLite's, and those of the ports on which it listens. */
const descriptorsOfReplica = 8;

export class HostedReplicas {
  readonly #options: HostedReplicasOptions;
  readonly #replicas = new Map<number, RunningReplica>();
  #identity: Identity;
  #map: ClusterMap;
  /** Changes are made one after the other. */
  #isChanging = false;
  #isStopped = false;
  #changing: Promise<void> = Promise.resolve();
  #retryTimer: NodeJS.Timeout | undefined;
  /** Groups whose replica waits for its port or for descriptors. */
  readonly #waiting = new Set<number>();
  /** Groups whose replica is to be added and has not run yet, so that nothing depends on it. */
  readonly #coming = new Set<number>();
  /** Groups whose replica has to be stopped before it can be started again. */
  readonly #failed = new Set<number>();
  /** By group: when a replica that has run out of disk space is tried again. */
  readonly #spaceRetryAtMs = new Map<number, number>();
  readonly #firstPort: FirstPort;
  /** Replicas may be stopped and started: the first map has come. */
  #isReady = false;

  constructor(options: HostedReplicasOptions, map: ClusterMap) {
    this.#options = options;
    this.#identity = options.identity;
    this.#firstPort = new FirstPort(serverOf(options.identity).basePort, options.log);
    this.#map = map;
  }

  /**
   * Starts the listed replicas. Throws `RaftError` or the error of the network. Those that have to
   * wait are tried again from the first `onMap` on.
   */
  async start(): Promise<void> {
    await this.#startListed();
    await this.#keepFirstPort();
  }

  #keepFirstPort(): Promise<void> {
    return this.#firstPort.keep(portsOf(this.#identity), [...this.#replicas.values()]);
  }

  /** Returns false when a port is taken. */
  async #startListed(): Promise<boolean> {
    let isDone = true;
    for (const { group, isUnclaimed } of this.#identity.replicas) {
      if (isUnclaimed === true || this.#replicas.has(group) || this.#isStopped) continue;
      this.#initialize(group);
      isDone = (await this.#startReplica(group)) && isDone;
    }
    return isDone;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    clearTimeout(this.#retryTimer);
    await this.#changing;
    await Promise.all([...this.#replicas.values()].map((replica) => replica.stop()));
  }

  reports(): readonly GroupReport[] {
    return [...this.#replicas.values()].flatMap((replica) => replica.report() ?? []);
  }

  makeReports(request: ReportRequest): readonly Promise<ReplicaReport>[] {
    return [...this.#replicas.values()].map((replica) => replica.makeReport(request));
  }

  get groups(): readonly number[] {
    return [...this.#replicas.keys()];
  }

  get ports(): readonly MeasuredPort[] {
    return [...this.#replicas.values()];
  }

  /** Of the replicas that vote, and of those that cannot be started. */
  standings(): readonly Standing[] {
    const running = [...this.#replicas.values()].flatMap((replica) => replica.standing ?? []);
    const isAnyWaiting = [...this.#waiting].some((group) => !this.#coming.has(group));
    return isAnyWaiting || this.#failed.size > 0 ? [...running, 'stuck'] : running;
  }

  samples(): readonly ReplicaSample[] {
    return [...this.#replicas.values()].flatMap((replica) => replica.sample ?? []);
  }

  /** The replicas that have stopped before an entry of their log. */
  held(): readonly HeldReplica[] {
    return [...this.#replicas.values()].flatMap((replica) => replica.held ?? []);
  }

  /** The lowest of all groups; infinite if there are none. */
  get applyVersion(): number {
    const versions = [...this.#replicas.values()].flatMap(({ applyVersion }) => applyVersion ?? []);
    return Math.min(...versions);
  }

  get isDiskLow(): boolean {
    // A replica that has stopped for lack of space cannot say so itself.
    const isAwaitingSpace = [...this.#waiting].some((group) => this.#spaceRetryAtMs.has(group));
    return isAwaitingSpace || [...this.#replicas.values()].some((replica) => replica.isDiskLow);
  }

  /** The replicas share the disk and the link, so the ailment of one is that of the server. */
  get ailment(): Ailment | undefined {
    return [...this.#replicas.values()].find(({ ailment }) => ailment !== undefined)?.ailment;
  }

  /** One of the replicas here knows a leader of its group. */
  get isAnyLed(): boolean {
    return [...this.#replicas.values()].some((replica) => replica.isLed);
  }

  termReportOf(group: number): RunningReplica['termReport'] {
    return this.#replicas.get(group)?.termReport;
  }

  find(replicaId: string): RunningReplica | undefined {
    return [...this.#replicas.values()].find((replica) => replica.replicaId === replicaId);
  }

  takeStep(step: GroupStep | SlotStep, done: GroupStepDone): void {
    const replica = this.#replicas.get(step.group);
    if (replica === undefined) done(`group ${step.group} has no replica here`);
    else replica.takeStep(step, done);
  }

  hear(leadership: GroupLeadership): void {
    for (const replica of this.#replicas.values()) replica.onOtherLeadership(leadership);
  }

  /** Takes options that were set at a port of this server. */
  changeSettings(change: SettingsChange): void {
    for (const replica of this.#replicas.values()) replica.changeSettings(change);
  }

  onProblems(problems: ClusterProblems): void {
    for (const replica of this.#replicas.values()) replica.onProblems(problems);
  }

  /** There is a newer map. */
  onMap(map: ClusterMap): void {
    this.#map = map;
    this.#isReady = true;
    for (const replica of this.#replicas.values()) replica.onMap(map);
    this.#change();
  }

  // ---------------------------------------------------------------------------- changes

  #change(): void {
    if (this.#isChanging || this.#isStopped) return;
    // After a newer map this runs before the timer, and starts the next one itself.
    clearTimeout(this.#retryTimer);
    this.#isChanging = true;
    this.#changing = this.#changeAll().then(
      (isDone) => {
        this.#isChanging = false;
        if ((isDone && this.#failed.size === 0) || this.#isStopped) return;
        this.#retryTimer = setTimeout(() => this.#change(), retryMs);
      },
      (error: Error) => this.#options.onFatal(error),
    );
  }

  /** Returns false when something has to be tried again. */
  async #changeAll(): Promise<boolean> {
    let isDone = true;
    for (let map: ClusterMap | undefined; map !== this.#map || this.#failed.size > 0;) {
      map = this.#map;
      await this.#stopFailed();
      await this.#removeGone(map);
      isDone = (await this.#startListed()) && isDone;
      for (const { group, replicas } of map.groups) {
        const placed = replicas.find(
          ({ serverNumber }) => serverNumber === this.#identity.serverNumber,
        );
        if (placed === undefined || this.#replicas.has(group) || this.#isStopped) continue;
        isDone = (await this.#admit(group, placed, map)) && isDone;
      }
      if (!this.#isStopped) await this.#keepFirstPort();
    }
    return isDone;
  }

  async #stopFailed(): Promise<void> {
    for (const group of this.#failed) {
      this.#failed.delete(group);
      await this.#stopReplica(group);
    }
  }

  async #stopReplica(group: number): Promise<void> {
    await this.#replicas.get(group)?.stop();
    if (this.#replicas.delete(group)) nodeDescriptors.count(-descriptorsOfReplica);
  }

  async #removeGone(map: ClusterMap): Promise<void> {
    const { log, directoryOf } = this.#options;
    const placed = new Set(
      map.groups.flatMap(({ replicas }) => replicas.map(({ replicaId }) => replicaId)),
    );
    for (const { group, replicaId, placedAt = 0 } of this.#identity.replicas) {
      if (placed.has(replicaId) || map.revision <= placedAt) continue;
      log.info({ group, replicaId }, 'the replica was removed from its group: removing its files');
      await this.#stopReplica(group);
      this.#waiting.delete(group);
      this.#coming.delete(group);
      // The replica is removed from the list before its files are, so that a start never finds it
      // listed without them.
      this.#list(
        this.#identity.replicas.filter((each) => each.replicaId !== replicaId),
        this.#identity.groups.filter((each) => each.group !== group),
      );
      fs.rmSync(directoryOf(group), { recursive: true, force: true });
    }
  }

  /**
   * Starts a replica that was placed here for the first time. Returns false when it has to be tried
   * again.
   */
  async #admit(group: number, placed: PlacedReplica, map: ClusterMap): Promise<boolean> {
    const { log } = this.#options;
    const { replicaId } = placed;
    if (!isToTakePart(placed)) return true;
    const listed = this.#identity.replicas.find((each) => each.group === group);
    // The map is older than the listed replica, whose files must stay. A newer map will follow.
    if (listed !== undefined && listed.replicaId !== replicaId) return true;
    // The replica waits for its port.
    if (listed !== undefined && listed.isUnclaimed !== true) return true;
    if (listed === undefined && placed.isBorn) {
      const text =
        'the replica has run before, and its files are gone: move it to another server, or ' +
        'remove it';
      if (placed.role !== 'leaving') log.error({ group, replicaId }, text);
      return true;
    }
    if (listed === undefined) this.#prepare(group, placed, map);
    const claim = JSON.stringify(hostedReplica(this.#identity, group).born);
    const answer = await new Promise<Answer>((resolve) =>
      this.#options.cluster.ask({ kind: 'born', group, replicaId, claim }, resolve),
    );
    if (answer.kind === 'refused') {
      log.warn({ group, replicaId, code: answer.code }, `the replica cannot start: ${answer.text}`);
      return answer.code !== 'noLeader' && answer.code !== 'uncertain';
    }
    const { members } = answer.value as { readonly members: readonly GroupMember[] };
    this.#list(
      this.#identity.replicas.map((each) =>
        each.replicaId === replicaId ? withoutMark(each) : each,
      ),
      this.#identity.groups.map((each) => (each.group === group ? { ...each, members } : each)),
    );
    if (!placed.isFounder) this.#coming.add(group);
    return this.#startReplica(group);
  }

  /** Creates the files of the replica and adds it to the identity. */
  #prepare(group: number, placed: PlacedReplica, { revision, groups }: ClusterMap): void {
    const { directoryOf } = this.#options;
    const { replicaId } = placed;
    fs.rmSync(directoryOf(group), { recursive: true, force: true });
    const voteFile = this.#createFiles(group, replicaId);
    const hosted: HostedReplica = {
      group,
      replicaId,
      born: voteFile,
      joinsAs: asMember(placed),
      isUnclaimed: true,
      placedAt: revision,
    };
    const { slots } = groups.find((each) => each.group === group)!;
    this.#list(
      [...this.#identity.replicas, hosted],
      [
        ...this.#identity.groups.filter((each) => each.group !== group),
        { group, members: [], slots },
      ],
    );
  }

  #list(replicas: Identity['replicas'], groups: Identity['groups']): void {
    this.#identity = { ...this.#identity, replicas, groups };
    writeIdentity(this.#options.options.dir, this.#identity);
  }

  // ---------------------------------------------------------------------------- starting

  /** Creates the files of a replica of `holt init`, and records that before it takes part. */
  #initialize(group: number): void {
    const { replicaId, born } = hostedReplica(this.#identity, group);
    if (born !== null) return;
    const files = this.#createFiles(group, replicaId);
    this.#identity = recordInitialized(this.#options.options.dir, this.#identity, group, files);
  }

  #createFiles(group: number, replicaId: string) {
    const { options, log, directoryOf } = this.#options;
    const voteFile = createStorage({
      directory: directoryOf(group),
      identity: { clusterId: this.#identity.clusterId, group, replicaId },
      files: nodeFiles,
      chance: nodeChance,
      maxSegmentFileSize: options.maxSegmentFileSize,
      onWarning: (text) => log.warn(text),
    });
    log.info({ group, replicaId }, 'replica initialized');
    return voteFile;
  }

  /** Returns false when the port is taken or there are no descriptors for the replica. */
  async #startReplica(group: number): Promise<boolean> {
    if (!nodeDescriptors.hasRoomFor('replica')) {
      return this.#wait(group, 'until clients disconnect: the limit of open files is too low');
    }
    if (performance.now() < (this.#spaceRetryAtMs.get(group) ?? 0)) {
      return this.#wait(group, 'until the disk has free space');
    }
    const {
      configOf,
      log,
      settings,
      onLeadership,
      view,
      placer = { startReplica },
    } = this.#options;
    const config = configOf(this.#identity, hostedReplica(this.#identity, group), this.#map);
    this.#firstPort.giveBack(config.self.clientPort);
    try {
      const replica = await placer.startReplica(config, logOfGroup(log, group), {
        ...this.#options,
        onFailed: (error) => this.#onFailed(group, error),
        onLeadership: (leadership) => {
          this.hear(leadership);
          onLeadership(leadership);
        },
      });
      this.#replicas.set(group, replica);
      nodeDescriptors.count(descriptorsOfReplica);
      this.#waiting.delete(group);
      this.#coming.delete(group);
      // The updates that the other replicas have received, before and during the start of this one.
      replica.onMap(this.#map);
      replica.changeSettings(settings());
      for (const leadership of view.leaderships) replica.onOtherLeadership(leadership);
      replica.onProblems(view.problems);
      this.#spaceRetryAtMs.delete(group);
      return true;
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      if (
        isOutOfSpace(error, this.#options.directoryOf(group)) &&
        this.#options.options.minFreeDisk > 0
      ) {
        this.#spaceRetryAtMs.set(group, performance.now() + spaceRetryMs);
        return this.#wait(group, `until the disk has free space: ${message}`);
      }
      if (code !== 'EADDRINUSE') throw error;
      return this.#wait(group, `until its port is free: ${message}`);
    }
  }

  #onFailed(group: number, err: Error): void {
    const { log, directoryOf } = this.#options;
    if (isOutOfSpace(err, directoryOf(group))) {
      log.error({ group, err }, 'the disk is full: the replica stops until there is space');
      this.#spaceRetryAtMs.set(group, performance.now() + spaceRetryMs);
    } else if (err.message === noRoomForSnapshot) {
      log.warn({ group }, `${noRoomForSnapshot}: restarting the replica, to make one of live.db`);
    } else log.error({ group, err }, 'the replica cannot apply its log: restarting it');
    this.#failed.add(group);
    if (this.#isReady) this.#change();
  }

  #wait(group: number, until: string): false {
    if (!this.#waiting.has(group)) {
      this.#options.log.warn({ group }, `the replica waits ${until}`);
    }
    this.#waiting.add(group);
    return false;
  }
}

function withoutMark({ isUnclaimed, ...hosted }: HostedReplica): HostedReplica {
  return hosted;
}
