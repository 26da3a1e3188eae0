// Encodes the elements of a long reply one at a time, so that its maker can yield between them.

import {
  type BulksReply,
  type ProtocolVersion,
  type Reply,
  ReplyBuffer,
} from '../../../resp/internal.js';
import { SearchError } from './errors.js';

const replyBytesMax = 64 * 1024 * 1024;

export class EncodedElements {
  readonly #protocol: ProtocolVersion;
  readonly #buffer = new ReplyBuffer();
  #count = 0;

  constructor(protocol: ProtocolVersion) {
    this.#protocol = protocol;
  }

  add(element: Reply): void {
    this.#buffer.append(element, this.#protocol);
    this.#count++;
    if (this.#buffer.byteLength > replyBytesMax) {
      throw new SearchError('A reply may have at most 64 MiB. Use a smaller LIMIT or COUNT');
    }
  }

  /**
   * In a map, keys and values take turns. The elements need not be bulk strings, so only the
   * encoder may read this reply, and only for a client with the same protocol.
   */
  reply(as: 'array' | 'set' | 'map'): BulksReply {
    const textBytes = this.#buffer.byteLength;
    return { kind: 'bulks', as, count: this.#count, textBytes, pieces: this.#buffer.take() };
  }
}
