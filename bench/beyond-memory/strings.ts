// The rows on one server with 700,000 strings of 4 KiB, and 400 MiB of memory for them.

import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Random } from '../load/random.js';
import type { Exchange } from './client.js';
import { runLoad } from './load.js';
import { get, set, valueBytes } from './requests.js';
import type { Run } from './run.js';
import { Server, type ServerSetup, type Store } from './server.js';

const hotKeys = 100;

export class Strings {
  readonly #run: Run;
  readonly #store: Store;
  readonly #keys: number;
  readonly #setup: ServerSetup;
  readonly #directory: string;

  constructor(run: Run, store: Store) {
    this.#run = run;
    this.#store = store;
    this.#keys = Math.ceil(700_000 * run.scale);
    this.#setup = { ...run, memoryMiB: run.memoryMiB ?? Math.ceil(400 * run.scale) };
    // A data directory of Holt belongs to one port.
    this.#directory = join(run.keptDirectory, `${store.title}-${store.port}-${this.#keys}`);
  }

  get #dataBytes(): number {
    return this.#keys * valueBytes;
  }

  /** Includes the background work that follows the last write. */
  async fill(): Promise<void> {
    fs.rmSync(this.#directory, { recursive: true, force: true });
    const server = new Server(this.#store, this.#directory);
    await server.run(this.#setup, async () => {
      const load = { clients: 8, pipeline: 50, requests: this.#keys, exchange: set };
      const { perSecond } = await runLoad(server.port, load);
      // Holt takes the snapshot of a bulk load ten seconds after its end.
      await sleep(10_000);
      await server.untilIdle();
      const { writtenBytes, cpuSeconds } = server.usage();
      this.#run.results.add(this.#store, 'fill', {
        'bytes written ÷ data': writtenBytes / this.#dataBytes,
        'SETs/s': perSecond,
        'processor time per SET, µs': (cpuSeconds / this.#keys) * 1e6,
        'peak memory, MB': server.peakMemoryBytes / 1e6,
      });
    });
    fs.writeFileSync(join(this.#directory, 'filled'), '');
  }

  async start(): Promise<void> {
    const server = await this.#filledServer();
    await server.reboot();
    const beganMs = performance.now();
    await server.run(this.#setup, async () => {
      await runLoad(server.port, { clients: 1, requests: 1, exchange: get });
      const { readBytes, writtenBytes, cpuSeconds } = server.usage();
      this.#run.results.add(this.#store, 'start', {
        'bytes read and written ÷ data': (readBytes + writtenBytes) / this.#dataBytes,
        'time until the first reply, s': (performance.now() - beganMs) / 1000,
        'processor time, s': cpuSeconds,
        'peak memory, MB': server.peakMemoryBytes / 1e6,
      });
    });
  }

  async cold(): Promise<void> {
    const server = await this.#filledServer();
    await server.run(this.#setup, async () => {
      const load = { ...(await this.#coldGets(server)), seconds: this.#run.seconds ?? 10 };
      await server.withoutPageCache(async () => {
        const before = server.usage();
        const { requests, perSecond, p99Ms } = await runLoad(server.port, load);
        const { readBytes, cpuSeconds } = server.usage(before);
        this.#run.results.add(this.#store, 'cold', {
          'GETs/s': perSecond,
          'read per GET, KiB': readBytes / requests / 1024,
          'processor time per GET, µs': (cpuSeconds / requests) * 1e6,
          'p99, ms': p99Ms,
          'peak memory, MB': server.peakMemoryBytes / 1e6,
        });
      });
    });
  }

  /** One client reads hot keys, while 50 others read 1,000 hot or cold keys a second. */
  async hot(): Promise<void> {
    const server = await this.#filledServer();
    await server.run({ ...this.#setup, hasCloudDisk: true }, async () => {
      const cold = await this.#coldGets(server);
      const hotGet = (number: number) => get(number % hotKeys);
      const seconds = Math.min(this.#run.seconds ?? 10, cold.requests / 1000);
      const beside = (exchange: (number: number) => Exchange) =>
        server.withoutPageCache(() =>
          Promise.all([
            runLoad(server.port, { clients: 1, perSecond: 300, seconds, exchange: hotGet }),
            runLoad(server.port, { ...cold, perSecond: 1000, seconds, exchange }),
          ]),
        );
      await runLoad(server.port, { clients: 2, requests: 20_000, exchange: hotGet });
      const [besideHot] = await beside(hotGet);
      const [besideCold, others] = await beside(cold.exchange);
      this.#run.results.add(this.#store, 'hot', {
        'p99 beside cold GETs ÷ beside hot ones': besideCold.p99Ms / besideHot.p99Ms,
        'p99 beside cold GETs, ms': besideCold.p99Ms,
        'cold GETs/s': others.perSecond,
        'p99 of the cold GETs, ms': others.p99Ms,
      });
    });
  }

  /** One SET a minute. The server's clocks skip the time between them. */
  async day(): Promise<void> {
    if (this.#store.kind !== 'holt') return;
    const server = await this.#filledServer();
    // Its timestamps will be in the future, so no other row can use it.
    fs.rmSync(join(this.#directory, 'filled'));
    const clockFile = join(this.#run.directory, 'clock');
    fs.writeFileSync(clockFile, Int32Array.of(0));
    await server.run({ ...this.#setup, clockFile }, async () => {
      await server.untilIdle();
      await server.dropPageCache();
      const before = server.usage();
      const files = fs
        .readdirSync(this.#directory, { recursive: true, encoding: 'utf8' })
        .filter((path) => /group-1\/live\.db(-wal)?$/.test(path))
        .map((path) => fs.openSync(join(this.#directory, path), 'r'));
      const random = new Random(1);
      for (let minute = 0; minute < 24 * 60; minute += 1) {
        const exchange = () => set(random.below(this.#keys), this.#keys + minute);
        await runLoad(server.port, { clients: 1, requests: 1, exchange });
        // A timer fires once per step, and an idle write-back needs two.
        for (const second of [20, 40, 60]) {
          fs.writeFileSync(clockFile, Int32Array.of(minute * 60 + second), { flag: 'r+' });
          while (await server.isTakingSnapshot()) await sleep(100);
        }
        // Within a real minute, the kernel would write the changed pages.
        for (const file of files) fs.fdatasyncSync(file);
      }
      for (const file of files) fs.closeSync(file);
      await server.untilIdle();
      this.#run.results.add(this.#store, 'day', {
        'bytes written ÷ data': server.usage(before).writtenBytes / this.#dataBytes,
      });
    });
  }

  async #filledServer(): Promise<Server> {
    if (!fs.existsSync(join(this.#directory, 'filled'))) await this.fill();
    return new Server(this.#store, this.#directory);
  }

  /** Fills the memory with the first keys. Returns a load that reads each other key once. */
  async #coldGets(server: Server) {
    const fitting = (this.#setup.memoryMiB * 2 ** 20) / valueBytes;
    const warm = Math.min(fitting, this.#keys >> 1);
    await server.untilIdle();
    await runLoad(server.port, { clients: 50, requests: warm, exchange: get });
    const random = new Random(1);
    const shuffled = new Uint32Array(this.#keys - warm);
    for (let at = 0; at < shuffled.length; at += 1) {
      const other = random.below(at + 1);
      shuffled[at] = shuffled[other]!;
      shuffled[other] = warm + at;
    }
    return { clients: 50, requests: shuffled.length, exchange: (at: number) => get(shuffled[at]!) };
  }
}
