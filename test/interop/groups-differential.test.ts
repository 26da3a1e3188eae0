// A base port of three groups behaves as one Redis. Both get the same random commands, pipelines,
// transactions and scripts, and must have the same replies, contents, keyspace events and
// invalidations. groups-differential/exceptions.ts has what may differ.
//
// HOLT_SEEDS=100 takes a hundred seeds, and HOLT_SEED=9 repeats one.

import assert from 'node:assert/strict';
import { SeededRandom } from '../sqlite-sm/machine-fixture.js';
import { ClusterUnderTest } from './cluster-under-test.js';
import type { Words } from './groups-differential/commands.js';
import { withoutKnownDifferences } from './groups-differential/exceptions.js';
import { type Observation, ObservedServer } from './groups-differential/observed-server.js';
import { comparable } from './groups-differential/replies.js';
import { databases, RandomSteps, type Step } from './groups-differential/steps.js';
import { RedisOracle } from './redis-oracle.js';
import type { Answer } from './resp-connection.js';

const stepCount = 600;
/** Steps between two comparisons of all keys. */
const contentsEvery = 100;
const { HOLT_SEED: seedText, HOLT_SEEDS: seedCountText = '2' } = process.env;
const seeds =
  seedText === undefined
    ? Array.from({ length: Number(seedCountText) }, (_, at) => at + 1)
    : [Number(seedText)];

function readsOf(key: string, type: string): Words[] {
  const reads: Readonly<Record<string, Words[]>> = {
    // The header of a HyperLogLog has the estimate, which only Redis stores.
    string: [key.endsWith('hll') ? ['GETRANGE', key, '16', '-1'] : ['GET', key]],
    list: [['LRANGE', key, '0', '-1']],
    set: [['SMEMBERS', key]],
    zset: [['ZRANGE', key, '0', '-1', 'WITHSCORES']],
    hash: [['HGETALL', key]],
    stream: [
      ['XRANGE', key, '-', '+'],
      ['XINFO', 'GROUPS', key],
      ['XPENDING', key, 'g1'],
    ],
  };
  return [['PEXPIRETIME', key], ...reads[type]!];
}

describe('Redis and a base port of three groups', function () {
  this.timeout(600_000);

  let oracle: RedisOracle;
  let cluster: ClusterUnderTest;
  let redis: ObservedServer;
  let holt: ObservedServer;

  before(async () => {
    // `hz` is how often Redis looks for timeouts of blocking commands.
    oracle = await RedisOracle.start(['--databases', '32', '--hz', '500']);
    // With one server a busy machine causes no election, in which events may be lost.
    cluster = await ClusterUnderTest.start({ serverCount: 1, groupCount: 3 });
  });
  afterEach(() => {
    redis?.close();
    holt?.close();
  });
  after(async () => {
    await oracle?.stop();
    cluster?.dispose();
  });

  async function compare(step: Step, what: string): Promise<Observation> {
    const observed = await Promise.all([redis.take(step), holt.take(step)]);
    const [theirs, ours] = withoutKnownDifferences(step, ...observed);
    const calls = step.pipelines.flatMap((pipeline) => pipeline.calls);
    const [expected, actual] = [theirs, ours].map(({ replies, ...told }) => ({
      replies: calls.map((call, at) => comparable(call, replies[at]!, theirs.replies[at])),
      ...told,
    }));
    try {
      assert.deepEqual(actual, expected);
    } catch (error) {
      const lines = calls.map(({ words }) => JSON.stringify(words).slice(0, 600));
      throw new Error([`${what}, database ${step.db}:`, ...lines].join('\n'), { cause: error });
    }
    return theirs;
  }

  /** Returns the types of the keys. */
  async function compareContents(what: string): Promise<readonly string[]> {
    const found: string[] = [];
    for (const db of databases) {
      const ask = async (commands: readonly Words[]): Promise<readonly Answer[]> => {
        const calls = commands.map((words) => ({ words }));
        return (await compare({ db, pipelines: [{ client: 0, calls }] }, what)).replies;
      };
      const [names] = await ask([['KEYS', '*']]);
      const keys = (names as Buffer[]).map((name) => name.toString('latin1'));
      const types = (await ask(keys.map((key) => ['TYPE', key]))).map(String);
      await ask(keys.flatMap((key, at) => readsOf(key, types[at]!)));
      found.push(...types);
    }
    return found;
  }

  async function twoPhaseCommits(): Promise<number> {
    return Number((await cluster.server(1).info('rounds')).get('rounds_decided'));
  }

  for (const seed of seeds) {
    const protocol = seed % 2 === 1 ? 2 : 3;
    const mark = seed === 2 ? '' : ' [slow]';

    it(`agree in ${stepCount} random steps (RESP${protocol}, seed ${seed})${mark}`, async () => {
      redis = await ObservedServer.open(oracle.port, protocol);
      holt = await ObservedServer.open(cluster.server(1).basePort, protocol);
      const commitsBefore = await twoPhaseCommits();
      const steps = new RandomSteps(new SeededRandom(seed));
      const types = new Set<string>();
      let eventCount = 0;
      for (let number = 1; number <= stepCount; number++) {
        const { events } = await compare(steps.next(), `seed ${seed}, step ${number}`);
        eventCount += Object.values(events).flat().length;
        if (number % contentsEvery > 0) continue;
        for (const type of await compareContents(`seed ${seed}, contents after step ${number}`)) {
          types.add(type);
        }
      }
      // The steps have reached what the test is about.
      assert.equal(types.size, 6);
      assert(eventCount > stepCount / 2, `${eventCount} events`);
      assert((await twoPhaseCommits()) - commitsBefore > stepCount / 8);
    });
  }
});
