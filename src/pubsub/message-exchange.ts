// How a port reaches the subscribers of all other ports, at this server and at others. The exchange
// itself is in `message-hub.ts`.

import type { Reply } from '../../resp/internal.js';

/** A message that a client sends by PUBLISH or SPUBLISH. The bytes are valid during a call. */
export interface Message {
  readonly channel: Buffer;
  readonly text: Buffer;
  /** Its channel is one of SSUBSCRIBE. */
  readonly isSharded: boolean;
}

/** A port, as the exchange sees it. */
export interface ExchangePort {
  /** `done` gets the number of clients that get the message, usually at once. */
  deliver(message: Message, done: (receivers: number) => void): void;
  /** See `Subscriptions.answer`. */
  answer(question: readonly Buffer[], done: (answer: Reply) => void): void;
}

/** The exchange, as a port sees it. */
export interface ExchangeMember {
  /**
   * Passes the message to all other ports, in the order of the calls. `done` is called once, within
   * a second, with the number of clients that get it there, as far as is known.
   */
  publish(message: Message, done?: (receivers: number) => void): void;
  /** `done` is called once, within a second, with the answers of the other ports that gave one. */
  ask(question: readonly Buffer[], done: (answers: readonly Reply[]) => void): void;
  /** The port has one more name with subscribers, or one less. */
  countNames?(change: 1 | -1): void;
  leave(): void;
}

export interface MessageExchange {
  join(port: ExchangePort): ExchangeMember;
}
