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

  /** Starts the server, and returns how many sockets its two workers serve for one client. */
  async function passedSockets(threads: number): Promise<number> {
    const server = cluster.server(1);
    await server.start(['--threads', `${threads}`]);
    for (const group of cluster.groups) await cluster.leaderOf(group);
    client = await RespConnection.open(server.basePort);
    const workers = await eventually('each worker runs a group', async () => {
      const info = String(await client!.call('INFO', 'cpu'));
      const found = [...info.matchAll(/^thread[1-9]:.*groups=\d.*sockets=(\d+)/gm)];
      assert.equal(found.length, 2, info);
      return found;
    });
    return workers.reduce((sum, [, sockets]) => sum + Number(sockets), 0);
  }

  it('has threads for its groups by default, but none for sockets', async () => {
    assert.equal(await passedSockets(0), 0);
    assert.doesNotMatch(cluster.logText(), /process\.binding/);
  });

  it('passes sockets to its threads when their number is given', async () => {
    assert.notEqual(await passedSockets(3), 0);
    assert.match(cluster.logText(), /process\.binding/);
  });
});
