// A Redis or Valkey that follows this server. Each has a history and a replication id of its own.
//
//   snapshot ─▶ loading ──first ACK──▶ online ◀─▶ disconnected ──a minute──▶ dropped

import { randomBytes } from 'node:crypto';
import { sleep } from '../../../../raft/internal.js';
import { encodeReply } from '../../../../resp/internal.js';
import type { FollowerAbilities } from '../../../../sqlite-sm/internal.js';
import type { ExportsOptions } from '../gathering.js';
import { type ExportSummary, indexesText, type WriteChunk } from '../rdb-file.js';
import { Backlog } from './backlog.js';
import { History } from './history.js';
import { getAck, Probes } from './probes.js';

export interface RedisReplicaLink {
  readonly address: string;
  /** At which it takes clients; 0 if it has not said so. */
  readonly port: number;
  readonly user: string;
  /** Also when the user has lost the right. */
  isClosed(): boolean;
  /** `done` is called when the system has taken the bytes. */
  write(bytes: Buffer, done: () => void): void;
  destroy(): void;
  /** The memory that a Redis replica may take; 0: no limit. */
  bytesMax(): number;
}

const ping = encodeReply(['PING'], 2);
/** As `repl-timeout` of Redis. */
const silentSecondsMax = 60;
const loadingSecondsMax = 3600;
const leftEarly =
  'it has left before it had loaded the snapshot. See its log: it needs Redis 7.0 or later, ' +
  'and enough `databases`';

export class RedisReplica {
  readonly id = randomBytes(20).toString('hex');
  readonly abilities: FollowerAbilities;
  readonly backlog = new Backlog();
  state: 'snapshot' | 'loading' | 'online' | 'disconnected' | 'dropped' = 'snapshot';
  link: RedisReplicaLink;
  /** The offset that it has applied; -1 before it has loaded the snapshot. */
  offset = -1;
  /** Its format lacks something that the data has. */
  isLossy = false;
  /** When its snapshot last cost work, on the monotonic clock. */
  snapshotMs = Number.NEGATIVE_INFINITY;
  readonly #server: ExportsOptions;
  readonly #history: History;
  readonly #probes = new Probes(`holt-probe-${this.id}`);
  /** A Redis replica that acknowledges without reading must not free its backlog. */
  #sentOffset = 0;
  #silentSeconds = 0;
  #waiters: { readonly offset: number; readonly done: (isEqual: boolean) => void }[] = [];

  /** `onDrop` returns whether the reason is new, and so worth a warning. */
  constructor(
    server: ExportsOptions,
    abilities: FollowerAbilities,
    link: RedisReplicaLink,
    onDrop: (reason: string) => boolean,
  ) {
    this.#server = server;
    this.abilities = abilities;
    this.link = link;
    const cancelTicks = server.timers.every(1000, () => this.#tick());
    this.#history = new History(server, abilities, {
      onBytes: (bytes) => this.#append(this.#probes.insert(bytes, this.backlog.end)),
      onSnapshots: () => {
        this.snapshotMs = server.monotonicMs();
      },
      onLoss: (what) => this.#onLoss(what),
      onEnd: (reason) => {
        cancelTicks();
        // Otherwise `sendSnapshot` rejects, and its caller tells the Redis replica why.
        if (this.state !== 'snapshot') this.link.destroy();
        this.state = 'dropped';
        this.backlog.trim(this.backlog.end);
        if (onDrop(reason)) this.#log('warn', `a Redis replica is dropped: ${reason}`);
        this.#endWaits();
      },
    });
    this.backlog.append(this.#probes.begin());
  }

  /** Why its data differs from ours. Only a new snapshot repairs that. */
  get failure(): string | undefined {
    return this.#probes.failure;
  }

  /** As INFO shows it. */
  get status(): RedisReplica['state'] | 'diverged' {
    if (this.failure !== undefined) return 'diverged';
    return this.state === 'online' && this.link.isClosed() ? 'disconnected' : this.state;
  }

  /** Rejects with a sentence. */
  async sendSnapshot(write: WriteChunk, delayMs: number): Promise<ExportSummary> {
    await sleep(this.#server.timers, delayMs);
    let isFirst = true;
    const summary = await this.#history.begin((chunk) => {
      if (isFirst) this.#log('info', 'a Redis replica gets a snapshot');
      isFirst = false;
      this.snapshotMs = this.#server.monotonicMs();
      return write(chunk);
    }, this.link.bytesMax());
    if (this.state === 'dropped') throw new Error('it was dropped');
    this.state = 'loading';
    for (const warning of summary.warnings) this.#log('warn', `for a Redis replica, ${warning}`);
    // No other format would help with these two.
    this.isLossy ||= summary.warnings.some(
      (text) => !text.startsWith('database ') && text !== indexesText,
    );
    return summary;
  }

  /** Bytes right behind the snapshot would hide its end, so they wait for the first one. */
  onAck(link: RedisReplicaLink, offset: number): void {
    if (link !== this.link) return;
    if (this.state === 'loading') this.#goOnline(0);
    if (this.state !== 'online' || offset > this.backlog.end) return;
    this.offset = offset;
    this.#silentSeconds = 0;
    this.backlog.trim(Math.min(offset, this.#sentOffset));
    if (this.failure === undefined) this.#checkProbes(offset);
    const waiters = this.#waiters;
    this.#waiters = waiters.filter((waiter) => waiter.offset > offset);
    for (const waiter of waiters) if (waiter.offset <= offset) waiter.done(true);
  }

  #checkProbes(offset: number): void {
    this.#probes.onAck(offset);
    if (this.failure === undefined) return;
    this.#log(
      'warn',
      `a Redis replica has lost writes: ${this.failure}. Check its rename-command and databases. ` +
        'CLIENT KILL TYPE replica gives it a new snapshot',
    );
    this.#endWaits();
  }

  #endWaits(): void {
    for (const { done } of this.#waiters.splice(0)) done(false);
  }

  canResume(offset: number): boolean {
    if (this.state === 'snapshot' || this.state === 'dropped') return false;
    return this.backlog.has(offset) && this.#probes.canResume(offset);
  }

  resume(link: RedisReplicaLink, offset: number): void {
    this.link.destroy();
    this.link = link;
    this.#log('info', 'a Redis replica resumes');
    this.#probes.resume(offset);
    this.#goOnline(offset);
  }

  /**
   * Calls back with true when it has applied all writes acknowledged by now, or with false when it
   * never will. Neither may happen.
   */
  whenCurrent(done: (isEqual: boolean) => void): void {
    this.#history.whenCurrent(() => {
      if (this.failure !== undefined) return done(false);
      this.#waiters.push({ offset: this.backlog.end, done });
      this.#append(getAck);
    });
  }

  drop(reason: string): void {
    this.#history.end(reason);
  }

  #goOnline(offset: number): void {
    this.state = 'online';
    this.#sentOffset = offset;
    this.#silentSeconds = 0;
    for (const chunk of this.backlog.from(offset)) this.#send(chunk);
  }

  #append(bytes: Buffer): void {
    if (this.state === 'dropped') return;
    if (bytes.length > 0) this.backlog.append(bytes);
    const bytesMax = this.link.bytesMax();
    if (bytesMax > 0 && this.backlog.byteLength + this.#history.byteLength > bytesMax) {
      this.drop(`it is more than ${bytesMax} bytes behind (client-output-buffer-limit)`);
    } else if (bytes.length > 0 && this.state === 'online') this.#send(bytes);
  }

  #send(bytes: Buffer): void {
    const { link } = this;
    if (link.isClosed()) return this.#disconnect();
    link.write(bytes, () => {
      if (link === this.link) this.#sentOffset += bytes.length;
    });
  }

  #disconnect(): void {
    this.state = 'disconnected';
    this.link.destroy();
  }

  #tick(): void {
    this.#history.tick();
    if (this.state === 'snapshot' || this.state === 'loading') {
      if (this.link.isClosed()) this.drop(leftEarly);
      const isStuck = this.state === 'loading' && ++this.#silentSeconds > loadingSecondsMax;
      if (isStuck) this.drop('it has not loaded the snapshot in an hour');
    } else if (++this.#silentSeconds > silentSecondsMax) this.drop('it is silent for a minute');
    else if (this.state === 'online') this.#append(ping);
  }

  #onLoss(what: string): void {
    this.isLossy = true;
    this.#log('warn', `a Redis replica does not get ${what}: see the option follower-format`);
  }

  #log(level: 'info' | 'warn', text: string): void {
    const { address, port, user } = this.link;
    this.#server.onEvent(level, text, { address, port, user, format: this.abilities.format });
  }
}
