// Runs the examples of one page in a shell, in an empty directory.
//
// The manual's addresses and ports are replaced by free ones on loopback. Wrappers in the PATH do
// the same for default ports, so that no example reaches a server that the test did not start.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { freeBasePorts } from '../interop/free-ports.js';
import { runProgram } from '../interop/run-program.js';
import { StartedProgram } from '../interop/started-program.js';
import { type Block, blocksOf, exchangesOf, linesOf, root } from './examples.js';

/** A local cluster of three servers takes the ports up to here, with their replicas. */
const portCount = 204;
/** Between the base ports of that cluster. */
const offsets = { redis: 50, http: 60 };

/** Programs that keep running, and what they print when the next command may follow. */
const longRunning: readonly (readonly [RegExp, RegExp])[] = [
  [/holt start --servers/, /Try it/],
  [/holt start/, /is running as server/],
  [/holt server/, /"proxy open"/],
  [/^redis-server/, /Ready to accept/],
  [/^holt import .*--follow/, /^following/m],
];

export class Reader {
  readonly directory = fs.realpathSync(fs.mkdtempSync(join(os.tmpdir(), 'holt-manual-')));
  readonly env: NodeJS.ProcessEnv;
  /** In the order of their start. */
  readonly programs: StartedProgram[] = [];
  readonly #left: Block[];
  readonly #port: number;

  static async of(page: string): Promise<Reader> {
    const [port] = await freeBasePorts(1, portCount);
    return new Reader(page, port!);
  }

  private constructor(page: string, port: number) {
    this.#left = blocksOf(page).filter(({ language }) => /^(sh|console|js)$/.test(language));
    this.#port = port;
    const bin = join(this.directory, 'bin');
    const redis = join(root, 'node_modules/.cache/servers/redis/bin');
    const wrappers = {
      holt: `case "$*" in start*--port*) ;; start*) set -- "$@" --port ${port} ;; esac
        exec "${process.execPath}" "${root}/dist/src/holt.cjs" "$@"`,
      'redis-cli': `exec "${redis}/redis-cli" -p ${port} "$@"`,
      'redis-server': `exec "${redis}/redis-server" "$@" --bind 127.0.0.1 --port ${port + offsets.redis}`,
    };
    fs.mkdirSync(bin);
    for (const [name, script] of Object.entries(wrappers)) {
      fs.writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    }
    this.env = { PATH: `${bin}:${process.env.PATH}` };
  }

  /** Runs the next example that has this text, after `edits`. Returns what its commands print. */
  async follow(text: string, edits: Readonly<Record<string, string>> = {}): Promise<string> {
    const taken = this.#take(text);
    const edit = (all: string, [from, to]: [string, string]) => all.replaceAll(from, to);
    const block = { ...taken, text: Object.entries(edits).reduce(edit, taken.text) };
    if (block.language === 'js') return this.#runModule(block.text);
    if (block.language === 'sh') return this.type(...linesOf(block));
    for (const [command, output] of exchangesOf(block, '$ ')) {
      // The manual leaves out ids.
      const printed = (await this.type(command)).trimEnd().replace(/\b[\da-f]{40}\b/g, '…');
      assert.equal(printed, output, command);
    }
    return '';
  }

  /** Each command must succeed. One that keeps running goes on in the background. */
  async type(...commands: readonly string[]): Promise<string> {
    let output = '';
    for (const command of commands) {
      const line = this.#localized(command);
      const [, ready] = longRunning.find(([pattern]) => pattern.test(line)) ?? [];
      const { directory: cwd, env } = this;
      if (ready !== undefined) {
        this.programs.push(new StartedProgram(['sh', '-c', `exec env ${line}`], { cwd, env }));
        await this.programs.at(-1)!.prints(ready);
        continue;
      }
      const result = await runProgram('sh', ['-ec', `exec 2>&1; ${line}`], {
        cwd,
        environment: env,
      });
      assert.equal(result.code, 0, `${line}\n${result.stdout}`);
      // redis-cli exits with 0 after an error reply.
      assert.doesNotMatch(result.stdout, /^(ERR|NOAUTH|READONLY|NOREPLICAS|CLUSTERDOWN) /m, line);
      output += result.stdout;
    }
    return output;
  }

  /** The examples that were not run, and that none of `excuses` has a text of. */
  notRun(excuses: readonly string[]): string[] {
    for (const text of excuses) this.#take(text);
    return this.#left.map(({ text }) => text);
  }

  async leave(): Promise<void> {
    // The script of a local cluster has to stop its servers, which are in sessions of their own.
    await Promise.all(this.programs.map((program) => program.stop('SIGTERM')));
    fs.rmSync(this.directory, { recursive: true, force: true });
  }

  #take(text: string): Block {
    const at = this.#left.findIndex((block) => block.text.includes(text));
    assert(at >= 0, `The page has no further example with "${text}"`);
    return this.#left.splice(at, 1)[0]!;
  }

  /** In the checkout, where `holt` and the clients can be imported. */
  async #runModule(source: string): Promise<string> {
    const args = ['--input-type=module', '--eval', source];
    const { code, stdout, stderr } = await runProgram(process.execPath, args, { cwd: root });
    assert.equal(code, 0, stderr);
    return stdout;
  }

  #localized(line: string): string {
    const redisPort = this.#port + offsets.redis;
    return line
      .replace(/\b(6[345][789]\d|8379)\b/g, (port) =>
        String(this.#port + (port === '8379' ? offsets.http : Number(port) - 6379)),
      )
      .replace(/\/\/OLD-HOST(:\d+)?/g, `//127.0.0.1:${redisPort}`)
      .replaceAll('-h OLD-HOST', `-p ${redisPort}`)
      .replaceAll('10.0.0.', '127.0.0.')
      .replaceAll('--bind 0.0.0.0', '--bind 127.0.0.1');
  }
}
