// Runs inputs in a child process, and replaces that process when an input hangs or crashes it.

import { type ChildProcess, fork } from 'node:child_process';
import { makeDirectory } from '../sqlite-sm/machine-fixture.js';
import type { Measurement } from './measurement.js';
import type { Input } from './targets.js';

export interface Request {
  readonly input: Input;
  /** A higher result is confirmed by further runs. */
  readonly ratioToBeat: number;
}

/** The ratio is infinite if the input has ended the process. */
export interface Outcome extends Measurement {
  /** The processor time of all runs, with their preparation. */
  readonly usedMs: number;
}

export class Runner {
  readonly #hangMs: number;
  /** A killed child cannot remove its own files. */
  readonly #directory = makeDirectory();
  #child: ChildProcess | undefined;
  #resolve: (outcome: Outcome) => void = () => {};

  constructor(hangMs: number) {
    this.#hangMs = hangMs;
  }

  run(request: Request): Promise<Outcome> {
    this.#child ??= this.#start();
    this.#child.send(request);
    return new Promise((resolve) => {
      this.#resolve = resolve;
    });
  }

  stop(): void {
    this.#child?.kill();
  }

  #start(): ChildProcess {
    const child = fork(new URL('./child.js', import.meta.url), [`${this.#hangMs}`], {
      env: { ...process.env, TMPDIR: this.#directory },
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    let errors = '';
    child.stderr!.on('data', (text) => {
      errors = `${errors}${text}`.slice(0, 1500);
    });
    child.on('message', (outcome: Outcome) => this.#resolve(outcome));
    child.on('close', (_, signal) => {
      this.#child = undefined;
      const hangs = signal === 'SIGKILL';
      this.#resolve({
        ratio: Number.POSITIVE_INFINITY,
        detail: hangs ? `hangs for more than ${this.#hangMs} ms` : `crashes: ${errors}`,
        usedMs: hangs ? this.#hangMs : 0,
      });
    });
    return child;
  }
}
