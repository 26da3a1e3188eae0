// `holt cluster set-servers`: brings a cluster to a list of servers, for deployment tools. It
// decides each step from the status, so it can be interrupted and repeated.

import { setTimeout as sleep } from 'node:timers/promises';
import { AdminError, parseServerAddress } from '../cluster/index.js';
import type { ClusterStatus } from '../metadata/index.js';
import { say } from '../tooling/say.js';

export interface ResizedCluster {
  /** Throws `AdminError`, as does `change`. */
  readonly status: () => Promise<ClusterStatus>;
  /** The words after HOLT CLUSTER. Resolves when the change is recorded. */
  readonly change: (words: readonly (string | number)[]) => Promise<unknown>;
  readonly isSettled: (status: ClusterStatus) => boolean;
}

const pollMs = 250;

/** `isShrinkOnly`: nothing is done unless the cluster has other servers. */
export async function setServers(
  cluster: ResizedCluster,
  addresses: readonly string[],
  isShrinkOnly: boolean,
): Promise<void> {
  const wanted = addresses
    .map(parseServerAddress)
    .map(({ host, basePort }) => `${host}:${basePort}`);
  const surplusOf = ({ servers }: ClusterStatus) =>
    servers.filter(({ address }) => !wanted.includes(address));
  const first = await cluster.status();
  if (isShrinkOnly && first.isCurrent && surplusOf(first).length === 0) {
    return say('there is no server to remove');
  }
  for (;;) {
    const surplus = surplusOf(await untilReady(cluster, wanted));
    if (surplus.length === 0) break;
    // Those that are down go first and together: a replica that moves to one would never arrive.
    const down = surplus.filter(({ state }) => state === 'down');
    for (const { server, address } of down.length > 0 ? down : surplus.slice(-1)) {
      say(`removing server ${server} at ${address}`);
      await cluster.change(['REMOVE-SERVER', server]);
    }
  }
  await cluster.change(['REBALANCE']);
  await untilReady(cluster, wanted);
  say(`the cluster has ${new Set(wanted).size} servers, and its replicas are spread over them`);
}

/**
 * Waits until all wanted servers are up, and either nothing moves or another server is down, which
 * may be what a move waits for. Servers may restart meanwhile.
 */
async function untilReady(cluster: ResizedCluster, wanted: readonly string[]) {
  for (let told = ''; ; await sleep(pollMs)) {
    let reason: string;
    try {
      const status = await cluster.status();
      const up = status.servers.filter(({ state }) => state === 'up');
      const missing = wanted.filter((address) => up.every((each) => each.address !== address));
      // While slot moves are paused, every status counts as settled.
      const isAnyLeaving = status.servers.some(({ state }) => state === 'leaving');
      if (missing.length === 0 && !isAnyLeaving && cluster.isSettled(status)) return status;
      const down = status.servers.filter(({ state }) => state === 'down');
      const leaderless = status.groups.find(({ leader }) => leader === null);
      if (!status.isCurrent) reason = 'the server that is asked knows no leader';
      else if (missing.length > 0) reason = missingText(missing, status);
      else if (leaderless !== undefined) {
        const advice = down.map(({ address }) => `. Start ${address}`).join('');
        reason = `group ${leaderless.group} has no leader${advice}`;
      } else if (down.some(({ address }) => !wanted.includes(address))) return status;
      else reason = 'replicas are moving';
    } catch (error) {
      if (!(error instanceof AdminError)) throw error;
      reason = error.message;
    }
    if (reason !== told) say(`waiting: ${reason}`);
    told = reason;
  }
}

function missingText(missing: readonly string[], { servers }: ClusterStatus): string {
  const unknown = missing.filter((address) => servers.every((each) => each.address !== address));
  if (unknown.length === 0) return `not up: ${missing.join(' ')}`;
  return (
    `not in the cluster: ${unknown.join(' ')}. A server that was removed joins again only when ` +
    'it starts: restart its pod or container'
  );
}
