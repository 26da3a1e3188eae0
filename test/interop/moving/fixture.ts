// A cluster, Redis servers and importers, which are all stopped after each test.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import net from 'node:net';
import { join } from 'node:path';
import { type ClusterOptions, ClusterUnderTest, mainPath, runHolt } from '../cluster-under-test.js';
import { eventually } from '../eventually.js';
import { type OracleName, RedisOracle } from '../redis-oracle.js';
import { RespConnection } from '../resp-connection.js';
import { StartedProgram } from '../started-program.js';

export const seed = Number(process.env.HOLT_SEED ?? 1);
export const lines = (...all: string[]) => all.map((line) => line.split(' '));
export const library = (result: number) => [
  'FUNCTION',
  'LOAD',
  'REPLACE',
  `#!lua name=lib\nredis.register_function{function_name='f', callback=function() return ${result} end, flags={'no-writes'}}`,
];

export class Moving {
  cluster!: ClusterUnderTest;
  /** To the base port of server 1. */
  holt!: RespConnection;
  readonly #cleanups: (() => unknown)[] = [];

  /** Call it inside `describe`. */
  constructor(options: ClusterOptions) {
    before(async () => {
      this.cluster = await ClusterUnderTest.start(options);
    });
    beforeEach(async () => {
      await this.connect();
      if ((await this.holt.call('FLUSHALL')) !== 'OK') await this.run('end-import', 0, /accepts/);
      assert.deepEqual(await this.holt.pipeline(lines('FLUSHALL', 'FUNCTION FLUSH')), ['OK', 'OK']);
    });
    afterEach(async () => {
      for (const cleanup of this.#cleanups.splice(0).reverse()) await cleanup();
      assert.deepEqual(
        this.cluster.servers.flatMap((each) => each.unexpectedFatalLines),
        [],
      );
    });
    after(() => this.cluster.dispose());
  }

  get port(): number {
    return this.cluster.server(1).basePort;
  }

  async connect(): Promise<void> {
    this.holt?.close();
    this.holt = await eventually('the base port is open', () => RespConnection.open(this.port));
  }

  atEnd(cleanup: () => unknown): void {
    this.#cleanups.push(cleanup);
  }

  async redis(name?: OracleName, options = '', givenPort?: number) {
    const directory = fs.mkdtempSync(join(this.cluster.directory, 'redis-'));
    const usual = `--dir ${directory} --repl-diskless-sync-delay 0 --logfile log`;
    const hasFile = /^\S+\.conf\b/.test(options);
    const ordered = hasFile ? `${options} ${usual}` : `${usual} ${options}`;
    const all = options.includes('--sentinel') ? options : ordered;
    const oracle = await RedisOracle.start(all.trim().split(' '), name, givenPort);
    const kill = () => oracle.stop('SIGKILL');
    this.atEnd(kill);
    const { port } = oracle;
    const log = () => fs.readFileSync(join(directory, 'log'), 'utf8');
    return { redis: await oracle.connect(), port, url: `redis://127.0.0.1:${port}`, kill, log };
  }

  /** Runs the program `holt` to its end. */
  async run(line: string, code: number, expected: RegExp): Promise<string> {
    const option = { cluster: '--connect', failback: '--from' }[line.split(' ')[0]!] ?? '--to';
    const result = await runHolt([...line.split(' '), option, `127.0.0.1:${this.port}`]);
    const output = result.stdout + result.stderr;
    assert.equal(result.code, code, output);
    assert.match(output, expected);
    return output;
  }

  /** `line`: the URL and further options. */
  importer(line: string): StartedProgram {
    const args = ['import', ...line.split(' '), '--follow', '--to', `127.0.0.1:${this.port}`];
    const program = new StartedProgram([process.execPath, mainPath, ...args], {
      cwd: this.cluster.directory,
    });
    this.atEnd(() => program.stop());
    return program;
  }

  replies(line: string, expected: unknown, server = this.holt): Promise<unknown> {
    return eventually(line, async () => {
      assert.deepEqual(await server.call(...line.split(' ')), expected);
      return true;
    });
  }

  followersAreCurrent(count = 1): Promise<unknown> {
    return this.replies('HOLT WAIT-FOLLOWERS 1000', count);
  }

  /** A way to a port that can be cut in the middle of a command. */
  async relay(target: number) {
    const sockets = new Set<net.Socket>();
    const relay = { port: 0, bytesLeft: Number.POSITIVE_INFINITY };
    const server = net.createServer((near) => {
      const far = net.connect(target, '127.0.0.1');
      for (const [one, other] of [
        [near, far],
        [far, near],
      ] as const) {
        sockets.add(one.setNoDelay());
        one.on('error', () => {}).on('close', () => other.end());
      }
      near.pipe(far);
      far.on('data', (bytes: Buffer) => {
        near.write(bytes.subarray(0, relay.bytesLeft));
        relay.bytesLeft -= bytes.length;
        if (relay.bytesLeft > 0) return;
        relay.bytesLeft = Number.POSITIVE_INFINITY;
        far.destroy();
      });
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    relay.port = (server.address() as net.AddressInfo).port;
    this.atEnd(() => {
      server.close();
      for (const socket of sockets) socket.destroy();
    });
    return relay;
  }
}

/** Repeats `step` for as long as `work` takes. */
export async function during<Result>(step: () => Promise<unknown>, work: () => Promise<Result>) {
  let isOver = false;
  const repeat = async () => {
    while (!isOver) await step();
  };
  const done = work().finally(() => {
    isOver = true;
  });
  return (await Promise.all([done, repeat()]))[0];
}
