// A program that keeps running, in a process group of its own, with all that it has printed.

import assert from 'node:assert/strict';
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { watchLog } from '../watched-logs.js';
import { eventually } from './eventually.js';

export class StartedProgram {
  output = '';
  readonly exited: Promise<number | null>;
  readonly #child: ChildProcess;
  #hasExited = false;

  constructor([program, ...args]: readonly string[], options: SpawnOptions) {
    this.#child = spawn(program!, args, { ...options, detached: true });
    const log = watchLog([program, ...args].join(' '), () => this.output);
    for (const stream of [this.#child.stdout!, this.#child.stderr!]) {
      stream.on('data', (chunk) => {
        this.output += chunk;
      });
    }
    this.exited = new Promise((resolve) =>
      this.#child.once('close', (code) => {
        this.#hasExited = true;
        log.close();
        resolve(code);
      }),
    );
  }

  async prints(pattern: RegExp): Promise<this> {
    const isOver = () => pattern.test(this.output) || this.#hasExited;
    await eventually(`it prints ${pattern}`, isOver).catch(() => undefined);
    assert(pattern.test(this.output), `${pattern} is not in:\n${this.output}`);
    return this;
  }

  stop(signal: NodeJS.Signals = 'SIGKILL'): Promise<number | null> {
    const { exitCode, signalCode, pid } = this.#child;
    if (exitCode === null && signalCode === null) process.kill(-pid!, signal);
    return this.exited;
  }
}
