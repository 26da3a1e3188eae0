// One run: a cluster, its clients and its faults, all drawn from one seed.
//
//   safety     all faults of the plan, for as long as it says. Whatever happens, nothing may be wrong
//   recovery   the faults end, all servers come back: all clients must get on
//   core       a minority goes away for good: the clients must still get on
//   end        all are back, nothing is under way: all replicas hold the same, and everything that
//              clients were told
//
// Checkers look on all the time (`watchers.ts`); what the clients did and heard is the history.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { isErrorReply } from '../../resp/index.js';
import { needsNewerStamp, SlicedRead } from '../../sqlite-sm/index.js';
import { databaseOf, slotOfKey } from '../checkers/databases.js';
import type { StoreTimes } from '../checkers/expiry.js';
import { LockChecker, type LockCoverage } from '../checkers/locks.js';
import { SlotOwnership } from '../checkers/slot-ownership.js';
import { randomInteger, seededRandom, shuffled } from '../faults/seeded-random.js';
import { SimNetwork } from '../faults/sim-network.js';
import { SimWorld } from '../faults/sim-world.js';
import { show } from '../sqlite-sm/machine-fixture.js';
import { type ArchiveCoverage, Archiving } from './archive/archiving.js';
import { withArchive } from './archive/plan.js';
import { Cluster, clockBoundsOf, messageAgeMsMax } from './cluster.js';
import { useColdMembers, withColdData } from './cold-plan.js';
import { isCollection, readOf } from './collections.js';
import { CommandSource } from './commands.js';
import { CrossGroupClient } from './cross-group-client.js';
import { accounts, CrossGroupCommands, ledgers, queues } from './cross-group-commands.js';
import { Flood } from './disks/flood.js';
import { withFiniteDisks } from './disks/plan.js';
import { Evictions } from './evictions.js';
import { FatalCommands } from './fatal-commands.js';
import { Faults } from './faults.js';
import { Feeds } from './feeds/feeds.js';
import { useFeedLimits, withFeeds } from './feeds/plan.js';
import { Flushes } from './flushes.js';
import { History, type Operation } from './history.js';
import { judge } from './judge.js';
import { LongCommands } from './long-commands.js';
import { groupsOf, MetadataUpdates } from './metadata-updates.js';
import { PipelineClient } from './pipeline-client.js';
import {
  drawPlan,
  type FaultName,
  type Plan,
  type PlanChanges,
  withOtherTypes,
  withPipelineClients,
  withSingleShardDatabase,
  withSlotMoves,
  withTwoPhaseCommits,
  withVariedClients,
} from './plan.js';
import { requestsFor } from './requests.js';
import { scanClients, withScans } from './scans.js';
import { ScriptedClient } from './scripted-client.js';
import { withSearches } from './searches/plan.js';
import { assertEqualCatalogs, type SearchCoverage, Searches } from './searches/searches.js';
import { type Client, SimClient } from './sim-client.js';
import type { SimServer } from './sim-server.js';
import { assertNothingLeftOver, SlotMoves } from './slot-moves.js';
import { Transcript } from './transcript.js';
import { VariedClient } from './varied-client.js';
import { WaitingLine } from './waiting-line.js';
import { Watchers } from './watchers.js';

export interface Outcome {
  /** Equal for equal runs. */
  readonly hash: string;
  readonly plan: Plan;
  /** Commands that were answered. */
  readonly completed: number;
  /** Simulated, in milliseconds. */
  readonly simulatedMs: number;
  readonly faults: ReadonlyMap<FaultName, number>;
  readonly coverage: Coverage;
  readonly amongGroups: AmongGroups;
  /** Undefined in runs without searches. */
  readonly searches: SearchCoverage | undefined;
  readonly archive?: ArchiveCoverage;
  readonly feeds?: Feeds['coverage'];
  /** Commands that crashed every replica, and that an operator had left out. */
  readonly leftOut: number;
  /** An order was found that explains the history; otherwise the search was given up. */
  readonly isLinearizable: boolean;
  readonly history: readonly Operation[];
  readonly storeTimes: StoreTimes;
}

/** What came about, so that runs in which nothing did can be told. */
export interface Coverage {
  /** Terms that had a leader. */
  readonly terms: number;
  readonly entries: number;
  /** States of one index that several replicas, or lives of one, were in. */
  readonly comparedStates: number;
  /** Losses of power that were thought of, on copies of the disks. */
  readonly foreseen: number;
  readonly snapshots: number;
  /** States that were replaced by a snapshot's, while serving or at a start. */
  readonly restored: number;
  readonly membershipChanges: number;
  readonly evictedKeys: number;
  /** A fetch of cold data has two. */
  readonly fetchSteps: number;
}

/** What came about where there are several groups. */
export interface AmongGroups extends LockCoverage {
  /** How often slots have come to another group. */
  readonly slotMoves: number;
  readonly removedGroups: number;
  /** Databases that a group has emptied. */
  readonly flushes: number;
}

/** A run that went wrong, with all that is needed to understand it. */
export class SimulationFailure extends Error {
  override readonly name = 'SimulationFailure';
  readonly plan: Plan;
  /** The last events, in words. */
  readonly lines: readonly string[];

  constructor(cause: Error, plan: Plan, lines: readonly string[]) {
    super(cause.message, { cause });
    this.plan = plan;
    this.lines = lines;
  }
}

/** Elections that end in a tie, commands that wait for their time to be up, and slow disks. */
const progressMsMax = 40_000;
/** A two-phase commit costs as much as several commands. */
const crossGroupPauseMsMin = 200;
/** The share of batches of keys from another group that a FLUSHALL follows. */
const flushedArrivals = 0.1;
/** A move whose source has given it up is noticed after two minutes. */
const slotMovesMsMax = 180_000;

/** For what takes some milliseconds: `SimWorld` has it. A busy machine needs much less than that. */
const realMsMax = 600_000;

/** `directory` is on a file system in memory, and takes what the state machines write. */
export function simulate(seed: number, directory: string, changes: PlanChanges = {}): Outcome {
  const world = new SimWorld(seed, realMsMax);
  const plan = planOf(world, changes);
  const transcript = new Transcript(world);
  const scratch = fs.mkdtempSync(join(directory, 'run-'));
  const restoreLimits = plan.feeds && useFeedLimits(plan.feeds);
  const restorePacking = useColdMembers(plan, seed);
  try {
    return new Simulation(world, plan, transcript, scratch).run();
  } catch (error) {
    throw new SimulationFailure(error as Error, plan, transcript.lastLines);
  } finally {
    restoreLimits?.();
    restorePacking?.();
    fs.rmSync(scratch, { recursive: true, force: true });
  }
}

/** The same with a continuous archive, whose code needs promises. */
export async function simulateArchive(
  seed: number,
  directory: string,
  changes: PlanChanges = {},
): Promise<Outcome> {
  const world = new SimWorld(seed, realMsMax);
  const plan = withArchive(planOf(world, { twoPhase: true, ...changes }), seed);
  const transcript = new Transcript(world);
  const scratch = fs.mkdtempSync(join(directory, 'run-'));
  try {
    return await new Simulation(world, plan, transcript, scratch).runWithArchive(scratch);
  } catch (error) {
    throw new SimulationFailure(error as Error, plan, transcript.lastLines);
  } finally {
    fs.rmSync(scratch, { recursive: true, force: true });
  }
}

function planOf({ seed, random }: SimWorld, changes: PlanChanges): Plan {
  const drawn = withSingleShardDatabase(drawPlan(random, changes), seed);
  const moving = withSlotMoves(withOtherTypes(drawn, seed, changes), seed, changes);
  const piping = withPipelineClients(withTwoPhaseCommits(moving, seed, changes), seed, changes);
  const searching = withSearches(withVariedClients(piping, seed, changes), seed, changes);
  const scanning = withScans(searching, seed, changes);
  const cold = withColdData(withFeeds(scanning, seed, changes), seed, changes);
  return withFiniteDisks(cold, seed, changes);
}

class Simulation {
  readonly #world: SimWorld;
  readonly #plan: Plan;
  readonly #transcript: Transcript;
  readonly #history = new History(() => clockBoundsOf(this.#servers));
  readonly #evictions = new Evictions(this.#history);
  readonly #flushes = new Flushes(this.#history, () => this.#keys);
  readonly #groups: readonly Group[];
  readonly #slotOwnership = new SlotOwnership();
  readonly #locks = new LockChecker();
  readonly #source: CommandSource;
  readonly #clients: readonly Client[];
  readonly #searches: Searches | undefined;
  readonly #feeds: Feeds | undefined;
  #flood: Flood | undefined;
  /** Undefined where no slots move. */
  readonly #slotMoves: SlotMoves | undefined;
  /** Empty where no command crashes every replica. */
  readonly #fatalCommands: readonly FatalCommands[];

  constructor(world: SimWorld, plan: Plan, transcript: Transcript, scratch: string) {
    this.#world = world;
    this.#plan = plan;
    this.#transcript = transcript;
    const network = new SimNetwork(world);
    if (plan.hasRefusals) network.refusals = 0.8;
    const events = new MetadataUpdates(world);
    const hasEmptyGroup = (plan.searches ?? plan.feeds)?.hasEmptyGroup;
    this.#groups = groupsOf(plan.groups, hasEmptyGroup).map((group) => {
      const watcher = new Watchers(world.seed, this.#slotOwnership, this.#locks);
      const [evictions, flushes] = [this.#evictions, this.#flushes];
      const options = {
        world,
        network,
        events,
        group,
        transcript,
        watcher,
        plan,
        evictions,
        flushes,
        scratch,
      };
      return { cluster: new Cluster(options), watchers: watcher };
    });
    this.#fatalCommands = this.#groups.flatMap(({ cluster }) =>
      plan.hasFatalCommands ? [new FatalCommands(world, cluster, transcript)] : [],
    );
    this.#source = new CommandSource(world.random, plan.mix);
    if (plan.slotPlansPerSecond > 0) {
      const clusters = this.#groups.map(({ cluster }) => cluster);
      const plansPerSecond = plan.slotPlansPerSecond;
      const usedSlots = [...new Set(this.#source.keys.map(slotOfKey))];
      this.#slotMoves = new SlotMoves({
        world,
        events,
        transcript,
        clusters,
        plansPerSecond,
        usedSlots,
        paceMs: plan.feeds === undefined ? 100 : 25,
      });
    }
    const clients = Array.from({ length: plan.writers + plan.readers }, (_, at) => {
      const isReader = at >= plan.writers;
      return this.#newClient(at + 1, isReader);
    });
    const withCrossGroup = [...clients, ...this.#newCrossGroupClients(clients.length + 1)];
    const others = [...withCrossGroup, ...this.#newPipelineClients(withCrossGroup.length + 1)];
    const withVaried = [...others, ...this.#newVariedClients(others.length + 1)];
    this.#searches = this.#newSearches(withVaried.length + 1);
    this.#feeds = plan.feeds && new Feeds({ world, transcript, plan, groups: this.#groups });
    this.#clients = [
      ...withVaried,
      ...(this.#searches?.clients ?? []),
      ...(this.#feeds?.clients ?? []),
      ...this.#newScanClients(withVaried.length + 1),
    ];
  }

  #newScanClients(firstNumber: number): readonly Client[] {
    if (this.#plan.hasScans !== true) return [];
    return scanClients({
      firstNumber,
      world: this.#world,
      transcript: this.#transcript,
      servers: () => this.#servers,
      delayMsMax: this.#plan.clientDelayMsMax,
    });
  }

  #newSearches(firstNumber: number): Searches | undefined {
    const { searches, clientDelayMsMax } = this.#plan;
    if (searches === undefined) return undefined;
    return new Searches({
      firstNumber,
      world: this.#world,
      transcript: this.#transcript,
      plan: searches,
      servers: () => this.#servers,
      delayMsMax: clientDelayMsMax,
    });
  }

  #newVariedClients(firstNumber: number): readonly Client[] {
    const { hasVariedClients, hasNotifications, safetyMs, rates, clientDelayMsMax } = this.#plan;
    if (hasVariedClients !== true) return [];
    return (['proxy', 'replica', 'proxy', 'replica'] as const).map((port, at) => {
      return new VariedClient({
        number: firstNumber + at,
        world: this.#world,
        transcript: this.#transcript,
        servers: () => this.#servers,
        port,
        delayMsMax: clientDelayMsMax,
        hasExactClocks: rates.clock === 0,
        expectsEvents: () => hasNotifications === true && this.#world.nowMs < safetyMs,
      });
    });
  }

  #newPipelineClients(firstNumber: number): readonly Client[] {
    const { hasPipelineClients, crossGroupClients, clientDelayMsMax } = this.#plan;
    if (hasPipelineClients !== true) return [];
    return (['proxy', 'replica'] as const).map((port, at) => {
      // With three groups, these two tags begin in different ones.
      const otherTag = port === 'proxy' && crossGroupClients > 0 ? '{3}' : '{1}';
      return new PipelineClient({
        number: firstNumber + at,
        world: this.#world,
        transcript: this.#transcript,
        servers: () => this.#servers,
        port,
        tags: ['{1}', otherTag],
        delayMsMax: clientDelayMsMax,
      });
    });
  }

  #newCrossGroupClients(firstNumber: number): readonly Client[] {
    const { crossGroupClients, mix, clientPauseMsMax, clientDelayMsMax } = this.#plan;
    const commands = new CrossGroupCommands(
      this.#world.random,
      mix.expiring > 0 ? mix.liveMsMax : 0,
    );
    return Array.from({ length: crossGroupClients }, (_, at) => {
      return new CrossGroupClient({
        number: firstNumber + at,
        world: this.#world,
        transcript: this.#transcript,
        history: this.#history,
        commands,
        servers: () => this.#servers,
        pauseMsMax: Math.max(crossGroupPauseMsMin, clientPauseMsMax),
        delayMsMax: clientDelayMsMax,
      });
    });
  }

  /** Every key that a command may name. */
  get #keys(): readonly string[] {
    const crossGroup = this.#plan.crossGroupClients > 0 ? [...accounts, ...ledgers, ...queues] : [];
    return [...this.#source.keys, ...crossGroup];
  }

  #newClient(number: number, isReader: boolean): SimClient {
    const { clientPauseMsMax, readerPauseMsMax, clientDepthMax, clientDelayMsMax } = this.#plan;
    return new SimClient({
      number,
      world: this.#world,
      transcript: this.#transcript,
      history: this.#history,
      source: this.#source,
      flushes: this.#groups.length > 1 ? this.#flushes : undefined,
      servers: () => this.#servers,
      isReader,
      // Not drawn: runs without proxies stay what they were.
      isAtProxy: !isReader && (this.#world.seed + number) % 3 === 0,
      hasFetches: this.#plan.fetchMsMax !== undefined,
      pauseMsMax: isReader ? readerPauseMsMax : clientPauseMsMax,
      depthMax: clientDepthMax,
      delayMsMax: clientDelayMsMax,
    });
  }

  run(): Outcome {
    try {
      this.#start();
      const endFaults = this.#beginFaults();
      this.#world.run(this.#plan.safetyMs);
      return this.#finish(endFaults());
    } finally {
      for (const { cluster } of this.#groups) cluster.end();
    }
  }

  async runWithArchive(scratch: string): Promise<Outcome> {
    const [world, plan, transcript] = [this.#world, this.#plan, this.#transcript];
    const archiving = new Archiving({ world, plan, transcript, groups: this.#groups });
    try {
      this.#start();
      const endFaults = this.#beginFaults();
      await world.runWithPromises(plan.safetyMs);
      const faults = endFaults();
      // First the uploader that has seen the faults, under load. Then a new one, at rest.
      await archiving.catchUp(progressMsMax);
      const outcome = this.#finish(faults);
      await archiving.catchUp(progressMsMax);
      const expected = { keys: this.#keys, operations: outcome.history };
      const servers = this.#members.filter(({ isRunning }) => isRunning);
      const lastFlush = { servers, history: this.#history, events: this.#flushes.events };
      const archive = await archiving.check(expected, lastFlush, scratch);
      return { ...outcome, hash: transcript.digest, archive };
    } finally {
      for (const { cluster } of this.#groups) cluster.end();
    }
  }

  #start(): void {
    for (const { cluster } of this.#groups) cluster.boot();
    for (const client of this.#clients) client.start();
    this.#searches?.awaitIndex(progressMsMax);
    this.#feeds?.start(progressMsMax, this.#slotMoves);
    const { disks } = this.#plan;
    this.#flood = disks && new Flood(this.#world, this.#groups[0]!.cluster, disks);
  }

  #finish(faults: readonly Faults[]): Outcome {
    this.#recover();
    this.#flood?.checkSteadyState();
    if (this.#plan.archive === undefined && this.#feeds === undefined) this.#goOnWithout();
    const verdict = this.#comeToRest();
    return {
      hash: this.#transcript.digest,
      plan: this.#plan,
      completed: this.#clients.reduce((sum, { completed }) => sum + completed, 0),
      simulatedMs: this.#world.nowMs,
      faults: sumOf(faults.map(({ counts }) => counts)),
      coverage: this.#coverage,
      amongGroups: {
        slotMoves: this.#slotOwnership.moveCount,
        removedGroups: this.#groups.length - this.#present.length,
        flushes: this.#flushes.count,
        ...this.#locks.coverage,
      },
      searches: this.#searches?.coverage,
      ...(this.#feeds && { feeds: this.#feeds.coverage }),
      leftOut: this.#fatalCommands.reduce((sum, { leftOutCount }) => sum + leftOutCount, 0),
      isLinearizable: verdict === 'linearizable',
      history: this.#history.operations,
      storeTimes: this.#history.storeTimes,
    };
  }

  get #servers(): readonly SimServer[] {
    return this.#groups.flatMap(({ cluster }) => cluster.servers);
  }

  /** Those that were not removed. */
  get #present(): readonly Group[] {
    return this.#groups.filter(({ cluster }) => !cluster.isOver);
  }

  get #members(): readonly SimServer[] {
    return this.#present.flatMap(({ cluster }) => membersOf(cluster));
  }

  get #coverage(): Coverage {
    const all = this.#groups.map(({ cluster, watchers }) => ({
      ...watchers.coverage,
      ...cluster.coverage,
    }));
    const sums = sumOf(all.map((each) => new Map(Object.entries(each))));
    const evictedKeys = this.#evictions.count;
    const fetchSteps = this.#servers.reduce((sum, server) => sum + server.fetchSteps, 0);
    return { ...(Object.fromEntries(sums) as unknown as Coverage), evictedKeys, fetchSteps };
  }

  /**
   * The same strikes each group: what hits a machine hits its replicas, as long as all is alike.
   * Returns the function that ends the faults.
   */
  #beginFaults(): () => readonly Faults[] {
    const faults = this.#groups.map(
      ({ cluster, watchers }) =>
        new Faults({
          world: this.#world,
          plan: this.#plan,
          cluster,
          clients: this.#clients,
          transcript: this.#transcript,
          watchers,
        }),
    );
    // Not drawn: the other runs stay what they were.
    const hasLong =
      this.#world.seed % 5 === 2 && !this.#plan.hasNotifications && !this.#plan.archive;
    const long = hasLong ? this.#groups.map((g) => new LongCommands(this.#world, g.cluster)) : [];
    if (this.#plan.mix.flushes > 0) {
      this.#flushes.onArrival = (group) => this.#flushPerhaps(group);
    }
    return () => {
      this.#flushes.onArrival = () => {};
      for (const each of [...faults, ...long]) each.end();
      this.#slotMoves?.end();
      for (const each of this.#fatalCommands) each.end();
      return faults;
    };
  }

  /** Between the arrival of keys and that of their slots there are some milliseconds. */
  #flushPerhaps(group: number): void {
    const world = this.#world;
    if (world.random() >= flushedArrivals) return;
    world.after(3 * world.random(), () => {
      const { leader } = this.#groups.find(({ cluster }) => cluster.group.group === group)!.cluster;
      if (leader === undefined) return;
      const command = this.#flushes.spell(['FLUSHALL']);
      this.#flushes.onAsked(this.#history.call(0, command));
      new ScriptedClient(0, this.#history, leader).tell(...command);
    });
  }

  #recover(): void {
    this.#transcript.tell('the faults are over');
    this.#expectProgress('when the faults are over');
  }

  /** Any majority of the voters is enough. */
  #goOnWithout(): void {
    const isSettled = (): boolean =>
      this.#present.every(({ cluster }) => cluster.isMembershipSettled);
    assert(this.#world.run(progressMsMax, isSettled), 'A change of the membership never ended');
    const names = this.#present.flatMap(({ cluster }) => this.#loseMinority(cluster));
    if (names.length === 0) return;
    this.#expectProgress(`without ${names.join(' and ')}`);
    for (const { cluster } of this.#groups) cluster.bringBack();
  }

  #loseMinority(cluster: Cluster): readonly string[] {
    const { voters } = cluster;
    const count = this.#world.integer(0, Math.floor((voters.length - 1) / 2));
    const minority = shuffled(voters, this.#world.random).slice(0, count);
    for (const server of minority) {
      cluster.keepDown(server);
      if (server.isUp) server.losePower();
    }
    return minority.map(({ name }) => name);
  }

  /** Every client gets an answer to a command that it has not given yet. */
  #expectProgress(when: string): void {
    const before = this.#clients.map((client) => client.asked);
    const isDone = (): boolean =>
      this.#clients.every((client, at) => client.answeredUpTo > before[at]!);
    const isInTime = this.#world.run(progressMsMax, isDone);
    if (isInTime) return;
    const stuck = this.#clients.filter((client, at) => client.answeredUpTo <= before[at]!);
    const numbers = stuck.map(({ number }) => number).join(', ');
    assert.fail(`${when}, client ${numbers} got no answer within ${progressMsMax} ms`);
  }

  #comeToRest(): ReturnType<typeof judge> {
    for (const client of this.#clients) client.stop();
    const isAnswered = (): boolean => this.#clients.every(({ isIdle }) => isIdle);
    assert(
      this.#world.run(progressMsMax, isAnswered),
      'Some clients never heard what became of it',
    );
    // Runs with feeds save the two minutes for which a target keeps an abandoned move.
    const moves = this.#feeds === undefined ? this.#slotMoves : undefined;
    if (moves !== undefined) this.#settleSlots(moves);
    if (this.#plan.archive === undefined) {
      if (this.#plan.mix.collections > 0) this.#serveInTurn();
      this.#letKeysExpire();
    }
    this.#searches?.askEveryReplica(this.#members, progressMsMax);
    const isAtRest = (): boolean =>
      this.#present.every(({ cluster }) => isGroupAtRest(cluster)) &&
      moves?.isSettled !== false &&
      this.#feeds?.isDrained !== false;
    if (!this.#world.run(progressMsMax, isAtRest)) assert.fail(this.#unrest());
    for (const { cluster, watchers } of this.#present) {
      for (const server of membersOf(cluster)) {
        watchers.onEnd(server);
        if (moves !== undefined) assertNothingLeftOver(server);
      }
    }
    if (this.#searches !== undefined) assertEqualCatalogs(this.#members);
    this.#feeds?.check();
    this.#evictions.end();
    const contents = this.#readEverything();
    return judge(this.#history.operations, contents, this.#history.storeTimes);
  }

  #settleSlots(moves: SlotMoves): void {
    const terms = (): string =>
      this.#present.map(({ cluster }) => cluster.leader?.node.term).join();
    const termsBefore = terms();
    const settle = (): boolean => this.#world.run(slotMovesMsMax, () => moves.isSettled);
    // An idle leader notices an earlier disk error at its next write. Its successor waits anew.
    const isSettled = settle() || (terms() !== termsBefore && settle());
    assert(isSettled, `Slots are still on the move: ${moves.describe()}`);
  }

  #serveInTurn(): void {
    const random = seededRandom(this.#world.seed);
    const key = `{${randomInteger(random, 1, this.#plan.mix.groups)}}q1`;
    const cluster = this.#ownerOf(key);
    // Those that were away for good have just begun to come back. They may stand still over a long
    // command in their log, and a client at their proxy would then join the line late.
    const isReady = (server: SimServer): boolean =>
      server.isRunning &&
      !server.process.timers.isPaused &&
      server.node.appliedIndex >= cluster.leader!.node.appliedIndex;
    const isWhole = (): boolean => cluster.leader !== undefined && cluster.voters.every(isReady);
    assert(this.#world.run(progressMsMax, isWhole), 'Some servers never came back');
    const options = { world: this.#world, history: this.#history, cluster, random };
    const moves = this.#slotMoves;
    const moveAway = moves === undefined ? undefined : () => this.#moveAway(key, moves);
    new WaitingLine({ ...options, key, other: key.replace('q1', 'q2'), moveAway }).run();
  }

  /** Returns the group that has the key then. */
  #moveAway(key: string, moves: SlotMoves): Cluster {
    moves.moveAway(slotOfKey(key), this.#ownerOf(key).group.group);
    this.#settleSlots(moves);
    return this.#ownerOf(key);
  }

  /**
   * Clients soon write a key again, which hides one that was not deleted in time. So they pause
   * until every key must have expired by any clock.
   */
  #letKeysExpire(): void {
    const { expiring, liveMsMax } = this.#plan.mix;
    if (expiring > 0 && this.#world.random() < 0.3) this.#world.run(liveMsMax + messageAgeMsMax);
  }

  #ownerOf(key: string): Cluster {
    const owner = this.#slotOwnership.ownerOf(slotOfKey(key));
    return this.#groups.find(({ cluster }) => cluster.group.group === owner)!.cluster;
  }

  #unrest(): string {
    if (this.#feeds?.isDrained === false) return this.#feeds.describeBacklog();
    const states = this.#servers.map((server) => {
      if (!server.isRunning) return `${server.name} does not run`;
      const { role, term, commitIndex, appliedIndex, lastIndex } = server.node.status();
      return (
        `${server.name}: ${role} of term ${term}, log to ${lastIndex}, ` +
        `${commitIndex} committed, ${appliedIndex} applied` +
        (server.process.hasOpenBatches ? ', has locks or unacknowledged commits' : '')
      );
    });
    return `The replicas never came to hold the same. ${states.join('; ')}`;
  }

  /** The last word of the history: what is there in the end. */
  #readEverything(): ReadonlyMap<string, string> {
    const contents = new Map<string, string>();
    const leaders = this.#present.map(({ cluster }) => cluster.leader!.process);
    for (const key of this.#keys) {
      const slot = slotOfKey(key);
      const { machine, node } = leaders.find((leader) => leader.machine.ownsSlot(slot))!;
      const command = readOf(key);
      const operation = this.#history.call(0, command);
      const { words, replyAt } = requestsFor(command);
      const args = words[replyAt]!.map((word) => Buffer.from(word));
      const reply = machine.read(Number(databaseOf(key)), args, node.nowMs());
      assert(!(reply instanceof SlicedRead));
      // It is due, and no entry's stamp says so yet. Or the group has never had such a command.
      if (reply === needsNewerStamp || isErrorReply(reply)) {
        this.#history.forget(operation);
        continue;
      }
      const shown = show(reply);
      this.#history.return(operation, shown);
      if (typeof shown === 'string' && !isCollection(key)) contents.set(key, shown);
    }
    const balances = accounts.map((key) => contents.get(key) ?? null);
    this.#history.return(this.#history.call(0, ['MGET', ...accounts]), balances);
    return contents;
  }
}

interface Group {
  readonly cluster: Cluster;
  readonly watchers: Watchers;
}

function membersOf(cluster: Cluster): readonly SimServer[] {
  return [...cluster.voters, ...cluster.learners];
}

function isGroupAtRest(cluster: Cluster): boolean {
  const { leader } = cluster;
  if (leader === undefined) return false;
  const { commitIndex, lastIndex } = leader.node.status();
  const { ownedSlots, hasMovedSlots } = leader.process.machine;
  const isNew = cluster.group.slots.length > 0 && ownedSlots.length === 0 && !hasMovedSlots;
  if (commitIndex !== lastIndex || isNew || leader.process.hasOpenBatches) return false;
  return membersOf(cluster).every(
    (server) =>
      server.isRunning && !server.node.isInstalling && server.node.appliedIndex === lastIndex,
  );
}

function sumOf<Name>(counts: readonly ReadonlyMap<Name, number>[]): ReadonlyMap<Name, number> {
  const sums = new Map<Name, number>();
  for (const each of counts) {
    for (const [name, count] of each) sums.set(name, (sums.get(name) ?? 0) + count);
  }
  return sums;
}
