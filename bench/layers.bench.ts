// What each layer of Holt costs, in microseconds of processor time per request.
//
//   node dist/bench/layers.bench.js [base port]
//
// With one client each request is an entry or a read confirmation of its own, so that column is
// their price. With pipelines those are shared by hundreds of commands, which leaves the price of a
// command. Needs `perf` (Debian: linux-perf) and the right to profile the kernel.
//
// A sample belongs to the innermost function of Holt on its stack, so a layer includes the system
// calls that it makes. Functions that V8 has inlined count for their caller.

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { atEnd } from './cleanup.js';
import { cpuSeconds } from './cpu-time.js';
import { makeDirectory } from './directory.js';
import { bytes, faultlessLoad, loadKeys } from './drive.js';
import type { LoadOptions } from './load/options.js';
import { threeDigits } from './number-text.js';
import { holt } from './peers/holt.js';

type Load = Pick<LoadOptions, 'mix' | 'clients' | 'pipeline'> & {
  readonly valueBytes: number;
  readonly seconds?: number;
};

const loads: Readonly<Record<string, Load>> = {
  'SET, 1 client': { mix: { set: 1 }, valueBytes: 64, clients: 1, pipeline: 1 },
  'GET, 1 client': { mix: { get: 1 }, valueBytes: 64, clients: 1, pipeline: 1 },
  'SET, 200 clients': { mix: { set: 1 }, valueBytes: 64, clients: 200, pipeline: 1 },
  'SET x16': { mix: { set: 1 }, valueBytes: 64, clients: 200, pipeline: 16 },
  // Long enough for write-backs and a snapshot.
  'SET 4 KiB': { mix: { set: 1 }, valueBytes: 4096, clients: 200, pipeline: 1, seconds: 100 },
};
/** For the write-back of the keys, which an idle server begins. */
const restSeconds = 4;
/** One replica has a write-back after 20 s of load, and the next one after 40 s. */
const warmUpSeconds = 25;
const secondsDefault = 8;
/** Of a thread that is busy all the time. */
const samplesWanted = 16_000;
const samplesMin = 100;

/** The first that matches a frame, from the innermost frame outwards. */
const mainLayers: readonly (readonly [string, RegExp])[] = [
  ['garbage collection', /Heap::CollectGarbage/],
  ['bus: TLS and sockets', /raft\/effects\/nodejs-(?:network|encr|read-b)|TLSWrap|SSL_/],
  ['bus: messages', /raft\/net\//],
  ['log', /raft\/log\/|raft\/effects\/nodejs-(?:files|writer|thread)/],
  ['Raft: core', /raft\/core\//],
  ['Raft: turn', /\/raft\//],
  ['state machine', /\/sqlite-sm\//],
  ['replica', /\/src\/(group|server\/replica)\//],
  ['clients, with their sockets', /\/src\/|\/resp\/|LibuvStreamWrap::OnUvRead/],
];
const eventLoop = 'event loop, reading from sockets';
const threadLayers: readonly (readonly [string, RegExp])[] = [
  ['threads: write-backs, snapshots', /sqlite|node::worker::/],
  ['threads: files', /uv__fs_work|pwrite/],
];
const otherThreads = 'threads: V8, waking up';
const layers = [...mainLayers, [eventLoop], ...threadLayers, [otherThreads]].map(([name]) => name);

/** `sample`: a line with "pid/tid", and one for each frame. */
function layerOf([head, ...frames]: readonly string[]): string {
  const [pid, tid] = head!.trim().split('/');
  const [known, rest] = pid === tid ? [mainLayers, eventLoop] : [threadLayers, otherThreads];
  for (const frame of frames) {
    const found = known.find(([, pattern]) => pattern.test(frame));
    if (found !== undefined) return found[0];
  }
  return rest;
}

/** V8 reuses the addresses of discarded code, and `perf` would take any of the names. */
function keepNewestSymbols(pid: number): void {
  const path = `/tmp/perf-${pid}.map`;
  const kept: { start: number; end: number; line: string }[] = [];
  for (const line of fs.readFileSync(path, 'utf8').trim().split('\n').reverse()) {
    const [start = 0, length = 0] = line.split(' ', 2).map((text) => Number.parseInt(text, 16));
    const end = start + length;
    if (kept.every((newer) => newer.end <= start || end <= newer.start)) {
      kept.push({ start, end, line });
    }
  }
  // A new file, because V8 has the old one open.
  fs.rmSync(path);
  fs.writeFileSync(path, kept.map(({ line }) => `${line}\n`).join(''));
}

/** Returns a function that ends the recording, and divides the processor time among the layers. */
function record(pid: number, path: string, seconds: number): () => Promise<Map<string, number>> {
  const rate = String(Math.round(samplesWanted / seconds));
  const options = ['-q', '-e', 'cpu-clock', '-F', rate, '-g', '-o', path, '-p', String(pid)];
  const perf = spawn('perf', ['record', ...options], { stdio: 'inherit' });
  const before = cpuSeconds([pid]);
  return async () => {
    const usedSeconds = cpuSeconds([pid]) - before;
    perf.kill('SIGINT');
    await once(perf, 'close');
    keepNewestSymbols(pid);
    const text = execFileSync('perf', ['script', '-i', path, '-F', 'pid,tid,ip,sym'], {
      encoding: 'utf8',
      maxBuffer: 2 ** 29 - 24,
    });
    const samples = text.trim().split('\n\n');
    if (samples.length < samplesMin) throw new Error(`perf took too few samples of process ${pid}`);
    const byLayer = new Map<string, number>();
    for (const sample of samples) {
      const layer = layerOf(sample.split('\n'));
      byLayer.set(layer, (byLayer.get(layer) ?? 0) + usedSeconds / samples.length);
    }
    return byLayer;
  };
}

/** For each layer, and then for all: microseconds at the leader, and at both followers together. */
async function measure(
  directory: string,
  { valueBytes, seconds = secondsDefault, ...load }: Load,
): Promise<string[]> {
  const own = fs.mkdtempSync(join(directory, 'peer-'));
  const running = await holt.start(own, Number(process.argv[2] ?? 21_000), {});
  for (const pid of running.pids) atEnd(() => fs.rmSync(`/tmp/perf-${pid}.map`, { force: true }));
  const options = { ...load, valueSize: bytes(valueBytes) };
  await loadKeys(running, valueBytes);
  await sleep(restSeconds * 1000);
  await faultlessLoad(running, { ...options, seconds: warmUpSeconds });
  const ends = running.pids.map((pid) => record(pid, join(directory, `${pid}.perf`), seconds));
  const { requests } = await faultlessLoad(running, { ...options, seconds });
  const servers = await Promise.all(ends.map((end) => end()));
  await running.dispose();
  const cell = (secondsOf: (server: Map<string, number>) => number): string => {
    const [leader, ...followers] = servers.map((server) => (secondsOf(server) / requests) * 1e6);
    return [leader!, followers[0]! + followers[1]!].map((micros) => threeDigits(micros)).join('; ');
  };
  return [
    ...layers.map((layer) => cell((server) => server.get(layer!) ?? 0)),
    cell((server) => [...server.values()].reduce((sum, each) => sum + each, 0)),
  ];
}

const directory = makeDirectory(resolve(import.meta.dirname, '../..'));
// V8 then writes the names of its functions where `perf` looks for them, and a log file.
// With source maps, servers load the single modules, whose paths name the layers.
process.env.NODE_OPTIONS = '--enable-source-maps --perf-basic-prof-only-functions';
process.chdir(directory);
const columns: string[][] = [];
for (const load of Object.values(loads)) columns.push(await measure(directory, load));
console.log(`| µs at the leader; at both followers | ${Object.keys(loads).join(' | ')} |`);
console.log(`|---|${'--:|'.repeat(columns.length)}`);
for (const [at, layer] of [...layers, 'all'].entries()) {
  console.log(`| ${layer} | ${columns.map((column) => column[at]).join(' | ')} |`);
}
