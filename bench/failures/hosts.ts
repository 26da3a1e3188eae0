// Three test hosts, each with its own address, link and file system, and the servers on them.

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { join } from 'node:path';
import { atEnd } from '../cleanup.js';
import { FixedDisk } from '../hosts/disk.js';
import { HostNetwork, type Place } from '../hosts/network.js';

const diskBytes = 2 * 1024 ** 3;

export class Host {
  readonly number: number;
  readonly place: Place;
  readonly disk: FixedDisk;
  readonly #logPath: string;
  #child: ChildProcess | undefined;

  constructor(number: number, place: Place, directory: string, logDirectory: string) {
    this.number = number;
    this.place = place;
    const mountPoint = join(directory, `disk-${number}`);
    this.disk = new FixedDisk(`${mountPoint}.img`, mountPoint, diskBytes);
    this.#logPath = join(logDirectory, `host-${number}.log`);
    fs.writeFileSync(this.#logPath, '');
    atEnd(() => this.#child?.kill('SIGKILL'));
  }

  get dataDirectory(): string {
    return join(this.disk.mountPoint, 'data');
  }

  get pid(): number {
    return this.#child!.pid!;
  }

  start(command: readonly string[], environment: NodeJS.ProcessEnv = {}): void {
    const [program, ...args] = [...this.place.prefix, ...command];
    const log = fs.openSync(this.#logPath, 'a');
    const env = { ...process.env, ...environment };
    this.#child = spawn(program!, args, { env, stdio: ['ignore', log, log] });
    fs.closeSync(log);
  }

  async end(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const child = this.#child;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    child.kill(signal);
    await once(child, 'exit');
  }
}

export class Hosts {
  readonly network = new HostNetwork();
  readonly all: readonly Host[];

  constructor(directory: string, logDirectory: string) {
    this.all = [1, 2, 3].map(
      (number) => new Host(number, this.network.add(number), directory, logDirectory),
    );
  }

  /** Ends all faults and servers, and empties the disks. */
  async reset(): Promise<void> {
    for (const { disk } of this.all) disk.heal();
    await Promise.all(this.all.map((host) => host.end('SIGKILL')));
    await this.network.heal();
    for (const host of this.all) fs.rmSync(host.dataDirectory, { recursive: true, force: true });
  }
}
