// The servers of one group: who they are, who of them takes part, and who is brought back.

import assert from 'node:assert/strict';
import { crc32 } from 'node:zlib';
import type { Membership, MembershipChange } from '../../raft/index.js';
import type { RecordPlace } from '../../sqlite-sm/index.js';
import type { GroupMember } from '../../src/cluster/cluster-map.js';
import { memberOf } from '../../src/cluster/members.js';
import type { SimNetwork } from '../faults/sim-network.js';
import { type SimWorld, worldBeginMs } from '../faults/sim-world.js';
import { backlogLimitAt } from './archive/plan.js';
import { memoryOf } from './cold-plan.js';
import type { Evictions } from './evictions.js';
import type { Flushes } from './flushes.js';
import type { ClockBounds } from './history.js';
import type { GroupSlots, MetadataUpdates } from './metadata-updates.js';
import type { Plan } from './plan.js';
import { SimServer, type Watcher } from './sim-server.js';
import type { Coverage } from './simulation.js';
import type { Transcript } from './transcript.js';

export interface ClusterOptions {
  readonly world: SimWorld;
  readonly network: SimNetwork;
  readonly events: MetadataUpdates;
  readonly group: GroupSlots;
  readonly transcript: Transcript;
  readonly watcher: Watcher;
  readonly plan: Plan;
  readonly evictions: Evictions;
  readonly flushes: Flushes;
  /** Where the real files of the servers are. */
  readonly scratch: string;
}

/** Ids are of hexadecimal digits, one server each. */
const serversMax = 9;
const updateMsMax = 300;
/** A message may have waited on the way, and then for a process that stood still. */
export const messageAgeMsMax = 10_000;

export class Cluster {
  readonly network: SimNetwork;
  readonly #options: ClusterOptions;
  readonly #servers: SimServer[] = [];
  readonly #founders: readonly GroupMember[];
  /** Down on purpose, until it is started again. */
  readonly #keptDown = new Set<SimServer>();
  /** Records that no replica executes, as the cluster's map has them. */
  leftOut: readonly RecordPlace[] = [];
  #membershipChanges = 0;
  #isOver = false;

  constructor(options: ClusterOptions) {
    this.#options = options;
    const { plan, transcript, network, group } = options;
    this.network = network;
    this.network.delayMsMax = plan.delayMsMax;
    this.network.onCarried = (from, to, bytes) => {
      transcript.count(`${from.slice(0, 1)}>${to.slice(0, 1)} ${crc32(bytes)}`);
    };
    this.#founders = Array.from({ length: plan.servers }, (_, at) =>
      memberNumber(at + 1, group.group),
    );
    for (const member of this.#founders) this.#add(member);
  }

  get group(): GroupSlots {
    return this.#options.group;
  }

  boot(): void {
    for (const server of this.#servers) server.boot();
  }

  /** Also those that do not take part yet, or any more. */
  get servers(): readonly SimServer[] {
    return this.#servers;
  }

  get running(): readonly SimServer[] {
    return this.#servers.filter(({ isRunning }) => isRunning);
  }

  /** The one that takes commands and has the highest term. */
  get leader(): SimServer | undefined {
    return this.running
      .filter(({ node }) => node.isServing)
      .toSorted((one, other) => other.node.term - one.node.term)[0];
  }

  /** As the leader knows it; without one, the newest that a running server knows. */
  get #membership(): Membership | undefined {
    const { leader } = this;
    if (leader !== undefined) return leader.node.membership;
    return this.running
      .map(({ node }) => node.membership)
      .toSorted((one, other) => other.index - one.index)[0];
  }

  get voters(): readonly SimServer[] {
    return this.#those(this.#membership?.voters ?? []);
  }

  get learners(): readonly SimServer[] {
    return this.#those(this.#membership?.learners ?? []);
  }

  #those(members: Membership['voters']): readonly SimServer[] {
    const ids = members.map(({ replicaId }) => replicaId);
    return this.#servers.filter(({ id }) => ids.includes(id));
  }

  /** There is a leader, its membership is committed, and all voters know it. */
  get isMembershipSettled(): boolean {
    const { leader } = this;
    if (leader === undefined) return false;
    const { index } = leader.node.membership;
    if (leader.node.status().commitIndex < index) return false;
    return this.voters.every((one) => one.isRunning && one.node.membership.index === index);
  }

  get coverage(): Pick<Coverage, 'snapshots' | 'restored' | 'membershipChanges'> {
    const sum = (count: (server: SimServer) => number): number =>
      this.#servers.reduce((total, server) => total + count(server), 0);
    return {
      snapshots: sum(({ snapshotCount }) => snapshotCount),
      restored: sum(({ restoreCount }) => restoreCount),
      membershipChanges: this.#membershipChanges,
    };
  }

  /** How many more servers there may be. */
  get sparesLeft(): number {
    if (this.#isOver) return 0;
    const { plan } = this.#options;
    const most = Math.min(serversMax, plan.servers + plan.sparesMax);
    return most - this.#servers.length;
  }

  /** A server with an empty disk that waits to be added. */
  join(): SimServer {
    const { group } = this.#options.group;
    const server = this.#add(memberNumber(this.#servers.length + 1, group), true);
    server.boot();
    return server;
  }

  /** Has the leader, if there is one, change the membership. `onRefused`: it certainly will not be. */
  change(change: MembershipChange, onRefused: () => void = () => {}): void {
    const { leader } = this;
    if (leader === undefined) return onRefused();
    const of = change.kind === 'addLearner' ? change.member.replicaId : change.replicaId;
    leader.tell(`is asked to ${change.kind} ${of.slice(0, 1)}`);
    const before = leader.node.membership;
    const { commitIndex } = leader.node.status();
    leader.node.changeMembership(change, (result) => {
      const outcome = result.kind === 'done' ? 'done' : `refused: ${result.code}`;
      if (result.kind === 'done') this.#membershipChanges += 1;
      else if (result.code !== 'lost') onRefused();
      leader.tell(`${change.kind} ${of.slice(0, 1)} ${outcome}`);
    });
    // Majorities of neighbours meet, others need not (dissertation §4.1).
    const isBegun = leader.node.membership.index > before.index;
    assert(
      !isBegun || before.index <= commitIndex,
      `${leader.name} begins a change of the membership, and that of ${before.index} is not committed`,
    );
  }

  #add(member: GroupMember, isJoining = false): SimServer {
    const { world, events, group, plan, transcript, watcher, scratch } = this.#options;
    const { evictions, flushes } = this.#options;
    const voters = isJoining ? [] : this.#founders.map(memberOf);
    const server = new SimServer({
      world,
      network: this.network,
      events,
      group,
      transcript,
      watcher,
      raft: raftOf(plan, world.seed, member.serverNumber),
      maxSegmentFileSize: plan.maxSegmentFileSize,
      writeBack: {
        writeBackLimits: plan.writeBack,
        writeBackSliceBytes: plan.writeBackSliceBytes,
        // With the smallest slices, most write-backs have several parts.
        writeBackPartBytes: plan.writeBackSliceBytes === 1 ? 1 : undefined,
      },
      memory: memoryOf(plan, world.seed, member.serverNumber),
      evictions,
      flushes,
      hasOtherGroups: plan.groups > 1,
      hasSlotMoves: plan.slotPlansPerSecond > 0,
      ...(plan.hasThreads && { hasThreads: true }),
      ...(plan.hasVariedClients && { hasVariedClients: true }),
      ...(plan.feeds && { hasFeeds: true }),
      ...(plan.searches && { searches: plan.searches }),
      ...(plan.archive && { archiveMaxBacklog: () => backlogLimitAt(plan, world.nowMs) }),
      ...(plan.disks && { disks: plan.disks }),
      ...(plan.hasNotifications && { hasNotifications: true }),
      ...(plan.hasFatalCommands && { leftOut: () => this.leftOut }),
      diskMsMax: plan.diskMsMax,
      scratch,
      member,
      initial: { index: 0, voters, learners: [] },
      onDown: (down) => this.#onDown(down),
    });
    this.#servers.push(server);
    return server;
  }

  // ---------------------------------------------------------------------------- coming back

  /** Stays down, or will when it goes down. */
  keepDown(server: SimServer): void {
    this.#keptDown.add(server);
  }

  /** May be up again, all of them. */
  bringBack(): void {
    this.#keptDown.clear();
    for (const server of this.#servers) {
      if (!server.isUp) this.#onDown(server);
    }
  }

  #onDown(server: SimServer): void {
    const { world, plan } = this.#options;
    world.after(20 + world.random() * plan.downMsMax, () => {
      if (!this.#isOver && !server.isUp && !this.#keptDown.has(server)) server.boot();
    });
  }

  /** The group has no slots any more, and its servers hear of it one after another. */
  remove(): void {
    this.#isOver = true;
    const { world } = this.#options;
    for (const server of this.#servers) {
      world.after(updateMsMax * world.random(), () => server.stop());
    }
  }

  /** It was removed, or the run is over. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** Everything ends: files are closed and removed. */
  end(): void {
    this.#isOver = true;
    for (const server of this.#servers) {
      if (server.isUp) server.kill();
    }
  }
}

function memberNumber(serverNumber: number, group: number): GroupMember {
  assert(serverNumber <= serversMax);
  return {
    replicaId: String(serverNumber).repeat(39) + (group === 1 ? serverNumber : 'abcdef'[group - 2]),
    serverNumber,
    host: `10.0.0.${serverNumber}`,
    clientPort: 7000 + group,
    busPort: 17000 + group,
  };
}

/**
 * The store's clock follows the median of the servers' and never goes back: it is between what the most
 * wrong of them ever showed. It learns of them by messages, though, of which some are old.
 */
export function clockBoundsOf(servers: readonly SimServer[]): ClockBounds {
  const ranges = servers.map(({ clock }) => clock.errorRange);
  const nowMs = worldBeginMs + servers[0]!.world.nowMs;
  const leastMs = Math.min(...ranges.map((range) => range.leastMs));
  const greatestMs = Math.max(...ranges.map((range) => range.greatestMs));
  return { earliestMs: nowMs + leastMs - messageAgeMsMax, latestMs: nowMs + greatestMs };
}

/** In every other run about leases, one server waits longer, and another does not use them. */
function raftOf({ raft, theme }: Plan, seed: number, serverNumber: number): Plan['raft'] {
  const timeoutMs = raft.electionTimeoutMilliseconds;
  // Scenarios have no timeout in their plans, and set the options that they are about.
  if (theme !== 'leases' || seed % 2 === 0 || timeoutMs === undefined) return raft;
  if (serverNumber === 1) return { ...raft, electionTimeoutMilliseconds: 2 * timeoutMs };
  return serverNumber === 2 ? { ...raft, readMode: 'readIndex' } : raft;
}
