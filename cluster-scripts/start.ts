// `cluster start`: makes the cluster if there is none, and starts the servers that do not run.
//
// In the foreground the servers live as long as the command. It ends on Ctrl-C, SIGTERM, SIGHUP
// (the terminal was closed) or an error, and stops its servers first. They are in sessions of their
// own, so they get no signals from the terminal. Only after kill -9 of this process do they keep
// running; `cluster stop` finds them. With --detach they keep running on purpose. The command also
// ends when another one has stopped all servers.

import { relative } from 'node:path';
import { enableConsole } from './console.js';
import { Failure } from './failure.js';
import { Launch, untilSpread } from './launch.js';
import { showCluster } from './live-view.js';
import {
  type ClusterSize,
  firstBasePort,
  type LocalCluster,
  type LocalServer,
  makeCluster,
  planCluster,
  readCluster,
} from './local-cluster.js';
import { arePortsFree, assertPortsFree, httpArguments } from './ports.js';
import { staysRunning } from './running-servers.js';
import { findProcess } from './server-process.js';
import { type ClusterStatus, measuredStatus } from './status.js';
import { exampleLines, statusLines } from './status-text.js';

export interface StartArguments {
  readonly dir: string;
  readonly servers: number | undefined;
  readonly groups: number | undefined;
  /** The base port of server 1. */
  readonly port: number | undefined;
  readonly detach: boolean;
}

export const defaultDirectory = 'data';
/** With one group, commands, transactions and scripts take any keys, as with a single Redis. */
export const defaultSize = Object.freeze({ servers: 3, groups: 1, port: 7000 });

/**
 * A second signal within this time is the same Ctrl-C, because npm passes on what the terminal has
 * sent.
 */
const sameSignalMs = 1000;
/** While the only server restarts, none runs for a moment. */
const restartMs = 3000;

export async function start(args: StartArguments): Promise<void> {
  const cluster = await openCluster(args);
  const areRunning = await Promise.all(cluster.servers.map(staysRunning));
  const stopped = cluster.servers.filter((_, at) => !areRunning[at]);
  const running = cluster.servers.filter((server) => !stopped.includes(server));
  if (running.length > 0) say(`${names(running)} running already`);
  if (stopped.length === 0 && !args.detach) {
    throw new Failure('nothing to start: `cluster watch` shows it, `cluster stop` stops it');
  }
  await assertPortsFree(stopped);
  const launch = new Launch(cluster);
  if (args.detach) await startDetached(launch, stopped, cluster);
  else await runInForeground(launch, stopped, cluster);
}

async function startDetached(
  launch: Launch,
  servers: readonly LocalServer[],
  cluster: LocalCluster,
): Promise<void> {
  for (const server of servers) launch.start(server, await httpArguments(cluster, server));
  await launch.untilServing();
  await untilSpread(cluster);
  const status = await measuredStatus(cluster);
  const { columns = Number.POSITIVE_INFINITY } = process.stdout;
  for (const line of statusLines(status, { columns, withPid: true })) say(line);
  say('');
  for (const text of launch.unknownVariables()) say(`warning: ${text}`);
  for (const line of exampleLines(status)) say(line);
  say(`Watch it: ${scriptCommand('watch', cluster)}`);
  say(`Stop it:  ${scriptCommand('stop', cluster)}`);
}

async function runInForeground(
  launch: Launch,
  servers: readonly LocalServer[],
  cluster: LocalCluster,
): Promise<void> {
  const ended = new AbortController();
  let endedAtMs = 0;
  function onSignal(): void {
    if (!ended.signal.aborted) {
      endedAtMs = performance.now();
      ended.abort();
    } else if (performance.now() - endedAtMs > sameSignalMs) {
      say('killing them');
      launch.kill();
    }
  }
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, onSignal);
  process.on('exit', () => launch.requestStop());
  let wasStopped = false;
  try {
    for (const server of servers) launch.start(server, await httpArguments(cluster, server));
    say(`starting ${names(servers)} in ${cluster.directory}`);
    await launch.untilServing({ ended: ended.signal });
    const hints = [
      ...launch.unknownVariables().map((text) => `warning: ${text}`),
      `Break it: ${scriptCommand('kill 1', cluster)}, then restart 1`,
      'Ctrl-C stops the cluster.',
    ];
    let seenMs = performance.now();
    await showCluster(cluster, process.stdout, hints, ended.signal, (status) => {
      if (!hasStoppedCleanly(cluster, status)) seenMs = performance.now();
      wasStopped = performance.now() - seenMs > restartMs;
      return wasStopped;
    });
  } finally {
    if (!wasStopped) {
      say(`stopping ${names(servers)} (Ctrl-C again kills)`);
      await launch.stop();
    }
    say('stopped; the data is kept for the next `start`');
  }
}

/** A killed server leaves its pid file. Who has killed them all wants to see them restart. */
function hasStoppedCleanly(cluster: LocalCluster, status: ClusterStatus): boolean {
  return (
    status.servers.every(({ state }) => state === 'stopped') &&
    cluster.servers.map(findProcess).every((each) => each.state === 'stopped' && !each.stale)
  );
}

/** Returns the existing cluster, whatever size was requested, or makes a new one. */
async function openCluster(args: StartArguments): Promise<LocalCluster> {
  const { dir, servers, groups, port } = args;
  const found = readCluster(dir);
  if (found === undefined) {
    const size = {
      servers: servers ?? defaultSize.servers,
      groups: groups ?? defaultSize.groups,
      port: port ?? defaultSize.port,
    };
    if (port === undefined) {
      size.port = await freeBasePort(dir, size);
      if (size.port !== defaultSize.port) {
        say(`port ${defaultSize.port} or another default port is in use: taking ${size.port}`);
      }
    }
    // Checked before anything is made, because a cluster keeps its ports.
    await assertPortsFree(planCluster(dir, size), '--port NUMBER');
    const made = makeCluster(dir, size);
    enableConsole(dir);
    return made;
  }
  const count = found.servers.length + found.missing.length;
  if (servers !== undefined && servers !== count) {
    say(`--servers ${servers} is ignored: the cluster in ${dir} has ${count}`);
  }
  if (groups !== undefined && groups !== found.groups.length) {
    say(`--groups ${groups} is ignored: the cluster in ${dir} has ${found.groups.length}`);
  }
  const basePort = firstBasePort(found);
  if (port !== undefined && port !== basePort) {
    say(`--port ${port} is ignored: the cluster in ${dir} is on ${basePort}`);
  }
  if (found.missing.length > 0) {
    say(`no directory here of server ${found.missing.join(', ')}: starting the others`);
  }
  return found;
}

/** The wanted port, or a nearby one if that is taken. On macOS, AirPlay Receiver has port 7000. */
export async function freeBasePort(directory: string, wanted: ClusterSize): Promise<number> {
  for (let port = wanted.port; port < wanted.port + 100; port += 10) {
    if (await arePortsFree(planCluster(directory, { ...wanted, port }))) return port;
  }
  return wanted.port;
}

/** The command line for this cluster, as typed in the current directory. */
function scriptCommand(words: string, { directory }: LocalCluster): string {
  const option = directory === defaultDirectory ? '' : ` --dir ${directory}`;
  return `${relative('.', process.argv[1]!)} ${words}${option}`;
}

function names(servers: readonly LocalServer[]): string {
  const numbers = servers.map(({ number }) => number).join(', ');
  return servers.length === 1 ? `server ${numbers}` : `servers ${numbers}`;
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
