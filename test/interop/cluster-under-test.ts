// A real cluster of real processes, to be asked, killed and repaired by a test.
//
//   <temporary directory>/
//     server-1/ …         made by `holt init`
//     server-1.log …      what each server wrote, over all its lives
//
// The servers are started from the same compiled tree as the test that runs, unless it names
// another. Whatever happens, none outlives it: `dispose` kills them in an after-hook, and leaving
// the process does the same.
//
// Leaders stay where they are unless the test asks for more: balancing is off, and the election
// timeout is too long for a busy machine to cause an election.
//
// A server may only die when the test means it to. `dispose` fails when a log has a line of level
// "fatal" that was not announced by `expectFatal`: a crash that the other servers hid from the
// clients is a failure all the same.

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type WatchedLog, watchLog } from '../watched-logs.js';
import { eventually, within } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { RespConnection } from './resp-connection.js';
import { type ProgramResult, runProgram } from './run-program.js';

// Tests bring their own CAs. Parsing those of the machine would slow down every start.
const inherited = { ...process.env, NODE_EXTRA_CA_CERTS: undefined };

/** `holt`, compiled beside this file. */
export const mainPath = fileURLToPath(new URL('../../src/holt.cjs', import.meta.url));

/** How long a cluster may take to have a leader that serves, on a busy machine. */
const leaderDeadlineMs = 60_000;
const exitDeadlineMs = 60_000;
/** A busy machine causes neither an election nor the redirection of a follower read. */
const longTimeouts = { HOLT_ELECTION_TIMEOUT_MS: '5000', HOLT_FOLLOWER_READ_TIMEOUT_MS: '30000' };
/** A change of the cluster waits for replicas that have to catch up. */
const holtDeadlineMs = 90_000;

/** Fields of INFO's section `raft`, and whatever else was asked for. */
export type Info = ReadonlyMap<string, string>;

export interface ClusterOptions {
  readonly serverCount?: number;
  /** With a replica of each on every server; at most 3 servers then. */
  readonly groupCount?: number;
  /** For how many replicas a server has free ports; by default 3. */
  readonly replicasMax?: number;
  /** The test waits for elections, so the servers have the default timeouts. */
  readonly hasElections?: boolean;
  /** The test is about the balancing of leaders, which is otherwise off. */
  readonly balancesLeaders?: boolean;
  /** More arguments of `holt server`, for every server. */
  readonly serverArguments?: readonly string[];
  readonly environment?: NodeJS.ProcessEnv;
  /**
   * Another `holt.cjs` than that of this build makes the cluster, and its servers begin with it.
   */
  readonly program?: string;
  /** How many files each server may have open. */
  readonly openFilesMax?: number;
  /** AUTH with this on every connection that the harness makes. */
  readonly password?: string;
  /** Runs between `init` and the start of the servers. */
  readonly prepare?: (servers: readonly ServerUnderTest[]) => void | Promise<void>;
}

export class ClusterUnderTest {
  readonly directory: string;
  readonly #options: ClusterOptions;
  readonly #servers: ServerUnderTest[];

  /** Resolves when every group has a leader that serves, and the leaders are balanced. */
  static async start(options: ClusterOptions = {}): Promise<ClusterUnderTest> {
    const cluster = await ClusterUnderTest.create(options);
    try {
      await options.prepare?.(cluster.servers);
      await Promise.all(cluster.servers.map((server) => server.start()));
      await Promise.all(cluster.groups.map((group) => cluster.leaderOf(group)));
      if (options.program === undefined) await cluster.balanceLeaders();
    } catch (error) {
      const logs = cluster.logText();
      cluster.#destroy();
      throw new Error(`Cannot start the cluster. Its logs:\n${logs}`, { cause: error });
    }
    return cluster;
  }

  /** Made by `holt init`, and nothing started. */
  static async create(options: ClusterOptions = {}): Promise<ClusterUnderTest> {
    const { serverCount = 3, groupCount = 1, replicasMax = 3 } = options;
    // Tests add groups, which take the next ports.
    const basePorts = await freeBasePorts(serverCount, Math.max(groupCount, replicasMax));
    const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-interop-'));
    const addresses = basePorts.flatMap((port) => ['--server', `127.0.0.1:${port}`]);
    const args = ['init', '--dir', directory, ...addresses, '--groups', `${groupCount}`];
    const result = await runHolt(args, {}, options.program);
    assert.equal(result.code, 0, result.stderr);
    return new ClusterUnderTest(directory, basePorts, options);
  }

  /** Directories `server-1` and so on that are there already, and nothing started. */
  static existing(
    directory: string,
    basePorts: readonly number[],
    options: ClusterOptions,
  ): ClusterUnderTest {
    // Only a new group has its first leader without waiting for a timeout.
    return new ClusterUnderTest(directory, basePorts, { hasElections: true, ...options });
  }

  private constructor(directory: string, basePorts: readonly number[], options: ClusterOptions) {
    this.directory = directory;
    this.#options = options;
    this.#servers = basePorts.map(
      (basePort, at) => new ServerUnderTest(directory, at + 1, basePort, options),
    );
    living.add(this);
  }

  get groups(): readonly number[] {
    return Array.from({ length: this.#options.groupCount ?? 1 }, (_, at) => at + 1);
  }

  /** With those that joined later. */
  get servers(): readonly ServerUnderTest[] {
    return this.#servers;
  }

  /**
   * A server that is not yet there, with a directory that has the bus secret and nothing else;
   * `number` is that of one that was there when it takes its place. To be started by
   * `startJoining`.
   */
  async newServer(number = this.#servers.length + 1): Promise<ServerUnderTest> {
    const taken = this.#servers.map(({ basePort }) => basePort);
    const [basePort] = await freeBasePorts(1, this.#options.replicasMax, taken);
    const server = new ServerUnderTest(this.directory, number, basePort!, this.#options);
    fs.mkdirSync(server.directory, { recursive: true });
    const paths = this.#servers.map(({ directory }) => join(directory, 'bus-secret'));
    const secret = fs.readFileSync(paths.find((path) => fs.existsSync(path))!);
    fs.writeFileSync(join(server.directory, 'bus-secret'), secret);
    this.#servers.push(server);
    return server;
  }

  server(number: number): ServerUnderTest {
    return this.servers[number - 1]!;
  }

  /** Made by `holt cluster init`: one server without groups, and nothing started. */
  static async createEmpty(options: ClusterOptions = {}): Promise<ClusterUnderTest> {
    const basePorts = await freeBasePorts(1, 3);
    const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-interop-'));
    const address = ['--server', `127.0.0.1:${basePorts[0]}`];
    const result = await runHolt(['cluster', 'init', '--dir', directory, ...address]);
    assert.equal(result.code, 0, result.stderr);
    return new ClusterUnderTest(directory, basePorts, options);
  }

  /** The server that leads the first group and serves; waits for one. */
  async leader(deadlineMs = leaderDeadlineMs): Promise<ServerUnderTest> {
    return (await this.leaderOf(1, deadlineMs)).server;
  }

  leaderOf(group: number, deadlineMs = leaderDeadlineMs): Promise<ReplicaUnderTest> {
    return within(deadlineMs, `a leader of group ${group} that serves`, async () => {
      for (const server of this.servers) {
        if (server.isAsleep) continue;
        const replica = server.replica(group);
        const info = await replica.infoIfUp('raft');
        if (info?.get('raft_serving') === '1') return replica;
      }
      return undefined;
    });
  }

  /** Afterwards no server leads two groups more than another. */
  async balanceLeaders(): Promise<void> {
    if (this.groups.length === 1) return;
    await eventually('the leaders are balanced', async () => {
      const leaders = await Promise.all(this.groups.map((group) => this.leaderOf(group)));
      const ledBy = (server: ServerUnderTest) => leaders.filter((each) => each.server === server);
      const byLoad = this.servers.toSorted((a, b) => ledBy(a).length - ledBy(b).length);
      const [idlest, busiest] = [byLoad[0]!, byLoad.at(-1)!];
      if (ledBy(busiest).length - ledBy(idlest).length <= 1) return true;
      await ledBy(busiest).at(-1)!.call('HOLT', 'MEMBERS', 'TRANSFER-LEADER', idlest.number);
      return false;
    });
  }

  /** Each server leads the group of its number. So it stays until a server is lost. */
  async spreadLeaders(): Promise<void> {
    for (const group of this.groups) await this.makeLeader(group, group);
  }

  /** Resolves when the server of this number leads the group and serves. */
  async makeLeader(number: number, group = 1): Promise<void> {
    await eventually(`server ${number} leads group ${group}`, async () => {
      const leader = await this.leaderOf(group);
      if (leader.server.number === number) return true;
      await leader.call('HOLT', 'MEMBERS', 'TRANSFER-LEADER', number);
      return false;
    });
  }

  /** The running servers that do not lead. */
  async followers(): Promise<ServerUnderTest[]> {
    const leader = await this.leader();
    return this.servers.filter((server) => server !== leader && server.isRunning);
  }

  /**
   * Waits until all replicas of a group have applied the same, and hold the same number of keys.
   */
  async converged(deadlineMs = 60_000, servers = this.servers): Promise<void> {
    for (const group of this.groups) {
      await convergedReplicas(
        servers.map((server) => server.replica(group)),
        deadlineMs,
      );
    }
  }

  /**
   * A time that no earlier write is after, and every later one is. Not by this machine's clock: on
   * a busy machine the stamps of a leader lag behind it, by the delay of its followers' answers.
   */
  async moment(): Promise<string> {
    const stampOf = async (group: number): Promise<number> => {
      const leader = await this.leaderOf(group);
      const time = await leader.call('EVAL', "return redis.call('TIME')", 0);
      const [seconds, microseconds] = (time as unknown[]).map(Number);
      return seconds! * 1000 + microseconds! / 1000;
    };
    const stamps = (): Promise<number[]> => Promise.all(this.groups.map(stampOf));
    const last = (await stamps()).reduce((max, stamp) => Math.max(max, stamp));
    await eventually('all stamps are later', async () => (await stamps()).every((ms) => ms > last));
    return new Date(last).toISOString();
  }

  logText(): string {
    return this.servers.map((server) => `server ${server.number}:\n${server.log}`).join('\n');
  }

  /** Kills all and removes the directory. Throws when a server had died by itself. */
  dispose(): void {
    const unexpected = this.servers.flatMap((server) => server.unexpectedFatalLines);
    this.#destroy();
    assert.deepEqual(unexpected, [], 'a server ended by itself');
  }

  #destroy(): void {
    for (const server of this.servers) server.discard();
    fs.rmSync(this.directory, { recursive: true, force: true });
    living.delete(this);
  }

  static destroyAll(): void {
    for (const cluster of living) cluster.#destroy();
  }
}

async function convergedReplicas(
  replicas: readonly ReplicaUnderTest[],
  deadlineMs: number,
): Promise<void> {
  await within(deadlineMs, 'all servers have applied the same entries', async () => {
    const infos = await Promise.all(replicas.map((replica) => replica.info()));
    const states = infos.map((info) => {
      const [last, applied] = [info.get('raft_last_index'), info.get('raft_applied_index')];
      // Without the average TTL, which is less with each moment.
      const keys = info.get('db0')?.replace(/,avg_ttl=.*/, '') ?? 'no keys';
      return `last ${last}, applied ${applied}, ${keys}`;
    });
    const [first] = states;
    const isLastApplied = infos[0]!.get('raft_last_index') === infos[0]!.get('raft_applied_index');
    if (isLastApplied && states.every((state) => state === first)) return true;
    throw new Error(states.join('; '));
  });
}

const living = new Set<ClusterUnderTest>();
process.on('exit', () => ClusterUnderTest.destroyAll());
// Ended from outside, a process leaves without 'exit' unless it is told otherwise.
for (const signal of ['SIGTERM', 'SIGHUP'] as const) process.once(signal, () => process.exit(1));

export class ServerUnderTest {
  readonly number: number;
  readonly directory: string;
  readonly basePort: number;
  /** What it is started with the next time: the path of a `holt.cjs`. */
  program: string;
  readonly #logPath: string;
  readonly #options: ClusterOptions;
  #child: ChildProcess | undefined;
  #watchedLog: WatchedLog | undefined;
  #isPaused = false;
  #isFatalExpected = false;
  /** A shell command that runs before each start, such as `ulimit`. */
  prelude = ':';

  constructor(parent: string, number: number, basePort: number, options: ClusterOptions) {
    this.number = number;
    this.basePort = basePort;
    this.directory = join(parent, `server-${number}`);
    this.program = options.program ?? mainPath;
    this.#logPath = join(parent, `server-${number}.log`);
    this.#options = options;
  }

  replica(group: number): ReplicaUnderTest {
    return new ReplicaUnderTest(this, group, this.#options.password);
  }

  // These are about its replica of the first group. Most clusters have no other group.

  get clientPort(): number {
    return this.replica(1).clientPort;
  }

  get busPort(): number {
    return this.replica(1).busPort;
  }

  get address(): string {
    return this.replica(1).address;
  }

  /** For `holt cluster`. */
  get baseAddress(): string {
    return `127.0.0.1:${this.basePort}`;
  }

  get groupDirectory(): string {
    return this.replica(1).directory;
  }

  // ---------------------------------------------------------------------------- life and death

  /** Starts the process; `start` also waits until clients can connect. */
  launch(extraArguments: readonly string[] = []): void {
    assert(!this.isRunning, `Server ${this.number} is running`);
    const { serverArguments = [], environment = {}, openFilesMax } = this.#options;
    const log = fs.openSync(this.#logPath, 'a');
    const args = ['server', '--dir', this.directory, ...serverArguments, ...extraArguments];
    const limit = openFilesMax === undefined ? '' : `ulimit -n ${openFilesMax}; `;
    this.#child = spawn(
      '/bin/sh',
      ['-c', `${this.prelude}; ${limit}exec "$0" "$@"`, process.execPath, this.program, ...args],
      {
        env: { ...inherited, ...this.#variables(), ...environment },
        stdio: ['ignore', log, log],
      },
    );
    fs.closeSync(log);
    this.#isPaused = false;
    this.#watchedLog ??= watchLog(`server ${this.number} (port ${this.basePort})`, () => this.log);
  }

  #variables(): NodeJS.ProcessEnv {
    // Older releases lack some of the options.
    if (this.program !== mainPath) return { HOLT_THREADS: undefined };
    const { hasElections, balancesLeaders, program, serverCount } = this.#options;
    // All servers need the same timeout, and a single one has no elections.
    const hasDefaultTimeout = hasElections || program !== undefined || serverCount === 1;
    return {
      HOLT_THREADS: process.env.HOLT_THREADS ?? '1',
      HOLT_BALANCE_LEADERS: balancesLeaders ? 'yes' : 'no',
      ...(!hasDefaultTimeout && longTimeouts),
    };
  }

  async start(extraArguments: readonly string[] = []): Promise<void> {
    this.launch(extraArguments);
    await eventually(`server ${this.number} takes connections`, async () => {
      assert(this.isRunning, `Server ${this.number} ended: ${this.log}`);
      // The base port opens after the replicas' ports.
      return isListening(this) && (await this.infoIfUp('server')) !== undefined;
    });
  }

  /**
   * Starts it for the first time, as one that joins the cluster of `member`. Resolves when the
   * cluster knows it; it has no replica yet.
   */
  async startJoining(member: ServerUnderTest): Promise<void> {
    this.launch(this.joinArguments(member));
    await eventually(`server ${this.number} joins`, () => {
      assert(this.isRunning, `Server ${this.number} ended: ${this.log}`);
      return this.log.includes('"joined: replicas may be placed on this server"');
    });
  }

  joinArguments(member: ServerUnderTest): string[] {
    return ['--join', member.baseAddress, '--join-as', this.baseAddress];
  }

  get isRunning(): boolean {
    const child = this.#child;
    return child !== undefined && child.exitCode === null && child.signalCode === null;
  }

  /** Paused or not running: no use asking it. */
  get isAsleep(): boolean {
    return this.#isPaused || !this.isRunning;
  }

  get pid(): number {
    assert(this.isRunning, `Server ${this.number} is not running`);
    return this.#child!.pid!;
  }

  /** What a power cut is to the process, but not to the page cache. */
  async kill9(): Promise<void> {
    this.#child!.kill('SIGKILL');
    await this.exited();
  }

  /** SIGTERM: it hands over and closes. Resolves with the exit code. */
  async stop(deadlineMs = exitDeadlineMs): Promise<number> {
    this.#child!.kill('SIGTERM');
    return this.exited(deadlineMs);
  }

  async restart(): Promise<void> {
    if (this.isRunning) await this.stop();
    await this.start();
  }

  pause(): void {
    this.#child!.kill('SIGSTOP');
    this.#isPaused = true;
  }

  resume(): void {
    this.#child!.kill('SIGCONT');
    this.#isPaused = false;
  }

  /** Resolves with the exit code, -1 after a signal. */
  async exited(deadlineMs = exitDeadlineMs): Promise<number> {
    const child = this.#child!;
    await within(deadlineMs, `server ${this.number} ends`, () => !this.isRunning);
    return child.exitCode ?? -1;
  }

  killIfRunning(): void {
    if (this.isRunning) this.#child!.kill('SIGKILL');
  }

  /** Kills it before its directory and its log are removed. */
  discard(): void {
    this.killIfRunning();
    this.#watchedLog?.close();
  }

  // ---------------------------------------------------------------------------- what it says

  /** Everything it wrote, over all its lives. */
  get log(): string {
    return fs.existsSync(this.#logPath) ? fs.readFileSync(this.#logPath, 'utf8') : '';
  }

  /** The sentences of its log lines of level "fatal". */
  get fatalLines(): string[] {
    return this.#fatals.map(({ msg }) => msg);
  }

  get #fatals(): LogLine[] {
    return this.log
      .split('\n')
      .filter((line) => line.startsWith('{'))
      .map((line) => JSON.parse(line) as LogLine)
      .filter(({ level }) => level === 60);
  }

  /** From here on this server may end by itself. */
  expectFatal(): void {
    this.#isFatalExpected = true;
  }

  /** With where they come from. */
  get unexpectedFatalLines(): string[] {
    if (this.#isFatalExpected) return [];
    return this.#fatals.map(({ msg, err }) => `server ${this.number}: ${msg}\n${err?.stack}`);
  }

  /** Starts it, which must fail; returns the sentence with which it refused. */
  async refusal(extraArguments: readonly string[] = []): Promise<string> {
    this.expectFatal();
    const before = this.fatalLines.length;
    this.launch(extraArguments);
    const code = await this.exited();
    assert.equal(code, 1, `Server ${this.number} ended with ${code}`);
    const lines = this.fatalLines.slice(before);
    assert.equal(lines.length, 1, `Server ${this.number} said: ${this.log}`);
    return lines[0]!;
  }

  /** Over its replica of the first group, as are the next ones. */
  connect(): Promise<RespConnection> {
    return this.replica(1).connect();
  }

  call(...args: (string | number | Buffer)[]): Promise<unknown> {
    return this.replica(1).call(...args);
  }

  info(section?: string): Promise<Info> {
    return this.replica(1).info(section);
  }

  infoIfUp(section: string): Promise<Info | undefined> {
    return this.replica(1).infoIfUp(section);
  }

  /** Memory of the process, mapped files left out. Bytes. */
  get memoryBytes(): number {
    const status = fs.readFileSync(`/proc/${this.pid}/status`, 'utf8');
    return Number(/^RssAnon:\s+(\d+) kB$/m.exec(status)![1]) * 1024;
  }

  /** Open files and sockets of the process. */
  get descriptorCount(): number {
    return fs.readdirSync(`/proc/${this.pid}/fd`).length;
  }
}

/** A server's replica of one group, with ports of its own. */
export class ReplicaUnderTest {
  readonly server: ServerUnderTest;
  readonly group: number;
  readonly clientPort: number;
  readonly busPort: number;
  readonly #password: string | undefined;

  constructor(server: ServerUnderTest, group: number, password: string | undefined) {
    this.server = server;
    this.group = group;
    // Where every server has a replica of each group, ports count as groups do.
    this.clientPort = server.basePort + group;
    this.busPort = this.clientPort + 10_000;
    this.#password = password;
  }

  /** For clients. */
  get address(): string {
    return `127.0.0.1:${this.clientPort}`;
  }

  get directory(): string {
    return join(this.server.directory, `group-${this.group}`);
  }

  async connect(): Promise<RespConnection> {
    const connection = await RespConnection.open(this.clientPort);
    if (this.#password !== undefined) {
      assert.equal(await connection.call('AUTH', this.#password), 'OK');
    }
    return connection;
  }

  /** One command over a connection of its own. */
  async call(...args: (string | number | Buffer)[]): Promise<unknown> {
    const connection = await this.connect();
    try {
      return await connection.call(...args);
    } finally {
      connection.close();
    }
  }

  async info(section = 'everything'): Promise<Info> {
    const text = await this.call('INFO', section);
    assert(typeof text === 'string');
    const fields = text
      .split('\r\n')
      .filter((line) => line.includes(':'))
      .map((line): [string, string] => {
        const colon = line.indexOf(':');
        return [line.slice(0, colon), line.slice(colon + 1)];
      });
    return new Map(fields);
  }

  /** Undefined when no process listens. */
  async infoIfUp(section: string): Promise<Info | undefined> {
    try {
      return await this.info(section);
    } catch (error) {
      if (['ECONNREFUSED', 'ECONNRESET'].includes((error as NodeJS.ErrnoException).code ?? '')) {
        return undefined;
      }
      if ((error as Error).name === 'ConnectionLost') return undefined;
      throw error;
    }
  }
}

/** Without a connection, which the server would count. */
function isListening({ pid, basePort }: ServerUnderTest): boolean {
  const port = basePort.toString(16).toUpperCase().padStart(4, '0');
  const tables = ['tcp', 'tcp6'].map((name) => `/proc/${pid}/net/${name}`).filter(fs.existsSync);
  return tables.some((path) =>
    new RegExp(`:${port} 0+:0000 0A `).test(fs.readFileSync(path, 'latin1')),
  );
}

interface LogLine {
  readonly level: number;
  readonly msg: string;
  readonly err?: { readonly stack: string };
}

/** Runs another command of `holt` to its end. */
export function runHolt(
  args: readonly string[],
  environment: NodeJS.ProcessEnv = {},
  program = mainPath,
  { printsProgress = false } = {},
): Promise<ProgramResult> {
  return runProgram(process.execPath, [program, ...args], {
    printsProgress,
    environment: { ...inherited, ...environment },
    deadlineMs: holtDeadlineMs,
  });
}
