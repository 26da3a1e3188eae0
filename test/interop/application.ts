// A program in programs/ that uses a library in rounds until the test stops it.
//
// Its first argument is a file. It appends a byte for each round, and when the file is gone, it
// finishes its work, checks the results and exits (programs/rounds.*).

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { eventually } from './eventually.js';
import { type ProgramResult, runProgram } from './run-program.js';

const programs = fileURLToPath(new URL('../../../test/interop/programs/', import.meta.url));
const deadlineMs = 240_000;

const running = new Set<Application>();
process.on('exit', () => {
  for (const application of running) application.stop();
});

export class Application {
  readonly #file: string;
  readonly #rounds = join(os.tmpdir(), `holt-rounds-${randomUUID()}`);
  readonly #result: Promise<ProgramResult>;

  constructor(
    runtime: string,
    file: string,
    args: readonly (string | number)[],
    variables: NodeJS.ProcessEnv = {},
  ) {
    this.#file = file;
    fs.writeFileSync(this.#rounds, '');
    running.add(this);
    this.#result = runProgram(runtime, [programs + file, this.#rounds, ...args.map(String)], {
      deadlineMs,
      environment: { ...process.env, PYTHONDONTWRITEBYTECODE: '1', ...variables },
    }).finally(() => this.stop());
  }

  /** Also returns when the program has exited, so that `endsWell` can say why. */
  async progresses(rounds: number): Promise<void> {
    const count = () => fs.statSync(this.#rounds, { throwIfNoEntry: false })?.size ?? 0;
    const before = count();
    // Each round has its own deadline, which ends a program that hangs and not one that is slow.
    for (let round = before + 1; round <= before + rounds; round++) {
      await eventually(
        `${this.#file} finishes round ${round}`,
        () => !running.has(this) || count() >= round,
      );
    }
  }

  stop(): void {
    running.delete(this);
    fs.rmSync(this.#rounds, { force: true });
  }

  async endsWell(): Promise<void> {
    this.stop();
    const { code, stderr } = await this.#result;
    assert.equal(code, 0, stderr);
  }
}
