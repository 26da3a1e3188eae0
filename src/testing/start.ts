// Starts a temporary cluster. Its servers are child processes, so this loads none of their code.

import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Answer } from './messages.js';
import { groupsMax, host, type Reservation, reservePorts } from './ports.js';
import { ServerProcess, timeoutMs } from './server-process.js';
import { makeTemporaryDirectory, type TemporaryDirectory } from './temporary-directory.js';

export interface StartOptions {
  /** From 1 (the default) to 9. Each key has three replicas at most. */
  readonly servers?: number;
  /** Raft groups that share the hash slots, from 1 (the default) to 16. */
  readonly groups?: number;
  /** Server options by their documented names, as in `{ maxmemory: '64mb' }`. */
  readonly options?: Readonly<Record<string, string | number>>;
}

export interface HoltServer {
  /** `redis://host:port`, with the password if there is one. */
  readonly url: string;
  readonly host: string;
  /** For plain and Sentinel clients. Cluster clients connect to `port + 1`. */
  readonly port: number;
}

/** `url`, `host` and `port` are those of server 1. Every server accepts all keys. */
export interface Holt extends HoltServer {
  /** Server 1 comes first. */
  readonly servers: readonly HoltServer[];
  /** The number of the server that leads a group, by default group 1. Waits for an election. */
  leader(group?: number): Promise<number>;
  /** Crashes a server with SIGKILL. Its data stays. */
  kill(server: number): Promise<void>;
  /**
   * Starts a server again, after killing it if it is running. If no other server is down, this also
   * waits until all have caught up.
   */
  restart(server: number): Promise<void>;
  /** Stops all servers and deletes their data. */
  stop(): Promise<void>;
}

const serversMax = 9;
const attemptsMax = 5;
const pollMs = 25;
/** Tests store little, and temporary directories are often small. */
const defaults = {
  'log-level': 'warn',
  'min-free-disk': '32mb',
  'max-segment-file-size': '4mb',
  threads: 1,
};

/** Resolves when the servers accept commands. */
export async function start(given: StartOptions = {}): Promise<Holt> {
  const { servers = 1, groups = 1, options = {} } = given;
  checkRange('servers', servers, serversMax);
  checkRange('groups', groups, groupsMax);
  if ('dir' in options) throw new TypeError('start() chooses the directory: remove the option dir');
  for (let attempt = 1; ; attempt++) {
    const cluster = new TemporaryCluster(await makeTemporaryDirectory(), groups, options);
    try {
      return await cluster.start(servers);
    } catch (error) {
      await cluster.stop();
      // Another program took a port between its release and the start of the server.
      if (attempt === attemptsMax || !String(error).includes('EADDRINUSE')) throw error;
    }
  }
}

function checkRange(name: string, value: number, max: number): void {
  if (Number.isInteger(value) && value >= 1 && value <= max) return;
  throw new RangeError(`${name} is ${value}, expected a whole number from 1 to ${max}`);
}

class TemporaryCluster {
  readonly #directory: TemporaryDirectory;
  readonly #groups: number;
  readonly #options: Readonly<Record<string, string>>;
  readonly #ports: Reservation[] = [];
  readonly #processes: ServerProcess[] = [];
  #stopped: Promise<void> | undefined;

  constructor(directory: TemporaryDirectory, groups: number, options: object) {
    this.#directory = directory;
    this.#groups = groups;
    const entries = Object.entries({ ...defaults, ...options });
    this.#options = Object.fromEntries(entries.map(([name, value]) => [name, String(value)]));
  }

  async start(count: number): Promise<Holt> {
    const { path: directory, lease } = this.#directory;
    const groups = this.#groups;
    while (this.#ports.length < count) {
      this.#ports.push(await reservePorts(groups));
      this.#processes.push(new ServerProcess(lease));
    }
    const addresses = this.#ports.map(({ basePort }) => ({ host, basePort }));
    await this.#processes[0]!.ask({ kind: 'init', directory, addresses, groups });
    await Promise.all(addresses.map((_, at) => this.#run(at + 1)));
    await this.#untilReady();
    const { requirepass } = this.#options;
    const login = requirepass ? `default:${encodeURIComponent(requirepass)}@` : '';
    const servers = addresses.map(({ basePort: port }) => {
      return { url: `redis://${login}${host}:${port}`, host, port };
    });
    return {
      ...servers[0]!,
      servers,
      leader: (group = 1) => this.#leader(group),
      kill: async (server) => this.#process(server).kill(),
      restart: (server) => this.#restart(server),
      stop: () => this.stop(),
    };
  }

  stop(): Promise<void> {
    this.#stopped ??= Promise.all(this.#processes.map((each) => each.kill())).then(() => {
      for (const ports of this.#ports) ports.release();
      return this.#directory.remove();
    });
    return this.#stopped;
  }

  #process(server: number): ServerProcess {
    if (this.#stopped !== undefined) throw new Error('Holt was stopped');
    checkRange('server', server, this.#processes.length);
    return this.#processes[server - 1]!;
  }

  async #run(server: number): Promise<void> {
    const dir = join(this.#directory.path, `server-${server}`);
    this.#ports[server - 1]!.handOver();
    await this.#process(server).ask({ kind: 'run', options: { ...this.#options, dir } });
    this.#process(server).checkPorts();
  }

  async #restart(server: number): Promise<void> {
    const old = this.#process(server);
    await old.kill();
    if (this.#process(server) !== old) throw new Error(`Server ${server} is already restarting`);
    this.#processes[server - 1] = new ServerProcess(this.#directory.lease);
    await this.#run(server);
    if (this.#processes.every(({ isRunning }) => isRunning)) await this.#untilReady();
  }

  async #leader(group: number): Promise<number> {
    checkRange('group', group, this.#groups);
    const { leaders } = await this.#until(`group ${group} has no leader`, (status) => {
      return status.leaders !== undefined && this.#process(status.leaders[group - 1]!).isRunning;
    });
    return leaders![group - 1]!;
  }

  async #untilReady(): Promise<void> {
    const { length } = this.#processes;
    await this.#until('the servers are not ready', ({ ready }) => ready?.length === length);
  }

  async #until(failure: string, isReached: (status: Answer) => boolean): Promise<Answer> {
    for (const endMs = performance.now() + timeoutMs; performance.now() < endMs;) {
      const running = this.#processes.find(({ isRunning }) => isRunning);
      if (running === undefined) throw new Error(`Holt: ${failure}, because no server is running`);
      const status = await running.ask({ kind: 'status' });
      if (isReached(status)) return status;
      await sleep(pollMs);
    }
    throw new Error(`Holt: ${failure} after ${timeoutMs / 1000} s`);
  }
}
