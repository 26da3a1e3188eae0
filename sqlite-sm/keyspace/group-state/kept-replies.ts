// The unconfirmed replies of a session. They are added and forgotten in the order of their numbers,
// once per command on every replica, so they are a queue and not a map.

import { packedReplyLength, type Reply } from '../../../resp/internal.js';

export class KeptReplies {
  /** The sum of their `keptLength`. */
  byteLength = 0;
  #numbers: number[] = [];
  #replies: Reply[] = [];
  #lengths: number[] = [];
  /** The elements before this one are forgotten. */
  #head = 0;

  /** The number is higher than all others. */
  add(number: number, reply: Reply, length = keptLength(reply)): void {
    this.#numbers.push(number);
    this.#replies.push(reply);
    this.#lengths.push(length);
    this.byteLength += length;
  }

  /** Forgets the replies up to this number. */
  forget(confirmed: number): void {
    const numbers = this.#numbers;
    const replies = this.#replies;
    for (; this.#head < numbers.length && numbers[this.#head]! <= confirmed; this.#head++) {
      this.byteLength -= this.#lengths[this.#head]!;
      replies[this.#head] = null;
    }
    if (this.#head * 2 < numbers.length) return;
    this.#numbers = numbers.slice(this.#head);
    this.#replies = replies.slice(this.#head);
    this.#lengths = this.#lengths.slice(this.#head);
    this.#head = 0;
  }

  entries(): [number, Reply][] {
    const head = this.#head;
    return this.#numbers.slice(head).map((number, at) => [number, this.#replies[head + at]!]);
  }
}

/** The length of a reply in the packed map of all replies. */
export function keptLength(reply: Reply): number {
  return packedReplyLength(reply, 1);
}
