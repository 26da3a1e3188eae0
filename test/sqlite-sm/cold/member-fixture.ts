// Hashes, sets and sorted sets whose elements leave memory one by one once they have an index.

import { segmentLimits } from '../../../sqlite-sm/keyspace/containers/segment-cache.js';
import { wholeLimits } from '../../../sqlite-sm/memory/large-values.js';
import { removeDirectories, type SeededRandom } from '../machine-fixture.js';
import { runsAll } from './stream-fixture.js';

export function usePagedCollections(): void {
  const usual = { segments: { ...segmentLimits }, whole: { ...wholeLimits } };
  beforeEach(() => {
    segmentLimits.pageBytes = 4096;
    wholeLimits.count = 0;
  });
  afterEach(() => {
    Object.assign(segmentLimits, usual.segments);
    Object.assign(wholeLimits, usual.whole);
    removeDirectories();
  });
}

const common = ['COPY $key $key REPLACE', 'DUMP $key'];
const rare = ['DEL $key', 'RENAME $key $key', 'PEXPIRE $key 100000000', 'PERSIST $key'];
const templates = {
  hash: [
    'HSET $key $name $value $name $value',
    'HSETNX $key $name $value',
    'HGET|HEXISTS|HSTRLEN $key $name',
    'HMGET $key $name $name $name',
    'HDEL $key $name $name',
    'HINCRBY $key $name 3',
    'HLEN|HGETALL|HKEYS $key',
    'HSCAN $key $rank COUNT 1|50',
    'HPEXPIRE $key 5|300|100000 FIELDS 3 $name $name $name',
    'HPEXPIRETIME|HPERSIST|HGETDEL $key FIELDS 2 $name $name',
    'holt|expire-due',
  ],
  set: [
    'SADD|SREM $key $name $name',
    'SISMEMBER $key $name',
    'SMISMEMBER $key $name $name',
    'SMOVE $key $key $name',
    'SPOP $key',
    'SPOP $key 3|20|20|150',
    'SCARD|SMEMBERS $key',
    'SSCAN $key $rank COUNT 1|50',
    'SINTER|SUNION|SDIFF $key $key',
    'SUNIONCARD|SDIFFCARD 2 $key $key LIMIT 0|50',
    'SUNIONSTORE $key $key $key',
    'SORT $key ALPHA LIMIT 0 3',
  ],
  zset: [
    'ZADD $key $score $name $score $name',
    'ZADD $key GT|XX|NX $score $name',
    'ZINCRBY $key 1|0.5 $name',
    'ZREM $key $name $name',
    'ZSCORE|ZRANK|ZREVRANK $key $name',
    'ZRANK|ZREVRANK $key $name',
    'ZRANGE|ZREVRANGE $key $rank $rank WITHSCORES',
    'ZRANGEBYSCORE|ZREVRANGEBYSCORE $key $score $score LIMIT 0|7 5|-1',
    'ZRANGEBYLEX|ZLEXCOUNT $key $bound $bound',
    'ZCOUNT $key $score $score',
    'ZPOPMIN|ZPOPMAX $key 1|1|4|30',
    'ZMPOP 1 $key MIN|MAX',
    'ZMOVE $key $key MIN|MAX COUNT 1|30',
    'ZMOVE $key $key BYSCORE $score $score COUNT 30',
    'ZMOVEMEMBER $key $key NX|XX MEMBERS 2 $name $name',
    'ZREMRANGEBYRANK $key $span',
    'ZREMRANGEBYSCORE $key 2 2|3',
    'ZSCAN $key $rank COUNT 1|50',
    'ZRANGESTORE $key $key 0|3 -1|-4',
    'ZUNIONSTORE $key 2 $key $key AGGREGATE MAX',
    'ZINTER|ZDIFF 2 $key $key',
    'SORT $key BY nosort DESC LIMIT 5 20',
  ],
};

export type MemberType = keyof typeof templates;

const nameCount = 700;

/** All commands on collections of some hundred elements, also in scripts that fail. */
export class ManyMemberCommands {
  readonly #random: SeededRandom;
  readonly #keys: readonly string[];
  readonly #type: MemberType;
  readonly #areScoresEqual: boolean;

  constructor(random: SeededRandom, keys: readonly string[], type: MemberType, areEqual = false) {
    this.#random = random;
    this.#keys = keys;
    this.#type = type;
    this.#areScoresEqual = areEqual;
  }

  next(): string[] {
    const random = this.#random;
    const keys = this.#keys;
    if (random.below(25) === 0) return this.#fill();
    if (random.below(8) > 0) return this.#single();
    const commands = Array.from({ length: 6 }, () => this.#single());
    const text = JSON.stringify(commands.filter(([name]) => !name!.startsWith('holt')));
    return ['EVAL', runsAll, String(keys.length), ...keys, text, String(random.below(2))];
  }

  #fill(): string[] {
    const type = this.#type;
    const words = { hash: '$name $value', set: '$name', zset: '$score $name' }[type];
    const name = { hash: 'HSET', set: 'SADD', zset: 'ZADD' }[type];
    return this.#expand(`${name} $key${` ${words}`.repeat(this.#random.pick([20, 200, 500]))}`);
  }

  #single(): string[] {
    const random = this.#random;
    const from = random.below(200) === 0 ? rare : random.below(15) === 0 ? common : undefined;
    const template = random.pick(from ?? templates[this.#type]);
    return template.startsWith('holt') ? [template] : this.#expand(template);
  }

  #expand(template: string): string[] {
    const random = this.#random;
    return template.split(' ').flatMap((word) => {
      if (word === '$key') return random.pick(this.#keys);
      if (word === '$name') return this.#name();
      if (word === '$bound') return random.pick(['-', '+', `[${this.#name()}`, `(${this.#name()}`]);
      if (word === '$value') return random.pick(['', '7', 'v', 'w'.repeat(100)]);
      if (word === '$rank') return String(random.below(500));
      if (word === '$score') return this.#score();
      if (word !== '$span') return random.pick(word.split('|'));
      const first = random.below(400);
      return [first, first + random.pick([0, 3, 40, 200])].map(String);
    });
  }

  /** Over half of them are in one tie group, and a few lie outside the common prefix. */
  #name(): string {
    const id = this.#random.below(nameCount);
    if (id < 4) return ['', 'a', 'member', 'z'][id]!;
    return `member:${id < 450 ? 'same group ' : ''}${id}`.padEnd(60, '.');
  }

  #score(): string {
    const random = this.#random;
    if (this.#areScoresEqual) return '2';
    return random.pick(['2', '-inf', String(random.below(20)), String(random.below(9999) / 7)]);
  }
}
