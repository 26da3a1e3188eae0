// One soak test:
//
//   start servers ─▶ fill the keys ─▶ load, with events ─▶ faults end ─▶ read all keys everywhere

import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { delayPorts } from '../hosts/delay.js';
import { FixedDisk } from '../hosts/disk.js';
import { grouped } from '../number-text.js';
import { floor } from '../peers/floor.js';
import { Clients } from './clients.js';
import { type ClusterSetup, portOf, SoakCluster } from './cluster.js';
import type { SoakEvent } from './events.js';
import { Ledger } from './ledger.js';
import type { SoakLoad } from './loads.js';
import { pictureOf } from './picture.js';
import { figuresText, isFault, progressLine } from './report.js';
import { figuresOf, Recorder, windowSeconds } from './samples.js';

export interface SoakSetup extends Omit<ClusterSetup, 'groups'> {
  readonly title: string;
  readonly load: SoakLoad;
  readonly seconds: number;
  readonly rate: number;
  /** Between servers; 0 for no delay. */
  readonly roundTripMs: number;
  readonly events: readonly SoakEvent[];
  readonly say: (line: string) => void;
}

const lastRepliesMs = 10_000;
const catchUpMs = 120_000;
const floorSeconds = 20;
const busPortOffset = 10_000;

/** Returns what has gone wrong, as sentences. */
export async function soak(setup: SoakSetup): Promise<string[]> {
  const { load, events, logDirectory, say } = setup;
  const cluster = await SoakCluster.start({ ...setup, groups: load.groups });
  if (setup.roundTripMs > 0) await delayPorts(busPortsOf(cluster), setup.roundTripMs);
  const ledger = new Ledger(load.keys, load.valueBytes, load.shape);
  const clients = clientsOf(setup, ledger, () => cluster.running.map((each) => portOf(each, 1)));
  await clients.fill();
  say(`${grouped(load.keys)} keys are written`);

  const recorder = new Recorder(cluster);
  const termsBefore = await cluster.terms();
  const failures = await runLoad(setup, cluster, clients, recorder);
  const { samples, latencies } = recorder;
  fs.writeFileSync(join(logDirectory, 'samples.json'), JSON.stringify(samples));
  const picture = pictureOf(setup.title, samples, events.filter(isFault));
  fs.writeFileSync(join(logDirectory, 'soak.svg'), picture);
  say(figuresText(samples, events));
  say(`p99 of the whole run: ${grouped(latencies.quantileMs(0.99))} ms`);

  // A fault may cause errors, but they have to end before the run does.
  const judged = events.some(isFault) ? samples.slice(-windowSeconds) : samples;
  const { errors, secondsWithoutWrites } = figuresOf(judged);
  if (errors.size > 0) failures.push(`clients got errors: ${[...errors.keys()].join(', ')}`);
  if (secondsWithoutWrites >= windowSeconds) failures.push('writes have stopped');
  failures.push(...cluster.exits.map((number) => `server ${number} has exited`));
  for (const { disk } of cluster.servers) disk.heal();
  const leaderChanges = (await cluster.terms()) - termsBefore;
  say(`changes of leader: ${leaderChanges}`);
  if (leaderChanges > 0 && !events.some(isFault)) failures.push('a leader changed without a fault');
  failures.push(...(await checkAllKeys(cluster, clients, say)), ...ledger.wrong);
  say(`${grouped(ledger.checkedCount)} values were checked, and ${ledger.wrongCount} were wrong`);
  return failures;
}

/**
 * The requests per second of `bench/floor/` with the same clients, on one disk of the same kind.
 */
export async function floorRate(setup: SoakSetup): Promise<number> {
  const directory = fs.mkdtempSync(join(setup.directory, 'floor-'));
  const disk = new FixedDisk(`${directory}.img`, directory, setup.diskBytes[0]!);
  const peer = await floor.start(fs.mkdtempSync(`${disk.mountPoint}/`), setup.basePort, {});
  const ledger = new Ledger(setup.load.keys, setup.load.valueBytes, setup.load.shape);
  const clients = clientsOf(setup, ledger, () => [peer.port]);
  await clients.fill();
  clients.start();
  await sleep(2000);
  clients.takeTally();
  await sleep(1000 * floorSeconds);
  const { requests } = clients.takeTally();
  await clients.stop(lastRepliesMs);
  await peer.dispose();
  return requests / floorSeconds;
}

/** Those of the metadata group and of the replicas. */
function busPortsOf({ servers }: SoakCluster): number[] {
  return servers
    .flatMap(({ basePort, replicas }) => [basePort, ...replicas.map((each) => each.clientPort)])
    .map((port) => port + busPortOffset);
}

function clientsOf({ load, rate }: SoakSetup, ledger: Ledger, ports: () => number[]): Clients {
  return new Clients({ ledger, count: load.clients, readShare: load.readShare, rate, ports });
}

async function runLoad(
  { seconds, events, say }: SoakSetup,
  cluster: SoakCluster,
  clients: Clients,
  recorder: Recorder,
): Promise<string[]> {
  const failures: string[] = [];
  const unfinished = new Set<SoakEvent>();
  const begin = async (event: SoakEvent): Promise<void> => {
    unfinished.add(event);
    try {
      const result = await event.run(cluster);
      const tookSeconds = recorder.samples.length - event.second;
      say(typeof result === 'string' ? result : `${event.text}: done after ${tookSeconds} s`);
    } catch (error) {
      failures.push(`${event.text} has failed: ${(error as Error).message}`);
    }
    unfinished.delete(event);
  };
  await recorder.askServers();
  clients.start();
  const beganMs = performance.now();
  for (let second = 0; second < seconds; second += 1) {
    for (const event of events) if (event.second === second) void begin(event);
    await sleep(beganMs + 1000 * (second + 1) - performance.now());
    recorder.record(clients.takeTally());
    if ((second + 1) % windowSeconds === 0) say(progressLine(recorder.samples));
  }
  failures.push(...[...unfinished].map(({ text }) => `${text} has not ended under load`));
  await clients.stop(lastRepliesMs);
  return failures;
}

/** Reads every key at the leaders, and then at each running server that has room for the data. */
async function checkAllKeys(
  cluster: SoakCluster,
  clients: Clients,
  say: SoakSetup['say'],
): Promise<string[]> {
  try {
    await clients.checkAll();
  } catch (error) {
    return [`the keys cannot be read: ${(error as Error).message}`];
  }
  const failures: string[] = [];
  const replicas = cluster.servers.flatMap((server) => server.replicas);
  const groupAt = new Map(replicas.map(({ clientPort, group }) => [clientPort, group]));
  const onlyLeader = replicas.length === cluster.servers.length && (await cluster.leader(1));
  for (const server of cluster.running.filter((each) => each !== onlyLeader)) {
    if (await hasCaughtUp(cluster, server)) {
      await clients.checkAll((leaderPort) => portOf(server, groupAt.get(leaderPort)!));
    } else if ((await cluster.info(portOf(server, 1), 'persistence'))?.get('disk_low') === '1') {
      say(`server ${server.number} is not checked, because its disk is too small for the data`);
    } else failures.push(`server ${server.number} does not catch up`);
  }
  return failures;
}

async function hasCaughtUp(cluster: SoakCluster, server: SoakCluster['servers'][number]) {
  const deadline = performance.now() + catchUpMs;
  for (const { group, clientPort } of server.replicas) {
    const ofLeader = await cluster.info(portOf(await cluster.leader(group), group), 'raft');
    const committed = Number(ofLeader?.get('raft_commit_index'));
    const applied = async (): Promise<number> =>
      Number((await cluster.info(clientPort, 'raft'))?.get('raft_applied_index'));
    while (!((await applied()) >= committed)) {
      if (performance.now() > deadline) return false;
      await sleep(200);
    }
  }
  return true;
}
