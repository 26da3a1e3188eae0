// Directories that their releases cannot serve any more, because of a record in the log.

import assert from 'node:assert/strict';
import {
  endlessScripts,
  releasedCluster,
  skippedEntries,
  slowIndex,
  slowPatterns,
} from '../released/released-directory.js';
import { type ClusterUnderTest, runHolt } from './cluster-under-test.js';
import { within } from './eventually.js';
import { RespConnection } from './resp-connection.js';

const deadlineMs = 240_000;

describe('A directory of an earlier release', function () {
  this.timeout(2 * deadlineMs);
  let cluster: ClusterUnderTest;

  afterEach(() => cluster.dispose());

  async function call(...args: string[]): Promise<unknown> {
    const client = await RespConnection.open(cluster.server(1).basePort);
    try {
      return await client.call(...args);
    } finally {
      client.close();
    }
  }

  const hugeFilter = `$[?(@=~"(?:${'a.'.repeat(400)}){1000}")]`;
  const tooLarge = /regular expressions are too large/;

  for (const [title, ...command] of [
    ['a write', 'JSON.DEL', 'k', hugeFilter],
    ['a script', 'EVAL', "return redis.call('JSON.DEL', KEYS[1], ARGV[1])", '1', 'k', hugeFilter],
  ]) {
    it(`with huge regular expressions in its log serves, and refuses them in ${title}`, async () => {
      cluster = await releasedCluster(slowPatterns);
      await cluster.server(1).start();
      await cluster.leaderOf(1);
      assert.equal(await call('JSON.ARRLEN', 'k'), 2000);
      assert.match(String(await call(...command)), tooLarge);
    });
  }

  it('with a huge regular expression in an index serves, and can drop it', async () => {
    cluster = await releasedCluster(slowIndex);
    await cluster.server(1).start();
    await cluster.leaderOf(1);
    assert.deepEqual(await call('FT.SEARCH', 'i', '*'), [0]);
    assert.match(String(await call('FT.INFO', 'i')), tooLarge);
    assert.equal(await call('FT.DROPINDEX', 'i'), 'OK');
    assert.equal(await call('DBSIZE'), 1000);
  });

  it('with endless scripts says how to skip them, and then serves', async () => {
    cluster = await releasedCluster(endlessScripts);
    const server = cluster.server(1);
    server.launch();
    const [, command] = await within(deadlineMs, 'the log names the way out', async () => {
      return /"commandCount":5001.*`holt (cluster leave-out 2 \d+)`/.exec(server.log) ?? undefined;
    });
    await server.restart();
    await within(deadlineMs, 'the transaction is left out', async () => {
      return (await runHolt([...command!.split(' '), '--connect', server.baseAddress])).code === 0;
    });
    await cluster.leaderOf(2);
    assert.equal(await call('EXISTS', '{c}before', 'a', 'b'), 3);
    assert.equal(await call('INCR', '{c}inside'), 1);

    // The groups still have the old apply version. Such a transaction raises it, at either port.
    for (const [client, key] of [
      [await RespConnection.open(server.basePort), 'c'],
      [await server.replica(3).connect(), 'a'],
    ] as const) {
      await client.call('MULTI');
      for (let at = 0; at < 5; at++) await client.call('EVAL', 'while true do end', '1', key);
      const replies = (await client.call('EXEC').finally(() => client.close())) as unknown[];
      assert.match(String(replies.at(-1)), /^-ERR This takes more time or memory/);
    }
  });

  it('with records that skip pending entries says how to leave them out, and then serves', async () => {
    cluster = await releasedCluster(skippedEntries);
    const server = cluster.server(1);
    const done = new Set<string>();
    server.launch();
    // The script blocks the whole server, so the two records may be logged one start apart.
    while (done.size < 2) {
      const command = await within(deadlineMs, 'the log names the way out', async () => {
        const named = [...server.log.matchAll(/`holt (cluster leave-out \d \d+)`/g)];
        return named.map(([, each]) => each!).find((each) => !done.has(each));
      });
      await server.kill9();
      server.launch();
      done.add(command);
    }
    for (const command of done) {
      await within(deadlineMs, `${command} succeeds`, async () => {
        return (await runHolt([...command.split(' '), '--connect', server.baseAddress])).code === 0;
      });
    }
    await Promise.all([cluster.leaderOf(2), cluster.leaderOf(3)]);
    assert.deepEqual([await call('XLEN', '{c}s'), await call('XLEN', '{a}s')], [2000, 20_000]);
    assert.deepEqual([await call('INCR', '{c}inside'), await call('INCR', '{a}inside')], [1, 1]);
  });
});
