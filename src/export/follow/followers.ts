// The Redis and Valkey servers that follow this server.

import type { FollowerAbilities } from '../../../sqlite-sm/index.js';
import type { ExportsOptions } from '../gathering.js';
import { Follower, type FollowerLink } from './follower.js';

/** Each costs a replica of every group some time for each write. */
export const followersMax = 4;
const recentMs = 60_000;
const delayStepMs = 3000;

export class Followers {
  readonly #server: ExportsOptions;
  #all: Follower[] = [];

  constructor(server: ExportsOptions) {
    this.#server = server;
  }

  get all(): readonly Follower[] {
    return this.#all.filter(({ state }) => state !== 'dropped');
  }

  /** Before the next snapshot. A follower that keeps failing asks again at once. */
  get delayMs(): number {
    const recent = this.#all.filter((follower) => this.#hasRecentSnapshot(follower));
    return delayStepMs * Math.max(0, recent.length - followersMax);
  }

  #hasRecentSnapshot({ snapshotMs }: Follower): boolean {
    return this.#server.monotonicMs() - snapshotMs < recentMs;
  }

  get isFull(): boolean {
    return this.all.filter(({ link }) => !link.isClosed()).length >= followersMax;
  }

  /** Only unless it is full. */
  add(abilities: FollowerAbilities, link: FollowerLink): Follower {
    if (this.all.length >= followersMax) {
      this.all.find((each) => each.link.isClosed())?.drop('another one needs its place');
    }
    this.#all = this.#all.filter((it) => it.state !== 'dropped' || this.#hasRecentSnapshot(it));
    const follower = new Follower(this.#server, abilities, link);
    this.#all.push(follower);
    return follower;
  }

  close(): void {
    for (const follower of this.#all) follower.drop('the server is stopping');
  }
}
