// What a `VariedClient` sends: settings of its connection, and pipelines that repeat one command.
// Those are what read batches and runs take (docs/decisions/requests.md#read-batches and
// docs/decisions/requests.md#runs).

import { limits } from '../../src/options/limits.js';
import type { ConnectionModel } from '../checkers/connection-model.js';
import type { SimWorld } from '../faults/sim-world.js';
import { userNames } from './half-user.js';

export type Words = readonly string[];

/** Each family has keys of its own, with the same names in all databases. */
const families = {
  string: { writes: ['SET', 'SET', 'SET', 'APPEND'], reads: ['GET', 'GET', 'STRLEN'] },
  counter: { writes: ['INCR', 'INCR', 'DECR'], reads: ['GET'] },
  list: { writes: ['LPUSH', 'RPUSH', 'RPUSH', 'LPOP', 'RPOP'], reads: ['LINDEX'] },
  hash: { writes: ['HSET'], reads: ['HGET'] },
  // RESP3 has a type of its own for a score.
  zset: { writes: ['ZADD'], reads: ['ZSCORE'] },
} as const;
type Family = keyof typeof families;
const drawnFamilies: readonly Family[] = [
  ...(['string', 'string', 'string', 'counter', 'counter'] as const),
  ...(['list', 'list', 'hash', 'hash', 'zset', 'zset'] as const),
];
const ofAnyType = { writes: ['DEL', 'PEXPIREAT', 'PEXPIREAT'], reads: ['PEXPIRETIME'] };
/** The year 2100. */
const farMs = 4_102_444_800_000;
/** A run begins after 16 equal records. */
const lengths = { writes: [1, 2, 5, 5, 5, 40], reads: [1, 2, 5, 5, 5, 20] };
const largeValuesMax = 5;

export class VariedCommands {
  readonly #world: SimWorld;
  readonly #prefix: string;
  readonly #model: ConnectionModel;
  readonly #databases: Words;
  #family: Family = 'string';
  #kind: 'reads' | 'writes' = 'reads';
  #serial = 0;

  /** All keys begin with `prefix`. */
  constructor(world: SimWorld, model: ConnectionModel, prefix: string, databases: Words) {
    this.#world = world;
    this.#prefix = prefix;
    this.#model = model;
    this.#databases = databases;
  }

  greeting(): readonly Words[] {
    return [['HELLO', this.#pick(['2', '3'])], this.select()];
  }

  /** Changes one setting. Those that turn the fast paths off are soon taken back. */
  setting(): readonly Words[] {
    const { user, isTracking, protocol, isSubscribed } = this.#model.session;
    if (user !== 'default' && this.#chance(0.6)) return [['AUTH', 'default', 'x']];
    if (isTracking && this.#chance(0.3)) return [['CLIENT', 'TRACKING', 'OFF']];
    const mode = this.#pick([[], [], [], ['BCAST', 'PREFIX', this.#prefix]]);
    const track = [
      ['HELLO', '3'],
      ['CLIENT', 'TRACKING', 'OFF'],
      ['CLIENT', 'TRACKING', 'ON', ...mode],
    ];
    return this.#pick([
      [this.select()],
      [this.select()],
      [['HELLO', protocol === 2 || isSubscribed ? '3' : '2']],
      [['AUTH', this.#pick(userNames), 'x']],
      track,
      track,
    ]);
  }

  select(): Words {
    return ['SELECT', this.#pick(this.#databases)];
  }

  subscribe(): Words {
    return ['PSUBSCRIBE', `__keyspace@*__:${this.#prefix}*`];
  }

  /** One command many times, mostly on the keys of the last pipeline. Reads and writes alternate. */
  repetitions(): readonly Words[] {
    if (this.#chance(0.15)) this.#family = this.#pick(drawnFamilies);
    this.#kind = this.#chance(this.#kind === 'reads' ? 0.7 : 0.1) ? 'writes' : 'reads';
    const names = this.#chance(0.15) ? ofAnyType : families[this.#family];
    const name = this.#pick<string>(names[this.#kind]);
    const bytes = this.#pick([0, 0, 70, 300, name === 'SET' ? this.#pick([30_000, 70_000]) : 0]);
    const count = Math.min(
      this.#pick(lengths[this.#kind]),
      bytes > 1_000 ? largeValuesMax : Infinity,
    );
    const shared = ['string', 'counter'].includes(this.#family) ? undefined : this.#key();
    const commands = Array.from({ length: count }, () => {
      const key = shared === undefined || this.#chance(0.02) ? this.#key() : shared;
      return [name, key, ...this.#argumentsOf(name, bytes)];
    });
    const odd = this.#pick(commands);
    if (this.#chance(0.1)) odd[1] = odd[1]!.padStart(limits.keyBytesMax + 1, 'k');
    else if (this.#chance(0.05)) odd[1] = this.#key(this.#pick(drawnFamilies));
    return commands;
  }

  /** The keys of the last pipeline expire after a millisecond. */
  expiries(): readonly Words[] {
    const keys = new Set([this.#key(), this.#key(), this.#key()]);
    return [...keys].map((key) => ['PEXPIRE', key, '1']);
  }

  /** The user `half` may use those that end in 1. */
  #key(family = this.#family): string {
    const suffixes = family === 'string' ? ['0', '1', '01', '11', '21'] : ['0', '1', '1'];
    return `${this.#prefix}${family}${this.#pick(suffixes)}`;
  }

  #argumentsOf(name: string, bytes: number): Words {
    this.#serial += 1;
    const value = `v${this.#serial}.`.padEnd(bytes, `${this.#serial},`);
    const field = `f${this.#world.integer(0, this.#family === 'zset' ? 2 : 20)}`;
    if (['SET', 'LPUSH', 'RPUSH'].includes(name)) return [value];
    if (name === 'APPEND') return [`a${this.#serial}`];
    if (name === 'HSET') return [field, value];
    if (name === 'ZADD') return [`${this.#serial}`, field];
    if (name === 'HGET' || name === 'ZSCORE') return [field];
    if (name === 'LINDEX') return [`${this.#world.integer(-20, 20)}`];
    return name === 'PEXPIREAT' ? [`${farMs + this.#serial}`] : [];
  }

  #chance(share: number): boolean {
    return this.#world.random() < share;
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#world.integer(0, items.length - 1)]!;
  }
}
