// Reports what applied commands did to keys, in their order: to the clients of this port, and to
// the proxies that ask for it. An event follows the reply to its command, and the changes of a
// transaction or script are reported together.
//
// The state machine collects changes only while a client or a proxy wants them, and when a
// leadership begins. The proxies then find the new leader one after another, and the clients of one
// may change keys before another has connected. So the first events are kept for late proxies.

import assert from 'node:assert/strict';
import type { Timers } from '../../raft/internal.js';
import {
  type ExecutedCommand,
  NameSet,
  type SlotRange,
  type SqliteStateMachine,
  slotOf,
} from '../../sqlite-sm/internal.js';
import {
  type Author,
  type Caller,
  eventsOf,
  eventsOfMiss,
  type KeyEvents,
  type PendingCommand,
} from '../link/index.js';
import type { ScriptWatch } from './script-watch.js';
import type { LinkPort } from './sessions/link-port.js';
import { type Authors, CommitCommand } from './two-phase-commit/authors.js';

export interface KeyChangesOptions {
  readonly machine: Pick<SqliteStateMachine, 'ownedSlots' | 'ownsSlot'>;
  readonly timers: Pick<Timers, 'after' | 'atTurnEnd'>;
}

/** For how long the events of a new leader are kept, and of how many commands at most. */
const keptMs = 5000;
const keptEventsMax = 10_000;

/** The parts that are told of changes, as far as they want to know. */
export interface KeyChangeReceivers {
  /** The replica's own port. */
  readonly watch: {
    readonly isInUse: boolean;
    readonly wantsMisses: boolean;
    onEvents(keyEvents: KeyEvents, source: Caller | undefined): void;
    readonly tracking: { forgetAll(): void };
  };
  readonly links: Pick<LinkPort, 'wantsEvents' | 'wantsMisses' | 'reportEvents'>;
  /** Collects what scripts read, as long as clients want to hear of changes to it. */
  readonly scripts: Pick<ScriptWatch, 'onUse'>;
}

export class KeyChanges {
  readonly #options: KeyChangesOptions;
  #receivers: KeyChangeReceivers | undefined;
  #events: KeyEvents[] = [];
  /** The keys of `#events` with their databases. */
  #changes: ExecutedCommand['changes'][] = [];
  #slots: readonly SlotRange[] = [];
  /** What was told since this replica began to serve as the leader. */
  #kept: KeyEvents[] | undefined;
  #stopKeeping: () => void = () => {};
  /** Changes that scripts have made since events began to be kept. */
  #scriptChanges = 0;
  #wantsChanges = false;
  #wantsMisses = false;

  constructor(options: KeyChangesOptions) {
    this.#options = options;
  }

  /** They are made after this object, because they have to say when they want events. */
  attach(receivers: KeyChangeReceivers): void {
    assert(this.#receivers === undefined, 'The receivers are attached once');
    this.#receivers = receivers;
    this.onUse();
  }

  /** A client or a proxy may have begun or ceased to want events. */
  onUse(): void {
    this.#receivers!.scripts.onUse();
    this.#updateWants();
  }

  #updateWants(): void {
    const { watch, links } = this.#receivers!;
    this.#wantsChanges = watch.isInUse || links.wantsEvents || this.#kept !== undefined;
    this.#wantsMisses = watch.wantsMisses || links.wantsMisses;
  }

  get wantsChanges(): boolean {
    return this.#wantsChanges;
  }

  get wantsMisses(): boolean {
    return this.#wantsMisses;
  }

  /** This replica takes commands as the leader from now on, or no longer. */
  onServing(isServing: boolean): void {
    this.#stopKeeping();
    this.#keep(isServing ? [] : undefined);
    if (!isServing) return;
    this.#stopKeeping = this.#options.timers.after(keptMs, () => this.#keep(undefined));
  }

  #keep(keyEvents: KeyEvents[] | undefined): void {
    this.#kept = keyEvents;
    this.#scriptChanges = 0;
    this.#updateWants();
  }

  /** Stops keeping when scripts make too many changes: collecting takes a third of their time. */
  onScriptChange(): void {
    if (this.#kept === undefined) return;
    this.#scriptChanges += 1;
    if (this.#scriptChanges > keptEventsMax) this.#keep(undefined);
  }

  /** For a proxy that the last leader had told of changes. */
  get kept(): readonly KeyEvents[] {
    return this.#kept ?? [];
  }

  /**
   * Clients must forget keys that have moved to another group, because this replica does not hear
   * of their changes. Called regularly.
   */
  checkSlots(): void {
    const { machine } = this.#options;
    const before = this.#slots;
    this.#slots = machine.ownedSlots;
    if (this.#slots === before) return;
    for (const [first, last] of before) {
      for (let slot = first; slot <= last; slot += 1) {
        if (!machine.ownsSlot(slot)) return this.#receivers!.watch.tracking.forgetAll();
      }
    }
  }

  onChanges(executed: ExecutedCommand): void {
    this.#events.push(eventsOf(executed));
    this.#changes.push(executed.changes);
  }

  /** Most reads are answered without an entry, so nothing else is told after them. */
  onMiss(database: number, name: Buffer): void {
    if (this.#events.length === 0) this.#options.timers.atTurnEnd(() => this.tell(undefined));
    this.#events.push(eventsOfMiss(database, name));
  }

  /** The last applied commands are answered. `source`: the last one, if a client waits. */
  tell(source: PendingCommand | undefined): void {
    if (this.#events.length === 0) return;
    const { watch, links } = this.#receivers!;
    const [keyEvents, changes] = [this.#events, this.#changes];
    this.#events = [];
    this.#changes = [];
    const hasAuthors = source instanceof CommitCommand && source.authors.size > 0;
    for (const each of hasAuthors
      ? byAuthor(keyEvents, changes, source.authors)
      : merged(keyEvents)) {
      watch.onEvents(each, source?.connection.session);
      links.reportEvents(each, source);
    }
    if (this.#kept !== undefined) for (const each of keyEvents) this.#kept.push(each);
    if (this.#kept !== undefined && this.#kept.length > keptEventsMax) this.#keep(undefined);
  }
}

/** One piece for all commands between two flushes, so that BCAST sends one message per prefix. */
function merged(keyEvents: readonly KeyEvents[]): readonly KeyEvents[] {
  if (keyEvents.length === 1) return keyEvents;
  const runs: KeyEvents[][] = [[]];
  for (const each of keyEvents) {
    if (each.names === 'all') runs.push([each], []);
    else runs.at(-1)!.push(each);
  }
  return runs.flatMap((run) => {
    if (run.length <= 1) return run;
    const names = new NameSet(run.flatMap((each) => each.names));
    return { names: [...names], events: run.flatMap(({ events }) => events) };
  });
}

/** Divides the keys of a two-phase commit. Its events stay in order. */
function byAuthor(
  keyEvents: readonly KeyEvents[],
  changes: readonly ExecutedCommand['changes'][],
  authors: Authors,
): KeyEvents[] {
  const events = keyEvents.flatMap((each) => each.events);
  if (changes.includes('all')) {
    const [author, other] = new Set(authors.values());
    return [{ names: 'all', events, ...(author && other === undefined && { author }) }];
  }
  const names = new Map<Author | undefined, NameSet>([[undefined, new NameSet()]]);
  for (const { database, name } of changes.flatMap((each) => (each === 'all' ? [] : each))) {
    const author = authors.get(slotOf(database, name));
    names.set(author, (names.get(author) ?? new NameSet()).add(name.toString('latin1')));
  }
  return [...names].map(([author, keys]) =>
    author === undefined ? { names: [...keys], events } : { names: [...keys], events: [], author },
  );
}
