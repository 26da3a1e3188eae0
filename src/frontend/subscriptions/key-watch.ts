// Tells the clients of a port about changes of keys: notifications and CLIENT TRACKING. A replica
// gets the events from its state machine, and a proxy from the leaders of all groups.
//
// Notifications (`notify-keyspace-events`) go to the subscribers of two kinds of channels:
//
//   __keyspace@0__:KEY  says which event        __keyevent@0__:EVENT  says which key

import type { KeyEvent } from '../../../sqlite-sm/internal.js';
import type { Caller, KeyEvents } from '../../link/index.js';
import { sessionOf } from '../connection/session.js';
import { KeyTracking, type KeyTrackingOptions } from './key-tracking.js';
import type { Subscriptions } from './subscriptions.js';

export interface KeyWatchOptions extends Pick<KeyTrackingOptions, 'sessionOf' | 'onUse'> {
  /** They are read for each use, because CONFIG SET changes them. */
  readonly settings: {
    readonly notifyKeyspaceEvents: string;
    readonly trackingTableMaxKeys: number;
  };
  readonly subscriptions: Subscriptions;
}

export class KeyWatch {
  readonly tracking: KeyTracking;
  readonly #options: KeyWatchOptions;

  constructor(options: KeyWatchOptions) {
    this.#options = options;
    this.tracking = new KeyTracking({ ...options, flushes: options.subscriptions.flushes });
  }

  get isInUse(): boolean {
    return this.tracking.isInUse || this.#notifies;
  }

  /** Whether keys are told that were looked for in vain. */
  get wantsMisses(): boolean {
    return this.#notifies && this.#options.settings.notifyKeyspaceEvents.includes('m');
  }

  /** `source` and `isBeforeReply`: as in `KeyTracking.onChanged`. */
  onEvents(
    { names, events, group }: KeyEvents,
    source: Caller | undefined,
    isBeforeReply = false,
  ): void {
    this.#notify(events);
    if (!this.tracking.isInUse) return;
    if (group !== undefined) this.tracking.onFlushOf(group);
    this.tracking.onChanged(names, source?.tracking && sessionOf(source), isBeforeReply);
  }

  get #notifies(): boolean {
    return /[KE]/.test(this.#options.settings.notifyKeyspaceEvents);
  }

  #notify(events: readonly KeyEvent[]): void {
    const chosen = this.#options.settings.notifyKeyspaceEvents;
    if (chosen === '') return;
    const isAll = chosen.includes('A');
    for (const { eventClass, event, database, name } of events) {
      const isOfAll = eventClass !== 'm' && eventClass !== 'n';
      if (!(isAll && isOfAll) && !chosen.includes(eventClass)) continue;
      if (chosen.includes('K')) {
        const prefix = Buffer.from(`__keyspace@${database}__:`);
        this.#tell(Buffer.concat([prefix, name]), Buffer.from(event));
      }
      if (chosen.includes('E')) this.#tell(Buffer.from(`__keyevent@${database}__:${event}`), name);
    }
  }

  #tell(channel: Buffer, text: Buffer): void {
    this.#options.subscriptions.deliver({ channel, text, isSharded: false });
  }
}
