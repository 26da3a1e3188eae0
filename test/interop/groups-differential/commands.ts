// Random commands of all families, on keys of three groups.

import { arityFits, commandKeys, findCommand } from '../../../sqlite-sm/index.js';
import { randomBitCommand } from '../../sqlite-sm/commands/bit-commands.js';
import { randomGeoCommand } from '../../sqlite-sm/commands/geo-commands.js';
import { randomHyperLogLogCommand } from '../../sqlite-sm/commands/hyperloglog-commands.js';
import { type SeededRandom, toBuffer } from '../../sqlite-sm/machine-fixture.js';
import { type RandomTimes, randomCommand } from '../../sqlite-sm/random-commands.js';
import { randomHashCommand } from '../../sqlite-sm/types/hash-commands.js';
import { randomListCommand } from '../../sqlite-sm/types/list-commands.js';
import { randomSetCommand } from '../../sqlite-sm/types/set-commands.js';
import { randomSortedSetCommand } from '../../sqlite-sm/types/sorted-set-commands.js';
import { RandomStreamCommands } from '../../sqlite-sm/types/stream-commands.js';

/** Each character is a byte. */
export type Words = readonly string[];

/** One hash tag of each group. */
export const tags = ['{b}', '{c}', '{a}'] as const;

/** Two keys in the first group and one in each of the others. */
const keysOfFamily = (family: string): string[] => [...tags, '{f}'].map((tag) => `${tag}${family}`);

/** Families whose commands also get each other's keys. */
const mixable = ['list', 'set', 'zset', 'hash', 'stream'].flatMap(keysOfFamily);

export function keysOf(words: Words): string[] {
  const args = words.map(toBuffer);
  const command = findCommand(args[0]!);
  if (command === undefined || !arityFits(command, args.length)) return [];
  return commandKeys(command, args).map((key) => key.toString('latin1'));
}

/** Since Redis 7.2 a consumer exists once it has asked, also if there was nothing for it. */
function consumersOf(words: Words): Words[] {
  const [name = '', , group = '', consumer = ''] = words;
  if (!/^x(?:autoclaim|claim|readgroup)$/i.test(name)) return [];
  return keysOf(words).map((key) => ['XGROUP', 'CREATECONSUMER', key, group, consumer]);
}

export class RandomCommands {
  readonly #random: SeededRandom;
  readonly #streams = new RandomStreamCommands();
  readonly #times: RandomTimes;

  constructor(random: SeededRandom) {
    this.#random = random;
    // Far apart, so that GT and LT of EXPIRE do not depend on the moment.
    const seconds = Array.from({ length: 3000 }, () => 1000 * (1 + random.below(1_000_000)));
    this.#times = { seconds: seconds.map(String), milliseconds: seconds.map((s) => `${s}000`) };
  }

  /** Commands of one family, and now and then of another, so that they meet each other's keys. */
  some(count: number, isWanted: (words: Words) => boolean): Words[] {
    const random = this.#random;
    const commands: Words[] = [];
    for (let family = random.pick(this.#families); commands.length < count;) {
      const words = family();
      if (isWanted(words)) commands.push(...consumersOf(words), words);
      if (random.below(4) === 0) family = random.pick(this.#families);
    }
    return commands;
  }

  readonly #families: readonly (() => Words)[] = [
    () => randomCommand(this.#random, this.#times),
    () => randomCommand(this.#random, this.#times),
    () => randomListCommand(this.#random, this.#key('list'), this.#keys('list')),
    () => randomSetCommand(this.#random, this.#keys('set')),
    () => randomSortedSetCommand(this.#random, this.#keys('zset')),
    () => randomHashCommand(this.#random, this.#key('hash')),
    () => this.#streams.next(this.#random, this.#key('stream'), this.#keys('stream')),
    () => randomBitCommand(this.#random, keysOfFamily('bits')),
    () => randomGeoCommand(this.#random, keysOfFamily('geo')),
    () => randomHyperLogLogCommand(this.#random, keysOfFamily('hll'), 50),
    () => this.#overKeys(),
    () => this.#overKeys(),
  ];

  #keys(family: string): string[] {
    return this.#random.below(30) === 0 ? mixable : keysOfFamily(family);
  }

  #key(family: string): string {
    return this.#random.pick(this.#keys(family));
  }

  /** What the generators of the families lack: short collections, and commands on whole keys. */
  #overKeys(): Words {
    const random = this.#random;
    const two = (family: string): [string, string] => [this.#key(family), this.#key(family)];
    const any = two(random.pick(['list', 'set', 'zset', 'hash', 'stream']));
    const end = (): string => random.pick(['LEFT', 'RIGHT']);
    const element = random.pick(['1', '2', '3']);
    const tag = random.pick(tags);
    const timeout = '0.001';
    return random.pick<Words>([
      [random.pick(['RENAME', 'RENAMENX']), ...any],
      ['COPY', ...any, ...random.pick([[], ['REPLACE'], ['DB', '16', 'REPLACE']])],
      ['MOVE', any[0], random.pick(['0', '1', '16', '17'])],
      [random.pick(['DEL', 'UNLINK']), ...any],
      [random.pick(['EXISTS', 'TOUCH']), ...any],
      ['EXPIRE', any[0], random.pick(this.#times.seconds)],
      ['RPUSH', this.#key('list'), element],
      ['LMOVE', ...two('list'), end(), end()],
      ['BLMOVE', ...two('list'), end(), end(), timeout],
      ['BRPOPLPUSH', ...two('list'), timeout],
      [random.pick(['BLPOP', 'BRPOP']), ...two('list'), timeout],
      ['BLMPOP', timeout, '2', ...two('list'), end(), 'COUNT', element],
      [random.pick(['BZPOPMIN', 'BZPOPMAX']), ...two('zset'), timeout],
      ['BZMPOP', timeout, '2', ...two('zset'), 'MIN', 'COUNT', element],
      ['SADD', this.#key('set'), element],
      ['SMOVE', ...two('set'), element],
      ['SORT', this.#key('list'), 'ALPHA', 'STORE', this.#key('list')],
      // Without STORE, Redis orders by its locale, and only up to the first zero byte.
      ['SORT', any[0], 'ALPHA', 'GET', '#', 'STORE', `${tag}list`],
      ['SORT', `${tag}list`, 'BY', 'nosort', 'GET', `${tag}*`],
      ['XGROUP', 'CREATE', this.#key('stream'), 'g1', '0', 'MKSTREAM'],
      ['XREADGROUP', 'GROUP', 'g1', 'alice', 'STREAMS', ...two('stream'), '>', '>'],
    ]);
  }
}
