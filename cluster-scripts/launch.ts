// Starts servers and waits until they serve.
//
// A server that cannot start says why in its log and ends. The user does not see that log, so the
// launch watches the processes that it started until a leader serves, and prints the last lines of
// a server that ended.

import type { ChildProcess } from 'node:child_process';
import { Failure } from './failure.js';
import type { LocalCluster, LocalServer } from './local-cluster.js';
import { lastLines, readableLine } from './log-file.js';
import { logPath, requestStop, spawnServer, stopServers, untilStopped } from './server-process.js';
import { type ClusterStatus, pollStatus } from './status.js';
import { WaitNotice } from './wait-notice.js';

/** An election takes seconds. The time in which servers load their data does not count. */
const serveTimeoutMs = 60_000;
/**
 * The cluster spreads its leaders after three seconds without a problem. With some layouts they
 * cannot be spread evenly.
 */
const spreadTimeoutMs = 15_000;
const pollMs = 100;
const linesShown = 8;

/** The state for which a launch waits, besides an answer from every replica that it started. */
export interface Goal {
  /**
   * Whether a group must have a leader; by default each. In some groups too few replicas may run to
   * elect one.
   */
  readonly isLed?: (group: number) => boolean;
  /**
   * By group: what the started replicas must have applied, where there is a leader that can send
   * it.
   */
  readonly appliedIndexes?: ReadonlyMap<number, number>;
  readonly ended?: AbortSignal;
}

interface Launched {
  readonly server: LocalServer;
  readonly child: ChildProcess;
  /** Where the output of this run begins in the log. */
  readonly logStart: number;
}

export class Launch {
  readonly #cluster: LocalCluster;
  readonly #program: string | undefined;
  readonly #environment: NodeJS.ProcessEnv | undefined;
  readonly #launched: Launched[] = [];

  /** `program` is the `holt` command to run; by default the one next to this script. */
  constructor(cluster: LocalCluster, program?: string, environment?: NodeJS.ProcessEnv) {
    this.#cluster = cluster;
    this.#program = program;
    this.#environment = environment;
  }

  get servers(): readonly LocalServer[] {
    return this.#launched.map(({ server }) => server);
  }

  /** `more`: further arguments of `holt server`. */
  start(server: LocalServer, more: readonly string[] = []): void {
    const logStart = lastLines(logPath(server), 0).end;
    const child = spawnServer(server, more, this.#program, this.#environment);
    // The servers may outlive this script.
    child.unref();
    this.#launched.push({ server, child, logStart });
  }

  /**
   * Resolves when the goal is reached, or `ended` is aborted. Throws `Failure` when one of the
   * servers exits, or time is up.
   */
  async untilServing(goal: Goal = {}): Promise<void> {
    let deadline = performance.now() + serveTimeoutMs;
    const notice = new WaitNotice();
    for await (const status of pollStatus(this.#cluster, pollMs, goal.ended)) {
      this.assertAlive();
      if (this.#isReached(goal, status)) return;
      const loading = loadingServers(status).filter((number) =>
        this.servers.some((server) => server.number === number),
      );
      if (loading.length > 0) deadline = performance.now() + serveTimeoutMs;
      notice.waitsFor(awaitedText(status, loading));
      if (performance.now() > deadline) {
        throw new Failure(
          `not every group serves after ${serveTimeoutMs / 1000} s: ` +
            'see `cluster status` and `cluster logs N`',
        );
      }
    }
  }

  /** HOLT_ variables that the servers do not know: they are ignored, and may be misspelt. */
  unknownVariables(): string[] {
    const said = this.#launched.flatMap(({ server, logStart }) =>
      lastLines(logPath(server), Number.MAX_SAFE_INTEGER, logStart).lines.flatMap((line) => {
        const isAboutVariable = line.startsWith('{') && line.includes('"variable":"HOLT_');
        return isAboutVariable ? [String(JSON.parse(line).msg)] : [];
      }),
    );
    return [...new Set(said)];
  }

  /**
   * Stops the processes on the directories of the started servers, even if they were restarted
   * since.
   */
  async stop(): Promise<void> {
    // A server that has no pid file yet is only known here.
    this.requestStop();
    await stopServers(this.servers);
    for (const { server, child } of this.#launched) {
      if (isRunning(child)) await untilStopped(server, child.pid!);
    }
  }

  /** Does not wait, so that it can be called when this process exits. */
  requestStop(): void {
    for (const { child } of this.#launched) if (isRunning(child)) requestStop(child.pid!);
  }

  /** For servers that do not stop. */
  kill(): void {
    for (const { child } of this.#launched) child.kill('SIGKILL');
  }

  #isReached({ isLed = () => true, appliedIndexes }: Goal, status: ClusterStatus): boolean {
    const isLeaderMissing = status.groups.some(
      ({ group, leader }) => leader === null && isLed(group),
    );
    if (isLeaderMissing) return false;
    return this.servers.every(({ number }) => {
      const found = status.servers.find(({ server }) => server === number);
      return found?.replicas.every(({ group, membership, appliedIndex }) => {
        if (appliedIndex === null) return false;
        // A replica that was removed makes no further progress.
        if (membership === 'none' || !isLed(group)) return true;
        return appliedIndex >= (appliedIndexes?.get(group) ?? 0);
      });
    });
  }

  /** Throws `Failure` with the last log lines of a server that has ended. */
  assertAlive(): void {
    for (const { server, child, logStart } of this.#launched) {
      if (isRunning(child)) continue;
      const { lines } = lastLines(logPath(server), linesShown, logStart);
      const how = child.signalCode ?? `exit code ${child.exitCode}`;
      throw new Failure(
        [
          `server ${server.number} exited during startup (${how}); its last lines:`,
          ...lines.map((line) => `  ${readableLine(line)}`),
          `full log: \`cluster logs ${server.number}\``,
        ].join('\n'),
      );
    }
  }
}

/** Running servers with a replica that does not answer yet, or has committed entries to apply. */
function loadingServers({ servers }: Pick<ClusterStatus, 'servers'>): number[] {
  return servers
    .filter(({ state }) => state === 'running')
    .filter(({ replicas }) =>
      replicas.some(
        ({ appliedIndex, commitIndex }) =>
          appliedIndex === null || appliedIndex < (commitIndex ?? 0),
      ),
    )
    .map(({ server }) => server);
}

function awaitedText({ groups }: ClusterStatus, loading: readonly number[]): string {
  if (loading.length > 0) {
    return `server ${loading.join(', ')} to load its data: see \`cluster logs ${loading[0]}\``;
  }
  const leaderless = groups.filter(({ leader }) => leader === null).map(({ group }) => group);
  return leaderless.length > 0
    ? `a leader of group ${leaderless.join(', ')}`
    : 'replicas to catch up';
}

/**
 * Resolves when the cluster has spread the leaders over the servers. Until then leaders move, and
 * `redis-benchmark --cluster` cannot follow them.
 */
export async function untilSpread(cluster: LocalCluster): Promise<void> {
  const deadline = performance.now() + spreadTimeoutMs;
  for await (const status of pollStatus(cluster, pollMs)) {
    if (isSpread(status) || performance.now() >= deadline) return;
  }
}

/** Also true when leaders do not move because a server is down. */
export function isSpread({ servers }: Pick<ClusterStatus, 'servers'>): boolean {
  if (servers.some(({ state }) => state !== 'running')) return true;
  const voting = servers.filter(({ replicas }) =>
    replicas.some(({ membership }) => membership === 'voter'),
  );
  const counts = voting.map(({ leads }) => leads.length);
  return Math.max(...counts) - Math.min(...counts) <= 1;
}

function isRunning(child: ChildProcess): boolean {
  return child.exitCode === null && child.signalCode === null;
}
