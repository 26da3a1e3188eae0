// Everything that goes wrong, each as a function that does it, waits and undoes it.
//
// Several go on at the same time, so each looks at what is there when it begins, and undoes what it
// did even if another has undone it before: what has ended is started, what runs is left alone.

import fs from 'node:fs';
import { join } from 'node:path';
import { clientNode } from '../../bench/hosts/network.js';
import { slotCount } from '../../sqlite-sm/index.js';
import { randomInteger } from '../faults/seeded-random.js';
import { eventually, pause } from '../interop/eventually.js';
import type { ChaosCluster } from './chaos-cluster.js';
import { type ChaosServer, callWithin, throwUnlessUnreachable } from './chaos-server.js';
import { drawGroup, drawServer, type FaultContext, shuffled } from './drawing.js';
import * as ofHosts from './host-faults.js';
import type { Surroundings } from './surroundings.js';

interface Fault {
  readonly run: (context: FaultContext) => Promise<void>;
  /** What it takes; left out: nothing. */
  readonly isPossible?: (surroundings: Surroundings) => boolean;
}

const isEnclosed: Fault['isPossible'] = (run) => run.isEnclosed;
const hasDisks: Fault['isPossible'] = (run) => run.hasDisks === true;
const hasFirewall: Fault['isPossible'] = (run) => run.hasFirewall === true;
const hasGroups: Fault['isPossible'] = ({ groups }) => groups > 1;
const isOnAll: Fault['isPossible'] = ({ servers, replicas }) => replicas === servers;
const isOnSome: Fault['isPossible'] = ({ servers, replicas }) => replicas < servers;

const pauseMsMin = 100;
const pauseMsMax = 8_000;
/** There is another leader by then, and clients have found it. */
const sleepMsMin = 3_000;
const sleepMsMax = 6_000;
const clockOffsetMsMax = 60_000;
const slowRates = [128, 512, 2_000];
const fillerBytes = 64 * 1024;
/** Several segments of the log. */
const fillerWrites = 80;
const fillerAnswerMsMax = 15_000;
const MiB = 1024 * 1024;

export const faults = {
  kill: { run: kill },
  stop: { run: stop },
  pause: { run: pauseOne },
  split: { run: split, isPossible: isEnclosed },
  oneWay: { run: oneWay, isPossible: isEnclosed },
  wakeAlone: { run: wakeAlone, isPossible: isEnclosed },
  unplug: { run: unplug, isPossible: isEnclosed },
  slowLink: { run: slowLink, isPossible: isEnclosed },
  clock: { run: clock },
  fullDisk: { run: fullDisk, isPossible: isEnclosed },
  killAll: { run: killAll },
  stopAll: { run: stopAll },
  transfer: { run: transfer },
  replace: { run: replace, isPossible: isOnAll },
  exchange: { run: exchange },
  moveSlots: { run: moveSlots, isPossible: hasGroups },
  moveReplica: { run: moveReplica, isPossible: isOnSome },
  rebalance: { run: rebalance, isPossible: isOnSome },
  snapshot: { run: snapshot },
  lag: { run: lag },
  powerCut: { run: ofHosts.powerCut, isPossible: hasDisks },
  blackout: { run: ofHosts.blackout, isPossible: hasDisks },
  freezeDisk: { run: ofHosts.freezeDisk, isPossible: hasDisks },
  slowDisk: { run: ofHosts.slowDisk, isPossible: (run) => run.canSlowDisks === true },
  damage: { run: ofHosts.damage, isPossible: (run) => hasDisks(run) && isOnAll(run) },
  delay: { run: ofHosts.delay, isPossible: (run) => run.canDelay === true },
  loss: { run: ofHosts.loss, isPossible: hasFirewall },
  resets: { run: ofHosts.resets, isPossible: hasFirewall },
  flap: { run: ofHosts.flap, isPossible: isEnclosed },
  upgrade: { run: ofHosts.upgrade, isPossible: (run) => run.upgrades === true },
} as const satisfies Record<string, Fault>;

export type FaultName = keyof typeof faults;

export function faultNames(surroundings: Surroundings): readonly FaultName[] {
  const all: [string, Fault][] = Object.entries(faults);
  const possible = all.filter(([, { isPossible }]) => isPossible?.(surroundings) !== false);
  return possible.map(([name]) => name as FaultName);
}

// ------------------------------------------------------------------------------------ processes

async function kill(context: FaultContext): Promise<void> {
  const server = await drawServer(context);
  if (server === undefined) return;
  context.tell(`kill -9 of server ${server.number}`);
  await server.end('SIGKILL');
  await pause(context.holdMs);
  server.launch();
}

async function stop(context: FaultContext): Promise<void> {
  const server = await drawServer(context);
  if (server === undefined) return;
  context.tell(`server ${server.number} is stopped`);
  await server.end('SIGTERM');
  await pause(context.holdMs / 2);
  server.launch();
}

/** From a moment to several election timeouts. */
async function pauseOne(context: FaultContext): Promise<void> {
  const server = await drawServer(context);
  if (server === undefined) return;
  const ms = randomInteger(context.random, pauseMsMin, pauseMsMax);
  context.tell(`server ${server.number} stands still for ${ms} ms`);
  server.pause();
  await pause(ms);
  server.resume();
}

async function killAll({ cluster, random, holdMs, tell }: FaultContext): Promise<void> {
  tell('kill -9 of all servers');
  await cluster.endAll('SIGKILL');
  await pause(holdMs * random() * 0.3);
  for (const server of cluster.servers) server.launch();
}

async function stopAll({ cluster, random, holdMs, tell }: FaultContext): Promise<void> {
  tell('all servers are stopped');
  await cluster.endAll('SIGTERM');
  await pause(holdMs * random() * 0.3);
  for (const server of cluster.servers) server.launch();
}

/** It stays wrong, until it is wrong in another way. */
async function clock(context: FaultContext): Promise<void> {
  const server = await drawServer(context);
  if (server === undefined) return;
  const offsetMs = randomInteger(context.random, -clockOffsetMsMax, clockOffsetMsMax);
  context.tell(`the clock of server ${server.number} is wrong by ${offsetMs} ms`);
  server.setClock(offsetMs);
}

// ------------------------------------------------------------------------------------ wires

/** In two parts that do not hear of each other; clients may be in one of them, or reach both. */
async function split({ cluster, random, holdMs, tell }: FaultContext): Promise<void> {
  const numbers = shuffled(
    cluster.servers.map(({ number }) => number),
    random,
  );
  const size = randomInteger(random, 1, numbers.length - 1);
  const [one, other] = [numbers.slice(0, size), numbers.slice(size)];
  const hasClients = random() < 0.3;
  tell(`servers ${one}${hasClients ? ' and clients' : ''} | ${other} do not reach each other`);
  if (hasClients) one.push(clientNode);
  const pairs = one.flatMap((a) => other.map((b) => [a, b] as const));
  cut(cluster, pairs);
  await pause(holdMs);
  mend(cluster, pairs);
}

type Pair = readonly [number, number];

function cut({ network }: ChaosCluster, pairs: readonly Pair[]): void {
  for (const [a, b] of pairs) {
    network.cut(a, b);
    network.cut(b, a);
  }
}

function mend({ network }: ChaosCluster, pairs: readonly Pair[]): void {
  for (const [a, b] of pairs) {
    network.mend(a, b);
    network.mend(b, a);
  }
}

/**
 * A leader stands still until there is another, and when it goes on, it is not told: clients reach
 * it, the other servers do not.
 */
async function wakeAlone(context: FaultContext): Promise<void> {
  const { cluster, random, holdMs, tell } = context;
  const leader = await cluster.leader(drawGroup(context));
  if (leader === undefined) return;
  const others = cluster.servers.filter((server) => server !== leader);
  const pairs = others.map(({ number }): Pair => [leader.number, number]);
  const ms = randomInteger(random, sleepMsMin, sleepMsMax);
  tell(`leader ${leader.number} stands still for ${ms} ms, and is alone when it goes on`);
  leader.pause();
  cut(cluster, pairs);
  await pause(ms);
  leader.resume();
  await pause(holdMs);
  mend(cluster, pairs);
}

/** What one server says reaches some of the others no more; what they say reaches it. */
async function oneWay(context: FaultContext): Promise<void> {
  const { cluster, random, holdMs, tell } = context;
  const server = await drawServer(context);
  if (server === undefined) return;
  const others = cluster.servers.map(({ number }) => number).filter((n) => n !== server.number);
  const deaf = shuffled(others, random).slice(0, randomInteger(random, 1, others.length));
  const isMute = random() < 0.5;
  tell(`servers ${deaf} ${isMute ? 'do not hear' : 'are not heard by'} server ${server.number}`);
  const cuts = deaf.map((n): [number, number] => {
    return isMute ? [server.number, n] : [n, server.number];
  });
  for (const [from, to] of cuts) cluster.network.cut(from, to);
  await pause(holdMs);
  for (const [from, to] of cuts) cluster.network.mend(from, to);
}

async function unplug(context: FaultContext): Promise<void> {
  const server = await drawServer(context);
  if (server === undefined) return;
  context.tell(`server ${server.number} is unplugged`);
  context.cluster.network.plug(server.number, false);
  await pause(context.holdMs);
  context.cluster.network.plug(server.number, true);
}

async function slowLink(context: FaultContext): Promise<void> {
  const server = await drawServer(context);
  if (server === undefined) return;
  const rate = slowRates[randomInteger(context.random, 0, slowRates.length - 1)]!;
  context.tell(`the link of server ${server.number} has ${rate} kbit/s`);
  context.cluster.network.setRate(server.number, rate);
  await pause(context.holdMs);
  context.cluster.network.setRate(server.number, undefined);
}

// ------------------------------------------------------------------------------------ disk

/**
 * To the last byte, and its server crashes; or until it refuses writes, if it leads. One that
 * starts meanwhile may crash a while after there is space again.
 */
async function fullDisk({ cluster, random, holdMs, tell }: FaultContext): Promise<void> {
  const server = cluster.smallDisk;
  if (server === undefined || server.isDiskFull || server.disk?.isFrozen) return;
  if (server.isPowerless) return;
  const { bavail, bfree, bsize } = fs.statfsSync(server.directory);
  const left = random() < 0.5 ? 0 : 4 * MiB;
  tell(`the disk of server ${server.number} has ${left} bytes left`);
  server.isDiskFull = true;
  const path = join(server.directory, 'something-else');
  try {
    fill(path, Math.max(0, (left === 0 ? bfree : bavail) * bsize - left));
    await pause(holdMs);
  } finally {
    await eventually('the disk has power', () => !server.isPowerless);
    fs.rmSync(path, { force: true });
    await server.startedOrEnded();
    server.launch();
    server.isDiskFull = false;
  }
}

function fill(path: string, byteLength: number): void {
  const chunk = Buffer.alloc(MiB);
  const file = fs.openSync(path, 'w');
  try {
    for (let left = byteLength; left > 0; left -= MiB) {
      fs.writeSync(file, chunk, 0, Math.min(left, MiB));
    }
  } catch (error) {
    // Another change was faster.
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
  } finally {
    fs.closeSync(file);
  }
}

// ---------------------------------------------------------------------------------- administration

async function transfer(context: FaultContext): Promise<void> {
  const group = drawGroup(context);
  context.tell(`another server is to lead group ${group}`);
  const leader = await context.cluster.leader(group);
  await leader?.call(group, 'HOLT', 'MEMBERS', 'TRANSFER-LEADER');
}

/**
 * A new server gets a replica of every group, and then one of the others is removed, perhaps the
 * leader.
 */
async function replace(context: FaultContext): Promise<void> {
  const { cluster, random, holdMs, tell } = context;
  const newcomer = await addServer(context);
  if (newcomer === undefined) return;
  const added = await orderForAll(cluster, 'ADD-REPLICA', newcomer);
  if (added !== undefined) return tell(`server ${newcomer.number} is not added: ${added}`);
  newcomer.isJoining = false;
  await pause(holdMs * random());
  const victim = drawLeaving(context, newcomer);
  if (victim === undefined) return;
  tell(`server ${victim.number} is removed`);
  victim.isLeaving = true;
  const emptied = await orderForAll(cluster, 'REMOVE-REPLICA', victim);
  // Until then it may vote in the metadata group, which loses its majority with two of those.
  const refusal = emptied ?? (await cluster.order('REMOVE-SERVER', cluster.numberOf(victim)!));
  if (refusal !== undefined) return tell(`server ${victim.number} is not removed: ${refusal}`);
  await cluster.settled();
  await cluster.forgetRemoved();
}

/** Returns what went wrong, which may be what else goes wrong meanwhile. */
async function orderForAll(
  cluster: ChaosCluster,
  change: 'ADD-REPLICA' | 'REMOVE-REPLICA',
  server: ChaosServer,
): Promise<string | undefined> {
  for (const group of cluster.groups) {
    const refusal = await cluster.order(change, group, cluster.numberOf(server)!);
    if (refusal !== undefined) return refusal;
  }
  return (await cluster.settled()) ? undefined : 'it takes too long';
}

/** A new server joins, and another is removed, whose replicas move to those that have capacity. */
async function exchange(context: FaultContext): Promise<void> {
  const { cluster, tell } = context;
  const newcomer = await addServer(context);
  if (newcomer === undefined) return;
  newcomer.isJoining = false;
  const victim = drawLeaving(context, newcomer);
  if (victim === undefined) return;
  tell(`server ${victim.number} is removed, and its replicas move`);
  victim.isLeaving = true;
  const refusal = await cluster.order('REMOVE-SERVER', cluster.numberOf(victim)!);
  if (refusal !== undefined) return tell(`server ${victim.number} is not removed: ${refusal}`);
  await cluster.settled();
  await cluster.forgetRemoved();
}

async function addServer(context: FaultContext): Promise<ChaosServer | undefined> {
  const { cluster, tell } = context;
  const leader = await cluster.leader(drawGroup(context));
  if (leader === undefined) return undefined;
  const newcomer = await cluster.join(leader);
  tell(`server ${newcomer.number} joins`);
  await cluster.look();
  return cluster.numberOf(newcomer) === undefined ? undefined : newcomer;
}

function drawLeaving(
  { cluster, random }: FaultContext,
  newcomer: ChaosServer,
): ChaosServer | undefined {
  const candidates = cluster.servers.filter(
    (server) =>
      server !== newcomer &&
      server !== cluster.smallDisk &&
      !server.isJoining &&
      !server.isLeaving &&
      cluster.numberOf(server) !== undefined,
  );
  return candidates[randomInteger(random, 0, candidates.length - 1)];
}

/**
 * Up to a quarter of all slots, with their keys, go to one group: that of some of them already, or
 * they would be scattered more and more.
 */
async function moveSlots({ cluster, random, tell }: FaultContext): Promise<void> {
  const target = cluster.groups[randomInteger(random, 0, cluster.groups.length - 1)]!;
  const first = randomInteger(random, 0, slotCount - 1);
  const last = randomInteger(random, first, Math.min(first + slotCount / 4, slotCount) - 1);
  tell(`slots ${first}-${last} move to group ${target}`);
  const refusal = await cluster.order('MOVE-SLOTS', target, first, last);
  if (refusal !== undefined) tell(`they do not: ${refusal}`);
}

async function moveReplica(context: FaultContext): Promise<void> {
  const { cluster, random, tell } = context;
  const group = drawGroup(context);
  const having = cluster.serversOf(group);
  const others = cluster.servers.filter((server) => !having.includes(server) && !server.isJoining);
  const from = having[randomInteger(random, 0, having.length - 1)];
  const to = others[randomInteger(random, 0, others.length - 1)];
  const numbers = [from, to].map((server) => server && cluster.numberOf(server));
  if (numbers.includes(undefined)) return;
  tell(`the replica of group ${group} moves from server ${from!.number} to server ${to!.number}`);
  const refusal = await cluster.order('MOVE-REPLICA', group, ...(numbers as number[]));
  if (refusal !== undefined) return tell(`it does not: ${refusal}`);
  await cluster.settled();
}

async function rebalance({ cluster, tell }: FaultContext): Promise<void> {
  tell('replicas are rebalanced');
  const refusal = await cluster.order('REBALANCE');
  if (refusal !== undefined) return tell(`they are not: ${refusal}`);
  await cluster.settled();
}

async function snapshot(context: FaultContext): Promise<void> {
  const server = await drawServer(context);
  if (server === undefined) return;
  const group = drawGroup(context);
  context.tell(`server ${server.number} takes a snapshot of group ${group}`);
  await server.call(group, 'BGSAVE');
}

/** Away for so long that the others have cut their logs: it has a snapshot sent to it. */
async function lag(context: FaultContext): Promise<void> {
  const { cluster, random, tell } = context;
  const group = drawGroup(context);
  const leader = await cluster.leader(group);
  const others = cluster.servers.filter((server) => server !== leader && server.isAwake);
  const server = others[randomInteger(random, 0, others.length - 1)];
  if (leader === undefined || server === undefined || server.isJoining) return;
  tell(`server ${server.number} is away while much is written to group ${group}`);
  await server.end('SIGKILL');
  for (const half of [0, 1]) {
    await writeMuch(leader, group, cluster.tagOf(group, 'filler'), half * fillerWrites);
    await leader.call(group, 'BGSAVE');
    await pause(500);
  }
  server.launch();
}

/** As long as it leads. Its replies are not checked. */
async function writeMuch(
  leader: ChaosServer,
  group: number,
  tag: string,
  from: number,
): Promise<void> {
  const connection = await leader.connect(group);
  if (connection === undefined) return;
  try {
    for (let at = from; at < from + fillerWrites / 2; at += 1) {
      const filler = String.fromCharCode(97 + (at % 26)).repeat(fillerBytes);
      const key = `${tag}${at % 8}`;
      const answer = await callWithin(fillerAnswerMsMax, connection, 'SET', key, filler);
      // It has lost the leadership, or its disk is full.
      if (answer !== 'OK') return;
    }
  } catch (error) {
    throwUnlessUnreachable(error);
  } finally {
    connection.close();
  }
}
