// The receiving side of a feed: the effects of one group, from one of its replicas.

import type { Connection, Timers } from '../../../../raft/internal.js';
import type { EntryEffects, FollowerAbilities } from '../../../../sqlite-sm/internal.js';
import type { FeedAnswer, FeedQuestion } from '../messages.js';
import { PartChannel } from '../part-channel.js';

export interface FeedEvents {
  onEffects(entries: readonly EntryEffects[], bytes: Buffer): void;
  onLoss(reason: string): void;
  onClose(reason: string): void;
}

const openMs = 5000;

export class Feed {
  readonly #channel: PartChannel<FeedQuestion, FeedAnswer>;
  readonly #timers: Pick<Timers, 'after'>;
  readonly #chunks: Buffer[] = [];
  readonly #confirmations: ((error?: Error) => void)[] = [];
  /** Undefined until it is open. Earlier effects are in the snapshot that follows. */
  #events: FeedEvents | undefined;
  readonly #earlyLosses: string[] = [];
  #error: Error | undefined;

  constructor(connection: Connection, timers: Pick<Timers, 'after' | 'every'>) {
    this.#timers = timers;
    this.#channel = new PartChannel(connection, timers, {
      onReceived: (answer) => this.#onAnswer(answer),
      onClose: (reason) => {
        this.#error = new Error(reason);
        for (const done of this.#confirmations.splice(0)) done(this.#error);
        this.#events?.onClose(reason);
      },
    });
    this.#channel.start();
  }

  async open(abilities: FollowerAbilities, events: FeedEvents): Promise<void> {
    const reason = 'it is behind, or runs a release before 0.11.0';
    const cancel = this.#timers.after(openMs, () => this.#channel.close(reason));
    await this.#ask({ kind: 'follow', abilities }).finally(cancel);
    if (this.#error !== undefined) throw this.#error;
    this.#events = events;
    for (const loss of this.#earlyLosses) events.onLoss(loss);
  }

  /** Resolves when the effects of all writes that were acknowledged before have arrived. */
  confirm(): Promise<void> {
    return this.#ask({ kind: 'confirm' });
  }

  close(): void {
    this.#channel.close('it is closed');
  }

  #ask(question: FeedQuestion): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#error !== undefined) return reject(this.#error);
      this.#confirmations.push((error) => (error ? reject(error) : resolve()));
      this.#channel.send(question);
    });
  }

  #onAnswer(answer: FeedAnswer | Buffer): void {
    if (Buffer.isBuffer(answer)) this.#chunks.push(answer);
    else if (answer.kind === 'effects') {
      const chunks = this.#chunks.splice(0);
      const bytes = chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
      this.#events?.onEffects(answer.entries, bytes);
    } else if (answer.kind === 'confirmed') this.#confirmations.shift()?.();
    else if (answer.kind === 'failed') this.#channel.close(answer.reason);
    else if (this.#events === undefined) this.#earlyLosses.push(answer.reason);
    else this.#events.onLoss(answer.reason);
  }
}
