// Delays packets, by diverting them through `delay-line.c`. To be used in a network namespace of
// one's own.

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { join } from 'node:path';
import { Failure } from '../../cluster-scripts/failure.js';
import { run, succeeds } from './run.js';

export interface Diversion {
  readonly device: string;
  readonly direction: 'ingress' | 'egress';
  /** Selectors of `tc-u32`. A packet is delayed if one of them matches it. */
  readonly selectors: readonly string[];
  /** Where the packets continue, as in `egress redirect dev bridge0`. */
  readonly exit: string;
}

const source = join(import.meta.dirname, '../../../bench/hosts/delay-line.c');
const program = join(import.meta.dirname, 'delay-line');

/** Compiles the program if necessary. */
export function canDelay(): boolean {
  if (!succeeds('test', '-w', '/dev/net/tun')) return false;
  const builtMs = fs.statSync(program, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  return builtMs > fs.statSync(source).mtimeMs || succeeds('cc', '-O2', source, '-o', program);
}

export class DelayLine {
  readonly #child: ChildProcess;
  readonly #device: string;

  /** At most one for each device. Throws `Failure`. */
  static async open(diversion: Diversion, milliseconds: number): Promise<DelayLine> {
    if (!canDelay()) throw new Failure('delaying packets needs a C compiler and /dev/net/tun');
    const { device, direction, selectors, exit } = diversion;
    const tap = `tap-${device}`;
    const child = spawn(program, [tap, String(Math.round(1000 * milliseconds))], {
      stdio: ['pipe', 'pipe', 'ignore'],
      // Ctrl-C must not reach it before the servers have been stopped.
      detached: true,
    });
    await Promise.race([once(child.stdout, 'data'), once(child, 'exit')]);
    run('ip', 'link', 'set', tap, 'txqueuelen', '10000', 'up');
    divert(tap, 'ingress', ['match u32 0 0'], exit);
    divert(device, direction, selectors, `egress redirect dev ${tap}`);
    return new DelayLine(child, device);
  }

  private constructor(child: ChildProcess, device: string) {
    this.#child = child;
    this.#device = device;
  }

  /** Packets that are on the line are lost. */
  async close(): Promise<void> {
    succeeds('tc', 'qdisc', 'del', 'dev', this.#device, 'clsact');
    this.#child.kill('SIGKILL');
    if (this.#child.exitCode === null) await once(this.#child, 'exit');
  }
}

function divert(device: string, direction: string, selectors: readonly string[], to: string): void {
  run('tc', 'qdisc', 'add', 'dev', device, 'clsact');
  for (const selector of selectors) {
    const filter = `${direction} protocol ip u32 ${selector} action mirred ${to}`;
    run('tc', 'filter', 'add', 'dev', device, ...filter.split(' '));
  }
}

/**
 * Delays what passes the loopback device to or from these ports, by half of the round trip each
 * way.
 */
export function delayPorts(ports: readonly number[], roundTripMs: number): Promise<DelayLine> {
  // The kernel would drop packets from 127.0.0.1 that come back from another device.
  for (const name of ['route_localnet', 'accept_local']) {
    fs.writeFileSync(`/proc/sys/net/ipv4/conf/all/${name}`, '1');
  }
  const selectors = ports.flatMap((port) =>
    ['sport', 'dport'].map((end) => `match ip ${end} ${port} 0xffff`),
  );
  const exit = 'ingress redirect dev lo';
  return DelayLine.open({ device: 'lo', direction: 'egress', selectors, exit }, roundTripMs / 2);
}
