// CLIENT TRACKING and keyspace notifications at a simulated port.

import type { Timers } from '../../raft/index.js';
import { KeyWatch } from '../../src/frontend/subscriptions/key-watch.js';
import { Subscriptions } from '../../src/frontend/subscriptions/subscriptions.js';
import { defaultOptions } from '../src/options/default-options.js';
import { noOtherPorts } from '../src/pubsub/no-other-ports.js';

export class SimKeyWatch extends KeyWatch {
  readonly subscriptions: Subscriptions;

  constructor(timers: Timers, hasNotifications: boolean, onUse: () => void) {
    const subscriptions = new Subscriptions(noOtherPorts, timers);
    super({
      settings: { ...defaultOptions, notifyKeyspaceEvents: hasNotifications ? 'KA' : '' },
      subscriptions,
      // No simulated client uses REDIRECT.
      sessionOf: () => undefined,
      onUse,
    });
    this.subscriptions = subscriptions;
  }
}
