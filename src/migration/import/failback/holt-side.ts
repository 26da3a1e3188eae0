// Holt during a failback: the Redis replicas of one base port, and closing the cluster for writes.

import { failbackOwner } from '../../../../sqlite-sm/internal.js';
import { type AdminClient, AdminReplyError } from '../../../cluster/index.js';
import { DirectoryError } from '../../../disk/index.js';
import type { ClusterStatus } from '../../../metadata/index.js';
import type { AccessArguments } from '../../../tooling/access.js';
import { Endpoint, hasCode } from '../endpoint.js';
import { settingOf } from '../fence.js';
import {
  changeOwner,
  countKeys,
  type Groups,
  readGroups,
  tryChangeOwner,
} from '../follow/groups.js';
import { connectionTo, type HoltConnection } from '../follow/holt-connection.js';
import { checkBasePort } from '../target.js';
import { type Patience, waitUntil } from './waiting.js';

/** The position of a closed cluster. Its JSON is stored, so the names of its fields stay. */
export interface Closure {
  /** The URL of the Redis, without credentials. */
  readonly source: string;
  /** Of the stream that the Redis has followed. */
  readonly replicationId: string;
  /** The text of the `CutoverRecord`, or empty. */
  readonly cutover: string;
}

/** The fields of a line of INFO. */
type Fields = Readonly<Record<string, string | undefined>>;

const needsUpgrade = 'All servers of Holt must be connected and run release 0.12.0 or later';

export class HoltSide {
  /** To the base port that the Redis follows. */
  readonly server: Endpoint;
  /** Goes on at another server if that one fails, so that Holt can be opened again. */
  readonly #cluster: HoltConnection;
  /** The options that were changed, with their values from before. */
  readonly #changed = new Map<string, string>();

  constructor(client: AdminClient, args: AccessArguments & { from: string }, timeoutMs: number) {
    this.server = new Endpoint(client, args.from);
    this.#cluster = connectionTo({ ...args, to: args.from }, timeoutMs);
  }

  disconnect(): void {
    this.#cluster.close();
  }

  /** Changes no data. Returns what an earlier failback and the cut-over have stored. */
  async check(): Promise<{ closure: Closure | undefined; cutover: string }> {
    const { server } = this;
    await checkBasePort(server);
    const groups = await readGroups(server);
    const closure = closureIn(groups);
    if (closure !== undefined) return { closure, cutover: closure.cutover };
    if (groups.state !== undefined) {
      throw new DirectoryError(
        'An import is in progress, so the source still has all writes. `holt end-import` ' +
          'abandons it',
      );
    }
    const status = await server.call('HOLT', 'CLUSTER', 'STATUS');
    if ((JSON.parse(String(status)) as ClusterStatus).moves !== undefined) {
      throw new DirectoryError('Holt is moving hash slots. Run this again when it has finished');
    }
    // No import has this owner, so it only tests the user's rights and the servers' release.
    for (const anchor of groups.anchors) {
      await server.callAll(changeOwner([anchor], failbackOwner, failbackOwner)).catch((error) => {
        if (hasCode(error, 'ERR')) throw new DirectoryError(needsUpgrade, { cause: error });
        if (!hasCode(error, 'NOTOWNER')) throw error;
      });
    }
    return { closure, cutover: groups.lastPosition };
  }

  /** By replication id. */
  async replicas(): Promise<Map<string, Fields>> {
    const all = await this.#lines('holt_follower');
    if (all.some(({ id }) => id === undefined)) throw new DirectoryError(needsUpgrade);
    return new Map(all.map((fields) => [fields.id!, fields]));
  }

  /** Why a replica with this port was last refused or dropped. */
  async dropReason(port: string): Promise<string | undefined> {
    return (await this.#lines('holt_dropped_follower')).findLast((it) => it.port === port)?.reason;
  }

  async #lines(prefix: string): Promise<Fields[]> {
    return [...(await this.server.info('replication'))]
      .filter(([name]) => name.replace(/\d+$/, '') === prefix)
      .map(([, line]) => Object.fromEntries(line.split(',').map((field) => field.split('='))));
  }

  /** Until `restoreOptions`. */
  async setOption(name: string, value: string): Promise<void> {
    const before = await settingOf(this.server, name);
    if (before === value) return;
    this.#changed.set(name, before);
    await this.server.call('CONFIG', 'SET', name, value);
  }

  async restoreOptions(): Promise<void> {
    await this.server.callAll([...this.#changed].map((setting) => ['CONFIG', 'SET', ...setting]));
    this.#changed.clear();
  }

  /** Waits until a replica has executed all writes that Holt has acknowledged by now. */
  async awaitReplica(id: string, port: string, patience: Patience): Promise<void> {
    let leastLag = Number.POSITIVE_INFINITY;
    await waitUntil(patience, async () => {
      const count = await this.server.call('HOLT', 'WAIT-FOLLOWERS', '1000', id);
      const replica = (await this.replicas()).get(id);
      if (replica === undefined) {
        const reason = await this.dropReason(port);
        throw new DirectoryError(
          `The Redis does not follow ${this.server.name}: ` +
            (reason ?? 'that address leads it to another server, or its link was replaced'),
        );
      }
      if (replica.reason !== undefined) {
        throw new DirectoryError(
          `The Redis has lost writes: ${replica.reason}. Check its rename-command and databases`,
        );
      }
      if (replica.lossy === '1') {
        throw new DirectoryError(
          `The format ${replica.format} lacks something that the data has, which Holt's log ` +
            'names. Go back to a newer Redis, or set follower-format (docs/from-redis.md)',
        );
      }
      if (count === 1) return undefined;
      const lag = Number(replica.lag_bytes);
      const isProgressing = lag < leastLag;
      leastLag = Math.min(leastLag, lag);
      return { reason: `The Redis is ${replica.state}, and ${lag} bytes behind`, isProgressing };
    });
  }

  /** From its return on, Holt acknowledges no write, through restarts and elections. */
  async close(closure: Closure): Promise<void> {
    const cluster = this.#cluster;
    const { anchors } = await readGroups(cluster);
    await this.#changeOwner(anchors, '', failbackOwner, JSON.stringify(closure));
    await this.assertClosed(closure);
    // Writes that were admitted before the groups closed still take effect. The first step is
    // logged behind them. The second locks all slots, and so waits for two-phase commits.
    await cluster.callAll(changeOwner(anchors, failbackOwner, failbackOwner));
    await cluster.callAll([['MULTI'], ['DBSIZE'], ['EXEC']]);
    await this.assertClosed(closure);
  }

  async assertClosed({ replicationId }: Closure): Promise<void> {
    const groups = await readGroups(this.#cluster);
    if (groups.isUniform && closureIn(groups)?.replicationId === replicationId) return;
    throw new DirectoryError('Another command has opened or closed Holt meanwhile');
  }

  /** Does nothing unless Holt is closed for this replica. */
  async reopen({ replicationId, cutover }: Closure): Promise<void> {
    const groups = await readGroups(this.#cluster);
    if (closureIn(groups)?.replicationId !== replicationId) return;
    await this.#changeOwner(groups.anchors, failbackOwner, '', cutover);
  }

  async #changeOwner(...args: Parameters<typeof changeOwner>): Promise<void> {
    await tryChangeOwner(this.#cluster, ...args).catch((error) => {
      throw error instanceof AdminReplyError ? new DirectoryError(`Holt: ${error.message}`) : error;
    });
  }

  keyCount(): Promise<number> {
    return countKeys(this.#cluster);
  }
}

function closureIn({ state }: Groups): Closure | undefined {
  return state?.isFailback ? (JSON.parse(state.position) as Closure) : undefined;
}
