// Values of which every thread has a copy, such as options. Any thread may change them, and none
// waits for another.
//
// A change is broadcast, and then counted in shared memory. A thread that calls `catchUp` before it
// handles a request therefore sees every change that was acknowledged before the request was sent.
// Concurrent changes of a value are ordered by a shared sequence number.

import { randomUUID } from 'node:crypto';
import { deserialize, serialize } from 'node:v8';
import { BroadcastChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads';

/** Every thread must open it before the first change. */
export interface StateOrigin {
  readonly name: string;
  readonly counters: Uint32Array;
  readonly values: Uint8Array;
}

const begunAt = 0;
const sentAt = 1;

export function stateOrigin<State>(values: State): StateOrigin {
  const counters = new Uint32Array(new SharedArrayBuffer(8));
  return { name: randomUUID(), counters, values: serialize(values) };
}

export class SharedState<State extends object> {
  readonly values: Readonly<State>;
  /** Also called for this thread's own changes. */
  onChange: (change: Partial<State>) => void = () => {};
  readonly #channel: BroadcastChannel;
  readonly #counters: Uint32Array;
  /** The number of the last change of each value. */
  readonly #numbers = new Map<string, number>();
  #seenCount = 0;

  constructor({ name, counters, values }: StateOrigin) {
    this.values = deserialize(values) as State;
    this.#counters = counters;
    this.#channel = new BroadcastChannel(name).unref();
    this.#channel.onmessage = (event) => this.#receive((event as { data: Uint8Array }).data);
  }

  change(change: Partial<State>): void {
    const number = Atomics.add(this.#counters, begunAt, 1);
    // Unlike `postMessage`, `serialize` preserves buffers.
    this.#channel.postMessage(serialize([number, change]));
    Atomics.add(this.#counters, sentAt, 1);
    this.#apply(number, change);
  }

  catchUp(): void {
    const count = Atomics.load(this.#counters, sentAt);
    if (count === this.#seenCount) return;
    this.#seenCount = count;
    const port = this.#channel as unknown as MessagePort;
    for (let next = receiveMessageOnPort(port); next; next = receiveMessageOnPort(port)) {
      this.#receive(next.message as Uint8Array);
    }
  }

  close(): void {
    this.#channel.close();
  }

  #receive(bytes: Uint8Array): void {
    this.#apply(...(deserialize(bytes) as [number, Partial<State>]));
  }

  #apply(number: number, change: Partial<State>): void {
    const newer = Object.entries(change).filter(
      ([name]) => number > (this.#numbers.get(name) ?? -1),
    );
    for (const [name] of newer) this.#numbers.set(name, number);
    const applied = Object.fromEntries(newer) as Partial<State>;
    Object.assign(this.values, applied);
    if (newer.length > 0) this.onChange(applied);
  }
}
