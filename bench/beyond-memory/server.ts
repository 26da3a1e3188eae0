// One server of Holt or Kvrocks, on a directory that may outlive it.

import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { Failure } from '../../cluster-scripts/failure.js';
import { AdminClient } from '../../src/client/index.js';
import { atEnd } from '../cleanup.js';
import { evictProgram, nativeLibrary } from './native.js';
import { procField, type Usage, untilIdle, usageOf } from './usage.js';

export interface Store {
  readonly kind: 'holt' | 'kvrocks';
  readonly title: string;
  readonly program: string;
  readonly port: number;
  /** More arguments for its servers. */
  readonly options: readonly string[];
}

export interface ServerSetup {
  /** Holt's `value-memory`, or the block cache of Kvrocks. */
  readonly memoryMiB: number;
  readonly hasCloudDisk: boolean;
  /** See `native/clock.c`. */
  readonly clockFile?: string;
}

const answerTimeoutMs = 1_800_000;

export class Server {
  readonly port: number;
  readonly directory: string;
  /** Without mapped files, which are part of the page cache. */
  memoryBytes = 0;
  peakMemoryBytes = 0;
  readonly #store: Store;
  #process: ChildProcess | undefined;

  constructor(store: Store, directory: string) {
    this.#store = store;
    this.port = store.port;
    this.directory = directory;
    fs.mkdirSync(directory, { recursive: true });
    if (!fs.existsSync(this.#bootIdFile)) fs.writeFileSync(this.#bootIdFile, randomUUID());
  }

  get #bootIdFile(): string {
    return join(this.directory, 'boot-id');
  }

  /** With mapped files. */
  get peakResidentBytes(): number {
    return procField(this.#process!.pid!, 'status', 'VmHWM') * 1024;
  }

  /** Starts the server, calls `work` when it has answered a read, and stops it cleanly. */
  async run<Result>(setup: ServerSetup, work: () => Promise<Result>): Promise<Result> {
    if (await this.#answers()) throw new Failure(`port ${this.port} is in use: choose --port`);
    const child = this.#spawn(setup);
    const exited = once(child, 'exit');
    const release = atEnd(() => child.kill('SIGKILL'));
    this.#process = child;
    this.peakMemoryBytes = 0;
    const sampler = setInterval(() => {
      this.memoryBytes = procField(child.pid!, 'status', 'RssAnon') * 1024;
      this.peakMemoryBytes = Math.max(this.peakMemoryBytes, this.memoryBytes);
    }, 50);
    child.on('exit', () => clearInterval(sampler));
    try {
      while (!(await this.#answers())) {
        if ((child.exitCode ?? child.signalCode) !== null) throw new Failure('the server exited');
        await sleep(20);
      }
      return await work();
    } finally {
      child.kill('SIGTERM');
      const [code] = await exited;
      release();
      const log = fs.readFileSync(join(this.directory, 'server.log'), 'utf8');
      if (code !== 0) console.error(`The server did not stop cleanly:\n${log.slice(-2000)}`);
      for (const line of new Set(log.match(/^cloud disk: .*/gm))) console.error(line);
    }
  }

  async command(...args: readonly string[]): Promise<unknown> {
    const client = new AdminClient({ host: '127.0.0.1', port: this.port }, answerTimeoutMs);
    return client.command(...args).finally(() => client.close());
  }

  usage(before?: Usage): Usage {
    return usageOf([this.#process!.pid!], before);
  }

  async infoField(section: string, name: string): Promise<number> {
    const text = String(await this.command('INFO', section));
    return Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(text)?.[1]);
  }

  async untilIdle(): Promise<void> {
    do await untilIdle([this.#process!.pid!]);
    while (await this.isTakingSnapshot());
  }

  async isTakingSnapshot(): Promise<boolean> {
    return String(await this.command('INFO', 'persistence')).includes('bgsave_in_progress:1');
  }

  /** To a stopped server, a reboot is an empty page cache and another boot id. */
  async reboot(): Promise<void> {
    fs.writeFileSync(this.#bootIdFile, randomUUID());
    await this.dropPageCache();
  }

  async dropPageCache(): Promise<void> {
    await promisify(execFile)(evictProgram(), [this.directory]);
  }

  /** Drops the server's files from the page cache before `work`, and every second during it. */
  async withoutPageCache<Result>(work: () => Promise<Result>): Promise<Result> {
    await this.dropPageCache();
    const timer = setInterval(() => void this.dropPageCache(), 1000);
    return work().finally(() => clearInterval(timer));
  }

  #answers(): Promise<boolean> {
    return this.command('GET', 'missing').then(
      () => true,
      () => false,
    );
  }

  #spawn({ memoryMiB, hasCloudDisk, clockFile }: ServerSetup): ChildProcess {
    const { kind, program, options } = this.#store;
    const [command, ...args] =
      kind === 'holt'
        ? [process.execPath, program, 'start', '--value-memory', `${memoryMiB}mb`]
        : [program, '--bind', '127.0.0.1', '--rocksdb.block_cache_size', `${memoryMiB}`];
    args.push('--dir', join(this.directory, 'data'), '--port', `${this.port}`, ...options);
    const libraries = [nativeLibrary('boot-id')];
    if (hasCloudDisk) libraries.push(nativeLibrary('cloud-disk'));
    if (clockFile !== undefined) libraries.push(nativeLibrary('clock'));
    const files = { BOOT_ID_FILE: this.#bootIdFile, CLOCK_FILE: clockFile };
    const env = { ...process.env, ...files, LD_PRELOAD: libraries.join(':') };
    const log = fs.openSync(join(this.directory, 'server.log'), 'w');
    const child = spawn(command!, args, { env, stdio: ['ignore', log, log] });
    fs.closeSync(log);
    return child;
  }
}
