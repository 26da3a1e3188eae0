// DEBUG DIGEST and DEBUG DIGEST-VALUE of Redis and of the state machine: the same digits.

import assert from 'node:assert/strict';
import { SeededRandom, show } from '../sqlite-sm/machine-fixture.js';
import { Differential, parse } from './differential.js';

/** Few of them stay packed, and many do not. */
const sizes = [1, 5, 100, 600, 3000];
/** Redis 7.0 prints others with more digits than 7.2. */
const scores = ['1', '-2.5', '1000000', 'inf', '0.25'];
const texts = ['', '0', '-7', '12345678901', '1.5', 'text', '\0\xff\r\n', 'x'.repeat(100)];

function makeValue(random: SeededRandom, key: string): string[][] {
  const text = () => `${random.pick(texts)}${random.pick(['', String(random.below(10_000))])}`;
  const some = (make: (at: number) => string[]) =>
    Array.from({ length: random.pick(sizes) }, (_, at) => make(at)).flat();
  switch (random.below(8)) {
    case 0:
      return [['RPUSH', key, ...some(() => [text()])]];
    case 1:
      return [['SADD', key, ...some(() => [text()])]];
    case 2:
      return [['SADD', key, ...some(() => [String(random.below(10_000))])]];
    case 3:
      return [['ZADD', key, ...some(() => [random.pick(scores), text()])]];
    case 4:
      return [['HSET', key, ...some(() => [text(), text()])]];
    case 5:
      return [
        ...Array.from({ length: 200 }, (_, at) => ['XADD', key, `${at + 1}-${at}`, text(), text()]),
        ['XDEL', key, '7-6'],
        ['XGROUP', 'CREATE', key, 'readers', '0'],
      ];
    case 6:
      return [['SET', key, text().padEnd(random.pick([0, 70_000, 300_000]), 'long ')]];
    default:
      return [['SET', key, text()]];
  }
}

describe('DEBUG DIGEST of Redis and of the state machine', () => {
  const differential = new Differential();

  before(() => differential.start());
  after(() => differential.stop());
  beforeEach(() => differential.begin());
  afterEach(() => differential.end());

  async function compareDigests(keys: readonly string[], what: string): Promise<void> {
    for (const command of [['digest-value', 'none', ...keys], ['digest']]) {
      const ofRedis = parse(await differential.oracle.ask(['DEBUG', ...command]));
      const ofHolt = differential.askMachine([`debug|${command[0]}`, ...command], true);
      const texts = [show(ofHolt)].flat().map((text) => String(text).slice(1));
      assert.deepEqual(texts, [ofRedis].flat().map(String), `${what}: ${command[0]}`);
    }
  }

  it('nothing has only zeros', async () => {
    await compareDigests([], 'empty');
  });

  for (const seed of [1, 2, 3]) {
    it(`values of all types have the same digits (seed ${seed})`, async () => {
      const random = new SeededRandom(seed);
      const keys = Array.from({ length: 40 }, (_, at) => `key ${at}`);
      for (const key of keys) {
        for (const command of makeValue(random, key)) {
          await differential.compare(command, false, `seed ${seed}, ${key}`);
        }
        if (random.below(3) === 0) await differential.oracle.ask(['EXPIRE', key, '1000']);
        else continue;
        differential.askMachine(['EXPIRE', key, '1000'], false);
      }
      await compareDigests(keys, `seed ${seed}`);
      await differential.compare(['MOVE', 'key 3', '5'], false, 'another database');
      await compareDigests(keys, `seed ${seed}, two databases`);
    });
  }
});
