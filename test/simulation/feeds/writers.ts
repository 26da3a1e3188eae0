// The actions of the clients, which record the writes of each key.
//
// A write whose outcome is unknown may take effect at any time, so its writer then takes new keys.

import assert from 'node:assert/strict';
import { slotOfKey } from '../../checkers/databases.js';
import type { SimWorld } from '../../faults/sim-world.js';
import { type Action, isRefused, isUncertain, type Words } from '../searches/client.js';
import type { SimServer } from '../sim-server.js';
import type { Write } from './checker.js';
import { type Change, expiringField, type State, withField, withoutField } from './model.js';

/** The feed covers it, and its slot is among those that move. */
export const streamKey = '{1}feed';

export const tagCount = 6;
const keysPerWriter = 3;
const oldKeyCount = 18;
const liveMsMax = 150;
const script = 'for _, call in ipairs(ARGV) do redis.call(unpack(cjson.decode(call))) end return 1';

interface Command extends Change {
  /** The second one is the key. */
  readonly words: Words;
}

export class Writers {
  readonly writes = new Map<string, Write[]>();
  hasFeed = false;
  flushCount = 0;
  readonly #world: SimWorld;
  readonly #servers: () => readonly SimServer[];
  #valueCount = 0;

  constructor(world: SimWorld, servers: () => readonly SimServer[]) {
    this.#world = world;
    this.#servers = servers;
  }

  /** Writes keys that only `INITIAL` reports. */
  *fill(): Action {
    const commands = Array.from({ length: oldKeyCount }, () => this.#drawUpdate(this.#newKey()));
    return yield* this.#write(commands, transactionOf(commands));
  }

  *createFeed(): Action {
    const reply = yield* this.#ask([
      ['HOLT', 'FEED', 'CREATE', streamKey, 'PREFIX', '{', 'VALUES', 'BOTH', 'INITIAL'],
    ]);
    if (isRefused(reply) || isUncertain(reply)) return false;
    assert.match(String(reply), /^OK$|already exists/);
    this.hasFeed = true;
    return true;
  }

  /** Even a flush that fails may have reached some groups. */
  *flush(): Action {
    this.flushCount += 1;
    return (yield* this.#ask([[this.#pick(['FLUSHDB', 'FLUSHALL'])]])) === 'OK';
  }

  /** `keys` belong to one writer, and are replaced as needed. */
  *change(keys: string[]): Action {
    for (let at = 0; at < keysPerWriter; at++) {
      const writes = this.writes.get(keys[at]!);
      if (!writes?.every(({ isAcknowledged }) => isAcknowledged)) keys[at] = this.#newKey();
    }
    if (this.#world.random() < 0.2) {
      const commands = keys.map(() => this.#drawUpdate(this.#pick(keys)));
      return yield* this.#write(commands, this.#pick([transactionOf, scriptOf])(commands));
    }
    const key = this.#pick(keys);
    const isRemoval = this.#world.random() < 0.25;
    const command = isRemoval ? this.#drawRemoval(key) : this.#drawUpdate(key);
    return yield* this.#write([command], [command.words], isRemoval);
  }

  *#write(commands: readonly Command[], request: readonly Words[], isRemoval = false): Action {
    const isEarly = !this.hasFeed;
    const keys = keysOf(commands);
    const isDirect = keys.length === 1 && this.#world.random() < 0.7;
    const reply = yield* this.#ask(request, isDirect ? keys[0] : undefined);
    // A full disk refuses a script at its first write.
    if (isRefused(reply) || String(reply).startsWith('-OOM ')) return false;
    if (isRemoval && reply === 0) return true;
    const isAcknowledged = !isUncertain(reply);
    const hasError = [reply].flat().some((each) => each === null || /^-\D/.test(String(each)));
    assert(!isAcknowledged || !hasError, `A write has failed: ${JSON.stringify(reply)}`);
    for (const key of keys) {
      const own = commands.filter(({ words }) => words[1] === key);
      this.writes.get(key)!.push({
        text: `${request[0]![0]}: ${own.map(({ words }) => words.join(' ')).join('; ')}`,
        events: own.flatMap(({ events }) => events),
        apply: (before) => own.reduce<State>((state, { apply }) => apply(state), before),
        isEarly,
        isAcknowledged,
      });
    }
    return isAcknowledged;
  }

  /** It changes the key, whatever its state. */
  #drawUpdate(key: string): Command {
    const value = `v${++this.#valueCount}`;
    const expires = this.#world.random() < 0.2;
    const expiry = expires ? ['PX', this.#drawLiveMs()] : [];
    if (isHashKey(key)) {
      const field = expires ? expiringField : this.#pick(['a', 'b']);
      const head = expires ? ['HSETEX', key, ...expiry, 'FIELDS', '1'] : ['HSET', key];
      const apply = (state: State) => withField(state, field, value);
      return { words: [...head, field, value], events: ['hset'], apply };
    }
    if (!expires && this.#world.random() < 0.4) {
      const apply = (state: State) => withField(state, '', (state?.fields[''] ?? '') + value);
      return { words: ['APPEND', key, value], events: ['append'], apply };
    }
    const apply = () => ({ fields: { '': value }, expires });
    return { words: ['SET', key, value, ...expiry], events: ['set'], apply };
  }

  /** Its reply is 0 if it changes nothing. */
  #drawRemoval(key: string): Command {
    if (isHashKey(key) && this.#world.random() < 0.4) {
      const apply = (state: State) => withoutField(state, 'a');
      return { words: ['HDEL', key, 'a'], events: ['hdel', 'del'], apply };
    }
    if (this.#world.random() < 0.5) {
      return { words: ['DEL', key], events: ['del'], apply: () => undefined };
    }
    const apply = (state: State) => state && { ...state, expires: true };
    return { words: ['PEXPIRE', key, this.#drawLiveMs()], events: ['expire'], apply };
  }

  #drawLiveMs(): string {
    return String(this.#world.integer(1, liveMsMax));
  }

  #newKey(): string {
    const type = this.#pick(['string', 'hash']);
    const key = `{${this.#world.integer(1, tagCount)}}${type}${this.writes.size}`;
    this.writes.set(key, []);
    return key;
  }

  /** At the leader of the key, or without one at any base port. */
  *#ask(commands: readonly Words[], key?: string): Action<unknown> {
    const fits = ({ node, process }: SimServer): boolean =>
      key === undefined || (node.isServing && process.machine.ownsSlot(slotOfKey(key)));
    const server = this.#pick(this.#servers().filter((each) => each.isRunning && fits(each)));
    return yield { port: { server, kind: key === undefined ? 'proxy' : 'replica' }, commands };
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#world.random() * items.length)]!;
  }
}

export function isHashKey(key: string): boolean {
  return key.includes('hash');
}

function keysOf(commands: readonly Command[]): string[] {
  return [...new Set(commands.map(({ words }) => words[1]!))];
}

function transactionOf(commands: readonly Command[]): Words[] {
  return [['MULTI'], ...commands.map(({ words }) => words), ['EXEC']];
}

function scriptOf(commands: readonly Command[]): Words[] {
  const keys = keysOf(commands);
  const calls = commands.map(({ words }) => JSON.stringify(words));
  return [['EVAL', script, `${keys.length}`, ...keys, ...calls]];
}
