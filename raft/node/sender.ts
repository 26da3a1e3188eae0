// Sends the messages of the core, with what the core never sees: the bytes of entries, the leader's
// clock, and the memory, the backlog and the health of this replica.

import type {
  Append,
  BacklogReport,
  HeartbeatReply,
  LogIndex,
  MemoryUse,
  Message,
  RaftCore,
  ReadIndexReply,
} from '../core/index.js';
import type { LogReader } from '../log/index.js';
import type { Transport } from '../transport.js';
import type { Health } from './health/health.js';
import type { LeaderClock } from './leader-clock.js';

export interface SenderOptions {
  readonly core: Pick<RaftCore, 'role' | 'term'>;
  readonly transport: Pick<Transport, 'flush' | 'send'>;
  readonly reader: LogReader;
  readonly leaderClock: LeaderClock;
  readonly memoryUse: (() => MemoryUse) | undefined;
  readonly backlog: () => BacklogReport | undefined;
  readonly health: Pick<Health, 'reportTo'>;
  readonly heldIndex: () => LogIndex | undefined;
  /** From then on nothing is sent. */
  readonly isStopped: () => boolean;
}

export class Sender {
  readonly #options: SenderOptions;

  constructor(options: SenderOptions) {
    this.#options = options;
  }

  send(message: Message): void {
    const { transport, reader } = this.#options;
    if (message.kind === 'append' && message.entries.length > 0) return this.#sendEntries(message);
    if (message.kind === 'append' && reader.isLoadingFor(message.to)) return;
    if (message.kind === 'readIndexReply') return this.#sendReadIndex(message);
    if (message.kind === 'heartbeatReply') return this.#sendHeartbeatReply(message);
    transport.send({ message, entries: [], blocks: [] });
  }

  #sendHeartbeatReply(reply: HeartbeatReply): void {
    const { memoryUse, heldIndex } = this.#options;
    const memory = memoryUse?.();
    const held = heldIndex();
    const backlog = this.#options.backlog();
    const message = {
      ...reply,
      ...(memory !== undefined && { memory }),
      ...(held !== undefined && { heldIndex: held }),
      ...(backlog !== undefined && { backlog }),
      ...this.#options.health.reportTo(reply.to),
    };
    this.#options.transport.send({ message, entries: [], blocks: [] });
  }

  #sendReadIndex(reply: ReadIndexReply): void {
    const { transport, leaderClock } = this.#options;
    // The leadership, and with it the clock, ended later in this turn. The follower asks again.
    if (!this.#leadsIn(reply.term)) return;
    const message = { ...reply, clockMs: leaderClock.nowMs() };
    transport.send({ message, entries: [], blocks: [] });
  }

  #sendEntries(message: Append): void {
    const { transport, reader, isStopped } = this.#options;
    const firstIndex = message.prevIndex + 1;
    const lastIndex = message.prevIndex + message.entries.length;
    reader.collect(message.to, firstIndex, lastIndex, (entries, blocks, isLate) => {
      if (isStopped()) return;
      // The leadership may have ended while the log was read.
      if (isLate && !this.#leadsIn(message.term)) return;
      transport.send({ message, entries, blocks });
      if (isLate) transport.flush();
    });
  }

  #leadsIn(term: number): boolean {
    const { core } = this.#options;
    return core.role === 'leader' && core.term === term;
  }
}
