// A simulated machine with one server: disk, clock, boot id, and at times a process.
//
// What outlives the process is here; `sim-process.ts` is one life of it.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import type { Message } from '../../raft/core/index.js';
import {
  type CommittedEntry,
  createStorage,
  type FileIdentity,
  type Membership,
  RaftError,
  type RaftNode,
  type RaftOptions,
  type ReplicaIdentity,
  type SnapshotEvent,
} from '../../raft/index.js';
import type {
  MachineOptions,
  RecordPlace,
  SlotRange,
  SqliteStateMachine,
  StateSample,
} from '../../sqlite-sm/index.js';
import { checkMarker } from '../../sqlite-sm/internal.js';
import type { GroupMember } from '../../src/cluster/cluster-map.js';
import { machineFiles } from '../../src/disk/files.js';
import type { LeaderMessage } from '../../src/group/two-phase-commit/messages.js';
import { FaultyFiles, PowerLost } from '../faults/faulty-files.js';
import type { SimNetwork } from '../faults/sim-network.js';
import { SimClock, type SimWorld } from '../faults/sim-world.js';
import { describeMessage } from '../raft/core/describe-message.js';
import type { DiskPlan } from './disks/plan.js';
import { liveBytesOf } from './disks/sim-flow.js';
import type { Evictions } from './evictions.js';
import { isFatalCommand } from './fatal-commands.js';
import type { Flushes } from './flushes.js';
import { MachineDisk } from './machine-disk.js';
import type { GroupSlots, MetadataUpdates, UpdatesOfServer } from './metadata-updates.js';
import type { MemoryPlan } from './plan.js';
import type { SearchPlan } from './searches/plan.js';
import { ServerSearch } from './searches/server-search.js';
import { SimProcess } from './sim-process.js';
import type { SimSocket } from './sim-socket.js';
import type { Transcript } from './transcript.js';

const root = '/holt';
const directory = `${root}/group-1`;
const clusterId = '0'.repeat(32);

export type DiskPart = 'voteFile' | 'log' | 'snapshots' | 'state' | 'writeBackPart';

/** How far live.db may fall behind, and in what pieces it follows. */
export type WriteBackOptions = Pick<
  MachineOptions,
  'writeBackLimits' | 'writeBackSliceBytes' | 'writeBackPartBytes'
>;

/** Whoever looks at the servers while they run. */
export interface Watcher {
  onStarted(server: SimServer): void;
  onLeadershipChange(server: SimServer, node: RaftNode): void;
  /** Commands of this server are in the entry that is committed at `index`. */
  onOwnCommitted(server: SimServer, index: number): void;
  /** The state was read from a file, or is about to be written to one. */
  onState(server: SimServer, machine: SqliteStateMachine): void;
  /** `isOwn`: with commands of this server, whose clients are answered. */
  onApplied(
    server: SimServer,
    entry: CommittedEntry,
    machine: SqliteStateMachine,
    isOwn: boolean,
  ): void;
  /** As the metadata group compares them. */
  onSample(server: SimServer, sample: StateSample): void;
  onTurn(server: SimServer, process: SimProcess): void;
  onSent(server: SimServer, message: Message): void;
  /** An operation on that part of the disk is under way. */
  onDiskOperation(server: SimServer, part: DiskPart): void;
}

export interface SimServerOptions {
  readonly world: SimWorld;
  readonly network: SimNetwork;
  readonly events: MetadataUpdates;
  readonly group: GroupSlots;
  readonly transcript: Transcript;
  readonly watcher: Watcher;
  readonly raft: Partial<RaftOptions>;
  readonly maxSegmentFileSize: number;
  readonly writeBack: WriteBackOptions;
  readonly memory: MemoryPlan;
  readonly evictions: Evictions;
  readonly flushes: Flushes;
  readonly hasOtherGroups: boolean;
  readonly hasSlotMoves: boolean;
  readonly hasThreads?: true;
  readonly hasVariedClients?: true;
  readonly hasFeeds?: true;
  readonly searches?: SearchPlan;
  readonly disks?: DiskPlan;
  /** Only in runs with an archive. */
  readonly archiveMaxBacklog?: () => number;
  /** Keyspace notifications are on. */
  readonly hasNotifications?: true;
  /** Only where commands may crash every replica: those that no replica executes. */
  readonly leftOut?: () => readonly RecordPlace[];
  /** Milliseconds that most operations of the disk take at most. */
  readonly diskMsMax: number;
  /** Real, on a file system in memory. */
  readonly scratch: string;
  readonly member: GroupMember;
  /** The first members; empty for one that joins. */
  readonly initial: Membership;
  /** Its process is no more, for whatever reason. */
  readonly onDown: (server: SimServer) => void;
}

export class SimServer {
  fetchSteps = 0;
  readonly identity: ReplicaIdentity;
  readonly disk: FaultyFiles;
  readonly machineDisk: MachineDisk;
  readonly clock: SimClock;
  readonly born: FileIdentity;
  /** Undefined in runs without searches. */
  readonly search: ServerSearch | undefined;
  readonly #options: SimServerOptions;
  /**
   * Calls back when an operation of the state machine's files is over, unless the process dies
   * before.
   */
  readonly stateLater: (callback: () => void) => void;
  #boots = 1;
  #process: SimProcess | undefined;
  #isStopping = false;
  /** Snapshots that were taken here, and those whose state became the one here. */
  snapshotCount = 0;
  restoreCount = 0;
  /** Milliseconds that a share of the disk's operations take on top. */
  slowMs = 0;
  slowShare = 1;
  /** How long a long command takes here: 1 as long as it says, 0 no time. */
  pace = 1;
  /** Less space is left than must stay free. */
  isLow = false;
  /** Comes between the links and two-phase commit. `deliver` may be called late, and again. */
  onTwoPhaseMessage: ((message: LeaderMessage, deliver: () => void) => void) | undefined;
  /** What goes wrong on the real files of the state machine. */
  machineFault: (operation: 'sync' | 'copy') => Error | undefined = () => undefined;

  constructor(options: SimServerOptions) {
    this.#options = options;
    const { world, member, diskMsMax, group } = options;
    this.identity = { clusterId, group: group.group, replicaId: member.replicaId };
    const draw = (): number => {
      // Most operations are quick; now and then one takes as long as a disk's cache flush.
      const slow = world.random() < 0.02 ? 10 : 1;
      const isSlowed = this.slowMs > 0 && world.random() < this.slowShare;
      return 0.05 + (isSlowed ? this.slowMs : 0) + world.random() * diskMsMax * slow;
    };
    const later = (callback: () => void, extraMs = 0): void => {
      const process = this.#process;
      world.after(draw() + extraMs, () => {
        if (process === undefined) callback();
        else process.timers.run(callback);
      });
    };
    this.disk = new FaultyFiles({
      later: (callback, path) => {
        options.watcher.onDiskOperation(this, partOf(path));
        const isOwnSnapshot = path.includes('/snapshots/tmp-');
        later(callback, isOwnSnapshot ? options.disks?.snapshotMs : 0);
      },
      onCut: () => {
        this.tell('the power goes in the middle of an operation of the disk');
        world.after(0, () => this.#onCut());
      },
    });
    const ownDirectory = join(options.scratch, this.name);
    fs.mkdirSync(ownDirectory);
    this.stateLater = (callback) => {
      options.watcher.onDiskOperation(this, 'state');
      later(callback);
    };
    this.machineDisk = new MachineDisk({
      directory: ownDirectory,
      disk: this.disk,
      diskRoot: root,
      later: this.stateLater,
      fault: (operation) => this.machineFault(operation),
    });
    const { disks } = options;
    if (disks) this.disk.capacityBytes = () => disks.capacityBytes - liveBytesOf(this);
    this.search = options.searches && new ServerSearch(world, options.searches);
    this.clock = new SimClock(world, world.integer(1_000, 1_000_000));
    this.born = createStorage({
      ...this.storageOptions,
      chance: world.chance(),
      onWarning: () => {},
    });
  }

  get name(): string {
    const { group } = this.identity;
    return group === 1 ? `server ${this.number}` : `server ${this.number} of group ${group}`;
  }

  get number(): number {
    return this.#options.member.serverNumber;
  }

  get id(): string {
    return this.identity.replicaId;
  }

  get member(): GroupMember {
    return this.#options.member;
  }

  get initial(): Membership {
    return this.#options.initial;
  }

  get world(): SimWorld {
    return this.#options.world;
  }

  get network(): SimNetwork {
    return this.#options.network;
  }

  /** What its group owns, in the end. */
  get slots(): readonly SlotRange[] {
    return this.#options.group.slots;
  }

  listen(run: (callback: () => void) => void): UpdatesOfServer {
    return this.#options.events.listen(this.identity.group, run);
  }

  get raft(): Partial<RaftOptions> {
    return this.#options.raft;
  }

  get writeBack(): WriteBackOptions {
    return this.#options.writeBack;
  }

  /** The memory of one process. */
  get memory(): MemoryPlan {
    return this.#options.memory;
  }

  get hasOtherGroups(): boolean {
    return this.#options.hasOtherGroups;
  }

  get hasSlotMoves(): boolean {
    return this.#options.hasSlotMoves;
  }

  get hasThreads(): boolean {
    return this.#options.hasThreads === true;
  }

  get hasVariedClients(): boolean {
    return this.#options.hasVariedClients === true;
  }

  get hasFeeds(): boolean {
    return this.#options.hasFeeds === true;
  }

  get hasNotifications(): boolean {
    return this.#options.hasNotifications === true;
  }

  get disks(): DiskPlan | undefined {
    return this.#options.disks;
  }

  get archiveMaxBacklog(): (() => number) | undefined {
    return this.#options.archiveMaxBacklog;
  }

  get leftOut(): (() => readonly RecordPlace[]) | undefined {
    return this.#options.leftOut;
  }

  get evictions(): Evictions {
    return this.#options.evictions;
  }

  get flushes(): Flushes {
    return this.#options.flushes;
  }

  get bootId(): string {
    return `boot ${this.#boots} of ${this.name}`;
  }

  get storageOptions() {
    const { maxSegmentFileSize } = this.#options;
    return { directory, identity: this.identity, files: this.disk, maxSegmentFileSize };
  }

  get isRunning(): boolean {
    return this.#process?.isAlive === true;
  }

  /** There is a process; it may be about to end. */
  get isUp(): boolean {
    return this.#process !== undefined;
  }

  /** Only while it is running. */
  get process(): SimProcess {
    assert(this.#process !== undefined, `${this.name} does not run`);
    return this.#process;
  }

  get node(): RaftNode {
    return this.process.node;
  }

  // ---------------------------------------------------------------------------- life

  /**
   * Starts the server. False when it stopped at once, for want of a disk that does as it is told;
   * then it may be tried again. Throws when it refuses to start, which only damage should make it
   * do.
   */
  boot(): boolean {
    assert(this.#process === undefined, `${this.name} runs already`);
    this.tell('starts');
    this.#process = new SimProcess(this);
    try {
      this.#process.start();
    } catch (error) {
      if (error instanceof PowerLost) return false;
      if (!isOfTheDisk(error)) throw error;
      this.tell(`stops at the start: ${(error as Error).message}`);
      this.kill();
      return false;
    }
    this.#options.watcher.onStarted(this);
    return true;
  }

  /** The process dies, the kernel does not. */
  kill(): void {
    this.tell('dies');
    this.#die();
    this.disk.kill(this.world.random);
  }

  /** Memory is gone, and what no disk had. */
  losePower(): void {
    this.tell('loses power');
    this.#die();
    this.disk.powerCut(this.world.random);
    const path = join(this.machineDisk.directory, 'live.db');
    const written = machineFiles.readFile(path);
    this.machineDisk.losePower(this.world.random);
    this.#boots += 1;
    // A start may notice the damage by chance, which must not hide a wrong marker.
    const { isTrusted } = checkMarker(machineFiles, path, this.bootId, this.id);
    if (isTrusted && !written?.equals(fs.readFileSync(path))) {
      this.onViolation('live.db has lost writes, and its marker still fits');
    }
  }

  /** SIGSTOP. */
  pause(): void {
    this.tell('is paused');
    this.process.timers.pause();
  }

  /** SIGCONT. Does nothing to a process that is not paused. */
  resume(): void {
    if (this.#process?.timers.isPaused !== true) return;
    this.tell('goes on');
    this.#process.timers.resume();
  }

  /** As its owner stops it: it hands over, answers what was taken, and closes its files. */
  stop(): void {
    if (this.#isStopping || !this.isRunning) return;
    this.tell('is told to stop');
    this.#isStopping = true;
    const { process } = this;
    process.stop(() => {
      if (this.#process !== process) return;
      this.tell('has stopped');
      // A reboot, or a volume that is detached: only what was synced is left.
      if (this.world.random() < 0.5) return this.losePower();
      this.#die();
      this.disk.kill(this.world.random);
    });
  }

  #onCut(): void {
    if (!this.disk.isDead) return;
    if (this.world.random() < 0.5) this.losePower();
    else this.kill();
  }

  #die(): void {
    const process = this.#process;
    this.#process = undefined;
    this.#isStopping = false;
    process?.die();
    this.#options.onDown(this);
  }

  accept(socket: SimSocket, port: 'replica' | 'proxy' = 'replica'): void {
    this.process.accept(socket, port);
  }

  // ---------------------------------------------------------------------------- what it hears

  tell(text: string): void {
    this.#options.transcript.tell(`${this.name} ${text}`);
  }

  onLeadershipChange(node: RaftNode): void {
    const { term, leaderId, isServing } = node;
    const leader = leaderId?.slice(0, 1) ?? 'nobody';
    this.tell(`hears that ${leader} leads in term ${term}${isServing ? ', and serves' : ''}`);
    this.#options.watcher.onLeadershipChange(this, node);
  }

  onMembershipChange(membership: Membership): void {
    const digits = (members: Membership['voters']): string =>
      members.map(({ replicaId }) => replicaId.slice(0, 1)).join('');
    const { index, voters, learners } = membership;
    this.tell(`membership of ${index}: voters ${digits(voters)}, learners ${digits(learners)}`);
  }

  onSnapshot(event: SnapshotEvent): void {
    if (event.kind === 'begun') this.tell(`begins a snapshot at ${event.appliedIndex}`);
    else if (event.kind === 'failed') this.tell(`has no snapshot: ${event.error.message}`);
    else {
      this.snapshotCount += 1;
      this.tell(`has a snapshot of ${event.snapshot.manifest.index}`);
    }
  }

  /** A snapshot as a directory that SQLite can look into, to become the state. */
  exportSnapshot(snapshotDirectory: string): string {
    this.restoreCount += 1;
    return this.machineDisk.export(snapshotDirectory);
  }

  /** Signs of life are left out: they would fill the transcript. */
  onSent(message: Message): void {
    this.#options.watcher.onSent(this, message);
    if (message.kind === 'heartbeat' || message.kind === 'heartbeatReply') return;
    const from = message.from.slice(0, 1);
    const to = message.to.slice(0, 1);
    const place = this.identity.group === 1 ? '' : `group ${this.identity.group}: `;
    this.#options.transcript.tell(place + describeMessage({ ...message, from, to }));
  }

  onOwnCommitted(index: number): void {
    this.#options.watcher.onOwnCommitted(this, index);
  }

  onState(machine: SqliteStateMachine): void {
    this.#options.watcher.onState(this, machine);
  }

  onWriteBackPart(): void {
    this.#options.watcher.onDiskOperation(this, 'writeBackPart');
  }

  onApplied(entry: CommittedEntry, machine: SqliteStateMachine, isOwn: boolean): void {
    this.#options.watcher.onApplied(this, entry, machine, isOwn);
  }

  onSample(sample: StateSample): void {
    this.#options.watcher.onSample(this, sample);
  }

  onTurn(process: SimProcess): void {
    this.#options.watcher.onTurn(this, process);
  }

  onViolation(text: string): never {
    throw new Violation(`${this.name}: ${text}`);
  }

  /** It cannot go on. A real server exits, and so does this one. */
  onFatal(error: Error): void {
    const process = this.#process;
    // Whoever lost its disk or failed already finds all kinds of things wrong.
    if (process === undefined || !process.isAlive) return;
    // Checks that fail inside `apply` come by here, too: of the simulator, or Holt's own.
    if (!isOfTheDisk(error) && !isFatalCommand(error)) throw error;
    this.tell(`cannot go on: ${error.message}`);
    process.silence();
    this.world.after(0, () => {
      if (this.#process === process) this.kill();
    });
  }
}

function partOf(path: string): DiskPart {
  if (path.startsWith(`${directory}/log`)) return 'log';
  return path.startsWith(`${directory}/snapshots`) ? 'snapshots' : 'voteFile';
}

/** Something that must never be, was. */
export class Violation extends Error {
  override readonly name = 'Violation';
}

/** Whether an error comes from what the simulator did to a disk. Damage never does. */
function isOfTheDisk(error: unknown): boolean {
  for (let at = error; at instanceof Error; at = at.cause) {
    if ('code' in at && (at.code === 'EIO' || at.code === 'ENOSPC')) return true;
    if (at instanceof RaftError && at.code !== 'DISK') return false;
  }
  return false;
}
