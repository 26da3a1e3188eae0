import { mock } from 'node:test';
import { applyVersionMax } from '../../../sqlite-sm/index.js';
import { removeDirectories, SeededRandom } from '../machine-fixture.js';
import { runsAll } from './stream-fixture.js';
import { compareTwins } from './twins.js';

const templates =
  `SET $key $value, SET $key $value PX $time, SET $key $value NX, SET $key $value XX GET,
  SET $key $value KEEPTTL, GET $key, GETDEL $key, GETEX $key PERSIST, MGET $key $key $key,
  MSET $key $value $key $value $key $value $key $value, MSETNX $key $value $key $value, INCR $key,
  APPEND $key $value, SETRANGE $key 3 $value, STRLEN $key, DEL $key $key, EXISTS $key $key $key,
  PEXPIRE $key $time, PEXPIREAT $key 9223372036854775000, PEXPIRETIME $key, PERSIST $key,
  RENAME $key $key, COPY $key $key REPLACE, COPY $key $key DB 1, TYPE $key, HSET $key f $value,
  HGETALL $key, RPUSH $key $value, SADD $key $value, SMEMBERS $key, LPOP $key,
  ZADD $key 1.5 $value, ZRANGE $key 0 -1 WITHSCORES, HPEXPIRE $key $time FIELDS 1 f, HDEL $key f,
  XADD $key * f $value, XRANGE $key - +, JSON.SET $key $ [$time], JSON.GET $key,
  DBSIZE, SCAN 0 COUNT 40, KEYS *1*, RANDOMKEY`
    .split(/,\s+/)
    .map((template) => template.split(' '));

/** Commands on some hundred keys. Most are of one slot, so that their fingerprints collide. */
class SmallKeyCommands {
  readonly #random: SeededRandom;

  constructor(random: SeededRandom) {
    this.#random = random;
  }

  next(): string[] {
    const random = this.#random;
    if (random.below(15) === 0) return ['holt|expire-due'];
    if (random.below(8) > 0) {
      const args = this.#single();
      // Outside the log, each machine draws numbers of its own.
      return args[0] === 'RANDOMKEY' ? this.next() : args;
    }
    const commands = JSON.stringify(Array.from({ length: 8 }, () => this.#single()));
    return ['EVAL', runsAll, '0', commands, String(random.below(3))];
  }

  #single(): string[] {
    const random = this.#random;
    return random.pick(templates).map((word) => {
      if (word === '$key') return `${random.pick(['{t}', '{t}', '{t}', ''])}${random.below(150)}`;
      if (word === '[$time]') return `[${random.below(9)}]`;
      if (word === '$time') return String(random.pick([5, 100, 400, 1e9]));
      if (word !== '$value') return word;
      return String(random.below(100)).repeat(random.pick([0, 1, 1, 1, 20, 100, 400]));
    });
  }
}

describe('A machine that evicts whole keys, with fingerprints of four bits', () => {
  afterEach(() => {
    mock.restoreAll();
    removeDirectories();
  });

  for (const seed of [1, 2, 3, 4]) {
    const mark = seed === 1 ? '' : ' [slow]';
    it(`has the replies, prices and digests of one that does not (seed ${seed})${mark}`, () => {
      const random = new SeededRandom(seed);
      const applyVersion = seed % 4 === 0 ? 12 : applyVersionMax;
      compareTwins(random, new SmallKeyCommands(random), { applyVersion, count: 1500 });
    }).timeout(60_000);
  }
});
