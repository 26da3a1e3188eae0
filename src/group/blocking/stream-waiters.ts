// Clients that wait for streams to have something new.
//
//   join ─▶ called at once ─▶ nothing new: waits ──something new──▶ called ─▶ leaves with it
//                                 ▲──────────── others have taken it ──┘
//
// What is new stays for others, so all clients of XREAD are called. Those of XREADGROUP share it
// within their group: one is called, and the next when that one has left, as there may be more. As
// in key-waiters.ts, a call is only a hint.
//
// When a key gets another type, its groups are gone, and their clients are told so. Those of XREAD
// wait on: it may be a stream again.
//
// Entries become idle without any write, so the streams of clients with CLAIM are also polled.

import { Buffer } from 'node:buffer';
import type { AwaitedStreams } from '../../../sqlite-sm/internal.js';
import { NameMap, NameSet } from '../../../sqlite-sm/internal.js';
import type { Attempts, KeyWaiter } from '../../link/index.js';
import { guessedAttemptsMax, seenWaitersMax } from './feeds.js';

export interface IdleEntries {
  /** For how long the first entry that a group can claim has been pending. */
  readonly idleMsOf: (database: number, name: Buffer, group: Buffer) => number | undefined;
  readonly after: (ms: number, callback: () => void) => () => void;
}

const pollMs = 100;

interface Waiter {
  readonly keys: readonly string[];
  readonly group: string | undefined;
  readonly onCall: () => void;
  readonly attempts: Attempts | undefined;
  isCalled: boolean;
  /** Its command is in the log behind an XADD, so later entries are for others of its group. */
  isPromised: boolean;
  /** One of its keys has changed since it was called last. */
  hasNewElements: boolean;
}

export class StreamWaiters {
  readonly #atTurnEnd: (callback: () => void) => void;
  readonly #isOfOtherType: (database: number, name: Buffer) => boolean;
  /** By database and name, as in `5:key`; in the order in which they came. */
  readonly #queues = new NameMap<Set<Waiter>>();
  readonly #changed = new NameSet();
  readonly #idle: IdleEntries | undefined;
  /** Those with CLAIM, and their minimum idle times. */
  readonly #claimers = new Map<Waiter, number>();
  #cancelPoll: (() => void) | undefined;

  /** `isOfOtherType`: the key exists here, and is no stream. */
  constructor(
    atTurnEnd: (callback: () => void) => void,
    isOfOtherType: (database: number, name: Buffer) => boolean,
    idle?: IdleEntries,
  ) {
    this.#idle = idle;
    this.#atTurnEnd = atTurnEnd;
    this.#isOfOtherType = isOfOtherType;
  }

  get isEmpty(): boolean {
    return this.#queues.size === 0;
  }

  join(
    keys: readonly string[],
    { group, claimMs }: AwaitedStreams,
    onCall: () => void,
    attempts?: Attempts,
  ): KeyWaiter {
    const waiter: Waiter = {
      keys,
      group,
      onCall,
      attempts,
      isCalled: true,
      isPromised: false,
      hasNewElements: false,
    };
    for (const key of keys) {
      const queue = this.#queues.get(key) ?? new Set();
      this.#queues.set(key, queue.add(waiter));
    }
    if (claimMs !== undefined && this.#claimers.set(waiter, claimMs).size === 1) this.#pollLater();
    // It does not know yet whether there is something.
    this.#atTurnEnd(onCall);
    return {
      waitOn: () => {
        waiter.isCalled = false;
        waiter.isPromised = false;
        if (waiter.hasNewElements) this.#look(keys);
      },
      leave: () => this.#remove(waiter),
    };
  }

  /** A write that adds `count` entries has just been logged. Undefined: it may add any number. */
  attempt(key: string, count: number | undefined): void {
    const leftOf = new NameMap<number>();
    let seen = 0;
    for (const waiter of this.#queues.get(key) ?? []) {
      if (++seen > seenWaitersMax) return;
      if (waiter.group === undefined || waiter.isPromised) continue;
      const left = leftOf.get(waiter.group) ?? count ?? guessedAttemptsMax;
      const isLogged = left > 0 && waiter.attempts?.append() === true;
      leftOf.set(waiter.group, isLogged ? left - 1 : 0);
      if (!isLogged) continue;
      waiter.isCalled = true;
      waiter.isPromised = count !== undefined;
    }
  }

  onApplied(): void {
    if (this.#changed.size > 0) this.#call();
  }

  onChange(key: string): void {
    const queue = this.#queues.get(key);
    if (queue === undefined) return;
    for (const waiter of queue) waiter.hasNewElements = true;
    this.#look([key]);
  }

  /** As `onChange`, for those of all keys of which it is true. */
  onChanges(isChanged: (database: number, name: Buffer) => boolean): void {
    for (const key of this.#queues.keys()) {
      if (isChanged(...partsOf(key))) this.onChange(key);
    }
  }

  #pollLater(): void {
    this.#cancelPoll = this.#idle?.after(pollMs, () => {
      this.#pollLater();
      this.#poll();
    });
  }

  #poll(): void {
    const known = new NameMap<number>();
    for (const [waiter, claimMs] of this.#claimers) {
      const group = Buffer.from(waiter.group!, 'latin1');
      const ready = waiter.keys.filter((key) => {
        const id = `${key.length} ${key}${waiter.group}`;
        if (!known.has(id)) known.set(id, this.#idle!.idleMsOf(...partsOf(key), group) ?? -1);
        return known.get(id)! >= claimMs;
      });
      if (ready.length === 0) continue;
      waiter.hasNewElements = true;
      this.#look(ready);
    }
  }

  #remove(waiter: Waiter): void {
    if (this.#claimers.delete(waiter) && this.#claimers.size === 0) this.#cancelPoll?.();
    for (const key of waiter.keys) {
      const queue = this.#queues.get(key);
      queue?.delete(waiter);
      if (queue?.size === 0) this.#queues.delete(key);
    }
    if (waiter.isCalled) this.#look(waiter.keys);
  }

  #look(keys: readonly string[]): void {
    if (this.#changed.size === 0) this.#atTurnEnd(() => this.#call());
    for (const key of keys) this.#changed.add(key);
  }

  #call(): void {
    const called: Waiter[] = [];
    for (const key of this.#changed) {
      const groups = new NameSet();
      const isOfOtherType = this.#isOfOtherType(...partsOf(key));
      for (const waiter of this.#queues.get(key) ?? []) {
        const { group, isCalled, hasNewElements } = waiter;
        if (isCalled || !hasNewElements) continue;
        if (group === undefined ? isOfOtherType : groups.has(group)) continue;
        if (group !== undefined) groups.add(group);
        waiter.isCalled = true;
        waiter.hasNewElements = false;
        called.push(waiter);
      }
    }
    this.#changed.clear();
    for (const { onCall } of called) onCall();
  }
}

function partsOf(key: string): [database: number, name: Buffer] {
  const end = key.indexOf(':');
  return [Number(key.slice(0, end)), Buffer.from(key.slice(end + 1), 'latin1')];
}
