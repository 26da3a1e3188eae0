// A redis-server of our own, to ask what Redis answers.

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

const servers = resolve(import.meta.dirname, '../../../node_modules/.cache/servers');
export type OracleName = keyof typeof programs;
const programs = {
  'Redis 6': `${servers}/redis6/bin/redis-server`,
  'Redis 7': '/usr/bin/redis-server',
  'Redis 8.8': `${servers}/redis/bin/redis-server`,
  'Valkey 9.1': `${servers}/valkey/bin/valkey-server`,
};

export const programOf = (name: OracleName): string => programs[name];

export class RedisOracle {
  readonly port: number;
  readonly #process: ChildProcess;

  /** `more`: further arguments of redis-server. */
  static async start(
    more: readonly string[] = [],
    name: OracleName = 'Redis 7',
    givenPort?: number,
  ): Promise<RedisOracle> {
    const redisServer = programs[name];
    assert(
      existsSync(redisServer),
      `This test compares with ${name}: install it as .ci/run does, as ${redisServer}`,
    );
    const port = givenPort ?? (await freePort());
    const options = ['--port', port, '--bind', '127.0.0.1', '--save', '', '--appendonly', 'no'];
    // A configuration file has to come first.
    const args = more.includes('--sentinel')
      ? [...more, ...options.slice(0, 4)]
      : more[0]?.endsWith('.conf')
        ? [...more, ...options]
        : [...options, ...more];
    // A replica saves dump.rdb in its directory, and the next server there would load it.
    const cwd = mkdtempSync(join(tmpdir(), 'holt-redis-'));
    const child = spawn(redisServer, args.map(String), { cwd, stdio: 'ignore' });
    child.once('exit', () => rmSync(cwd, { recursive: true, force: true }));
    const oracle = new RedisOracle(port, child);
    await eventually('redis-server takes connections', async () => {
      assert.equal(child.exitCode, null, 'redis-server ended by itself');
      (await oracle.connect()).close();
      return true;
    });
    return oracle;
  }

  private constructor(port: number, child: ChildProcess) {
    this.port = port;
    this.#process = child;
  }

  connect(): Promise<RespConnection> {
    return RespConnection.open(this.port);
  }

  async stop(signal?: NodeJS.Signals): Promise<void> {
    if (this.#process.exitCode !== null || this.#process.signalCode !== null) return;
    const exited = new Promise((resolve) => this.#process.once('exit', resolve));
    this.#process.kill(signal);
    await exited;
  }
}

async function freePort(): Promise<number> {
  const probe = net.createServer();
  await new Promise<void>((resolve) => probe.listen(0, '127.0.0.1', resolve));
  const { port } = probe.address() as net.AddressInfo;
  await new Promise((resolve) => probe.close(resolve));
  return port;
}
