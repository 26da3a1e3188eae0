// The clients of a soak test. Like cluster clients, they send each request to the leader of its
// key, and follow MOVED. Client N owns the keys whose number leaves the remainder N.

import { setTimeout as sleep } from 'node:timers/promises';
import { keySlot, slotCount } from '../../sqlite-sm/internal.js';
import { Histogram } from '../load/histogram.js';
import { Random } from '../load/random.js';
import { Connection, lostError, type OnReply } from './connection.js';
import type { Ledger } from './ledger.js';
import { nameOf } from './shapes.js';

/** What has happened since the last call of `Clients.takeTally`. */
export class Tally {
  requests = 0;
  writes = 0;
  readonly latencies = new Histogram();
  /** By the first word of the error. */
  readonly errors = new Map<string, number>();
}

export interface ClientsOptions {
  readonly ledger: Ledger;
  readonly count: number;
  readonly readShare: number;
  /** Requests per second of all clients. Infinity: as many as the servers take. */
  readonly rate: number;
  /** The ports that a client may try when its leader is gone. */
  readonly ports: () => readonly number[];
}

/** A load without GETs still reads so often, to check values before they are overwritten. */
const checkShare = 1 / 100;
const retryMs = 50;
const bulkRequestsMax = 1000;
const bulkBytesMax = 400_000;
const bulkConnections = 10;

export class Clients {
  readonly #options: ClientsOptions;
  readonly #random = new Random(1);
  readonly #slots: Uint16Array;
  /** By slot. */
  readonly #ports = new Uint16Array(slotCount);
  #tally = new Tally();
  #isStopped = false;
  #nextDueMs = 0;
  #running: Promise<void>[] = [];
  readonly #connections: Map<number, Connection>[] = [];

  constructor(options: ClientsOptions) {
    this.#options = options;
    this.#slots = Uint16Array.from({ length: options.ledger.keyCount }, (_, key) =>
      keySlot(Buffer.from(options.ledger.shape.keyOf(key))),
    );
    this.#ports.fill(options.ports()[0]!);
  }

  takeTally(): Tally {
    const tally = this.#tally;
    this.#tally = new Tally();
    return tally;
  }

  /** Writes every key once. Rejects at an error other than a change of leader. */
  fill(): Promise<void> {
    const { ledger } = this.#options;
    return this.#forAllKeys(undefined, (connection, key, done) => {
      const version = ledger.nextVersion();
      const head = ledger.headOfSet(key, version, true);
      connection.push(head, ledger.tailOf(key, version), (error) => {
        if (error === undefined) ledger.onAcknowledged(key, version);
        else if (isUncertain(error, connection)) ledger.onUncertain(key, version);
        done(error);
      });
    });
  }

  /** Reads every key, at the leaders or at one server. `portOf` maps a leader's port to its own. */
  checkAll(portOf?: (leaderPort: number) => number): Promise<void> {
    const { ledger } = this.#options;
    return this.#forAllKeys(portOf, (connection, key, done) =>
      connection.push(ledger.requestOfGet(key), undefined, (error, value) => {
        if (error === undefined) ledger.check(key, value);
        done(error);
      }),
    );
  }

  start(): void {
    this.#running = Array.from({ length: this.#options.count }, (_, client) => this.#run(client));
  }

  /** Requests that are not answered within `patienceMs` count as errors. */
  async stop(patienceMs: number): Promise<void> {
    this.#isStopped = true;
    await Promise.race([Promise.all(this.#running), sleep(patienceMs, 0, { ref: false })]);
    for (const each of this.#connections)
      for (const connection of each.values()) connection.close();
    await Promise.all(this.#running);
  }

  #run(client: number): Promise<void> {
    const { ledger, count, readShare, rate } = this.#options;
    const connections = new Map<number, Connection>();
    this.#connections.push(connections);
    const ownKeys = Math.ceil((ledger.keyCount - client) / count);
    let connection: Connection;
    let [key, version, beganMs] = [0, 0, 0];
    return new Promise((resolve) => {
      const send = (): void => {
        if (this.#isStopped) return resolve();
        connection = connectionTo(connections, this.#ports[this.#slots[key]!]!, false);
        if (version === 0) connection.push(ledger.requestOfGet(key), undefined, onReply);
        else connection.push(ledger.headOfSet(key, version), ledger.tailOf(key, version), onReply);
        connection.flush();
      };
      const begin = (): void => {
        key = client + count * this.#random.below(ownKeys);
        version = this.#random.unit() < Math.max(readShare, checkShare) ? 0 : ledger.nextVersion();
        beganMs = performance.now();
        send();
      };
      const next = (nowMs: number): void => {
        this.#nextDueMs = Math.max(this.#nextDueMs + 1000 / rate, nowMs - 100);
        if (this.#nextDueMs <= nowMs) begin();
        else setTimeout(begin, this.#nextDueMs - nowMs);
      };
      const onReply: OnReply = (error, value) => {
        if (error !== undefined) return onError(error);
        const nowMs = performance.now();
        if (version === 0) ledger.check(key, value);
        else ledger.onAcknowledged(key, version);
        this.#tally.requests += 1;
        if (version !== 0) this.#tally.writes += 1;
        this.#tally.latencies.record(nowMs - beganMs);
        next(nowMs);
      };
      const onError = (error: string): void => {
        const isRerouted = this.#reroute(error, key);
        if (error.startsWith('MOVED')) return send();
        // No server has seen the request, so it goes on waiting for one.
        if (isRerouted && !connection.hasConnected) return void setTimeout(send, retryMs);
        if (version !== 0 && isUncertain(error, connection)) ledger.onUncertain(key, version);
        const kind = error.split(' ', 1)[0]!;
        this.#tally.errors.set(kind, (this.#tally.errors.get(kind) ?? 0) + 1);
        setTimeout(() => next(performance.now()), retryMs);
      };
      next(performance.now());
    });
  }

  /** Returns whether the error is about the way to the leader, which may be another one now. */
  #reroute(error: string, key: number): boolean {
    const slot = this.#slots[key]!;
    const from = this.#ports[slot]!;
    let to: number;
    if (error.startsWith('MOVED')) to = Number(error.split(':').at(-1));
    else if (error === lostError) {
      const ports = this.#options.ports();
      to = ports[this.#random.below(ports.length)] ?? from;
    } else return error.startsWith('CLUSTERDOWN') || error.startsWith('UNCERTAIN');
    this.#ports[slot] = to;
    return true;
  }

  async #forAllKeys(
    portOf: ((leaderPort: number) => number) | undefined,
    push: (connection: Connection, key: number, done: (error?: string) => void) => void,
  ): Promise<void> {
    const { keyCount, valueBytes } = this.#options.ledger;
    const bulkRequests = Math.min(bulkRequestsMax, Math.ceil(bulkBytesMax / valueBytes));
    const portOfKey = (key: number): number => {
      const port = this.#ports[this.#slots[key]!]!;
      return portOf?.(port) ?? port;
    };
    /** Returns the keys that have to be tried again. */
    const attempt = (connections: Map<number, Connection>, keys: number[]): Promise<number[]> =>
      new Promise((resolve, reject) => {
        const again: number[] = [];
        let open = keys.length;
        for (const port of new Set(keys.map(portOfKey))) {
          const connection = connectionTo(connections, port, portOf !== undefined);
          for (const key of keys.filter((each) => portOfKey(each) === port)) {
            push(connection, key, (error) => {
              if (error !== undefined) again.push(key);
              if (error !== undefined && !this.#reroute(error, key)) reject(new Error(error));
              open -= 1;
              if (open === 0) resolve(again);
            });
          }
          connection.flush();
        }
      });
    let nextKey = 0;
    const work = async (): Promise<void> => {
      const connections = new Map<number, Connection>();
      try {
        while (nextKey < keyCount) {
          const first = nextKey;
          nextKey = Math.min(keyCount, first + bulkRequests);
          let keys = Array.from({ length: nextKey - first }, (_, at) => first + at);
          for (let tries = 0; keys.length > 0; tries += 1) {
            if (tries === 1200) throw new Error(`${nameOf(keys[0]!)} is not served`);
            if (tries > 1) await sleep(retryMs);
            keys = await attempt(connections, keys);
          }
        }
      } finally {
        nextKey = keyCount;
        for (const connection of connections.values()) connection.close();
      }
    };
    await Promise.all(Array.from({ length: bulkConnections }, work));
  }
}

function connectionTo(known: Map<number, Connection>, port: number, isReadonly: boolean) {
  let connection = known.get(port);
  if (connection === undefined || connection.isClosed) {
    connection = new Connection(port);
    known.set(port, connection);
    if (isReadonly) connection.push('*1\r\n$8\r\nREADONLY\r\n', undefined, () => {});
  }
  return connection;
}

function isUncertain(error: string, connection: Connection): boolean {
  return error.startsWith('UNCERTAIN') || (error === lostError && connection.hasConnected);
}
