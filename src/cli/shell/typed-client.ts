// The shared client with replies that keep their types. It reads only on demand, so a slow reader
// of a subscription does not fill the shell's memory.

import { ReplyParser, type Value } from '../../../resp/text/index.js';
import { AdminClient } from '../../client/index.js';
import type { Command } from './command.js';

export class TypedClient extends AdminClient {
  readonly #chunks = this.takeInput()[Symbol.asyncIterator]();
  readonly #replies: Value[] = [];
  readonly #parser = new ReplyParser((value) => this.#replies.push(value));

  /** The next reply or push message. After a rejection the client is closed. */
  async read(): Promise<Value> {
    try {
      while (this.#replies.length === 0) {
        const chunk = await this.#chunks.next();
        if (chunk.done) throw new Error('the connection was closed');
        this.#parser.feed(chunk.value);
      }
      return this.#replies.shift()!;
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** For the shell's own commands. Skips push messages. */
  async request(command: Command, timeoutMs: number): Promise<Value> {
    const timer = setTimeout(() => this.close(new Error('it does not answer')), timeoutMs);
    try {
      this.write(command);
      for (;;) {
        const reply = await this.read();
        if (reply.type !== 'push') return reply;
      }
    } finally {
      clearTimeout(timer);
    }
  }
}
