// The one source of changes of keys.
//
// Every change in memory leaves a step in the undo log, so no command has to report anything. The
// steps are described only for somebody who listens:
//
//   observers      before a key changes, which may yet be undone: for those who need its old value
//   capture        the same, for change feeds, whose events are part of the replicated state
//   pending        what the running command has done so far: for keyspace events, tracking and
//                  Redis replicas, which need the command's arguments and reply as well
//   subscribers    when the command has settled: never a change that was undone, nor a dry run

import { Buffer } from 'node:buffer';
import { FatalMachineError } from '../base/errors.js';
import type { SlotRange } from '../base/slot-ranges.js';
import type { KeyListeners, KeyObserver, Keys } from '../memory/keys.js';
import type { KeyTouch } from '../memory/undo.js';
import { elementExpiryOf } from './element-expiry.js';
import type { RunningCapture } from './feed-hooks.js';
import type { KeyFinder } from './key-finder.js';

/** One change of a key; a command may change a key several times. */
export interface KeyChange {
  readonly database: number;
  readonly name: Buffer;
  /** `expired`: removed because it was due, whatever the command. */
  readonly kind: 'created' | 'changed' | 'removed' | 'expired';
  /** As in `KeyTouch`; `hexpired` or `sexpired` of a key that has expired with its last element. */
  readonly event?: string;
}

/** What one command has changed, whatever the cause: also expiry, eviction and slot moves. */
export interface SettledChanges {
  /**
   * After a flush or a swap: for each database, the number that it had before, or undefined if its
   * keys were all deleted. This comes before `keys`.
   */
  readonly databases: readonly (number | undefined)[] | undefined;
  /** In order, each in the database where it is now. Keys of slots in transit are among them. */
  readonly keys: readonly KeyChange[];
  /** The slots that the group serves from now on, if they have changed. */
  readonly ownedSlots: readonly SlotRange[] | undefined;
}

/** Its methods are called while an entry is applied. They must not call the machine or throw. */
export interface ChangeSubscriber {
  /** Asked before a key changes. A command that changes no wanted key costs less. Default: all. */
  wants?(keys: Keys, entry: number): boolean;
  /** It may also be told of keys that it does not want. */
  onChanges(changes: SettledChanges): void;
  /** A snapshot has replaced the whole state. */
  onReplaced(): void;
}

type Source = Pick<KeyFinder, 'databases' | 'ownedSlots' | 'stampMs' | 'undo'>;

/** It outlives a keyspace that a snapshot replaces. */
export class KeyChanges implements KeyListeners {
  readonly observers = new Set<KeyObserver>();
  /** @internal */
  capture: RunningCapture | undefined;
  hasSubscribers = false;
  /** The running command has changed a key that a subscriber wants. */
  isCommandWanted = false;
  readonly #subscribers = new Set<ChangeSubscriber>();
  #source!: Source;
  /** As the subscribers know them. Each change makes a new list. */
  #databases: readonly Keys[] = [];
  #ownedSlots: readonly SlotRange[] = [];

  /** Between two commands. Returns a function that ends the subscription. */
  subscribe(subscriber: ChangeSubscriber): () => void {
    this.#remember();
    this.#subscribers.add(subscriber);
    this.hasSubscribers = true;
    return () => {
      this.#subscribers.delete(subscriber);
      this.hasSubscribers = this.#subscribers.size > 0;
    };
  }

  attach(source: Source): void {
    this.#source = source;
  }

  /** The attached keyspace has been loaded. */
  onLoaded(): void {
    this.#remember();
    this.#tell((subscriber) => subscriber.onReplaced());
  }

  /** From a step of the undo log on. `all`: a database was flushed or swapped. */
  pending(from = 0): readonly KeyChange[] | 'all' {
    const changes: KeyChange[] = [];
    for (const touch of this.#source.undo.describe(from)) {
      if (touch === 'all') return 'all';
      changes.push(this.#changeOf(touch));
    }
    return changes;
  }

  touch(keys: Keys, entry: number): void {
    if (this.isCommandWanted) return;
    for (const each of this.#subscribers)
      this.isCommandWanted ||= each.wants?.(keys, entry) ?? true;
  }

  /** Makes the changes of the running command final. */
  settle(): void {
    const { undo, databases, ownedSlots } = this.#source;
    const { isCommandWanted } = this;
    this.isCommandWanted = false;
    if (!this.hasSubscribers || undo.isEmpty) return undo.settle();
    const isSame = databases.all === this.#databases && ownedSlots.ranges === this.#ownedSlots;
    if (isSame && !isCommandWanted) return undo.settle();
    // The names of removed keys are freed with the undo log.
    const changes = this.#describeAll();
    undo.settle();
    this.#remember();
    if (changes !== undefined) this.#tell((subscriber) => subscriber.onChanges(changes));
  }

  #describeAll(): SettledChanges | undefined {
    const { undo, databases, ownedSlots } = this.#source;
    const keys: KeyChange[] = [];
    for (const touch of undo.describe(0)) {
      const change = touch === 'all' ? undefined : this.#changeOf(touch);
      // Otherwise its database was flushed afterwards.
      if (change === undefined || change.database < 0) continue;
      // The name of an event is a view of the entry, whose memory is reused.
      keys.push({ ...change, name: Buffer.from(change.name) });
    }
    const before = this.#databases;
    const hasOtherDatabases = databases.all !== before;
    const hasOtherSlots = ownedSlots.ranges !== this.#ownedSlots;
    if (keys.length === 0 && !hasOtherDatabases && !hasOtherSlots) return undefined;
    const numberOf = (each: Keys) => (before.includes(each) ? before.indexOf(each) : undefined);
    return {
      databases: hasOtherDatabases ? databases.all.map(numberOf) : undefined,
      keys,
      ownedSlots: hasOtherSlots ? ownedSlots.ranges : undefined,
    };
  }

  #changeOf({ keys, name, kind, expiresMs, storedType = 0, event }: KeyTouch): KeyChange {
    const { databases, stampMs } = this.#source;
    const change = { database: databases.all.indexOf(keys as Keys), name, kind };
    const isWithElements = kind === 'expired' && (expiresMs === null || expiresMs > stampMs);
    if (isWithElements) return { ...change, event: elementExpiryOf(storedType).event };
    return event === undefined ? change : { ...change, event };
  }

  #remember(): void {
    this.#databases = this.#source.databases.all;
    this.#ownedSlots = this.#source.ownedSlots.ranges;
  }

  #tell(tell: (subscriber: ChangeSubscriber) => void): void {
    try {
      this.#subscribers.forEach(tell);
    } catch (cause) {
      // The command can no longer be undone, and has succeeded on the other replicas.
      const message = `Cannot report the changes of keys: ${String(cause)}`;
      throw new FatalMachineError('resource', message, { cause });
    }
  }
}
