// Messages about changes of keys, to subscribers at this port (`notify-keyspace-events`).
//
//   __keyspace@0__:KEY  says which event        __keyevent@0__:EVENT  says which key

import type { KeyEvent } from '../../../sqlite-sm/internal.js';
import type { Subscriptions } from './subscriptions.js';

export class KeyNotifications {
  readonly #settings: { readonly notifyKeyspaceEvents: string };
  readonly #subscriptions: Pick<Subscriptions, 'deliver'>;

  /** The option is read for each use, because CONFIG SET changes it. */
  constructor(
    settings: { readonly notifyKeyspaceEvents: string },
    subscriptions: Pick<Subscriptions, 'deliver'>,
  ) {
    this.#settings = settings;
    this.#subscriptions = subscriptions;
  }

  get isOn(): boolean {
    return /[KE]/.test(this.#settings.notifyKeyspaceEvents);
  }

  /** Whether keys are told that were looked for in vain. */
  get wantsMisses(): boolean {
    return this.isOn && this.#settings.notifyKeyspaceEvents.includes('m');
  }

  onEvents(events: readonly KeyEvent[]): void {
    const chosen = this.#settings.notifyKeyspaceEvents;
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
    this.#subscriptions.deliver({ channel, text, isSharded: false });
  }
}
