// A cluster that grows from one server, by `holt cluster`, while its servers die and come back.

import assert from 'node:assert/strict';
import { Cluster } from 'ioredis';
import { statusText } from '../../src/cli/cluster-text.js';
import type { ClusterStatus } from '../../src/metadata/status.js';
import { ClusterUnderTest, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

describe('The directory of a cluster', function () {
  this.timeout(300_000);

  let cluster: ClusterUnderTest;

  afterEach(() => cluster.dispose());

  async function holt(server: ServerUnderTest, ...args: string[]): Promise<string> {
    const result = await runHolt(['cluster', ...args, '--connect', server.baseAddress]);
    assert.equal(result.code, 0, `${args.join(' ')}: ${result.stderr}\n${cluster.logText()}`);
    return result.stdout;
  }

  async function refusal(server: ServerUnderTest, ...args: string[]): Promise<string> {
    const result = await runHolt(['cluster', ...args, '--connect', server.baseAddress]);
    assert.equal(result.code, 1, result.stdout);
    return result.stderr;
  }

  async function status(server: ServerUnderTest): Promise<ClusterStatus> {
    return JSON.parse(await holt(server, 'status', '--json'));
  }

  function settled(
    what: string,
    server: ServerUnderTest,
    isSo: (status: ClusterStatus) => boolean,
  ): Promise<unknown> {
    return eventually(what, async () => {
      const found = await status(server);
      if (isSo(found)) return true;
      throw new Error(statusText(found));
    });
  }

  /** At whichever leader has its slot. */
  async function write(key: string): Promise<void> {
    await eventually(`${key} is written`, async () => {
      const { groups } = await status(cluster.server(1));
      const replies: unknown[] = [];
      for (const { replicas } of groups) {
        const leader = replicas.find(({ state }) => state === 'leader');
        if (leader === undefined) continue;
        const connection = await RespConnection.open(Number(leader.address.split(':')[1]));
        replies.push(await connection.call('SET', key, 'value'));
        connection.close();
      }
      if (replies.includes('OK')) return true;
      throw new Error(replies.join('; '));
    });
  }

  it('one server, two join, three groups; one dies, comes back, and is replaced', async () => {
    cluster = await ClusterUnderTest.createEmpty({ balancesLeaders: true, hasElections: true });
    const first = cluster.server(1);
    first.launch();
    await settled('the first server leads the metadata group', first, ({ isCurrent }) => isCurrent);
    assert.match(await refusal(first, 'create', '--groups', '1'), /need as many servers with room/);
    const second = await cluster.newServer();
    const third = await cluster.newServer();
    await second.startJoining(first);
    await third.startJoining(second);

    await holt(second, 'create', '--groups', '3', '--replicas', '3');
    await settled('leaderships are spread', third, ({ groups, servers, directory }) => {
      const isWhole = groups.length === 3 && groups.every(({ replicas }) => replicas.length === 3);
      return isWhole && servers.every(({ leads }) => leads === 1) && directory.length === 3;
    });
    await write('before');

    await second.kill9();
    await settled('the others lead all groups', first, ({ groups, servers }) => {
      const isDown = servers.some(({ server, state }) => server === 2 && state === 'down');
      return isDown && groups.every(({ leader }) => leader !== null && leader !== 2);
    });
    await write('meanwhile');
    second.launch();
    await settled('it leads again', first, ({ servers }) =>
      servers.every(({ leads }) => leads === 1),
    );

    const fourth = await cluster.newServer();
    await fourth.startJoining(third);
    await second.kill9();
    const said = await holt(first, 'remove-server', '2');
    assert.doesNotMatch(said, /^2 +(up|down|leaving)/m);
    const { groups, servers } = await status(fourth);
    assert.deepEqual(
      servers.map(({ server, replicas }) => [server, replicas]),
      [
        [1, 3],
        [3, 3],
        [4, 3],
      ],
    );
    assert(groups.every(({ replicas }) => replicas.length === 3));
    await write('after');

    second.launch();
    await eventually('the removed server is told', () =>
      second.log.includes('the cluster has removed this server'),
    );
  });

  it('replicas are in different zones, and replaced when their server stays away', async () => {
    cluster = await ClusterUnderTest.createEmpty({
      hasElections: true,
      serverArguments: ['--replace-after', '3'],
    });
    const first = cluster.server(1);
    first.launch();
    await settled('the first server leads the metadata group', first, ({ isCurrent }) => isCurrent);
    for (const zone of ['b', 'b', 'c']) {
      const next = await cluster.newServer();
      next.launch([...next.joinArguments(first), '--zone', zone]);
      await settled(`server ${next.number} joins`, first, ({ servers }) =>
        servers.some(({ server, state }) => server === next.number && state === 'up'),
      );
    }
    await holt(first, 'create', '--groups', '1', '--replicas', '3');
    const isOn = ({ groups }: ClusterStatus, ...servers: number[]): boolean =>
      groups[0]!.replicas
        .map(({ server }) => server)
        .toSorted()
        .join() === servers.join() &&
      groups[0]!.replicas.every(({ state }) => state === 'leader' || state === 'voter');
    assert(isOn(await status(first), 1, 2, 4));
    await write('before');
    await cluster.server(4).kill9();
    await settled('server 3 has its replica', first, (found) => isOn(found, 1, 2, 3));
    await write('after');
  });

  it('a server answers cluster clients at its first port, whichever replicas it has', async () => {
    cluster = await ClusterUnderTest.start({ hasElections: true, serverCount: 3, groupCount: 2 });
    const one = cluster.server(1);
    await settled('it leads', one, ({ isCurrent }) => isCurrent);
    await (await cluster.newServer()).startJoining(one);
    const firstPort = one.basePort + 1;
    const answersAs = (port: number): Promise<unknown> =>
      eventually(`the replica of port ${port} answers at ${firstPort}`, async () => {
        const client = await RespConnection.open(firstPort);
        const nodes = String(await client.call('CLUSTER', 'NODES'));
        client.close();
        return nodes.includes(`127.0.0.1:${port}@${port + 10_000} myself`);
      });

    await answersAs(firstPort);
    await holt(one, 'move-replica', '1', '1', '4');
    await answersAs(firstPort + 1);
    const client = new Cluster([{ host: '127.0.0.1', port: firstPort }]);
    for (const key of ['a', 'b', 'c']) assert.equal(await client.set(key, '1'), 'OK');
    client.disconnect();
    await one.stop();
    await one.start();
    await answersAs(firstPort + 1);
    await holt(one, 'move-replica', '1', '4', '1');
    await answersAs(firstPort);
  });

  it('without its majority the status is shown, and changes are refused with the reason', async () => {
    cluster = await ClusterUnderTest.start({ hasElections: true, serverCount: 3, groupCount: 2 });
    const [one, two, three] = cluster.servers;
    await settled('it leads', one!, ({ isCurrent }) => isCurrent);
    await two!.kill9();
    await three!.kill9();
    const found = await status(one!);
    assert.equal(found.isCurrent, false);
    assert.equal(found.groups.length, 2);
    assert.match(
      await refusal(one!, 'add-group'),
      /the metadata group has no leader.*which groups still serve/,
    );
    await Promise.all([two!.start(), three!.start()]);
    await settled('it leads again', one!, ({ isCurrent }) => isCurrent);
    await holt(three!, 'add-group');
  });
});
