// Waits until the cluster has carried out a change, and shows the progress.

import { setTimeout as sleep } from 'node:timers/promises';
import { countSlots } from '../../../sqlite-sm/internal.js';
import { AdminError } from '../../cluster/index.js';
import type { ClusterStatus } from '../../metadata/index.js';
import type { Diagnosis } from '../../monitoring/index.js';
import { durationText, inMebibytes, Progress } from '../../tooling/progress.js';
import { problemsText, refusalLines } from '../cluster-text.js';
import { isSettled } from '../settled.js';
import type { RemoteCluster } from './remote-cluster.js';

const pollMs = 250;
/** How often a line is printed without a terminal, and how often a stall is looked for. */
const reportMs = 5000;

/** Returns the final status. Throws `AdminError` if slot moves are paused, or have to be. */
export async function follow(cluster: RemoteCluster): Promise<ClusterStatus> {
  const progress = new Progress();
  let reported = { atMs: performance.now(), work: '', text: '' };
  try {
    for (; ; await sleep(pollMs)) {
      const status = await cluster.status().catch(messageOf);
      const isKnown = typeof status !== 'string';
      if (isKnown) await checkMoves(cluster, status);
      if (isKnown && isSettled(status)) return status;
      const work = isKnown ? workText(status) : `waiting: ${status}`;
      const line = isKnown ? `${work}${rateText(status)}` : work;
      if (performance.now() - reported.atMs >= reportMs) {
        const isStalled = isKnown && work === reported.work;
        const problems = isStalled ? await problemsOf(cluster) : '';
        const text = problems || (process.stderr.isTTY ? '' : `${line}\n`);
        progress.end();
        if (text !== reported.text) process.stderr.write(text);
        reported = { atMs: performance.now(), work, text };
      }
      progress.begin(line);
    }
  } finally {
    progress.end();
  }
}

function messageOf(error: unknown): string {
  if (error instanceof AdminError) return error.message;
  throw error;
}

/**
 * Throws if slot moves are paused, and pauses them if a server that receives slots is low on disk.
 * `min-free-disk` does not protect that server: a follower keeps replicating below it, and would
 * exit when its disk is full.
 */
async function checkMoves(cluster: RemoteCluster, status: ClusterStatus): Promise<void> {
  const { servers, groups, moves, areMovesPaused } = status;
  if (moves === undefined) return;
  if (areMovesPaused) throw pausedError();
  const receivers = groups
    .filter(({ group }) => moves.some(({ from, to }) => to === group && from !== to))
    .flatMap(({ replicas }) => replicas.map(({ server }) => server));
  const low = servers.find(({ server, isDiskLow }) => isDiskLow && receivers.includes(server));
  if (low === undefined) return;
  await cluster.ask(['PAUSE-MOVES']);
  throw new AdminError(
    `server ${low.server} is low on disk space, so slot moves are now paused. Free some space, ` +
      'and complete the plan with `holt cluster resume-moves`',
  );
}

export function pausedError(): AdminError {
  return new AdminError('slot moves are paused: continue them with `holt cluster resume-moves`');
}

function workText({ servers, groups, moves = [] }: ClusterStatus): string {
  const states = groups.flatMap(({ replicas }) => replicas.map(({ state }) => state));
  const ranges = moves.flatMap(({ slots }) => slots);
  const counts = {
    'slots to move': countSlots(ranges),
    'replicas to add': states.filter((state) => state === 'starting' || state === 'joining').length,
    'replicas to remove': states.filter((state) => state === 'leaving').length,
    'servers to remove': servers.filter(({ state }) => state === 'leaving').length,
    'groups without a leader': groups.filter(({ leader }) => leader === null).length,
  };
  return Object.entries(counts)
    .flatMap(([what, count]) => (count > 0 ? `${what}: ${count}` : []))
    .join(', ');
}

function rateText({ moves = [] }: ClusterStatus): string {
  const left = moves.reduce((sum, { progress }) => sum + (progress?.leftBytes ?? 0), 0);
  const rate = moves.reduce((sum, { progress }) => sum + (progress?.bytesPerSecond ?? 0), 0);
  if (left === 0 || rate === 0) return '';
  const time = durationText(Math.ceil(left / rate));
  return `; ${inMebibytes(left)} MiB at ${inMebibytes(rate)} MiB/s, ${time} left`;
}

async function problemsOf(cluster: RemoteCluster): Promise<string> {
  const diagnosis = await cluster.ask<Diagnosis>(['DIAGNOSE']).catch(messageOf);
  if (typeof diagnosis === 'string') return '';
  return [...refusalLines(diagnosis.moves ?? []), problemsText(diagnosis)].join('\n');
}
