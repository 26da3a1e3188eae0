// What goes wrong, and what operators do meanwhile.
//
// Each fault has chance of its own, so that a run without one of them is otherwise as like the
// run with it as can be. It strikes as often as the plan says; what it began it ends, by itself
// after a while or when all faults are over.

import assert from 'node:assert/strict';
import { memberOf } from '../../src/cluster/members.js';
import { randomInteger, seededRandom, shuffled } from '../faults/seeded-random.js';
import type { SimWorld } from '../faults/sim-world.js';
import type { Cluster } from './cluster.js';
import { type FaultName, faultNames, type Plan } from './plan.js';
import type { Client } from './sim-client.js';
import type { SimServer } from './sim-server.js';
import type { Transcript } from './transcript.js';
import type { Moment, Watchers } from './watchers.js';

export interface FaultsOptions {
  readonly world: SimWorld;
  readonly plan: Plan;
  readonly cluster: Cluster;
  readonly clients: readonly Client[];
  readonly transcript: Transcript;
  readonly watchers: Watchers;
}

type Random = () => number;

const membersMax = 6;

/** Those at which what is half-done matters. */
const moments: readonly Moment[] = [
  'vote',
  'voteReply',
  'append',
  'appendReply',
  'timeoutNow',
  'readIndexReply',
  'voteFile',
  'log',
  'snapshots',
  'state',
];

/** A fault waits for the `nth` moment of its kind from now on. */
interface Ambush {
  readonly moment: Moment;
  left: number;
  readonly strike: (server: SimServer) => void;
}

export class Faults {
  readonly #options: FaultsOptions;
  /** Ends of what is under way. */
  readonly #ends = new Set<() => void>();
  readonly #counts = new Map<FaultName, number>();
  /** Servers that run and were never added: an id is not used again. */
  readonly #waiting: SimServer[] = [];
  readonly #ambushes = new Set<Ambush>();
  /** Until then one leader that is being deposed is enough. */
  #undisturbedMs = 0;
  #isOver = false;

  constructor(options: FaultsOptions) {
    this.#options = options;
    const { world, plan, cluster } = options;
    const { network } = cluster;
    network.loss = plan.loss;
    network.doubling = plan.doubling;
    network.overtaking = plan.overtaking;
    options.watchers.onMoment = (server, moment) => this.#onMoment(server, moment);
    // A feed's source has to fail while the group of its stream goes on, and the other way round.
    const offset = plan.feeds === undefined ? 0 : 1_000_000 * cluster.group.group;
    for (const [at, name] of faultNames.entries()) {
      // Numbers of one seed are far apart enough for as many streams.
      const random = seededRandom(Math.imul(world.seed, 31) + offset + at + 1);
      if (plan.rates[name] > 0) this.#repeat(name, random);
    }
  }

  /** How often each struck. */
  get counts(): ReadonlyMap<FaultName, number> {
    return this.#counts;
  }

  /** Nothing goes wrong any more. Servers that are down come back by themselves. */
  end(): void {
    this.#isOver = true;
    this.#ambushes.clear();
    for (const end of [...this.#ends]) end();
    const { network, servers } = this.#options.cluster;
    for (const { disk } of servers) disk.cutAt(Number.POSITIVE_INFINITY);
    network.loss = 0;
    network.doubling = 0;
    network.overtaking = 0;
    network.heal();
  }

  #repeat(name: FaultName, random: Random): void {
    const { world, plan } = this.#options;
    // As often in any second as in any other.
    const pauseMs = (-Math.log(1 - random()) * 1000) / plan.rates[name];
    world.after(pauseMs, () => {
      if (this.#isOver) return;
      this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1);
      this.#strike(name, random);
      if (random() < plan.company) {
        const other = pick(
          random,
          faultNames.filter((each) => plan.rates[each] > 0),
        )!;
        world.after(random() * 30, () => {
          if (!this.#isOver) this.#strike(other, random);
        });
      }
      this.#repeat(name, random);
    });
  }

  #strike(name: FaultName, random: Random): void {
    const { cluster } = this.#options;
    switch (name) {
      case 'crash':
        return pick(random, cluster.running)?.kill();
      case 'power':
        return pick(random, cluster.running)?.losePower();
      case 'ambush':
        return this.#layAmbush(random);
      case 'torn':
        return pick(random, cluster.servers)?.disk.cutAt(randomInteger(random, 1, 200));
      case 'blackout':
        for (const server of cluster.running) server.losePower();
        return;
      case 'stop':
        return pick(random, cluster.running)?.stop();
      case 'partition':
        return this.#partition(random);
      case 'isolation':
        return this.#isolate(random);
      case 'oneWay':
        return this.#cutOneWay(random);
      case 'stall':
        return this.#stall(random);
      case 'linkBreak':
        return cluster.network.breakLinks();
      case 'pause':
        return this.#pause(random);
      case 'clock':
        return this.#setClock(random);
      case 'transfer':
        return this.#transfer(random);
      case 'membership':
        return this.#changeMembership(random);
      case 'snapshot':
        return this.#snapshot(random);
      case 'diskError':
        return this.#failDisk(random);
      case 'fullDisk':
        return this.#fillDisk(random);
      case 'slowDisk':
        return this.#slowDisk(random);
      case 'clientCut':
        return pick(random, this.#options.clients)?.socket?.vanish();
      case 'deposition':
        return this.#depose(random);
      case 'mistake':
        return this.#options.cluster.leader?.process.failCommand(randomInteger(random, 0, 2 ** 30));
    }
  }

  /** The leader as often as any other. */
  #drawServer(random: Random): SimServer {
    const { servers, leader } = this.#options.cluster;
    return (random() < 0.5 ? leader : undefined) ?? pick(random, servers)!;
  }

  /** Runs `end` once: after a while, or when all faults are over. */
  #lasting(random: Random, msMax: number, end: () => void): void {
    const once = (): void => {
      if (this.#ends.delete(once)) end();
    };
    this.#ends.add(once);
    this.#options.world.after(20 + random() * msMax, once);
  }

  // ---------------------------------------------------------------------------- network

  #partition(random: Random): void {
    const { network, servers } = this.#options.cluster;
    const isHere = servers.map(() => random() < 0.5);
    const pairs = servers.flatMap((one, at) =>
      servers.flatMap((other, otherAt) => (isHere[at] === isHere[otherAt] ? [] : [[one, other]])),
    ) as [SimServer, SimServer][];
    const here = servers.filter((_, at) => isHere[at]).map(({ number }) => number);
    this.#options.transcript.tell(`partition: ${here.join(' ')} from the others`);
    this.#cut(random, pairs, 4_000);
    if (random() < 0.3) network.breakLinks();
  }

  #cutOneWay(random: Random): void {
    const { servers } = this.#options.cluster;
    const [from, to] = [pick(random, servers)!, pick(random, servers)!];
    if (from === to) return;
    this.#options.transcript.tell(`nothing gets from ${from.number} to ${to.number}`);
    this.#cut(random, [[from, to]], 6_000);
  }

  #cut(random: Random, pairs: readonly (readonly [SimServer, SimServer])[], msMax: number): void {
    const { network } = this.#options.cluster;
    for (const [from, to] of pairs) network.cut(from.id, to.id);
    this.#lasting(random, msMax, () => {
      for (const [from, to] of pairs) network.mend(from.id, to.id);
    });
  }

  #stall(random: Random): void {
    const { servers } = this.#options.cluster;
    const server = this.#drawServer(random);
    const others = random() < 0.5 ? servers : [pick(random, servers)!];
    this.#holdUp(server, others, random() < 0.5, random);
  }

  /** What `server` hears of the others, or they of it, comes late. */
  #holdUp(server: SimServer, servers: readonly SimServer[], isDeaf: boolean, random: Random): void {
    const { network } = this.#options.cluster;
    const others = servers.filter((other) => other !== server);
    const names = others.map(({ number }) => number).join(' ');
    server.tell(`${isDeaf ? 'hears late of' : 'is heard late by'} ${names}`);
    const pairs = others.map((other) =>
      isDeaf ? ([other.id, server.id] as const) : ([server.id, other.id] as const),
    );
    for (const [from, to] of pairs) network.stall(from, to);
    this.#lasting(random, 2_000, () => {
      for (const [from, to] of pairs) network.flow(from, to);
    });
  }

  #isolate(random: Random): void {
    const { network, servers } = this.#options.cluster;
    const server = pick(random, servers)!;
    server.tell('is cut off from all others');
    network.isolate(server.id);
    this.#lasting(random, 4_000, () => network.rejoin(server.id));
  }

  // ---------------------------------------------------------------------------- servers

  #pause(random: Random): void {
    const server = pick(random, this.#options.cluster.running);
    if (server === undefined || server.process.timers.isPaused) return;
    server.pause();
    this.#lasting(random, 3_000, () => server.resume());
  }

  /**
   * What crashes leave half-done they leave at moments of a fraction of a millisecond: a fault
   * waits for one. Then the server crashes, or does not hear of what follows.
   */
  #layAmbush(random: Random): void {
    const { world, cluster } = this.#options;
    const moment = pick(random, moments)!;
    const delayMs = random() < 0.5 ? 0 : 2 * random();
    const blow = pick(random, ['kill', 'power', 'deafen'] as const)!;
    const strike = (server: SimServer): void => {
      world.after(delayMs, () => {
        if (this.#isOver || !server.isRunning) return;
        if (blow === 'kill') server.kill();
        else if (blow === 'power') server.losePower();
        else this.#holdUp(server, cluster.servers, true, random);
      });
    };
    const left = randomInteger(random, 1, 6);
    this.#ambushes.add({ moment, left, strike });
    // Only some runs have write-backs in parts, and a kill at another moment rarely meets one.
    if (blow === 'kill') this.#ambushes.add({ moment: 'writeBackPart', left, strike });
  }

  #onMoment(server: SimServer, moment: Moment): void {
    for (const ambush of this.#ambushes) {
      if (ambush.moment !== moment) continue;
      ambush.left -= 1;
      if (ambush.left > 0) continue;
      this.#ambushes.delete(ambush);
      ambush.strike(server);
    }
  }

  /**
   * Another one leads, and the leader does not know. Some clients notice, and write elsewhere;
   * those that stay go on asking it.
   */
  #depose(random: Random): void {
    const { cluster, clients } = this.#options;
    const { leader } = cluster;
    const { nowMs } = this.#options.world;
    if (leader === undefined || leader.process.timers.isPaused || nowMs < this.#undisturbedMs)
      return;
    this.#undisturbedMs = nowMs + 3 * this.#electionMs;
    this.#untilDeposed(leader, () => {
      for (const { socket } of clients) if (random() < 0.5) socket?.forsake();
    });
    const way = pick(random, [
      () => this.#putToSleep(random, leader),
      () => this.#loseOneByOne(random, leader),
      () => this.#handOverUnheard(random, leader),
    ]);
    way!();
  }

  /** It wakes cut off from the others, and finds what was asked meanwhile. */
  #putToSleep(random: Random, leader: SimServer): void {
    const { network } = this.#options.cluster;
    leader.tell('is cut off from all others');
    network.isolate(leader.id);
    leader.pause();
    this.#untilDeposed(leader, () => {
      leader.resume();
      this.#lasting(random, 1_000, () => network.rejoin(leader.id));
    });
  }

  /**
   * The first that lose it have waited for long when the last are started anew, and have forgotten
   * that they heard of it.
   */
  #loseOneByOne(random: Random, leader: SimServer): void {
    const { world, cluster } = this.#options;
    const { network, servers } = cluster;
    leader.tell('loses one after another');
    const others = shuffled(
      servers.filter((other) => other !== leader),
      random,
    );
    let lostMs = 0;
    for (const [at, other] of others.entries()) {
      const isRestarted = at > 0;
      world.after(lostMs, () => {
        if (this.#isOver) return;
        network.cut(leader.id, other.id);
        network.cut(other.id, leader.id);
        if (isRestarted && other.isRunning) other.kill();
      });
      lostMs += 2 * random() * this.#electionMs;
    }
    world.after(lostMs, () =>
      this.#lasting(random, 1_000, () => {
        for (const other of others) {
          network.mend(leader.id, other.id);
          network.mend(other.id, leader.id);
        }
      }),
    );
  }

  /** To one that is behind, so that it takes its time; of what comes then the leader hears late. */
  #handOverUnheard(random: Random, leader: SimServer): void {
    const { world, cluster } = this.#options;
    const { network, voters, servers } = cluster;
    const heir = pick(
      random,
      voters.filter((voter) => voter !== leader),
    );
    if (heir === undefined) return;
    const behindMs = 50;
    leader.tell(`is to hand over to ${heir.name}, which hears late of it`);
    network.stall(leader.id, heir.id);
    world.after(behindMs, () => {
      if (this.#isOver || !leader.isRunning) return;
      leader.node.transferLeadership(heir.id);
      const strike = (): void => this.#holdUp(leader, servers, true, random);
      this.#ambushes.add({ moment: 'timeoutNow', left: 1, strike });
    });
    world.after(behindMs + random() * this.#electionMs, () => network.flow(leader.id, heir.id));
  }

  get #electionMs(): number {
    return this.#options.plan.raft.electionTimeoutMilliseconds!;
  }

  /** Calls `then` when another one leads, when none is found, or when all faults are over. */
  #untilDeposed(leader: SimServer, then: () => void): void {
    const { world, cluster } = this.#options;
    const untilMs = world.nowMs + 10 * this.#electionMs;
    const look = (): void => {
      const isDeposed = cluster.leader !== undefined && cluster.leader !== leader;
      if (!isDeposed && !this.#isOver && world.nowMs < untilMs) world.after(10, look);
      else if (this.#ends.delete(look)) then();
    };
    this.#ends.add(look);
    look();
  }

  /** Stays wrong, because nothing corrects it. */
  #setClock(random: Random): void {
    const server = pick(random, this.#options.cluster.servers)!;
    const ms = pick(random, [100, 10_000, 3_600_000])!;
    server.clock.wallErrorMs = Math.floor((2 * random() - 1) * ms);
    server.tell(`has a clock that is off by ${server.clock.wallErrorMs} ms`);
  }

  #transfer(random: Random): void {
    const { leader, servers } = this.#options.cluster;
    if (leader === undefined) return;
    const target = pick(random, [undefined, ...servers]);
    leader.tell(`is asked to hand over to ${target?.name ?? 'anybody'}`);
    leader.node.transferLeadership(target?.id);
  }

  #snapshot(random: Random): void {
    const node = pick(random, this.#options.cluster.running)?.node;
    if (node === undefined) return;
    // A call that joins a snapshot under way may get an older one.
    const wanted = node.snapshotStatus.isTaking ? 0 : node.status().commitIndex;
    node.takeSnapshot((_error, snapshot) => {
      const index = snapshot?.manifest.index ?? wanted;
      assert(index >= wanted, `A snapshot has ${index}; ${wanted} was committed before`);
    });
  }

  #changeMembership(random: Random): void {
    const { cluster } = this.#options;
    const { voters, learners } = cluster;
    const kind = pick(random, ['add', 'promote', 'promote', 'remove'] as const);
    if (kind === 'add') {
      if (voters.length + learners.length >= membersMax) return;
      const server = this.#waiting.shift() ?? (cluster.sparesLeft > 0 ? cluster.join() : undefined);
      if (server === undefined) return;
      const change = { kind: 'addLearner', member: memberOf(server.member) } as const;
      cluster.change(change, () => this.#waiting.push(server));
    } else if (kind === 'promote') {
      const server = pick(random, learners);
      if (server !== undefined) cluster.change({ kind: 'promote', replicaId: server.id });
    } else {
      const server = pick(random, [...voters, ...learners]);
      if (server !== undefined) cluster.change({ kind: 'remove', replicaId: server.id });
    }
  }

  // ---------------------------------------------------------------------------- disks

  #failDisk(random: Random): void {
    const server = pick(random, this.#options.cluster.servers)!;
    const share = pick(random, [0.01, 0.1, 1])!;
    server.tell('has a disk that fails');
    const { disk } = server;
    disk.errorCodeOf = () => (random() < share ? 'EIO' : undefined);
    server.machineFault = () => (random() < share ? systemError() : undefined);
    this.#lasting(random, 300, () => {
      disk.errorCodeOf = () => undefined;
      server.machineFault = () => undefined;
    });
  }

  /** It is noticed in time, or not. */
  #fillDisk(random: Random): void {
    const { world, cluster } = this.#options;
    const server = pick(random, cluster.servers)!;
    server.tell('has little space left on its disk');
    server.isLow = true;
    let isEnded = false;
    if (random() < 0.7) {
      world.after(random() * 1_000, () => {
        if (isEnded) return;
        server.tell('has a full disk');
        server.disk.isFull = true;
      });
    }
    this.#lasting(random, 3_000, () => {
      isEnded = true;
      server.isLow = false;
      server.disk.isFull = false;
    });
  }

  #slowDisk(random: Random): void {
    const server = this.#drawServer(random);
    server.slowMs = pick(random, [5, 50, 400, 1_500])!;
    server.slowShare = pick(random, [0.2, 1])!;
    server.tell(`has a disk that is slower by ${server.slowMs} ms`);
    this.#lasting(random, 3_000, () => {
      server.slowMs = 0;
    });
  }
}

function pick<Item>(random: Random, items: readonly Item[]): Item | undefined {
  return items[Math.floor(random() * items.length)];
}

function systemError(): Error {
  return Object.assign(new Error('EIO: sync'), { code: 'EIO' });
}
