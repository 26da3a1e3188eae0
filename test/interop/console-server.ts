// A server from `holt start`, for the tests of the console.

import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { RespConnection } from './resp-connection.js';
import { StartedProgram } from './started-program.js';

const program = join(import.meta.dirname, '../../src/holt.cjs');

export class ConsoleServer {
  readonly cwd = fs.mkdtempSync(join(os.tmpdir(), 'holt-console-'));
  client!: RespConnection;
  origin = '';
  #port: number | undefined;
  #server: StartedProgram | undefined;

  holt(...words: string[]): StartedProgram {
    return new StartedProgram([process.execPath, program, ...words], { cwd: this.cwd });
  }

  /** Restarts it if it runs. */
  async start(...options: string[]): Promise<void> {
    await this.#server?.stop('SIGTERM');
    this.#port ??= (await freeBasePorts(1, 3))[0]!;
    this.#server = this.holt(
      'start',
      `--port=${this.#port}`,
      `--http-port=${this.#port + 3}`,
      ...options,
    );
    await this.#server.prints(/Add a server/);
    this.origin = `http://127.0.0.1:${this.#port + 3}`;
    this.client = await RespConnection.open(this.#port);
    await eventually(
      'all groups answer',
      async () => typeof (await this.call('DBSIZE')) === 'number',
    );
  }

  call(line: string): Promise<unknown> {
    return this.client.call(...line.split(' '));
  }

  async dispose(): Promise<void> {
    await this.#server?.stop();
    fs.rmSync(this.cwd, { recursive: true });
  }
}
