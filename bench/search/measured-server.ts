// One server of Holt or of Redis in a temporary directory, and its processor time.

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { atEnd } from '../cleanup.js';

export type Command = readonly (string | Buffer)[];

const pipelinedMax = 500;

export class Connection {
  readonly #redis: Redis;

  constructor(redis: Redis) {
    this.#redis = redis;
  }

  /** Sends them at once. Rejects at an error. */
  async pipeline(commands: readonly Command[]): Promise<void> {
    const pipeline = this.#redis.pipeline();
    for (const [name, ...args] of commands) pipeline.call(String(name), ...args);
    for (const [error] of (await pipeline.exec())!) if (error !== null) throw error;
  }

  call(...[name, ...args]: Command): Promise<unknown> {
    return this.#redis.call(String(name), ...args);
  }

  /** Sends the commands with the numbers from `from` up to `to`, in pipelines. */
  async load(from: number, to: number, commandOf: (at: number) => Command): Promise<void> {
    for (let at = from; at < to; at += pipelinedMax) {
      const length = Math.min(pipelinedMax, to - at);
      await this.pipeline(Array.from({ length }, (_, offset) => commandOf(at + offset)));
    }
  }
}

export class MeasuredServer {
  /** The connection that `start` has made. */
  client!: Connection;
  readonly directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-bench-'));
  readonly #port: number;
  readonly #command: readonly string[];
  #process: ChildProcess | undefined;

  private constructor(port: number, command: readonly string[]) {
    this.#port = port;
    this.#command = [...command, '--port', String(port)];
    atEnd(() => this.dispose());
  }

  /** `checkout`: a directory with a build. */
  static holt(port: number, checkout: string, ...options: string[]): Promise<MeasuredServer> {
    const program = join(checkout, 'dist/src/holt.cjs');
    return new MeasuredServer(port, [process.execPath, program, 'start', ...options]).start();
  }

  /** Without its thread pool, which costs it more processor time. */
  static rediSearch(port: number, root = ''): Promise<MeasuredServer> {
    const module = ['--loadmodule', `${root}/usr/lib/redis/modules/redisearch.so`, 'SAFEMODE'];
    return new MeasuredServer(port, ['redis-server', '--save', '', ...module]).start();
  }

  /** Without persistence. */
  static redis(port: number, program: string): Promise<MeasuredServer> {
    return new MeasuredServer(port, [program, '--save', '']).start();
  }

  get pid(): number {
    return this.#process!.pid!;
  }

  /** Resolves when it answers a read. */
  async start(): Promise<this> {
    const [program, ...args] = this.#command;
    const child = spawn(program!, args, { cwd: this.directory, stdio: 'ignore' });
    this.#process = child;
    for (;;) {
      try {
        this.client = await this.connect();
        await this.client.call('GET', 'key');
        return this;
      } catch (cause) {
        if (child.exitCode !== null) throw new Error(`${program} has exited`, { cause });
        await sleep(20);
      }
    }
  }

  async connect(): Promise<Connection> {
    const redis = new Redis({
      port: this.#port,
      host: '127.0.0.1',
      protocol: 2,
      lazyConnect: true,
      retryStrategy: () => null,
    });
    await redis.on('error', () => {}).connect();
    return new Connection(redis);
  }

  /** The microseconds of all its threads during `work`. */
  async processorTime(work: () => Promise<unknown>): Promise<number> {
    const tasks = `/proc/${this.#process!.pid}/task`;
    const read = (): number =>
      fs.readdirSync(tasks).reduce((sum, task) => {
        return sum + Number.parseInt(fs.readFileSync(`${tasks}/${task}/schedstat`, 'latin1'), 10);
      }, 0);
    const before = read();
    await work();
    return (read() - before) / 1000;
  }

  async kill(): Promise<void> {
    this.#process!.kill('SIGKILL');
    await once(this.#process!, 'exit');
  }

  dispose(): void {
    this.#process?.kill('SIGKILL');
    fs.rmSync(this.directory, { recursive: true, force: true, maxRetries: 5 });
  }
}
