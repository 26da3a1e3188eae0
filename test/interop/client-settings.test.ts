// Clients that need a setting, which docs/clients.md names. Predis is the real client. For rueidis
// and valkey-glide the tests send the commands that these send with the setting.

import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { plain, RespConnection } from './resp-connection.js';
import { runProgram } from './run-program.js';
import { askBasePort, commonMaster } from './sentinels.js';

const predis = fileURLToPath(
  new URL('../../../test/interop/programs/sentinel_predis.php', import.meta.url),
);

/** The keys are in three groups. */
const mset = ['MSET', 'a', '1', 'b', '2', 'c', '3'];
const mget = ['MGET', 'a', 'b', 'c'];

describe('Clients that need a setting', () => {
  let cluster: ClusterUnderTest;
  const opened: RespConnection[] = [];

  before(async () => {
    const environment = { HOLT_SENTINEL_REPLICAS: 'no' };
    cluster = await ClusterUnderTest.start({ groupCount: 3, environment });
  });
  after(() => {
    for (const connection of opened) connection.close();
    return cluster?.dispose();
  });

  async function open(port: number, library: string, ...more: string[][]): Promise<RespConnection> {
    const connection = await RespConnection.open(port);
    opened.push(connection);
    const setinfo = ['CLIENT', 'SETINFO', 'LIB-NAME', library];
    const [hello, ...replies] = await connection.pipeline([['HELLO', '3'], ...more, setinfo]);
    assert.equal((hello as { proto: number }).proto, 3);
    for (const reply of replies) assert.equal(reply, 'OK');
    return connection;
  }

  it('Predis with Sentinels reads first, with sentinel-replicas no', async () => {
    await commonMaster(cluster.servers);
    const ports = cluster.servers.map(({ basePort }) => String(basePort));
    const { stdout, stderr } = await runProgram('php', [predis, ...ports]);
    assert.equal(stdout, '[null,"written"]', stdout + stderr);
    const described = await askBasePort(cluster.server(1), ['SENTINEL', 'master', 'mymaster']);
    assert.match(String(described), /num-slaves,0,num-other-sentinels,2/);
  });

  it('rueidis with ForceSingleClient reads and caches keys of several groups', async () => {
    const tracking = ['CLIENT', 'TRACKING', 'ON', 'OPTIN'];
    const client = await open(cluster.server(1).basePort, 'rueidis', tracking);
    assert.deepEqual(await client.pipeline([mset, mget]), ['OK', ['1', '2', '3']]);
    const doCache = [['CLIENT', 'CACHING', 'YES'], ['MULTI']];
    for (const key of mget.slice(1)) doCache.push(['PTTL', key]);
    const replies = await client.pipeline([...doCache, mget, ['EXEC']]);
    assert.deepEqual(replies.at(-1), [-1, -1, -1, ['1', '2', '3']]);
    await askBasePort(cluster.server(2), ['SET', 'c', '4']);
    await eventually('the cached key is invalidated', () =>
      client.unclaimed.some((each) => /^invalidate,(.*,)?c\b|^invalidate,$/.test(`${plain(each)}`)),
    );
  });

  it("valkey-glide's GlideClient with static discovery uses either of two base ports", async () => {
    const first = await open(cluster.server(1).basePort, 'GlideJS');
    const second = await open(cluster.server(2).basePort, 'GlideJS');
    for (const [writer, reader] of [
      [first, second],
      [second, first],
    ] as const) {
      await reader.call('DEL', ...mget.slice(1));
      assert.equal(await writer.call(...mset), 'OK');
      assert.deepEqual(await reader.call(...mget), ['1', '2', '3']);
    }
  });

  it("valkey-glide's GlideClusterClient finds all slots from a base port", async () => {
    const seed = await open(cluster.server(1).basePort, 'GlideJS');
    await eventually('each key is served by the leader that the map names', async () => {
      const ranges = (await seed.call('CLUSTER', 'SLOTS')) as [number, number, [string, number]][];
      for (const key of mget.slice(1)) {
        const slot = Number(await seed.call('CLUSTER', 'KEYSLOT', key));
        const [, , [, port]] = ranges.find(([first, last]) => first <= slot && slot <= last)!;
        assert.equal(await (await open(port, 'GlideJS')).call('SET', key, 'x'), 'OK');
      }
      return true;
    });
  });
});
