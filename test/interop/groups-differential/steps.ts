// What clients send between two comparisons: commands, pipelines, transactions and scripts.

import { createHash } from 'node:crypto';
import type { SeededRandom } from '../../sqlite-sm/machine-fixture.js';
import { keysOf, RandomCommands, tags, type Words } from './commands.js';
import { isComparable } from './exceptions.js';

export interface Call {
  readonly words: Words;
  /** For EXEC and scripts: the calls whose replies make up the reply. */
  readonly inner?: readonly Call[];
}

/** Calls that one of two clients sends in one write. */
export interface Pipeline {
  readonly client: 0 | 1;
  readonly calls: readonly Call[];
}

export interface Step {
  readonly db: number;
  /** Each is answered before the next is sent. */
  readonly pipelines: readonly Pipeline[];
}

export const databases = [0, 1, 2, 15, 16, 17] as const;

/** ARGV has commands, each after its number of words. */
const body = `local replies, at = {}, 1
while at <= #ARGV do
  replies[#replies + 1] = redis.pcall(unpack(ARGV, at + 1, at + ARGV[at]))
  at = at + ARGV[at] + 1
end
return replies`;
const sha1Of = (text: string): string => createHash('sha1').update(text).digest('hex');
const library = `#!lua name=lib\nredis.register_function('run', function(KEYS, ARGV) ${body} end)`;

/** Sent once, before the steps. */
export const preparations: readonly Words[] = [
  ['SCRIPT', 'LOAD', body],
  ['FUNCTION', 'LOAD', 'REPLACE', library],
];

const call = (...words: Words): Call => ({ words });

/** A transaction or a script that copies keys cannot use keys that its commands do not name. */
function hasKeys(words: Words): boolean {
  const hasPattern = words[0] === 'SORT' && words.at(-1)!.endsWith('*');
  return isComparable(words) && keysOf(words).length > 0 && !hasPattern;
}

/** A script over several groups can only use the keys that it declares, in its own database. */
function isForScripts(words: Words): boolean {
  const line = words.join(' ');
  return hasKeys(words) && !/^(?:b[lrz]|eval|move |copy .* db )/is.test(line);
}

export class RandomSteps {
  readonly #random: SeededRandom;
  readonly #commands: RandomCommands;

  constructor(random: SeededRandom) {
    this.#random = random;
    this.#commands = new RandomCommands(random);
  }

  next(): Step {
    const random = this.#random;
    const db = random.below(8) === 0 ? random.pick([1, 16, 17]) : 0;
    const alone = (calls: readonly Call[]): Step => ({ db, pipelines: [{ client: 0, calls }] });
    switch (random.below(8)) {
      case 0:
        return alone(
          random.below(5) === 0 ? this.#overAllKeys() : this.#calls(2 + random.below(5)),
        );
      case 1:
      case 2:
        return alone(this.#transaction(db));
      case 3:
        return { db, pipelines: this.#watched(db) };
      case 4:
        return alone(random.below(10) === 0 ? this.#newScript() : [this.#script()]);
      default:
        return alone(this.#calls(1));
    }
  }

  #calls(count: number, isWanted = isComparable): Call[] {
    const calls = this.#commands.some(count, isWanted).map((words) => call(...words));
    const hasScript = count > 1 && this.#random.below(5) === 0;
    return hasScript ? [...calls, this.#script()] : calls;
  }

  #transaction(db: number): Call[] {
    const random = this.#random;
    const inner = this.#calls(1 + random.below(5), hasKeys);
    if (random.below(8) === 0) {
      inner.push(call('SELECT', `${random.pick([0, 1, 16, 17])}`), ...this.#calls(2, hasKeys));
      inner.push(call('SELECT', `${db}`));
    }
    return [call('MULTI'), ...inner, { words: ['EXEC'], inner }];
  }

  /** Another client uses some of the watched keys, and may change them. */
  #watched(db: number): Pipeline[] {
    const random = this.#random;
    const between = random.below(2) === 0 ? [this.#script()] : this.#calls(1, hasKeys);
    const watched = [random.pick(keysOf(between[0]!.words)), `${random.pick(tags)}list`];
    return [
      { client: 0, calls: [call('WATCH', ...watched)] },
      { client: 1, calls: between },
      { client: 0, calls: this.#transaction(db) },
    ];
  }

  /** Its other commands have one key each, because it must not copy keys. */
  #overAllKeys(): Call[] {
    const hasOneKey = (words: Words): boolean => isForScripts(words) && keysOf(words).length === 1;
    const all = this.#random.pick([['DBSIZE'], ['KEYS', '*'], ['SCRIPT', 'EXISTS', sha1Of(body)]]);
    const inner = [...this.#commands.some(2, hasOneKey), all].map((words) => call(...words));
    return [call('MULTI'), ...inner, { words: ['EXEC'], inner }];
  }

  /** What EVAL has run in one group is known in all. */
  #newScript(): Call[] {
    const random = this.#random;
    const text = `return ${random.below(1e9)}`;
    const digest = sha1Of(text);
    return [
      call('EVAL', text, '1', random.pick(tags)),
      call('SCRIPT', 'EXISTS', digest),
      call('EVALSHA', digest, '1', random.pick(tags)),
    ];
  }

  #script(): Call {
    const random = this.#random;
    const commands = this.#commands.some(1 + random.below(3), isForScripts);
    const keys = [...new Set(commands.flatMap(keysOf))];
    const args = commands.flatMap((words) => [`${words.length}`, ...words]);
    const head = random.pick([
      ['EVAL', body],
      ['EVALSHA', sha1Of(body)],
      ['FCALL', 'run'],
    ]);
    const inner = commands.map((words) => call(...words));
    return { words: [...head, `${keys.length}`, ...keys, ...args], inner };
  }
}
