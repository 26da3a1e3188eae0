// Redis with every write synced to disk: alone, and with two replicas.

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Failure } from '../../cluster-scripts/failure.js';
import { parseInfo } from '../../cluster-scripts/replica-info.js';
import { AdminClient } from '../../src/client/index.js';
import { atEnd } from '../cleanup.js';
import type { Peer, RunningPeer } from './peer.js';

/** The Redis 8.8 that `.ci/run` installs, or else the one on the PATH. */
const installed = join(import.meta.dirname, '../../../node_modules/.cache/servers/redis/bin');
export const program = fs.existsSync(installed) ? join(installed, 'redis-server') : 'redis-server';
const startTimeoutMs = 30_000;
const pollMs = 50;
const linesShown = 8;
/** Above the cluster's three client ports. */
const portOffset = 301;

export const redis: Peer = {
  title: 'Redis, 1 server',
  note: '`appendfsync always`: a write is on one disk before it is acknowledged',
  start: (directory, basePort) => start(directory, basePort, 0),
};

export const redisWithReplicas: Peer = {
  title: 'Redis, 3 servers',
  note:
    'a primary and two replicas, each with `appendfsync always`, and `min-replicas-to-write 1`: ' +
    'a write is acknowledged without waiting for the replicas',
  start: (directory, basePort) => start(directory, basePort, 2),
};

/** A replica that falls behind is not dropped. By default it is, and then writes are refused. */
const replicationOptions = [
  '--min-replicas-to-write',
  '1',
  '--repl-diskless-sync-delay',
  '0',
  '--client-output-buffer-limit',
  'replica 0 0 0',
];

async function start(directory: string, basePort: number, replicas: number): Promise<RunningPeer> {
  const port = basePort + portOffset;
  const primary = new RedisProcess(join(directory, 'primary'), port, [
    ...(replicas > 0 ? replicationOptions : []),
  ]);
  const others = Array.from({ length: replicas }, (_, at) => {
    const options = ['--replicaof', `127.0.0.1 ${port}`];
    return new RedisProcess(join(directory, `replica-${at + 1}`), port + 1 + at, options);
  });
  await untilServing(primary, others);
  const servers = [primary, ...others];
  return {
    port,
    pids: servers.map(({ pid }) => pid),
    version: versionText(),
    snapshotCount: () => primary.rewrites,
    lastLogLines: () => servers.map((server) => server.lastLogLines()).join('\n'),
    async dispose() {
      await Promise.all(servers.map((server) => server.kill()));
      fs.rmSync(directory, { recursive: true });
    },
  };
}

class RedisProcess {
  readonly port: number;
  readonly #child: ChildProcess;
  readonly #closed: Promise<void>;
  readonly #release: () => void;
  #output = '';

  constructor(directory: string, port: number, options: readonly string[]) {
    fs.mkdirSync(directory);
    this.port = port;
    this.#child = spawn(
      program,
      [
        '--port',
        String(port),
        '--bind',
        '127.0.0.1',
        '--dir',
        directory,
        '--appendonly',
        'yes',
        '--appendfsync',
        'always',
        '--save',
        '',
        '--maxclients',
        '12000',
        ...options,
      ],
      { stdio: ['ignore', 'pipe', 'pipe'] },
    );
    this.#release = atEnd(() => this.#child.kill('SIGKILL'));
    for (const stream of [this.#child.stdout!, this.#child.stderr!]) {
      stream.on('data', (chunk: Buffer) => {
        this.#output += chunk;
      });
    }
    this.#closed = new Promise((resolve) => {
      this.#child.once('close', () => resolve());
    });
    this.#child.once('error', (error) => {
      this.#output += `${error.message} (Debian: redis-server)\n`;
    });
  }

  get pid(): number {
    this.assertAlive();
    return this.#child.pid!;
  }

  /** How often it has rewritten its file of commands, which corresponds to Holt's snapshots. */
  get rewrites(): number {
    return this.#output.split('Background AOF rewrite finished successfully').length - 1;
  }

  assertAlive(): void {
    const { pid, exitCode, signalCode } = this.#child;
    if (pid !== undefined && exitCode === null && signalCode === null) return;
    throw new Failure(`redis-server has ended:\n${this.lastLogLines()}`);
  }

  lastLogLines(): string {
    const lines = this.#output.trimEnd().split('\n').slice(-linesShown);
    return [`redis-server on port ${this.port}:`, ...lines.map((line) => `  ${line}`)].join('\n');
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#closed;
    this.#release();
  }
}

/**
 * Waits until all replicas are synchronized, so that the transfer of an empty database is not
 * measured.
 */
async function untilServing(
  primary: RedisProcess,
  replicas: readonly RedisProcess[],
): Promise<void> {
  const deadline = performance.now() + startTimeoutMs;
  for (;;) {
    for (const server of [primary, ...replicas]) server.assertAlive();
    const info = await infoOf(primary.port);
    const online = [...info].filter(([, value]) => value.includes('state=online')).length;
    const isGood = replicas.length === 0 || info.get('min_slaves_good_slaves') === String(online);
    // Another program may have the port, in which case our server is about to end.
    const isOurs = info.get('process_id') === String(primary.pid);
    if (isOurs && online === replicas.length && isGood) return;
    if (performance.now() > deadline) {
      throw new Failure(`Redis does not serve after ${startTimeoutMs / 1000} s`);
    }
    await sleep(pollMs);
  }
}

/** Empty when nothing listens on the port. */
async function infoOf(port: number): Promise<Map<string, string>> {
  const client = new AdminClient({ host: '127.0.0.1', port }, 1000);
  try {
    return parseInfo(String(await client.command('INFO', 'server', 'replication')));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ECONNREFUSED') return new Map();
    throw error;
  } finally {
    client.close();
  }
}

function versionText(): string {
  const output = execFileSync(program, ['--version'], { encoding: 'utf8' });
  return `Redis ${/v=(\S+)/.exec(output)?.[1] ?? 'of an unknown version'}`;
}
