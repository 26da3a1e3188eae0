// A replica's side of a feed: it sends the effects of the entries that it applies. It never waits
// for the receiver, and need not lead.

import type { Timers } from '../../../../raft/internal.js';
import {
  EffectLog,
  type FollowerAbilities,
  type SqliteStateMachine,
} from '../../../../sqlite-sm/internal.js';
import type { FeedAnswer } from '../messages.js';

export interface FeedSource {
  readonly machine: Pick<SqliteStateMachine, 'propagateTo' | 'isClosed'>;
  /** Resolves with true once all writes that were acknowledged before are applied here. */
  readonly confirmState: () => Promise<boolean>;
  readonly timers: Pick<Timers, 'after' | 'every'>;
}

interface Channel {
  readonly unsentBytes: number;
  send(sent: FeedAnswer | Buffer): void;
}

/** Effects are collected for so long, or up to so many bytes, to save system calls. */
const delayMs = 10;
const chunkBytes = 256 * 1024;
const unsentBytesMax = 128 * 1024 * 1024;
/** A replica that is cut off from its leader would otherwise look like an idle one. */
const unconfirmedSecondsMax = 15;

export class ServedFeed {
  readonly #source: FeedSource;
  readonly #channel: Channel;
  readonly #log: EffectLog;
  readonly #cancelChecks: () => void;
  #cancelFlush: (() => void) | undefined;
  #askedCount = 0;
  #confirmedCount = 0;
  #unconfirmedSeconds = 0;

  constructor(source: FeedSource, channel: Channel, abilities: FollowerAbilities) {
    this.#source = source;
    this.#channel = channel;
    this.#log = new EffectLog(abilities, {
      onEntry: () => {
        if (this.#log.byteLength >= chunkBytes) this.#flush();
        else this.#cancelFlush ??= source.timers.after(delayMs, () => this.#flush());
      },
      onLoss: (reason) => channel.send({ kind: 'loss', reason }),
      onFailure: (reason) => channel.send({ kind: 'failed', reason }),
    });
    this.#cancelChecks = source.timers.every(1000, () => {
      const isCutOff = ++this.#unconfirmedSeconds > unconfirmedSecondsMax;
      if (source.machine.isClosed) this.#log.fail('the replica has stopped');
      else if (isCutOff) this.#log.fail('the replica has no leader');
      else void this.#check();
    });
    source.machine.propagateTo(this.#log);
    this.confirm();
  }

  confirm(): void {
    this.#askedCount += 1;
    void this.#check();
  }

  close(): void {
    this.#log.isClosed = true;
    this.#cancelChecks();
    this.#cancelFlush?.();
  }

  async #check(): Promise<void> {
    const askedCount = this.#askedCount;
    if (!(await this.#source.confirmState())) return;
    this.#unconfirmedSeconds = 0;
    this.#flush();
    for (; this.#confirmedCount < askedCount && !this.#log.isClosed; this.#confirmedCount++) {
      this.#channel.send({ kind: 'confirmed' });
    }
  }

  #flush(): void {
    this.#cancelFlush?.();
    this.#cancelFlush = undefined;
    if (this.#channel.unsentBytes > unsentBytesMax) this.#log.fail('the network is too slow');
    if (this.#log.isClosed) return;
    const { entries, bytes } = this.#log.take();
    for (let at = 0; at < bytes.length; at += 4 * chunkBytes) {
      this.#channel.send(bytes.subarray(at, at + 4 * chunkBytes));
    }
    if (entries.length > 0) this.#channel.send({ kind: 'effects', entries });
  }
}
