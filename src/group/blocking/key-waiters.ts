// The clients that wait until one of their keys has elements: first come, first served.
//
//   join ─▶ waits ──its key has elements, and it is among the first──▶ called ──▶ leaves with one
//             ▲──────────────── another client has taken them ────────────┘
//
// A client that is called takes what there is, by a command that all replicas apply. So nothing
// here is state, and a call is only a hint: a needless call does no harm, a missing one would. A
// called client keeps its place, and counts for one of the elements until it leaves. A client of
// BLMOVEM may need several, and is passed over while there are fewer, as in Redis.
//
// A call comes when the write is applied, and a later command may have taken the element by then.
// So the commands of the first clients are also logged directly behind a write that may add
// elements (`serveBehind`), which is when Redis runs them.
//
// Streams keep what they have, so their clients are in another list: stream-waiters.ts.

import type { Buffer } from 'node:buffer';
import { type KeyContents, NameMap, NameSet, slotOf } from '../../../sqlite-sm/internal.js';
import type { Attempts, KeyWait, KeyWaiter } from '../../link/index.js';
import { type Feed, feedsOf, guessedAttemptsMax, seenWaitersMax } from './feeds.js';
import { type IdleEntries, StreamWaiters } from './stream-waiters.js';

interface Waiter {
  readonly keys: readonly string[];
  readonly type: string;
  readonly countMin: number;
  readonly onCall: () => void;
  readonly attempts: Attempts | undefined;
  isCalled: boolean;
  /** Its command is in the log and should find an element, so later ones are for others. */
  isPromised: boolean;
}

interface Queue {
  readonly database: number;
  readonly name: Buffer;
  /** In the order in which they came. */
  readonly waiters: Set<Waiter>;
}

type KeyFeed = Pick<Feed, 'type' | 'count'> & { readonly key: string };

export interface KeyWaitersOptions {
  /** Undefined: there is no such key. */
  readonly contentsOf: (database: number, name: Buffer) => KeyContents | undefined;
  /** Only here will there be elements of its keys. */
  readonly owns: (slot: number) => boolean;
  /** Whether `contentsOf` knows of everything that clients were told. */
  readonly isCurrent: () => boolean;
  /** The slot is locked by a transaction over several groups, whose client may have its reply. */
  readonly isHeld?: (slot: number) => boolean;
  readonly idle?: IdleEntries;
  /** When all that happens now has happened. */
  readonly atTurnEnd: (callback: () => void) => void;
}

export class KeyWaiters {
  readonly #options: KeyWaitersOptions;
  readonly #queues = new NameMap<Queue>();
  /** Keys that may have elements for a client. */
  readonly #changed = new NameSet();
  /** Clients that joined while the state was behind: the types of their keys are not known yet. */
  readonly #unchecked = new Map<Waiter, KeyWait>();
  readonly #flushed = new Set<number>();
  #isCallScheduled = false;
  /** Defined during `serveBehind`. */
  #feeds: KeyFeed[] | undefined;
  readonly #streams: StreamWaiters;

  constructor(options: KeyWaitersOptions) {
    this.#options = options;
    this.#streams = new StreamWaiters(
      options.atTurnEnd,
      (database, name) => this.#isOfOtherType(database, name, 'stream'),
      options.idle,
    );
  }

  get isEmpty(): boolean {
    return this.#queues.size === 0 && this.#streams.isEmpty;
  }

  /** It may be called before this returns to the loop, and again after `waitOn`. */
  join(wait: KeyWait, onCall: () => void): KeyWaiter {
    const { database, names, type, countMin = 1, stream, attempts } = wait;
    const keys = [...new NameSet(names.map((name) => keyOf(database, name)))];
    if (stream !== undefined) return this.#joinStreams(keys, wait, onCall);
    const waiter: Waiter = {
      keys,
      type,
      countMin,
      onCall,
      attempts,
      isCalled: false,
      isPromised: false,
    };
    for (const name of names) this.#queueOf(database, name).waiters.add(waiter);
    this.#look(keys);
    // Its command finds out, and says so, that a key has another type, or is about to have.
    const isFirst = keys.every((key) => this.#queues.get(key)?.waiters.size === 1);
    const isUnknown = !this.#options.isCurrent() || this.#isHeld(wait);
    if ((isUnknown && isFirst) || this.#hasOtherType(wait)) this.#callSoon(waiter);
    // A call could give it an element that belongs to an earlier client.
    else if (isUnknown) this.#unchecked.set(waiter, wait);
    return {
      waitOn: () => {
        waiter.isCalled = false;
        waiter.isPromised = false;
        if (this.#areHere(database, names)) this.#look(keys);
        else this.#callSoon(waiter);
      },
      leave: () => this.#remove(waiter),
    };
  }

  #joinStreams(keys: readonly string[], wait: KeyWait, onCall: () => void): KeyWaiter {
    const { database, names, stream, attempts } = wait;
    const { waitOn, leave } = this.#streams.join(keys, stream!, onCall, attempts);
    return {
      waitOn: () => {
        waitOn();
        if (!this.#areHere(database, names)) for (const key of keys) this.#streams.onChange(key);
      },
      leave,
    };
  }

  /** Otherwise the command of the client has to find out where they are. */
  #areHere(database: number, names: readonly Buffer[]): boolean {
    return names.every((name) => this.#options.owns(slotOf(database, name)));
  }

  /** The record at `offset` has just been appended to the log. */
  serveBehind(payload: Buffer, offset: number): void {
    const found = feedsOf(payload, offset);
    if (found.length === 0) return;
    const isFirst = this.#feeds === undefined;
    const feeds = this.#feeds ?? [];
    // The payload is not valid after the next append.
    for (const { database, name, type, count } of found) {
      feeds.push({ key: keyOf(database, name), type, count });
    }
    if (!isFirst) return;
    // The attempt of a BLMOVE adds to the feeds. Each key gets one guess, so cycles end.
    this.#feeds = feeds;
    const guessed = new NameSet();
    for (const feed of feeds) {
      if (feed.count === undefined && guessed.has(feed.key)) continue;
      if (feed.count === undefined) guessed.add(feed.key);
      if (feed.type !== 'stream') this.#attempt(feed);
      if ((feed.type ?? 'stream') === 'stream') this.#streams.attempt(feed.key, feed.count);
    }
    this.#feeds = undefined;
  }

  #attempt({ key, type, count }: KeyFeed): void {
    let left = count ?? guessedAttemptsMax;
    let seen = 0;
    const queue = this.#queues.get(key);
    if (queue === undefined) return;
    for (const waiter of queue.waiters) {
      if (left === 0 || ++seen > seenWaitersMax) return;
      if (waiter.isPromised || (type !== undefined && waiter.type !== type)) continue;
      if (waiter.countMin > 1 && waiter.countMin > this.#countOf(queue) + (count ?? 0)) continue;
      // The clients behind it would take its element.
      if (waiter.attempts?.append() !== true) return;
      waiter.isPromised = count !== undefined;
      left -= 1;
    }
  }

  #countOf({ database, name }: Queue): number {
    return this.#options.contentsOf(database, name)?.count ?? 0;
  }

  /** Entries were applied. Clients are called before commands that have waited for locks go on. */
  onApplied(): void {
    if (this.#changed.size > 0) this.#call();
    this.#streams.onApplied();
    if (this.#unchecked.size === 0) return;
    const isCurrent = this.#options.isCurrent();
    for (const [waiter, wait] of this.#unchecked) {
      if (this.#hasOtherType(wait)) this.#callSoon(waiter);
      else if (!isCurrent || this.#isHeld(wait)) continue;
      this.#unchecked.delete(waiter);
    }
  }

  /** The group owns other slots than before. */
  onSlotsChange(): void {
    for (const { database, name, waiters } of this.#queues.values()) {
      if (!this.#areHere(database, [name])) for (const waiter of waiters) this.#callSoon(waiter);
    }
    this.#streams.onChanges((database, name) => !this.#areHere(database, [name]));
  }

  /** The database was emptied or swapped. A script may do that very often in one turn. */
  onFlush(database: number): void {
    if (this.#flushed.has(database) || this.isEmpty) return;
    this.#flushed.add(database);
    this.#options.atTurnEnd(() => {
      this.#flushed.delete(database);
      this.#streams.onChanges((other) => other === database);
      for (const [key, queue] of this.#queues) if (queue.database === database) this.#look([key]);
    });
  }

  /** The key is new, another one or gone, or a list or stream that has something new. */
  onChange(database: number, name: Buffer): void {
    if (this.#queues.size > 0) this.#look([keyOf(database, name)]);
    if (!this.#streams.isEmpty) this.#streams.onChange(keyOf(database, name));
  }

  /** Clients of streams do not count, because they take nothing. */
  isAwaited(database: number, name: Buffer): boolean {
    return this.#queues.size > 0 && this.#queues.has(keyOf(database, name));
  }

  #isHeld({ database, names }: KeyWait): boolean {
    return names.some((name) => this.#options.isHeld?.(slotOf(database, name)) === true);
  }

  #hasOtherType({ database, names, type }: KeyWait): boolean {
    return names.some((name) => this.#isOfOtherType(database, name, type));
  }

  #isOfOtherType(database: number, name: Buffer, type: string): boolean {
    const contents = this.#options.contentsOf(database, name);
    return contents !== undefined && contents.type !== type;
  }

  #callSoon(waiter: Waiter): void {
    this.#options.atTurnEnd(() => {
      if (waiter.isCalled) return;
      waiter.isCalled = true;
      waiter.onCall();
    });
  }

  #queueOf(database: number, name: Buffer): Queue {
    const key = keyOf(database, name);
    let queue = this.#queues.get(key);
    if (queue === undefined) {
      queue = { database, name, waiters: new Set() };
      this.#queues.set(key, queue);
    }
    return queue;
  }

  #remove(waiter: Waiter): void {
    this.#unchecked.delete(waiter);
    for (const key of waiter.keys) {
      const queue = this.#queues.get(key);
      queue?.waiters.delete(waiter);
      if (queue?.waiters.size === 0) this.#queues.delete(key);
    }
    // The elements for which this client was called may still be there.
    if (waiter.isCalled || waiter.isPromised) this.#look(waiter.keys);
  }

  #look(keys: readonly string[]): void {
    for (const key of keys) if (this.#queues.has(key)) this.#changed.add(key);
    if (this.#isCallScheduled || this.#changed.size === 0) return;
    this.#isCallScheduled = true;
    this.#options.atTurnEnd(() => {
      this.#isCallScheduled = false;
      this.#call();
    });
  }

  /** As many as there are elements, from the front of each queue. */
  #call(): void {
    const called: Waiter[] = [];
    for (const key of this.#changed) {
      const queue = this.#queues.get(key);
      const contents = queue && this.#options.contentsOf(queue.database, queue.name);
      if (contents === undefined) continue;
      let left = contents.count;
      for (const waiter of (queue as Queue).waiters) {
        if (left === 0) break;
        if (waiter.type !== contents.type || waiter.countMin > left) continue;
        left -= waiter.countMin;
        if (waiter.isCalled || waiter.isPromised) continue;
        waiter.isCalled = true;
        called.push(waiter);
      }
    }
    this.#changed.clear();
    for (const waiter of called) {
      waiter.onCall();
      waiter.isPromised = waiter.attempts?.isInLog() === true;
    }
  }
}

function keyOf(database: number, name: Buffer): string {
  return `${database}:${name.toString('latin1')}`;
}
