// Programs that find their server by Sentinels and write without end, and what they were told.

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import readline from 'node:readline';
import { fileURLToPath } from 'node:url';
import { eventually } from './eventually.js';

const programs = fileURLToPath(new URL('../../../test/interop/programs/', import.meta.url));

export class SentinelClient {
  /** Also the key of the set to which it adds numbers. */
  readonly name: string;
  readonly acknowledged: string[] = [];
  readonly #child: ChildProcess;
  #errors = '';

  constructor(name: string, command: readonly string[], environment: NodeJS.ProcessEnv) {
    this.name = name;
    const [program, ...args] = command;
    this.#child = spawn(program!, args, { env: { ...process.env, ...environment } });
    readline.createInterface(this.#child.stdout!).on('line', (line) => {
      if (/^\d+$/.test(line)) this.acknowledged.push(line);
    });
    this.#child.stderr!.on('data', (chunk) => {
      this.#errors += chunk;
    });
    this.#child.on('error', (error) => {
      this.#errors += error.message;
    });
  }

  /** Waits for more acknowledged writes than can have been under way at the call. */
  async writes(): Promise<void> {
    const count = this.acknowledged.length + 25;
    await eventually(`${this.name} writes`, () => {
      assert(this.acknowledged.length >= count, this.#errors.slice(-2000));
      return true;
    });
  }

  get errors(): string {
    return this.#errors;
  }

  end(): void {
    this.#child.kill('SIGKILL');
  }
}

/**
 * ioredis and node-redis are given the first port alone, because they learn the others.
 * `environment` has PASSWORD, and perhaps TIMEOUT.
 */
export function startSentinelClients(
  basePorts: readonly number[],
  environment: NodeJS.ProcessEnv,
): SentinelClient[] {
  const ports = basePorts.map(String);
  const node = [process.execPath, `${programs}sentinel_node.mjs`];
  const python = ['/usr/bin/python3', `${programs}sentinel_redis_py.py`];
  const sidekiq = ['sidekiq', '--concurrency', '3', '--require', `${programs}sentinel_sidekiq.rb`];
  const ofSidekiq = { ...environment, KEY: 'Sidekiq', PORTS: ports.join(' ') };
  return [
    new SentinelClient('ioredis', [...node, 'ioredis', 'ioredis', ports[0]!], environment),
    new SentinelClient('node-redis', [...node, 'node-redis', 'node-redis', ports[0]!], environment),
    new SentinelClient('redis-py', [...python, 'redis-py', ...ports], environment),
    new SentinelClient('Sidekiq', sidekiq, ofSidekiq),
  ];
}
