// Remote procedure calls over stream 0 of a channel. They keep their order with all other streams.

import { deserialize, serialize } from 'node:v8';
import type { Channel, Receiver } from './channel.js';
import { copyOf } from './ring.js';

const stream = 0;
const kinds = { part: 0, last: 1 };

type Procedure = (...args: never[]) => unknown;
type Arguments<Given> = Given extends (...args: infer List) => unknown ? List : never;
type Result<Given> = Given extends (...args: never[]) => infer Value ? Awaited<Value> : never;

/** A call with id 0 gets no answer. */
type Message =
  | { readonly id: number; readonly name: string; readonly args: readonly unknown[] }
  | { readonly id: number; readonly value: unknown }
  | { readonly id: number; readonly error: PlainError };

/** Serialization would drop an error's `code`. */
export type PlainError = Readonly<Record<'name' | 'message' | 'stack' | 'code' | 'cause', unknown>>;

export function plainError(error: NodeJS.ErrnoException): PlainError {
  const { name, message, stack, code, cause } = error;
  return {
    name,
    message,
    stack,
    code,
    cause: cause instanceof Error ? plainError(cause) : undefined,
  };
}

export function errorOf(plain: PlainError): Error {
  return Object.assign(new Error(), plain);
}

/** `Remote` describes the procedures that the other thread serves. */
export interface Caller<Remote> {
  readonly channel: Channel;
  call<Name extends keyof Remote & string>(
    name: Name,
    ...args: Arguments<Remote[Name]>
  ): Promise<Result<Remote[Name]>>;
  /** An error in the procedure ends the other thread. */
  notify<Name extends keyof Remote & string>(name: Name, ...args: Arguments<Remote[Name]>): void;
}

export class Calls implements Receiver {
  readonly channel: Channel;
  readonly #procedures = new Map<string, Procedure>();
  readonly #waiting = new Map<number, { resolve(value: unknown): void; reject(e: Error): void }>();
  #parts: Buffer[] = [];
  #lastId = 0;

  constructor(channel: Channel) {
    this.channel = channel;
    channel.receivers.set(stream, this);
  }

  serve<Local extends Record<keyof Local, Procedure>>(procedures: Local): void {
    for (const [name, run] of Object.entries<Procedure>(procedures))
      this.#procedures.set(name, run);
  }

  to<Remote>(): Caller<Remote> {
    return {
      channel: this.channel,
      call: (name, ...args) =>
        new Promise((resolve, reject) => {
          const id = ++this.#lastId;
          this.#send({ id, name, args });
          this.#waiting.set(id, { resolve, reject });
        }),
      notify: (name, ...args) => this.#send({ id: 0, name, args }),
    };
  }

  #send(message: Message): void {
    const bytes = serialize(message);
    if (this.channel.trySend(stream, kinds.last, bytes)) return;
    this.channel.send(stream, kinds.part, bytes);
    this.channel.send(stream, kinds.last);
  }

  receive(kind: number, bytes: Buffer, start: number, end: number): void {
    const parts = this.#parts;
    parts.push(copyOf(bytes, start, end));
    if (kind === kinds.part) return;
    this.#parts = [];
    const message = deserialize(parts.length === 1 ? parts[0]! : Buffer.concat(parts)) as Message;
    if ('name' in message) return this.#run(message.id, message.name, message.args as never[]);
    const waiting = this.#waiting.get(message.id)!;
    this.#waiting.delete(message.id);
    if ('error' in message) waiting.reject(errorOf(message.error));
    else waiting.resolve(message.value);
  }

  #run(id: number, name: string, args: never[]): void {
    const procedure = this.#procedures.get(name)!;
    if (id === 0) return void procedure(...args);
    new Promise((resolve) => resolve(procedure(...args))).then(
      (value) => this.#send({ id, value }),
      (error: Error) => this.#send({ id, error: plainError(error) }),
    );
  }
}
