import assert from 'node:assert/strict';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

describe('A server with two groups on a large machine', () => {
  let cluster: ClusterUnderTest;
  let client: RespConnection | undefined;

  before(async () => {
    const preload = new URL('./programs/large-machine.js', import.meta.url);
    const environment = { NODE_OPTIONS: `--import=${preload}` };
    cluster = await ClusterUnderTest.create({ serverCount: 1, groupCount: 2, environment });
  });
  afterEach(async () => {
    client?.close();
    await cluster.server(1).kill9();
  });
  after(() => cluster?.dispose());

  it('has a thread for each group by default', async () => {
    const server = cluster.server(1);
    await server.start(['--threads', '0']);
    for (const group of cluster.groups) await cluster.leaderOf(group);
    client = await RespConnection.open(server.basePort);
    await eventually('each worker runs a group', async () => {
      const info = String(await client!.call('INFO', 'cpu'));
      assert.deepEqual(info.match(/(?<=groups=)[^,]*/g), ['', '1', '2']);
      return true;
    });
  });
});
