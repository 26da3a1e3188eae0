// Lists with short segments, so that little data has many cold ones.

import { segmentLimits } from '../../../sqlite-sm/keyspace/containers/segment-cache.js';
import { wholeLimits } from '../../../sqlite-sm/memory/large-values.js';
import { removeDirectories, type SeededRandom } from '../machine-fixture.js';
import { runsAll } from './stream-fixture.js';

export function useShortListSegments(): void {
  const usual = { segments: { ...segmentLimits }, whole: { ...wholeLimits } };
  beforeEach(() => {
    Object.assign(segmentLimits, { pageBytes: 8192, borrowedBytes: 16_384 });
    wholeLimits.bytes = 30_000;
  });
  afterEach(() => {
    Object.assign(segmentLimits, usual.segments);
    Object.assign(wholeLimits, usual.whole);
    removeDirectories();
  });
}

export const jobOf = (id: number, padding = 200) => `${id}${'.'.repeat(padding)}`;

/** Pushes the jobs from `first` to `last`. */
export function fillList(key: string, first: number, last: number, push = 'RPUSH', padding = 200) {
  const script = `for i = ARGV[1], ARGV[2] do
    redis.pcall(ARGV[3], KEYS[1], i .. string.rep('.', ARGV[4])) end`;
  return ['EVAL', script, '1', key, String(first), String(last), push, String(padding)];
}

const templates = [
  'LPUSH|RPUSH|LPUSHX|RPUSHX $key $value',
  'LPUSH|RPUSH $key $value $value $value',
  'LPOP|RPOP $key',
  'LPOP|RPOP $key 2|9|60',
  'LMPOP 2 $key $key LEFT|RIGHT COUNT 1|30',
  'LMOVE $key $key LEFT|RIGHT LEFT|RIGHT',
  'LMOVEM $key $key LEFT|RIGHT LEFT|RIGHT COUNT|EXACTLY 2|60 OBO|BULK',
  'RPOPLPUSH $key $key',
  'LINDEX $key $index',
  'LRANGE $key $index $index',
  'LSET $key $index $value',
  'LSET $key $index $value',
  'LINSERT $key BEFORE|AFTER $value $value',
  'LREM $key 0|1|-1|3|-3 $value',
  'LPOS $key $value RANK 1|-1|2 COUNT 0|2',
  'LTRIM $key 0|1|40 -1|-2|-40',
  'LLEN|DUMP $key',
  'SORT $key ALPHA LIMIT 0 3',
  'COPY $key $key REPLACE',
];
const rare = [
  'DEL $key',
  'RENAME $key $key',
  'LTRIM $key $index $index',
  'PEXPIRE $key 100000000',
  'PERSIST $key',
];
/** Integers are packed, and an element beyond half a node has a node of its own. */
const paddings = [0, 20, 200, 200, 1100];

/** All commands on lists of some hundred elements, also in scripts that fail. */
export class LongListCommands {
  readonly #random: SeededRandom;
  readonly #keys: readonly string[];
  /** The padding of each job. */
  readonly #pushed: number[] = [0];

  constructor(random: SeededRandom, keys: readonly string[]) {
    this.#random = random;
    this.#keys = keys;
  }

  next(): string[] {
    const random = this.#random;
    const keys = this.#keys;
    if (random.below(15) === 0) {
      const first = this.#pushed.length;
      const padding = random.pick(paddings);
      this.#pushed.push(...Array(random.pick([5, 30, 150])).fill(padding));
      const push = random.pick(['LPUSH', 'RPUSH']);
      return fillList(random.pick(keys), first, this.#pushed.length - 1, push, padding);
    }
    if (random.below(6) > 0) return this.#single();
    const commands = JSON.stringify(Array.from({ length: 12 }, () => this.#single()));
    return ['EVAL', runsAll, String(keys.length), ...keys, commands, String(random.below(2))];
  }

  #single(): string[] {
    const random = this.#random;
    const template = random.pick(random.below(200) === 0 ? rare : templates);
    return template.split(' ').map((word) => {
      if (word === '$key') return random.pick(this.#keys);
      if (word === '$index') return String(random.below(1000) - 500);
      return word === '$value' ? this.#value() : random.pick(word.split('|'));
    });
  }

  #value(): string {
    const random = this.#random;
    if (random.below(3) === 0) return random.pick(['a', '7', 'b'.repeat(3000), 'c'.repeat(9000)]);
    const id = Math.max(0, this.#pushed.length - 1 - random.below(700));
    return jobOf(id, this.#pushed[id]);
  }
}
