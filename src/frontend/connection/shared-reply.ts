// A reply that goes to many clients, such as a message to the subscribers of a channel. It is
// encoded once for each version of the protocol.

import { encodeReply, type ProtocolVersion, type Reply } from '../../../resp/internal.js';

export class SharedReply {
  readonly reply: Reply;
  #resp2: Buffer | undefined;
  #resp3: Buffer | undefined;

  constructor(reply: Reply) {
    this.reply = reply;
  }

  /** The bytes must not be changed. */
  encodedFor(protocol: ProtocolVersion): Buffer {
    if (protocol === 3) {
      this.#resp3 ??= encodeReply(this.reply, 3);
      return this.#resp3;
    }
    this.#resp2 ??= encodeReply(this.reply, 2);
    return this.#resp2;
  }
}
