// A message exchange for tests of a single port.

import type { MessageExchange } from '../../../src/pubsub/message-exchange.js';

export const noOtherPorts: MessageExchange = {
  join: () => ({
    publish: (_message, done) => done?.(0),
    ask: (_question, done) => done([]),
    leave: () => {},
  }),
};
