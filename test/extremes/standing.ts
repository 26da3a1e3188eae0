// How the cluster stands after extreme commands: all replicas have the same data, and what operators
// do succeeds.

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { databaseCount, slotOf } from '../../sqlite-sm/index.js';
import {
  type ClusterUnderTest,
  mainPath,
  type ServerUnderTest,
} from '../interop/cluster-under-test.js';
import { within } from '../interop/eventually.js';
import { freeBasePorts } from '../interop/free-ports.js';
import { type Answer, ErrorAnswer, RespConnection } from '../interop/resp-connection.js';
import { type ProgramResult, runProgram } from '../interop/run-program.js';
import { tags } from './commands.js';

/** Operators would wait less. Where others use the machine, everything takes many times as long. */
export const standingMsMax = 900_000;

type Operation = (cluster: ClusterUnderTest) => Promise<void>;

const streams = tags.flatMap((tag) => [0, 1, 2].map((at) => `${tag}stream${at}`));

async function ask(port: number, ...words: (string | number)[]): Promise<unknown> {
  const connection = await RespConnection.open(port);
  try {
    await connection.call('READONLY');
    return await connection.call(...words);
  } finally {
    connection.close();
  }
}

/** Fails only when all have ended. A digest takes seconds, and retries would pile them up. */
async function allEnded<Result>(promises: readonly Promise<Result>[]): Promise<Result[]> {
  await Promise.allSettled(promises);
  return Promise.all(promises);
}

/** Digests leave out groups of consumers, which dumps of streams have. */
async function contentsAt(port: number): Promise<string> {
  const connection = await RespConnection.open(port);
  try {
    await connection.call('READONLY');
    const answers = [await connection.call('DEBUG', 'DIGEST')];
    for (const stream of streams) {
      const dump = String(await connection.call('DUMP', stream));
      assert.doesNotMatch(dump, /^-(?!MOVED)/);
      answers.push(dump.startsWith('-MOVED') ? 'moved' : dump);
    }
    const text = JSON.stringify(answers);
    assert.match(text, /^\["[0-9a-f]{40}"/);
    return text;
  } finally {
    connection.close();
  }
}

/** Keys may expire meanwhile, so they are asked again until all say the same. */
export async function isSameEverywhere({ servers, groups }: ClusterUnderTest): Promise<void> {
  for (const group of groups) {
    await within(standingMsMax, `the replicas of group ${group} have the same data`, async () => {
      const ports = servers.map((server) => server.replica(group).clientPort);
      const [first, ...others] = await allEnded(ports.map(contentsAt));
      if (others.every((each) => each === first)) return true;
      throw new Error([first, ...others].map((text) => text!.slice(0, 200)).join('\n'));
    });
  }
}

/** Keys and fields that would expire within a day do so in a day. */
async function postponeExpiry(port: number): Promise<true> {
  const later = [24 * 3600, 'GT'];
  const connection = await RespConnection.open(port);
  const call = async (...words: (string | number | Buffer)[]): Promise<Answer> => {
    const answer = await connection.callBytes(...words);
    if (answer instanceof ErrorAnswer) throw new Error(`${words[0]}: ${answer.text}`);
    return answer;
  };
  try {
    for (let db = 0; db < databaseCount; db++) {
      await call('SELECT', db);
      for (const key of (await call('KEYS', '*')) as Buffer[]) {
        await call('EXPIRE', key, ...later);
        const fields = (await call('TYPE', key)) === 'hash' ? await call('HKEYS', key) : [];
        const { length } = fields as Buffer[];
        if (length === 0) continue;
        await call('HEXPIRE', key, ...later, 'FIELDS', length, ...(fields as Buffer[]));
      }
    }
    return true;
  } finally {
    connection.close();
  }
}

/** All base ports serve the same data after the operation as before it. */
export async function keepsData(cluster: ClusterUnderTest, operate: Operation): Promise<void> {
  const ports = cluster.servers.map(({ basePort }) => basePort);
  // A port answers with errors while a group has no leader.
  const servedAt = (port: number): Promise<string> =>
    within(standingMsMax, `port ${port} serves the data`, () => contentsAt(port));
  await within(standingMsMax, 'nothing expires', () => postponeExpiry(ports[0]!));
  const before = await servedAt(ports[0]!);
  await operate(cluster);
  await isSameEverywhere(cluster);
  for (const port of ports) {
    const after = await servedAt(port);
    const digests = `${before.slice(2, 42)} before, ${after.slice(2, 42)} now`;
    assert(after === before, `port ${port} serves other data or streams: digest ${digests}`);
  }
}

function runPatiently(words: readonly string[]): Promise<ProgramResult> {
  return runProgram(process.execPath, [mainPath, ...words], {
    environment: process.env,
    deadlineMs: standingMsMax,
  });
}

/** Asked again where a server did not answer in time; then it may be done already. */
async function change({ servers }: ClusterUnderTest, ...words: string[]): Promise<void> {
  const connect = ['--connect', servers[0]!.baseAddress];
  await within(standingMsMax, words.join(' '), async () => {
    const result = await runPatiently(['cluster', ...words, ...connect]);
    if (result.code === 0 || /has (?:a|no) replica of group/.test(result.stderr)) return true;
    throw new Error(`${result.code}: ${result.stdout} ${result.stderr}`);
  });
}

async function start(server: ServerUnderTest): Promise<void> {
  server.launch();
  await within(standingMsMax, `server ${server.number} starts`, async () => {
    return !server.isRunning || (await server.infoIfUp('server')) !== undefined;
  });
  assert(server.isRunning, `server ${server.number} does not start`);
}

async function restartOne(cluster: ClusterUnderTest): Promise<void> {
  const { server } = await cluster.leaderOf(1, standingMsMax);
  await server.kill9();
  await start(server);
}

async function restartAll(cluster: ClusterUnderTest): Promise<void> {
  for (const server of cluster.servers) assert.equal(await server.stop(standingMsMax), 0);
  await Promise.all(cluster.servers.map(start));
  await Promise.all(cluster.groups.map((group) => cluster.leaderOf(group, standingMsMax)));
}

/** The servers apply again what their databases lack. */
export async function killAll({ servers }: ClusterUnderTest): Promise<void> {
  await Promise.all(servers.map((server) => server.kill9()));
  await Promise.all(servers.map(start));
}

async function emptyFollower(cluster: ClusterUnderTest): Promise<void> {
  const leader = await cluster.leaderOf(2, standingMsMax);
  const follower = cluster.servers.find((server) => server !== leader.server)!;
  await within(
    standingMsMax,
    'a snapshot is saved',
    async () => (await leader.call('SAVE')) === 'OK',
  );
  await change(cluster, 'remove-replica', '2', `${follower.number}`);
  await change(cluster, 'add-replica', '2', `${follower.number}`);
}

interface Status {
  readonly groups: readonly { readonly group: number; readonly slots: [number, number][] }[];
  readonly moves?: unknown;
}

async function statusOf({ servers }: ClusterUnderTest): Promise<Status> {
  return JSON.parse(String(await ask(servers[0]!.basePort, 'HOLT', 'CLUSTER', 'STATUS'))) as Status;
}

const slotOfTag = (tag: string): number => slotOf(0, Buffer.from(tag));

/** The group that has the keys with this tag. */
export async function ownerOf(cluster: ClusterUnderTest, tag: string): Promise<number> {
  const slot = slotOfTag(tag);
  // Right after the first election of the metadata group, the status may lack the owner.
  return within(standingMsMax, 'the status names the owner', async () => {
    const { groups } = await statusOf(cluster);
    return groups.find(({ slots }) => slots.some(([a, b]) => a <= slot && slot <= b))?.group;
  });
}

/** Each tag moves to the next group, so those of different groups stay apart. */
async function moveSlots(cluster: ClusterUnderTest): Promise<void> {
  for (const tag of tags) {
    const slot = slotOfTag(tag);
    const next = ((await ownerOf(cluster, tag)) % cluster.groups.length) + 1;
    await change(cluster, 'move-slots', `${slot}-${slot}`, '--to', `${next}`);
    await within(standingMsMax, `slot ${slot} has moved`, async () => {
      return (await statusOf(cluster)).moves === undefined;
    });
  }
}

/** A new cluster from the backup has the same data. */
async function backup(cluster: ClusterUnderTest): Promise<void> {
  const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-extremes-'));
  const from = join(directory, 'backup');
  const dir = join(directory, 'restored');
  let child: ChildProcess | undefined;
  try {
    const { baseAddress, basePort } = cluster.servers[0]!;
    const saved = await runPatiently(['backup', '--connect', baseAddress, '--to', from]);
    assert.equal(saved.code, 0, saved.stderr);
    const [port] = await freeBasePorts(1);
    const server = ['--server', `127.0.0.1:${port}`];
    const restored = await runPatiently(['restore', '--from', from, '--dir', dir, ...server]);
    assert.equal(restored.code, 0, restored.stderr);
    const args = ['server', '--dir', join(dir, 'server-1'), '--enable-debug-command', 'yes'];
    child = spawn(process.execPath, [mainPath, ...args], { stdio: 'ignore' });
    await within(standingMsMax, 'the restored cluster has the same data', async () => {
      const digests = await allEnded([port!, basePort].map((at) => ask(at, 'DEBUG', 'DIGEST')));
      if (/^[0-9a-f]{40}$/.test(String(digests[0])) && digests[0] === digests[1]) return true;
      throw new Error(String(digests));
    });
  } finally {
    if (child !== undefined && child.exitCode === null) {
      child.kill('SIGKILL');
      await once(child, 'exit');
    }
    fs.rmSync(directory, { recursive: true, force: true });
  }
}

/** In turns. */
export const operations: readonly (readonly [string, Operation])[] = [
  ['a restart of all servers', restartAll],
  ['a move of slots', moveSlots],
  ['a snapshot for an empty follower', emptyFollower],
  ['a backup', backup],
  ['a crash of a leader', restartOne],
];
