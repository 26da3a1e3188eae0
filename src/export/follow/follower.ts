// A Redis or Valkey that follows this server. Each has a history and a replication id of its own.
//
//   snapshot ─▶ loading ──first ACK──▶ online ◀─▶ disconnected ──a minute──▶ dropped

import { randomBytes } from 'node:crypto';
import { encodeReply } from '../../../resp/index.js';
import type { FollowerAbilities } from '../../../sqlite-sm/index.js';
import type { ExportsOptions } from '../gathering.js';
import type { ExportSummary, WriteChunk } from '../rdb-file.js';
import { Backlog } from './backlog.js';
import { History } from './history.js';

export interface FollowerLink {
  readonly address: string;
  readonly user: string;
  /** Also when the user has lost the right. */
  isClosed(): boolean;
  /** `done` is called when the system has taken the bytes. */
  write(bytes: Buffer, done: () => void): void;
  destroy(): void;
  /** The memory that a follower may take; 0: no limit. */
  bytesMax(): number;
}

const ping = encodeReply(['PING'], 2);
const getAck = encodeReply(['REPLCONF', 'GETACK', '*'], 2);
/** As `repl-timeout` of Redis. */
const silentSecondsMax = 60;
const loadingSecondsMax = 3600;

export class Follower {
  readonly id = randomBytes(20).toString('hex');
  readonly abilities: FollowerAbilities;
  readonly backlog = new Backlog();
  state: 'snapshot' | 'loading' | 'online' | 'disconnected' | 'dropped' = 'snapshot';
  link: FollowerLink;
  /** The offset that it has applied; -1 before it has loaded the snapshot. */
  offset = -1;
  /** Its format lacks something that the data has. */
  isLossy = false;
  /** When it last got a piece of its snapshot, on the monotonic clock. */
  snapshotMs = Number.NEGATIVE_INFINITY;
  readonly #server: ExportsOptions;
  readonly #history: History;
  /** A follower that acknowledges without reading must not free its backlog. */
  #sentOffset = 0;
  #silentSeconds = 0;
  #waiters: { readonly offset: number; readonly done: () => void }[] = [];

  constructor(server: ExportsOptions, abilities: FollowerAbilities, link: FollowerLink) {
    this.#server = server;
    this.abilities = abilities;
    this.link = link;
    const cancelTicks = server.timers.every(1000, () => this.#tick());
    this.#history = new History(server, abilities, {
      onBytes: (bytes) => this.#append(bytes),
      onLoss: (what) => this.#onLoss(what),
      onEnd: (reason) => {
        cancelTicks();
        // Otherwise `sendSnapshot` rejects, and its caller tells the follower why.
        if (this.state !== 'snapshot') this.link.destroy();
        this.state = 'dropped';
        this.backlog.trim(this.backlog.end);
        this.#log('warn', `a follower is dropped: ${reason}`);
      },
    });
  }

  /** Rejects with a sentence. */
  async sendSnapshot(write: WriteChunk, delayMs: number): Promise<ExportSummary> {
    this.#log('info', 'a follower gets a snapshot');
    await new Promise<void>((resolve) => this.#server.timers.after(delayMs, resolve));
    const summary = await this.#history.begin((chunk) => {
      this.snapshotMs = this.#server.monotonicMs();
      return write(chunk);
    });
    if (this.state === 'dropped') throw new Error('it was dropped');
    this.state = 'loading';
    for (const warning of summary.warnings) this.#log('warn', `for a follower, ${warning}`);
    this.isLossy ||= summary.warnings.some((text) => !text.startsWith('database '));
    return summary;
  }

  /** Bytes right behind the snapshot would hide its end, so they wait for the first one. */
  onAck(link: FollowerLink, offset: number): void {
    if (link !== this.link) return;
    if (this.state === 'loading') this.#goOnline(0);
    if (this.state !== 'online' || offset > this.backlog.end) return;
    this.offset = offset;
    this.#silentSeconds = 0;
    this.backlog.trim(Math.min(offset, this.#sentOffset));
    const waiters = this.#waiters;
    this.#waiters = waiters.filter((waiter) => waiter.offset > offset);
    for (const waiter of waiters) if (waiter.offset <= offset) waiter.done();
  }

  canResume(offset: number): boolean {
    return this.state !== 'snapshot' && this.state !== 'dropped' && this.backlog.has(offset);
  }

  resume(link: FollowerLink, offset: number): void {
    this.link.destroy();
    this.link = link;
    this.#log('info', 'a follower resumes');
    this.#goOnline(offset);
  }

  /** Calls back when it has applied all writes acknowledged by now. That may never happen. */
  whenCurrent(done: () => void): void {
    this.#history.whenCurrent(() => {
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
      if (this.link.isClosed()) this.drop('it has left before it had loaded the snapshot');
      const isStuck = this.state === 'loading' && ++this.#silentSeconds > loadingSecondsMax;
      if (isStuck) this.drop('it has not loaded the snapshot in an hour');
    } else if (++this.#silentSeconds > silentSecondsMax) this.drop('it is silent for a minute');
    else if (this.state === 'online' && this.#history.isBetweenTransactions) this.#append(ping);
  }

  #onLoss(what: string): void {
    this.isLossy = true;
    this.#log('warn', `a follower does not get ${what}: see the option follower-format`);
  }

  #log(level: 'info' | 'warn', text: string): void {
    const { address, user } = this.link;
    this.#server.onEvent(level, text, { address, user, format: this.abilities.format });
  }
}
