// The Redis and Valkey servers that follow this server.

import type { FollowerAbilities } from '../../../../sqlite-sm/internal.js';
import type { ExportsOptions } from '../gathering.js';
import { RedisReplica, type RedisReplicaLink } from './redis-replica.js';

/** Each costs a replica of every group some time for each write. */
export const redisReplicasMax = 4;
const recentMs = 60_000;
const promptSnapshotsMax = 4;
const delayStepMs = 3000;

const dropsMax = 16;

export interface Drop {
  readonly link: Pick<RedisReplicaLink, 'address' | 'port'>;
  readonly reason: string;
  readonly atMs: number;
}

export class RedisReplicas {
  readonly #server: ExportsOptions;
  #all: RedisReplica[] = [];
  /** The last one of each replica, oldest first. */
  #drops: Drop[] = [];

  constructor(server: ExportsOptions) {
    this.#server = server;
  }

  get all(): readonly RedisReplica[] {
    return this.#all.filter(({ state }) => state !== 'dropped');
  }

  /** The replicas that were dropped or refused in the last minute, and are not online again. */
  get drops(): readonly Drop[] {
    const online = this.all.filter(({ state }) => state === 'online');
    return this.#drops.filter(
      ({ link, atMs }) =>
        this.#server.monotonicMs() - atMs < recentMs &&
        !online.some((redisReplica) => isSameServer(redisReplica.link, link)),
    );
  }

  /** Before its next snapshot. A replica that keeps failing asks again at once. */
  delayMsOf(link: RedisReplicaLink): number {
    const recent = this.#all.filter(
      (redisReplica) =>
        this.#hasRecentSnapshot(redisReplica) && isSameServer(redisReplica.link, link),
    );
    return delayStepMs * Math.max(0, recent.length - promptSnapshotsMax);
  }

  #hasRecentSnapshot({ snapshotMs }: RedisReplica): boolean {
    return this.#server.monotonicMs() - snapshotMs < recentMs;
  }

  get isFull(): boolean {
    return this.all.filter(({ link }) => !link.isClosed()).length >= redisReplicasMax;
  }

  /** Only unless it is full. */
  add(abilities: FollowerAbilities, link: RedisReplicaLink): RedisReplica {
    if (this.all.length >= redisReplicasMax) {
      this.all.find((each) => each.link.isClosed())?.drop('another one needs its place');
    }
    this.#all = this.#all.filter((it) => it.state !== 'dropped' || this.#hasRecentSnapshot(it));
    const redisReplica: RedisReplica = new RedisReplica(this.#server, abilities, link, (reason) =>
      this.#onDrop(redisReplica, reason),
    );
    this.#all.push(redisReplica);
    return redisReplica;
  }

  /** Returns whether the reason is new. A replica that is refused asks again every second. */
  #onDrop({ link: { address, port }, offset }: RedisReplica, reason: string): boolean {
    const link = { address, port };
    const last = this.drops.find((drop) => isSameServer(drop.link, link));
    const others = this.#drops.filter((drop) => !isSameServer(drop.link, link));
    this.#drops = [...others, { link, reason, atMs: this.#server.monotonicMs() }].slice(-dropsMax);
    const wasOnline = offset >= 0;
    return wasOnline || last === undefined || withoutGroup(last.reason) !== withoutGroup(reason);
  }

  close(): void {
    for (const redisReplica of this.#all) redisReplica.drop('the server is stopping');
  }
}

function isSameServer(one: Drop['link'], other: Drop['link']): boolean {
  const hostOf = ({ address }: Drop['link']): string => address.replace(/:\d+$/, '');
  return one.port === other.port && hostOf(one) === hostOf(other);
}

/** Any group may be the first to give a reason that all have. */
function withoutGroup(reason: string): string {
  return reason.replace(/^group \d+( at server \d+)?: /, '');
}
