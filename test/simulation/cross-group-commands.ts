// What clients ask for whose keys are in several groups. There are three kinds of keys:
//
//   accounts   money moves between them, and their sum stays 0 (`checkers/balances.ts`)
//   ledgers    transactions append ids to them (`checkers/ledgers.ts`). Some of them expire
//   queues     elements move between them (`checkers/model/lists.ts`)
//
// A script, or a transaction with WATCH, stands in the history as the plain transaction that does
// the same.

import { transactionOf } from '../checkers/transaction.js';
import { randomInteger, shuffled } from '../faults/seeded-random.js';
import { type Requests, requestsFor } from './requests.js';

type Command = readonly string[];

export interface Call {
  /** As the history has it. */
  readonly command: Command;
  readonly requests: Requests;
  /** Null is an answer: a watched key has changed. */
  readonly isWatched?: true;
}

/** Calls that are sent together. */
export interface Pipeline {
  readonly calls: readonly Call[];
  /** What follows on the same connection, if all were answered. */
  readonly next?: (replies: readonly unknown[]) => Pipeline;
}

/** Of three groups, the second begins with two of these hash tags, and each other with one. */
const tags = ['{1}', '{2}', '{3}', '{4}'];

export const accounts = tags.map((tag) => `${tag}account`);
export const lastingLedgers = tags.map((tag) => `${tag}ledger`);
const expiringLedgers = tags.map((tag) => `${tag}expiring-ledger`);
export const ledgers = [...lastingLedgers, ...expiringLedgers];
/** Lists, by their names (`collections.ts`). They begin in different groups. */
export const queues = ['{5}q1', '{8}q2'];

/** Calls the commands that stand in its arguments, each behind the number of its words. */
const interpreter = `local replies, at = {}, 1
  while at <= #ARGV do
    replies[#replies + 1] = redis.call(unpack(ARGV, at + 1, at + ARGV[at]))
    at = at + ARGV[at] + 1
  end
  return replies`;

export class CrossGroupCommands {
  readonly #random: () => number;
  /** How long a ledger that expires lives at most. 0: none does. */
  readonly #liveMsMax: number;
  #ids = 0;

  constructor(random: () => number, liveMsMax: number) {
    this.#random = random;
    this.#liveMsMax = liveMsMax;
  }

  next(): Pipeline {
    if (this.#random() < 0.2) {
      return { calls: Array.from({ length: this.#pick([1, 1, 3]) }, () => this.#ofQueues()) };
    }
    const isOfAccounts = this.#random() < 0.35;
    if (this.#random() < 0.2) return isOfAccounts ? this.#watchAccounts() : this.#watchLedger();
    const isExpiring = this.#liveMsMax > 0 && this.#random() < 0.3;
    const draw = (): Call => (isOfAccounts ? this.#ofAccounts() : this.#ofLedgers(isExpiring));
    return { calls: Array.from({ length: this.#pick([1, 1, 2, 5]) }, draw) };
  }

  #ofAccounts(): Call {
    const [from, to, ...others] = shuffled(accounts, this.#random) as [string, string, ...string[]];
    const amount = this.#amount();
    const transfer = [
      ['DECRBY', from, String(amount)],
      ['INCRBY', to, String(amount)],
    ];
    const fresh = [from, -amount, to, amount, ...others.flatMap((key) => [key, 0])].map(String);
    return this.#pick([
      () => this.#together(transfer),
      () => this.#together(transfer),
      () => this.#together([...transfer, ...others.map((key) => ['GET', key])]),
      () => this.#together(accounts.map((key) => ['GET', key])),
      () => callOf(['MGET', ...accounts]),
      () => callOf(['MGET', ...accounts]),
      () => callOf([this.#pick(['MSET', 'MSETNX']), ...fresh]),
      () => callOf([this.#pick(['DEL', 'UNLINK']), from, to, ...others, from]),
    ])();
  }

  #watchAccounts(): Pipeline {
    const keys = shuffled(accounts, this.#random).slice(0, 2);
    const amount = this.#amount();
    return watching(keys, ([from, to]) => {
      const transaction = transactionOf([
        ['SET', keys[0]!, String(Number(from) - amount)],
        ['SET', keys[1]!, String(Number(to) + amount)],
      ]);
      return callOf(transaction);
    });
  }

  #ofLedgers(isExpiring: boolean): Call {
    const all = shuffled(isExpiring ? expiringLedgers : lastingLedgers, this.#random);
    const keys = all.slice(0, this.#pick([2, 2, 3, 4]));
    const [first, second] = keys as [string, string];
    const append = (key: string): Command[] => {
      const ms = String(randomInteger(this.#random, 1, this.#liveMsMax));
      return [this.#append(key), ...(isExpiring ? [['PEXPIRE', key, ms]] : [])];
    };
    const get = (key: string): Command => ['GET', key];
    return this.#pick([
      () => this.#together(keys.flatMap(append)),
      () => this.#together([...keys.flatMap(append), ...keys.map(get)]),
      () => this.#together([get(first), ...append(second)]),
      () => this.#together([...append(first), ...append(second), this.#append(first)]),
      () => this.#together(keys.map(get)),
      () => callOf(['MGET', ...keys]),
      () => callOf(this.#append(first)),
      () => callOf(get(first)),
    ])();
  }

  #ofQueues(): Call {
    const [from, to] = shuffled(queues, this.#random) as [string, string];
    this.#ids += 1;
    const push = ['RPUSH', from, `x${this.#ids}`];
    const move = ['LMOVE', from, to, 'LEFT', 'RIGHT'];
    return callOf(
      this.#pick([
        move,
        ['RPOPLPUSH', from, to],
        ['LMPOP', '2', from, to, 'LEFT'],
        transactionOf([push, move, ['LRANGE', to, '0', '-1']]),
        transactionOf([push, move, ['RPOPLPUSH', to, from], ['RPOPLPUSH', to, from]]),
      ]),
    );
  }

  /** What it writes may be in one group, and what it watches in another. */
  #watchLedger(): Pipeline {
    const [watched, ...others] = shuffled(lastingLedgers, this.#random) as [string, ...string[]];
    const appends = others.slice(0, this.#pick([1, 2])).map((key) => this.#append(key));
    return watching([watched], ([found]) => {
      const toReply = (answer: unknown) => answer && [found, ...(answer as unknown[])];
      const requests = { ...requestsFor(transactionOf(appends)), toReply };
      return { command: transactionOf([['GET', watched], ...appends]), requests };
    });
  }

  /** As a transaction or as a script. */
  #together(commands: readonly Command[]): Call {
    const command = transactionOf(commands);
    if (this.#random() < 0.7) return callOf(command);
    const keys = [...new Set(commands.map(([, key]) => key!))];
    const name = commands.every(([each]) => each === 'GET') ? 'EVAL_RO' : 'EVAL';
    const args = commands.flatMap((each) => [String(each.length), ...each]);
    const words = [[name, interpreter, String(keys.length), ...keys, ...args]];
    return { command, requests: { words, replyAt: 0 } };
  }

  #append(key: string): Command {
    this.#ids += 1;
    return ['APPEND', key, `x${this.#ids};`];
  }

  #amount(): number {
    return randomInteger(this.#random, 1, 1000);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[randomInteger(this.#random, 0, items.length - 1)]!;
  }
}

export function callOf(command: Command): Call {
  return { command, requests: requestsFor(command) };
}

/** WATCH, a GET of each key, and then a transaction that is made of what they found. */
function watching(keys: readonly string[], write: (found: readonly unknown[]) => Call): Pipeline {
  const words = [
    ['WATCH', ...keys],
    ['GET', keys[0]!],
  ];
  const first = { command: words[1]!, requests: { words, replyAt: 1 } };
  return {
    calls: [first, ...keys.slice(1).map((key) => callOf(['GET', key]))],
    next: (found) => ({ calls: [{ ...write(found), isWatched: true }] }),
  };
}
