// CLIENT TRACKING at a simulated port.

import type { Timers } from '../../raft/index.js';
import { KeyWatch } from '../../src/frontend/subscriptions/key-watch.js';
import { Subscriptions } from '../../src/frontend/subscriptions/subscriptions.js';
import { defaultOptions } from '../src/options/default-options.js';
import { noOtherPorts } from '../src/pubsub/no-other-ports.js';

export function simulatedKeyWatch(timers: Timers, onUse: () => void): KeyWatch {
  return new KeyWatch({
    settings: defaultOptions,
    subscriptions: new Subscriptions(noOtherPorts, timers),
    // No simulated client uses REDIRECT.
    sessionOf: () => undefined,
    onUse,
  });
}
