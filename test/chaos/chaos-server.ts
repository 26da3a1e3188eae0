// One server: a process that is started, hurt and started again.

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { atEnd } from '../../bench/cleanup.js';
import type { FixedDisk } from '../../bench/hosts/disk.js';
import type { Place } from '../../bench/hosts/network.js';
import { within } from '../interop/eventually.js';
import { ConnectionLost, RespConnection } from '../interop/resp-connection.js';
import { basePortGroup } from './layout.js';

/** `holt`, compiled beside this file. */
export const holtPath = fileURLToPath(new URL('../../src/holt.cjs', import.meta.url));
const clockPath = fileURLToPath(new URL('./skewed-clock.js', import.meta.url));

/** Other addresses than loopback take one. */
export const password = 'chaos';

/**
 * The least that there is, so that logs are cut and snapshots sent within seconds. The disk that
 * fills up is refused writes first, and then really full.
 */
const serverArguments = [
  '--max-segment-file-size',
  '1mb',
  '--snapshot-min-log-size',
  '1mb',
  '--snapshot-period-seconds',
  '20',
  '--min-free-disk',
  '8mb',
];

const connectMsMax = 1_000;
const answerMsMax = 2_000;
const stopMsMax = 30_000;
const startMsMax = 60_000;
const lastLinesShown = 3;

export interface ServerOptions {
  /** The directory of its directory. */
  readonly parent: string;
  readonly number: number;
  readonly place: Place;
  /** The `holt` command with which it begins, and more options for it. */
  readonly program: string;
  readonly more: readonly string[];
  /** It ended, although the plan did not end it. */
  readonly onDeath: (server: ChaosServer, words: string) => void;
}

export class ChaosServer {
  readonly number: number;
  readonly directory: string;
  readonly place: Place;
  readonly logPath: string;
  program: string;
  /** Undefined where there are no loop devices. */
  disk: FixedDisk | undefined;
  readonly #more: readonly string[];
  readonly #clockFile: string;
  readonly #onDeath: ServerOptions['onDeath'];
  /** Where it answers, by group, as far as is known; at first there is only the base port. */
  addresses: ReadonlyMap<number, string>;
  #child: ChildProcess | undefined;
  #isMeantToEnd = false;
  #isPaused = false;
  /** Its disk is full: it may end by itself. */
  isDiskFull = false;
  /** It is not known to be a member yet. Without an answer it ends, and says so. */
  isJoining = false;
  /** Its replica may have been removed, which is unknown. If it was, it never answers. */
  isLeaving = false;
  /** It is no member any more, and its directory is gone. */
  isGone = false;
  /** One of its files was changed: it may end by itself. */
  isDamaged = false;
  /** It is not started any more, and waits to be removed. */
  isRetired = false;
  /** Its file system is shut down, and is about to be mounted again. */
  isPowerless = false;

  constructor({ parent, number, place, program, more, onDeath }: ServerOptions) {
    this.program = program;
    this.#more = more;
    this.number = number;
    this.directory = join(parent, `server-${number}`);
    this.logPath = join(parent, `server-${number}.log`);
    this.#clockFile = join(parent, `clock-${number}`);
    this.place = place;
    this.addresses = new Map([[basePortGroup, this.baseAddress]]);
    this.#onDeath = onDeath;
    fs.writeFileSync(this.#clockFile, '0');
  }

  get replicaAddresses(): readonly string[] {
    return [...this.addresses].filter(([group]) => group !== basePortGroup).map(([, at]) => at);
  }

  /** Its proxy. */
  get baseAddress(): string {
    return `${this.place.host}:${this.place.basePort}`;
  }

  get pid(): number {
    return this.#child!.pid!;
  }

  get isRunning(): boolean {
    const child = this.#child;
    return child !== undefined && child.exitCode === null && child.signalCode === null;
  }

  /** It runs and is not paused. */
  get isAwake(): boolean {
    return this.isRunning && !this.#isPaused;
  }

  // ---------------------------------------------------------------------------- life and death

  /** Nothing when it runs. */
  launch(more: readonly string[] = []): void {
    if (this.isRunning || this.isGone || this.isRetired || this.isPowerless) return;
    const { host, prefix } = this.place;
    const server = ['server', '--dir', this.directory, '--bind', host, ...serverArguments];
    const node = [
      process.execPath,
      '--import',
      clockPath,
      this.program,
      ...server,
      ...this.#more,
      ...more,
    ];
    const [program, ...args] = [...prefix, ...node];
    const log = fs.openSync(this.logPath, 'a');
    const logStart = fs.fstatSync(log).size;
    const child = spawn(program!, args, {
      env: { ...process.env, HOLT_REQUIREPASS: password, CHAOS_CLOCK_FILE: this.#clockFile },
      stdio: ['ignore', log, log],
    });
    fs.closeSync(log);
    this.#isMeantToEnd = false;
    this.#isPaused = false;
    this.#child = child;
    // Its disk cannot be unmounted while it runs, and without an enclosure it would run on.
    const cancelKill = atEnd(() => child.kill('SIGKILL'));
    child.once('exit', (code, signal) => {
      cancelKill();
      if (this.#isMeantToEnd || this.isDiskFull || this.isJoining || this.isDamaged) return;
      this.#onDeath(this, `${signal ?? `exit code ${code}`}: ${this.#lastWords(logStart)}`);
    });
  }

  /** Resolves when it answers; replicas do so before the base port. Throws when it ends before. */
  async started(): Promise<void> {
    await this.startedOrEnded();
    assert(this.isRunning, `Server ${this.number} ended`);
  }

  /** Resolves when the cluster knows it, which has no replica yet. Throws when it ends before. */
  async joined(): Promise<void> {
    await within(startMsMax, `server ${this.number} joins`, () => {
      const log = fs.readFileSync(this.logPath, 'utf8');
      return !this.isRunning || log.includes('"joined: replicas may be placed on this server"');
    });
    assert(this.isRunning, `Server ${this.number} ended`);
  }

  async startedOrEnded(): Promise<void> {
    await within(startMsMax, `server ${this.number} answers`, async () => {
      if (!this.isRunning) return true;
      return (await this.call(basePortGroup, 'PING')) === 'PONG';
    });
  }

  /** Resolves when it has ended. SIGTERM lets it hand over and close first. */
  async end(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    if (!this.isRunning) return;
    this.#isMeantToEnd = true;
    const child = this.#child!;
    child.kill(signal);
    if (this.#isPaused && signal === 'SIGTERM') child.kill('SIGCONT');
    this.#isPaused = false;
    await within(stopMsMax, `server ${this.number} ends`, () => {
      return child.exitCode !== null || child.signalCode !== null;
    });
  }

  pause(): void {
    if (!this.isRunning) return;
    this.#isPaused = true;
    this.#child!.kill('SIGSTOP');
  }

  resume(): void {
    if (!this.isRunning) return;
    this.#isPaused = false;
    this.#child!.kill('SIGCONT');
  }

  /** Within a moment when it runs, and at every later start. */
  setClock(offsetMs: number): void {
    fs.writeFileSync(this.#clockFile, String(offsetMs));
  }

  // ---------------------------------------------------------------------------- what it says

  /** To its replica of `group`. Undefined without one, and without an answer in time. */
  async connect(group: number): Promise<RespConnection | undefined> {
    const address = this.addresses.get(group);
    if (!this.isAwake || address === undefined) return undefined;
    const connection = await openConnection(address);
    if (connection === undefined) return undefined;
    try {
      if ((await callWithin(answerMsMax, connection, 'AUTH', password)) === 'OK') return connection;
    } catch (error) {
      throwUnlessUnreachable(error);
    }
    connection.close();
    return undefined;
  }

  /** One command over a connection of its own; undefined without an answer in time. */
  async call(group: number, ...args: readonly string[]): Promise<unknown> {
    const connection = await this.connect(group);
    if (connection === undefined) return undefined;
    try {
      return await callWithin(answerMsMax, connection, ...args);
    } catch (error) {
      throwUnlessUnreachable(error);
      return undefined;
    } finally {
      connection.close();
    }
  }

  async info(group: number, section: string): Promise<ReadonlyMap<string, string> | undefined> {
    const text = await this.call(group, 'INFO', section);
    if (typeof text !== 'string') return undefined;
    const fields = text.split('\r\n').map((line): [string, string] => {
      const colon = line.indexOf(':');
      return [line.slice(0, colon), line.slice(colon + 1)];
    });
    return new Map(fields);
  }

  #lastWords(logStart: number): string {
    const text = fs.readFileSync(this.logPath).subarray(logStart).toString();
    return text.trim().split('\n').slice(-lastLinesShown).join('\n');
  }
}

/** Undefined when no server is there. A paused server is there. */
export async function openConnection(address: string): Promise<RespConnection | undefined> {
  const [host, port] = address.split(':');
  try {
    return await RespConnection.open(Number(port), host, connectMsMax);
  } catch (error) {
    throwUnlessUnreachable(error);
    return undefined;
  }
}

/**
 * A server that is not there, is not reached or does not answer in time is nothing to wonder at.
 */
export function throwUnlessUnreachable(error: unknown): void {
  if (error instanceof ConnectionLost) return;
  if (typeof (error as NodeJS.ErrnoException).syscall === 'string') return;
  throw error;
}

/** Throws when the answers do not come in time: the connection is gone then. */
export async function pipelineWithin(
  ms: number,
  connection: RespConnection,
  commands: readonly (readonly string[])[],
): Promise<unknown[]> {
  const timer = setTimeout(() => connection.close(), ms);
  try {
    return await connection.pipeline(commands);
  } finally {
    clearTimeout(timer);
  }
}

export async function callWithin(
  ms: number,
  connection: RespConnection,
  ...args: readonly string[]
): Promise<unknown> {
  const [answer] = await pipelineWithin(ms, connection, [args]);
  return answer;
}
