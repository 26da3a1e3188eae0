// The memory and disk of one server that is loaded by `redis-cli --pipe`.
//
//   node dist/bench/sizing.bench.js [--keys 1000000] [--bytes 64] [--limit MiB]
//                                   [--remove flush|del|expire|none] [--port 29500]
//
// `--limit` is what Node.js reports to the server as its limit. Nothing enforces it, so the peak
// shows whether the server keeps to it.

import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { holtProgram } from '../cluster-scripts/local-cluster.js';
import { atEnd } from './cleanup.js';
import { makeDirectory } from './directory.js';
import { memoryBytes } from './memory.js';

const MiB = 1024 * 1024;
const settleMs = 30_000;
const sampleMs = 10;

const { values: options } = parseArgs({
  options: {
    keys: { type: 'string', default: '1000000' },
    bytes: { type: 'string', default: '64' },
    limit: { type: 'string' },
    remove: { type: 'string', default: 'flush' },
    port: { type: 'string', default: '29500' },
  },
});
const keyCount = Number(options.keys);
const port = String(options.port);

function cli(...args: string[]): string {
  return execFileSync('redis-cli', ['-p', port, ...args], { encoding: 'utf8', stdio: 'pipe' });
}

/** Sends `name key ...rest` for all keys, which have 16 bytes each. Throws at an error reply. */
async function pipe(name: string, ...rest: string[]): Promise<void> {
  const args = ['-p', port, '--pipe', '--pipe-timeout', '0'];
  const child = spawn('redis-cli', args, { stdio: ['pipe', 'ignore', 'inherit'] });
  const exit = once(child, 'exit');
  const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;
  const head = `*${2 + rest.length}\r\n${bulk(name)}`;
  const tail = rest.map(bulk).join('');
  let chunk = '';
  for (let at = 0; at < keyCount; at++) {
    chunk += head + bulk(`key:${String(at).padStart(12, '0')}`) + tail;
    if (chunk.length < MiB) continue;
    if (!child.stdin.write(chunk)) await once(child.stdin, 'drain');
    chunk = '';
  }
  child.stdin.end(chunk);
  const [code] = await exit;
  if (code !== 0) throw new Error(`some ${name} commands failed`);
}

function startServer(directory: string): number {
  const init = ['init', '--dir', directory, '--server', `127.0.0.1:${port}`];
  execFileSync(process.execPath, [holtProgram, ...init]);
  const limitBytes = Number(options.limit ?? 0) * MiB;
  const preload = `--import=data:text/javascript,process.constrainedMemory=()=>${limitBytes}`;
  const args = [holtProgram, 'server', '--dir', join(directory, 'server-1')];
  const server = spawn(process.execPath, limitBytes > 0 ? [preload, ...args] : args, {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  atEnd(() => server.kill('SIGKILL'));
  server.unref();
  return server.pid!;
}

async function untilEmpty(): Promise<void> {
  for (let seconds = 0; seconds < 600; seconds++) {
    await sleep(1000);
    // It fails while the server is starting.
    const { stdout } = spawnSync('redis-cli', ['-p', port, 'dbsize'], { encoding: 'utf8' });
    if (stdout.trim() === '0') return;
  }
  throw new Error('the server does not answer, or still has keys');
}

function bytesUnder(path: string): number {
  return Number.parseInt(execFileSync('du', ['-sk', path], { encoding: 'utf8' }), 10) * 1024;
}

function report(what: string, bytes: number): void {
  process.stdout.write(`${what.padEnd(40)}${(bytes / MiB).toFixed(0).padStart(6)} MiB\n`);
}

const directory = makeDirectory(resolve(import.meta.dirname, '../..'));
const pid = startServer(directory);
await untilEmpty();
report('idle', memoryBytes(pid));

let peakBytes = 0;
const sampler = setInterval(() => {
  peakBytes = Math.max(peakBytes, memoryBytes(pid));
}, sampleMs);
await pipe('SET', 'v'.repeat(Number(options.bytes)));
report('loaded', memoryBytes(pid));
await sleep(settleMs);
clearInterval(sampler);
report('30 s later', memoryBytes(pid));
report('peak', peakBytes);
report('used_memory_dataset', Number(/used_memory_dataset:(\d+)/.exec(cli('info', 'memory'))?.[1]));
for (const name of ['live.db', 'log', 'snapshots']) {
  report(`disk: ${name}`, bytesUnder(join(directory, 'server-1/group-1', name)));
}

if (options.remove !== 'none') {
  if (options.remove === 'del') await pipe('DEL');
  else if (options.remove === 'expire') await pipe('PEXPIRE', '1000');
  else cli('flushall');
  await untilEmpty();
  await sleep(settleMs);
  report(`30 s after ${options.remove}`, memoryBytes(pid));
}
