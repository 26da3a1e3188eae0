// What a connection must be told, if no other client uses its keys. The model executes one command
// at a time, with the connection's database, user and protocol, so it shares no shortcut with the
// server.

import assert from 'node:assert/strict';
import { limits } from '../../src/options/limits.js';

export interface Expectation {
  /** As `plain` gives it, or a pattern for its text. */
  readonly reply: unknown;
  /** The client may cache this key. */
  readonly reads?: string;
  /** The command changes this key. */
  readonly writes?: string;
}

type Value =
  | { readonly type: 'string'; text: string }
  | { readonly type: 'list'; readonly elements: string[] }
  | { readonly type: 'hash' | 'zset'; readonly fields: Map<string, string> };

type Entry = Value & { expiresMs?: number };

/** Whether the user may run the command on the key. */
type Permissions = (user: string, command: string, key: string) => boolean;

const anything = /^(?!-)/;
const commandsOfType = {
  string: ['SET', 'GET', 'STRLEN', 'APPEND', 'INCR', 'DECR'],
  list: ['LPUSH', 'RPUSH', 'LPOP', 'RPOP', 'LINDEX'],
  hash: ['HSET', 'HGET'],
  zset: ['ZADD', 'ZSCORE'],
} as const;
const types = Object.keys(commandsOfType) as Value['type'][];

export class ConnectionModel {
  readonly #isPermitted: Permissions;
  /** By database and name. They outlive the connection. */
  readonly #keys = new Map<string, Entry>();
  session = newSession();

  constructor(isPermitted: Permissions) {
    this.#isPermitted = isPermitted;
  }

  /** Only PING and commands about subscriptions are allowed. */
  get isListening(): boolean {
    return this.session.isSubscribed && this.session.protocol === 2;
  }

  reconnect(): void {
    this.session = newSession();
  }

  /** Undefined: the command has no reply. */
  execute(command: readonly string[]): Expectation | undefined {
    const { isSkipping } = this.session;
    this.session.isSkipping = false;
    const expectation = this.#configure(command) ?? this.#checkAndRun(command);
    return isSkipping || this.session.isSkipping ? undefined : expectation;
  }

  #configure([name, first, second]: readonly string[]): Expectation | undefined {
    const { session } = this;
    if (name === 'SELECT') session.database = Number(first);
    else if (name === 'HELLO') session.protocol = Number(first);
    else if (name === 'AUTH') session.user = first!;
    else if (name === 'PSUBSCRIBE') session.isSubscribed = true;
    else if (name === 'MULTI' || name === 'DISCARD') session.isInMulti = name === 'MULTI';
    else if (name !== 'CLIENT') return undefined;
    else if (first === 'TRACKING') session.isTracking = second === 'ON';
    else if (first === 'REPLY') session.isSkipping = true;
    return { reply: anything };
  }

  #checkAndRun(command: readonly string[]): Expectation {
    const [name, key] = command as [string, string];
    const { user, database, isInMulti } = this.session;
    if (!this.#isPermitted(user, name, key)) return { reply: /^-NOPERM / };
    if (this.isListening) return { reply: /^-ERR Can't execute / };
    if (key.length > limits.keyBytesMax) return { reply: /^-ERR key is longer / };
    if (isInMulti) return { reply: 'QUEUED' };
    const place = `${database}:${key}`;
    const type = types.find((each) => commandsOfType[each].some((other) => other === name));
    const found = this.#keys.get(place);
    if (type === undefined) return this.#runOnAnyType(command, place, found);
    if (found !== undefined && found.type !== type && name !== 'SET') {
      return { reply: /^-WRONGTYPE / };
    }
    const entry = found === undefined || name === 'SET' ? emptyValue(type) : found;
    const expectation = this.#run(command, entry, found !== undefined);
    if (expectation.writes !== undefined) this.#keys.set(place, entry);
    if (entry.type === 'list' && entry.elements.length === 0) this.#keys.delete(place);
    return expectation;
  }

  #runOnAnyType([name, key, time]: readonly string[], place: string, entry?: Entry): Expectation {
    if (name === 'PEXPIRETIME') {
      return { reply: entry === undefined ? -2 : (entry.expiresMs ?? -1), reads: key! };
    }
    if (entry === undefined) return { reply: 0 };
    if (name === 'PEXPIREAT') entry.expiresMs = Number(time);
    // The client sends nothing more until the time of a PEXPIRE has passed.
    else if (name === 'DEL' || name === 'PEXPIRE') this.#keys.delete(place);
    else assert.fail(`The model has no ${name}`);
    return { reply: 1, writes: key! };
  }

  #run(command: readonly string[], value: Value, exists: boolean): Expectation {
    const [name, key, first, second] = command as [string, string, string, string];
    const read = (reply: unknown): Expectation => ({ reply, reads: key });
    const written = (reply: unknown): Expectation => ({ reply, writes: key });
    if (value.type === 'string') {
      if (name === 'GET') return read(exists ? value.text : null);
      if (name === 'STRLEN') return read(value.text.length);
      if (name === 'SET' || name === 'APPEND') {
        value.text += first;
        return written(name === 'SET' ? 'OK' : value.text.length);
      }
      if (exists && !/^-?\d+$/.test(value.text)) return { reply: /^-ERR value is not an integer/ };
      value.text = String(Number(value.text) + (name === 'INCR' ? 1 : -1));
      return written(Number(value.text));
    }
    if (value.type === 'list') {
      const { elements } = value;
      if (name === 'LINDEX') return read(elements.at(Number(first)) ?? null);
      if (name === 'LPUSH') return written(elements.unshift(first));
      if (name === 'RPUSH') return written(elements.push(first));
      if (!exists) return { reply: null };
      return written(name === 'LPOP' ? elements.shift() : elements.pop());
    }
    const { fields } = value;
    if (name === 'HGET' || name === 'ZSCORE') {
      const text = fields.get(first) ?? null;
      const isDouble = name === 'ZSCORE' && text !== null && this.session.protocol === 3;
      return read(isDouble ? Number(text) : text);
    }
    // As in Redis, the same score is no change, and has no notification.
    if (name === 'ZADD' && fields.get(second) === first) return { reply: 0 };
    const { size } = fields;
    if (name === 'HSET') fields.set(first, second);
    else fields.set(second, first);
    return written(fields.size - size);
  }
}

function newSession() {
  return {
    database: 0,
    protocol: 2,
    user: 'default',
    isTracking: false,
    isSubscribed: false,
    isInMulti: false,
    /** CLIENT REPLY SKIP was the last command. */
    isSkipping: false,
  };
}

function emptyValue(type: Value['type']): Value {
  if (type === 'string') return { type, text: '' };
  return type === 'list' ? { type, elements: [] } : { type, fields: new Map() };
}

export function meets({ reply: expected }: Expectation, reply: unknown): boolean {
  if (!(expected instanceof RegExp)) return reply === expected;
  return expected.test(typeof reply === 'string' ? reply : JSON.stringify(reply));
}
