// Redis or a base port, with two clients that send the steps, and others that are told of changes.

import assert from 'node:assert/strict';
import { toBuffer } from '../../sqlite-sm/machine-fixture.js';
import { type Answer, ErrorAnswer, encodeRequest, RespConnection } from '../resp-connection.js';
import { keysOf, tags, type Words } from './commands.js';
import { eventClasses } from './exceptions.js';
import { preparations, type Step } from './steps.js';

export interface Observation {
  /** One for each call of the step. */
  readonly replies: readonly Answer[];
  /** By database and key. Events of different keys may come in any order. */
  readonly events: Readonly<Record<string, readonly string[]>>;
  /**
   * Sorted keys, by who was told to forget them:
   * - `cache`: a client that has read the keys of the step before it
   * - `broadcast`: a client with BCAST
   * - `noLoop`: the second client, which has BCAST and NOLOOP
   * - `own`: the first client, with its replies. In RESP3 it has BCAST
   */
  readonly invalidations: Readonly<Record<string, readonly string[]>>;
}

/** Written after each step. A group tells of changes in order, so these are its last. */
const markers: readonly string[] = tags.map((tag) => `${tag}marker`);
/** Stands for the invalidation of all keys. */
const allKeys = '(all keys)';

/** Keeps invalidations apart from replies. */
class Client {
  readonly connection: RespConnection;
  readonly #invalidated = new Set<string>();

  static async open(port: number, ...commands: Words[]): Promise<Client> {
    const client = new Client(await RespConnection.open(port));
    const errors = (await client.send(commands)).filter((reply) => reply instanceof ErrorAnswer);
    assert.deepEqual(errors, []);
    return client;
  }

  private constructor(connection: RespConnection) {
    this.connection = connection;
  }

  /** The keys that were invalidated since `takeInvalidated`. */
  get invalidated(): string[] {
    return [...this.#invalidated].filter((key) => !markers.includes(key)).sort();
  }

  /** In one write. */
  async send(commands: readonly Words[]): Promise<Answer[]> {
    const requests = commands.map((words) => encodeRequest(words.map(toBuffer)));
    this.connection.send(Buffer.concat(requests));
    const replies: Answer[] = [];
    while (replies.length < commands.length) {
      const answer = await this.connection.next();
      if (!this.#noteInvalidation(answer)) replies.push(answer);
    }
    return replies;
  }

  /** Waits for the markers. */
  async takeInvalidated(): Promise<string[]> {
    while (!markers.every((marker) => this.#invalidated.has(marker))) {
      assert(this.#noteInvalidation(await this.connection.next()), 'a reply without a command');
    }
    const { invalidated } = this;
    this.#invalidated.clear();
    return invalidated;
  }

  #noteInvalidation(answer: Answer): boolean {
    const [kind, keys] = Array.isArray(answer) ? answer : [];
    if (!Buffer.isBuffer(kind) || kind.toString() !== 'invalidate') return false;
    if (keys === null) this.#invalidated.add(allKeys);
    else for (const key of keys as Buffer[]) this.#invalidated.add(key.toString('latin1'));
    return true;
  }
}

type Clients = Record<'first' | 'second' | 'subscriber' | 'broadcast' | 'cache' | 'marker', Client>;

export class ObservedServer {
  readonly #clients: Clients;
  readonly #protocol: 2 | 3;

  /** Deletes all its data. `protocol`: that of the first client. */
  static async open(port: number, protocol: 2 | 3): Promise<ObservedServer> {
    const tracking = (...options: string[]): Promise<Client> =>
      Client.open(port, ['HELLO', '3'], ['CLIENT', 'TRACKING', 'ON', ...options]);
    const notify = ['CONFIG', 'SET', 'notify-keyspace-events', eventClasses];
    const clients = {
      // DBSIZE is answered when the flush is applied, so the others do not hear of it.
      marker: await Client.open(port, ['FLUSHALL'], ...preparations, ['DBSIZE'], notify),
      first: await (protocol === 3 ? tracking('BCAST') : Client.open(port)),
      second: await tracking('BCAST', 'NOLOOP'),
      subscriber: await Client.open(port, ['PSUBSCRIBE', '__keyevent@*']),
      broadcast: await tracking('BCAST'),
      cache: await tracking(),
    };
    return new ObservedServer(clients, protocol);
  }

  private constructor(clients: Clients, protocol: 2 | 3) {
    this.#clients = clients;
    this.#protocol = protocol;
  }

  async take({ db, pipelines }: Step): Promise<Observation> {
    const { first, second, subscriber, broadcast, cache, marker } = this.#clients;
    const keys = pipelines.flatMap(({ calls }) => calls.flatMap(({ words }) => keysOf(words)));
    await cache.send([...new Set(keys)].map((key) => ['EXISTS', key]));
    const replies: Answer[] = [];
    for (const { client, calls } of pipelines) {
      const commands = [['SELECT', `${db}`], ...calls.map(({ words }) => words)];
      replies.push(...(await (client === 0 ? first : second).send(commands)).slice(1));
    }
    await first.send([['PING']]);
    // What the second client has changed may be told later.
    const own = pipelines.length === 1 ? first.invalidated : [];
    // Only now, because a flush ends the tracking of all keys.
    await cache.send(markers.map((key) => ['EXISTS', key]));
    await marker.send(markers.map((key) => ['SET', key, '']));
    if (this.#protocol === 3) await first.takeInvalidated();
    const invalidations = {
      cache: await cache.takeInvalidated(),
      broadcast: await broadcast.takeInvalidated(),
      noLoop: await second.takeInvalidated(),
      own,
    };
    return { replies, events: await eventsOf(subscriber.connection), invalidations };
  }

  close(): void {
    for (const { connection } of Object.values(this.#clients)) connection.close();
  }
}

async function eventsOf(subscriber: RespConnection): Promise<Observation['events']> {
  const events: Record<string, string[]> = {};
  for (const awaited = new Set(markers); awaited.size > 0;) {
    const [, , channel, name] = (await subscriber.next()) as Buffer[];
    const [, db, event] = /@(\d+)__:(.*)/.exec(String(channel))!;
    const key = name!.toString('latin1');
    const id = `${db} ${key}`;
    if (!markers.includes(key)) events[id] = [...(events[id] ?? []), event!];
    else if (event === 'set') awaited.delete(key);
  }
  return events;
}
