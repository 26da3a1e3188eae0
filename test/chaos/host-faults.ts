// What goes wrong with the hosts of servers: their power, their disks and the quality of their
// links. As in `faults.ts`, each function begins a fault, waits, and ends it.

import fs from 'node:fs';
import { join, relative } from 'node:path';
import { randomInteger } from '../faults/seeded-random.js';
import { pause } from '../interop/eventually.js';
import { type ChaosServer, holtPath } from './chaos-server.js';
import { drawOf, drawServer, type FaultContext, shuffled } from './drawing.js';

/** A leader needs some seconds to find that it should hand over. */
const lingerFactor = 3;
const flapMs = 1000;
const blockBytes = 4096;

// ------------------------------------------------------------------------------------ power

export async function powerCut(context: FaultContext): Promise<void> {
  const server = await drawServer(context);
  if (server === undefined) return;
  context.tell(`server ${server.number} loses its power`);
  await context.cluster.cutPower([server]);
  await pause(context.holdMs / 2);
  server.launch();
}

export async function blackout({ cluster, random, holdMs, tell }: FaultContext): Promise<void> {
  tell('all servers lose their power');
  await cluster.cutPower(cluster.servers);
  await pause(holdMs * random() * 0.3);
  for (const server of cluster.servers) server.launch();
}

// ------------------------------------------------------------------------------------ disks

export async function freezeDisk(context: FaultContext): Promise<void> {
  const server = await drawServer(context);
  // The file that fills a disk is removed by this process, which would wait for itself.
  if (server === undefined || server.isDiskFull || !server.isAwake) return;
  context.tell(`the disk of server ${server.number} freezes`);
  server.disk!.freeze();
  await pause(context.holdMs);
  server.disk!.thaw();
}

export async function slowDisk(context: FaultContext): Promise<void> {
  const { cluster, random, holdMs, tell } = context;
  const drawn = random() < 0.3 ? cluster.servers : [(await drawServer(context)) ?? []].flat();
  const servers = drawn.filter(({ isRunning }) => isRunning);
  const writesPerSecond = drawOf([20, 50, 200], random);
  tell(`disks of servers ${servers.map(({ number }) => number)} take ${writesPerSecond} writes/s`);
  for (const { disk, pid } of servers) disk!.slowDown(pid, { writesPerSecond });
  await pause(lingerFactor * holdMs);
  for (const { disk } of servers) disk!.speedUp();
}

/**
 * One block of a file gets random bytes, or the bytes that it had some seconds ago. The server may
 * exit, but it must not give a wrong answer. It is replaced at the end of the round.
 */
export async function damage(context: FaultContext): Promise<void> {
  const { cluster, random, holdMs, tell } = context;
  const server = await drawServer(context);
  if (server === undefined || server === cluster.smallDisk) return;
  const before = new Map(dataFilesOf(server).map((path) => [path, contentsOf(path)]));
  await pause(holdMs / 2);
  if (server.disk!.isFrozen || !server.isRunning || cluster.damaged !== undefined) return;
  const isOld = random() < 0.5;
  for (const [path, old] of shuffled([...before], random)) {
    const now = contentsOf(path);
    const count = Math.floor(Math.min(now.length, old.length) / blockBytes);
    const blockOf = (bytes: Buffer, at: number) =>
      bytes.subarray(at * blockBytes, (at + 1) * blockBytes);
    const places = Array.from({ length: count }, (_, at) => at).filter((at) =>
      isOld ? !blockOf(now, at).equals(blockOf(old, at)) : blockOf(now, at).some(Boolean),
    );
    if (places.length === 0) continue;
    const at = drawOf(places, random);
    const name = relative(server.directory, path);
    tell(`block ${at} of ${name} at server ${server.number} is ${isOld ? 'old again' : 'damaged'}`);
    server.isDamaged = true;
    const bytes = blockOf(old, at).map((byte) => (isOld ? byte : randomInteger(random, 0, 255)));
    const file = fs.openSync(path, 'r+');
    fs.writeSync(file, bytes, 0, blockBytes, at * blockBytes);
    fs.closeSync(file);
    break;
  }
  await pause(holdMs / 2);
  // Most files are read only by a start.
  if (random() < 0.7) await server.end(drawOf(['SIGKILL', 'SIGTERM'] as const, random));
  server.launch();
}

function dataFilesOf({ directory }: ChaosServer): string[] {
  const names = fs.readdirSync(directory, { recursive: true, encoding: 'utf8' });
  const isData = (name: string) => /(vote|\.log|\.db|-wal)$/.test(name) && !/history/.test(name);
  return names.filter(isData).map((name) => join(directory, name));
}

/** Empty if the server has removed the file. */
function contentsOf(path: string): Buffer {
  try {
    return fs.readFileSync(path);
  } catch {
    return Buffer.alloc(0);
  }
}

// ------------------------------------------------------------------------------------ links

export async function delay(context: FaultContext): Promise<void> {
  const { cluster, random, holdMs, tell } = context;
  const servers =
    random() < 0.5 ? [...cluster.servers] : [(await drawServer(context)) ?? []].flat();
  const ms = drawOf([5, 20, 100, 400], random);
  tell(`what servers ${servers.map(({ number }) => number)} send takes ${ms} ms`);
  for (const { number } of servers) await cluster.network.setDelay(number, ms);
  await pause(holdMs);
  for (const { number } of servers) await cluster.network.setDelay(number, 0);
}

export async function loss(context: FaultContext): Promise<void> {
  const server = await drawServer(context);
  if (server === undefined) return;
  const percent = drawOf([2, 10, 30], context.random);
  context.tell(`server ${server.number} loses ${percent} % of its packets`);
  context.cluster.network.setLoss(server.number, percent);
  await pause(lingerFactor * context.holdMs);
  context.cluster.network.setLoss(server.number, 0);
}

/** To the others the server seems to have exited, while it still serves its clients. */
export async function resets(context: FaultContext): Promise<void> {
  const { cluster, random, holdMs, tell } = context;
  const server = await drawServer(context);
  if (server === undefined) return;
  const all = cluster.servers.filter((other) => other !== server).map(({ number }) => number);
  const others = random() < 0.5 ? all : [drawOf(all, random)];
  tell(`a firewall resets the connections between server ${server.number} and servers ${others}`);
  cluster.network.setResets(server.number, others);
  await pause(holdMs);
  cluster.network.setResets(server.number, []);
}

export async function flap(context: FaultContext): Promise<void> {
  const server = await drawServer(context);
  if (server === undefined) return;
  context.tell(`the link of server ${server.number} flaps`);
  for (let ms = 0; ms < 2 * context.holdMs; ms += 2 * flapMs) {
    for (const isIn of [false, true]) {
      context.cluster.network.plug(server.number, isIn);
      await pause(flapMs);
    }
  }
}

// ------------------------------------------------------------------------------------ programs

/** The next server of the last release is restarted with this build. */
export async function upgrade({ cluster, tell }: FaultContext): Promise<void> {
  const server = cluster.servers.find(({ program }) => program !== holtPath);
  if (server === undefined) return;
  tell(`server ${server.number} is upgraded`);
  server.program = holtPath;
  await server.end('SIGTERM');
  server.launch();
}
