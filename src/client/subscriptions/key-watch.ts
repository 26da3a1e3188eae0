// Tells the clients of a port about changes of keys: notifications and CLIENT TRACKING. A replica
// gets the news from its state machine, and a proxy from the leaders of all groups.

import { type ExecutedCommand, type KeyEvent, keyEventsOf } from '../../../sqlite-sm/index.js';
import type { Session } from '../connection/session.js';
import { KeyNotifications } from './key-notifications.js';
import { KeyTracking, type KeyTrackingOptions } from './key-tracking.js';
import type { Subscriptions } from './subscriptions.js';

/** A request to the crossing group: the server whose proxy sent it, and its number there. */
export interface Author {
  readonly server: Buffer;
  readonly number: number;
}

/** The changes of keys by an applied command or transaction. */
export interface KeyNews {
  /** The keys that it changed, as latin1. */
  readonly names: readonly string[] | 'all';
  readonly events: readonly KeyEvent[];
  /** For changes of a round, when their client tracks keys. */
  readonly author?: Author;
  /** At a proxy, with `all`: the group that was flushed. */
  readonly group?: number;
}

export function newsOf(executed: ExecutedCommand): KeyNews {
  const { changes } = executed;
  const names = changes === 'all' ? changes : changes.map(({ name }) => name.toString('latin1'));
  return { names, events: keyEventsOf(executed) };
}

/** A command has looked for a value that is not there. */
export function newsOfMiss(database: number, name: Buffer): KeyNews {
  const event = { eventClass: 'm', event: 'keymiss', database, name: Buffer.from(name) } as const;
  return { names: [], events: [event] };
}

export interface KeyWatchOptions extends Pick<KeyTrackingOptions, 'sessionOf'> {
  readonly settings: {
    readonly notifyKeyspaceEvents: string;
    readonly trackingTableMaxKeys: number;
  };
  readonly subscriptions: Subscriptions;
  /** `isInUse` may have changed. */
  readonly onUse: () => void;
}

export class KeyWatch {
  readonly tracking: KeyTracking;
  readonly #notifications: KeyNotifications;

  constructor(options: KeyWatchOptions) {
    const { settings, subscriptions } = options;
    this.#notifications = new KeyNotifications(settings, subscriptions);
    this.tracking = new KeyTracking({ ...options, flushes: subscriptions.flushes });
  }

  get isInUse(): boolean {
    return this.tracking.isInUse || this.#notifications.isOn;
  }

  get wantsMisses(): boolean {
    return this.#notifications.wantsMisses;
  }

  /** `source` and `isBeforeReply`: as in `KeyTracking.onChanged`. */
  onNews(
    { names, events, group }: KeyNews,
    source: Session | undefined,
    isBeforeReply = false,
  ): void {
    this.#notifications.onEvents(events);
    if (!this.tracking.isInUse) return;
    if (group !== undefined) this.tracking.onFlushOf(group);
    this.tracking.onChanged(names, source, isBeforeReply);
  }
}
