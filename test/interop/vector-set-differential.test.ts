// Vector sets in Redis 8.8 and in the state machine: see differential.ts. Replies are compared as
// bytes, but for the facts of Redis' graph, the order of equal scores, and the last bits of the
// scores, which depend on Redis' processor.

import assert from 'node:assert/strict';
import { encodeReply } from '../../resp/index.js';
import { PayloadComparer } from '../../sqlite-sm/index.js';
import { SeededRandom, toBuffer } from '../sqlite-sm/machine-fixture.js';
import { fp32, randomVectorSetCommand } from '../sqlite-sm/types/vector-set-commands.js';
import { Differential, parse } from './differential.js';

const commandsPerRun = 4000;
/** One for each shape of `randomVectorSetCommand`. */
const keys = ['a', 'b', 'c', 'd', 'e'];
const firstSeed = Number(process.env.HOLT_SEED ?? 1);

/** Where two texts of a double are equally near, Redis and JavaScript choose different ones. */
function comparable(reply: string): string {
  return reply
    .replace(/(?<=(?:level|uid)\r\n:)\d+/g, '')
    .replace(
      /(?:\$\d+\r\n|,)(-?\d+\.\d+(?:e[-+]\d+)?)(?=\r\n)/g,
      (all, text) => `${all[0]}${Number(text)}`,
    );
}

describe('Vector sets of Redis and of the state machine', () => {
  const differential = new Differential();
  const comparer = new PayloadComparer(Math.random);

  before(() => differential.start('Redis 8.8'));
  after(() => differential.stop());
  beforeEach(() => differential.begin());
  afterEach(() => differential.end());

  async function askBoth(args: readonly string[], isPastLog = true): Promise<[string, string]> {
    const { oracle } = differential;
    const ours = encodeReply(differential.askMachine(args, isPastLog), oracle.protocol);
    return [ours.toString('latin1'), (await oracle.ask(args)).toString('latin1')];
  }

  const bulkOf = (reply: string): Buffer => toBuffer(reply.slice(reply.indexOf('\n') + 1, -2));

  /** The scores by name, of a search without a limit. */
  function scoresOf(reply: string): Map<string, number> {
    const pairs = reply.matchAll(/\$\d+\r\n(.*)\r\n(?:,|\$\d+\r\n)(.*)\r\n/g);
    return new Map([...pairs].map(([, name, score]) => [name!, Number(score)]));
  }

  async function compareSearch(args: string[], isPastLog: boolean, what: string): Promise<void> {
    const given = await askBoth(args, isPastLog);
    if (given[0] === given[1]) return;
    const plain = args.filter((word) => word !== 'WITHATTRIBS');
    const all = await askBoth([...plain, 'WITHSCORES', 'COUNT', '1000']);
    const [ours, theirs] = [scoresOf(all[0]), scoresOf(all[1])];
    assert.deepEqual(new Set(ours.keys()), new Set(theirs.keys()), what);
    for (const [name, score] of ours) assert(Math.abs(score - theirs.get(name)!) < 1e-6, what);
    const scores = [...ours.values()];
    const hasTies = scores.some((score, at) => at > 0 && scores[at - 1]! - score < 2e-6);
    const [first, second] = given.map((reply) =>
      hasTies ? reply.split('\r')[0] : reply.replace(/(?:\$\d+\r\n|,)[01](?:\.\d+)?\r\n/g, 'score'),
    );
    assert.equal(first, second, what);
  }

  for (const [seed, protocol] of [
    [firstSeed, 2],
    [firstSeed + 1, 3],
  ] as const) {
    it(`answer ${commandsPerRun} random commands alike (RESP${protocol}, seed ${seed})`, async () => {
      await differential.oracle.speak(protocol);
      const random = new SeededRandom(seed);
      for (let i = 0; i < commandsPerRun; i++) {
        const key = random.pick(keys);
        const args = random.below(200) === 0 ? ['DEL', key] : randomVectorSetCommand(random, key);
        const what = `seed ${seed}, command ${i}: ${JSON.stringify(args.toSpliced(3, args.length - 12))}`;
        const isPastLog = random.below(2) === 0;
        if (args[0] === 'VSIM') await compareSearch(args, isPastLog, what);
        else {
          const replies = await askBoth(args, isPastLog);
          const [ours, theirs] = replies.map(comparable);
          assert.equal(ours, theirs, what);
        }
      }
      for (const key of keys) {
        if (differential.harness.run('EXISTS', key) === 0) continue;
        const [ours, theirs] = (await askBoth(['DUMP', key])).map(bulkOf) as [Buffer, Buffer];
        assert(comparer.areEqual(ours, theirs, 0), key);
        const restored = await askBoth([
          'RESTORE',
          'copy',
          '0',
          ours.toString('latin1'),
          'REPLACE',
        ]);
        assert.deepEqual(restored, ['+OK\r\n', '+OK\r\n']);
        const [, again] = await askBoth(['DUMP', 'copy']);
        assert(comparer.areEqual(bulkOf(again), theirs, 0), key);
      }
    });
  }

  it('are dumped as a chain where links would exceed the budget', async () => {
    const { harness, oracle } = differential;
    const count = 170_000;
    harness.runBatch(
      Array.from({ length: count }, (_, at) => ['VADD', 'k', 'VALUES', '1', '1', `${at}`]),
    );
    harness.run('VADD', 'k', 'VALUES', '1', '-1', 'opposite');
    const payload = harness.run('DUMP', 'k') as string;
    await oracle.ask(['RESTORE', 'k', '0', payload]);
    assert.equal(harness.run('RESTORE', 'k', '0', payload, 'REPLACE'), '+OK');
    assert.deepEqual(await askBoth(['VCARD', 'k']), Array(2).fill(`:${count + 1}\r\n`));
    const found = await askBoth('VSIM k VALUES 1 -1 COUNT 1 TRUTH'.split(' '));
    assert.deepEqual(found, Array(2).fill('*1\r\n$8\r\nopposite\r\n'));
    assert.deepEqual(parse(await oracle.ask(['VLINKS', 'k', '7'])), [['6', '8']]);
  });

  it('are dumped with links by which Redis finds the nearest elements', async () => {
    const { harness, oracle } = differential;
    const random = new SeededRandom(firstSeed);
    const noise = (): number[] => Array.from({ length: 48 }, () => random.below(1000) / 500 - 1);
    const centres = Array.from({ length: 40 }, noise);
    const vector = (): string => {
      const centre = random.pick(centres);
      return fp32(noise().map((value, at) => centre[at]! + value / 2));
    };
    harness.runBatch(
      Array.from({ length: 5000 }, (_, at) => ['VADD', 'k', 'FP32', vector(), `${at}`]),
    );
    await oracle.ask(['RESTORE', 'k', '0', harness.run('DUMP', 'k') as string]);
    const search = async (...args: string[]) =>
      parse(await oracle.ask(['VSIM', 'k', ...args])) as string[];
    const reached = new Set(['0']);
    for (const name of reached) {
      const levels = parse(await oracle.ask(['VLINKS', 'k', name])) as string[][];
      for (const neighbour of levels.at(-1)!) reached.add(neighbour);
    }
    assert.equal(reached.size, 5000);
    let found = 0;
    for (let left = 100; left > 0; left--) {
      const query = vector();
      const exact = harness.read('VSIM', 'k', 'FP32', query) as string[];
      found += (await search('FP32', query)).filter((name) => exact.includes(name)).length;
    }
    assert(found >= 950, `${found} of 1000`);
  });
});
