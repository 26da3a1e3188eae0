// What a failback checks before the Redis erases its data. Each check throws `DirectoryError`.

import type { RdbFormat } from '../../../../sqlite-sm/internal.js';
import { DirectoryError } from '../../../disk/index.js';
import { type Address, addressText, isLoopback, isUnspecified } from '../../../options/index.js';
import type { Endpoint } from '../endpoint.js';
import { settingOf } from '../fence.js';
import type { Info } from '../replicas.js';
import type { RedisSide } from './redis-side.js';

/** Whether it can follow Holt at all. */
export async function checkServer(server: Endpoint): Promise<void> {
  const info = await server.info();
  const refuse = (reason: string): never => {
    throw new DirectoryError(`${server.name} ${reason}`);
  };
  const leaveSentinel = 'Run SENTINEL REMOVE at each Sentinel, and SENTINEL MONITOR afterwards';
  if (info.has('holt_version')) refuse('is Holt. Name the Redis first, and Holt with --from');
  if (info.has('sentinel_masters')) refuse(`is a Sentinel. Name its master. ${leaveSentinel}`);
  if (info.get('cluster_enabled') === '1') {
    refuse('is in cluster mode, and cannot follow Holt. Go back to a single server');
  }
  if (formatOf(info) === undefined) refuse('cannot follow Holt: that needs Redis 7.0 or later');
  const [, sentinelCount] = (await server.call('PUBSUB', 'NUMSUB', '__sentinel__:hello')) as [
    channel: Buffer,
    count: number,
  ];
  if (sentinelCount > 0)
    refuse(`is monitored by Sentinel, which would fail over. ${leaveSentinel}`);
}

/** The best format that a server with this INFO reads. */
export function formatOf(info: Info): RdbFormat | undefined {
  const isAtLeast = (field: string, major: number, minor: number): boolean => {
    const [first = 0, second = 0] = (info.get(field) ?? '0').split('.').map(Number);
    return first > major || (first === major && second >= minor);
  };
  if (isAtLeast('valkey_version', 9, 0)) return 'valkey-9';
  if (isAtLeast('redis_version', 8, 8)) return 'redis-8.8';
  if (isAtLeast('redis_version', 7, 4)) return 'redis-7.4';
  return isAtLeast('redis_version', 7, 0) ? 'redis-7.2' : undefined;
}

/** The Redis will connect to `holt`, from its own machine. */
export function checkAddresses(
  redis: Address,
  oldMaster: Address | undefined,
  holt: Address,
): void {
  if (oldMaster !== undefined && addressText(oldMaster) !== addressText(holt)) {
    throw new DirectoryError(
      `The Redis is a replica of ${addressText(oldMaster)}. If that is Holt, give it as --from. ` +
        'Otherwise go back to that master',
    );
  }
  const isLocal = ({ host }: Address): boolean => isLoopback(host) || isUnspecified(host);
  if (oldMaster !== undefined || !isLocal(holt) || isLocal(redis)) return;
  throw new DirectoryError(
    `At ${redis.host}, ${addressText(holt)} may be another server. Give an address of Holt that ` +
      'the Redis can reach as --from',
  );
}

/** Returns the number of databases that the Redis has. */
export async function checkDatabases(server: Endpoint, used: readonly number[]): Promise<number> {
  const count = Number(await settingOf(server, 'databases'));
  const highest = Math.max(0, ...used);
  const needed = highest < 16 ? highest + 1 : 32;
  if (count >= needed) return count;
  throw new DirectoryError(
    `Holt has keys in database ${highest}. Start ${server.name} with \`databases ${needed}\``,
  );
}

/** Whether all that the Redis will erase has been imported. `used`: Holt's databases with keys. */
export async function checkErasure(redis: RedisSide, used: readonly number[]): Promise<void> {
  const { server, fence, record, oldMaster } = redis;
  const databases = [...(await server.keyCounts()).keys()];
  const refuse = (reason: string): never => {
    throw new DirectoryError(
      `${server.name} ${reason}. A failback erases all its data: confirm that with --yes`,
    );
  };
  if (!fence.wasRaised && oldMaster === undefined) {
    const hasData = databases.length > 0 || ((await server.libraries())?.size ?? 0) > 0;
    if (hasData) refuse('has data and no fence, so it may have writes that Holt lacks');
  }
  if (record?.hasExclusions && databases.length > 0)
    refuse('may have keys that --exclude left out');
  const other = databases.find((db) =>
    record ? (record.database ?? db) !== db : !used.includes(db),
  );
  if (other !== undefined) refuse(`has keys in database ${other}, which Holt does not have`);
}
