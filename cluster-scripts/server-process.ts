// The process of one server: found by its pid file, started, signalled, awaited.
//
// A server writes `pid` into its directory when it starts and removes it when it stops cleanly.
// After kill -9 or a crash the file remains with an outdated number. `findProcess` detects that,
// and every signal uses it.
//
// Servers are started in sessions of their own, with their output in a file. So Ctrl-C and the end
// of the terminal reach only this script, and start.ts alone decides what happens to the servers.

import { type ChildProcess, spawn } from 'node:child_process';
import fs from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { withConsole } from './console.js';
import { Failure } from './failure.js';
import { holtProgram, type LocalServer } from './local-cluster.js';
import { lastLines } from './log-file.js';
import { commandLine, isServerOf, runState } from './process-table.js';
import { WaitNotice } from './wait-notice.js';

export type ServerProcess =
  | { readonly state: 'running' | 'paused'; readonly pid: number }
  /** `stale`: what is wrong with the pid file, if there is one. */
  | { readonly state: 'stopped'; readonly stale: string | undefined };

const pollMs = 50;
/** A killed process is gone at once, unless it is stuck in the kernel. */
const killTimeoutMs = 15_000;

export function findProcess(server: LocalServer): ServerProcess {
  const pid = readPid(server);
  if (pid === undefined) return { state: 'stopped', stale: undefined };
  if (isServerOf(pid, server.directory)) {
    const state = runState(pid);
    if (state !== 'gone') return { state, pid };
  }
  const program = runState(pid) === 'gone' ? '' : commandLine(pid);
  const stale =
    program === ''
      ? `its pid file says ${pid}, which has exited`
      : `its pid file says ${pid}, which is another program (${program})`;
  return { state: 'stopped', stale };
}

/**
 * Appends the output to the server's log. The child is in a session of its own. `more`: further
 * arguments.
 */
export function spawnServer(
  server: LocalServer,
  more: readonly string[] = [],
  program = holtProgram,
  env = process.env,
): ChildProcess {
  // An outdated file would be taken for that of the new server until it has written its own.
  fs.rmSync(pidPath(server), { force: true });
  const log = fs.openSync(logPath(server), 'a');
  try {
    const args = ['server', '--dir', server.directory, ...more];
    return spawn(process.execPath, [program, ...args], {
      detached: true,
      env: withConsole(dirname(server.directory), env),
      stdio: ['ignore', log, log],
    });
  } finally {
    fs.closeSync(log);
  }
}

/** Returns the pid. Throws `Failure` when the server is not running. */
export function signalServer(server: LocalServer, signal: NodeJS.Signals): number {
  const found = findProcess(server);
  if (found.state === 'stopped') {
    throw new Failure(
      `server ${server.number} is not running: \`cluster restart ${server.number}\` starts it`,
    );
  }
  process.kill(found.pid, signal);
  return found.pid;
}

/** Asks a process to end, also a paused one. It may have ended meanwhile. */
export function requestStop(pid: number): void {
  try {
    process.kill(pid, 'SIGTERM');
    process.kill(pid, 'SIGCONT');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

/** Stops servers cleanly, all at the same time. Returns those that were running. */
export async function stopServers(servers: readonly LocalServer[]): Promise<LocalServer[]> {
  const running = servers.flatMap((server) => {
    const found = findProcess(server);
    return found.state === 'stopped' ? [] : [{ server, pid: found.pid }];
  });
  for (const { pid } of running) requestStop(pid);
  for (const { server, pid } of running) await untilStopped(server, pid);
  return running.map(({ server }) => server);
}

/** There is no time limit: a server first saves its recent writes, however many they are. */
export async function untilStopped(server: LocalServer, pid: number): Promise<void> {
  const notice = new WaitNotice();
  while (isAlive(server, pid)) {
    notice.waitsFor(stoppingText(server, pid));
    await sleep(pollMs);
  }
}

export function stoppingText({ number }: LocalServer, pid: number): string {
  return (
    `server ${number} (pid ${pid}) to save its data and stop; ` +
    `\`cluster kill ${number}\` ends it at once, and loses no acknowledged write`
  );
}

/** Whether the process has logged that it stops. With `log-level warn` it never does. */
export function hasLoggedStop(server: LocalServer): boolean {
  const startMs = fs.statSync(pidPath(server), { throwIfNoEntry: false })?.mtimeMs;
  // The server removes that file at the very end.
  if (startMs === undefined) return true;
  return lastLines(logPath(server), 100).lines.some((line) => {
    const [, time = ''] = /"time":"([^"]+)".*"msg":"stopping"/.exec(line) ?? [];
    return Date.parse(time) >= startMs;
  });
}

/** After SIGKILL. False when the process is still there. */
export async function hasEnded(server: LocalServer, pid: number): Promise<boolean> {
  const deadline = performance.now() + killTimeoutMs;
  while (isAlive(server, pid)) {
    if (performance.now() > deadline) return false;
    await sleep(pollMs);
  }
  return true;
}

export function isAlive(server: LocalServer, pid: number): boolean {
  return isServerOf(pid, server.directory) && runState(pid) !== 'gone';
}

export function logPath(server: LocalServer): string {
  return join(server.directory, 'log');
}

function pidPath(server: LocalServer): string {
  return join(server.directory, 'pid');
}

function readPid(server: LocalServer): number | undefined {
  let text: string;
  try {
    text = fs.readFileSync(pidPath(server), 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    return undefined;
  }
  const pid = Number(text);
  // For kill(2), 0 and negative numbers mean process groups.
  return Number.isSafeInteger(pid) && pid > 0 ? pid : undefined;
}
