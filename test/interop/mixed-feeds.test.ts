// Change feeds in a cluster with servers of release 0.17.0, which has none.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { releasedBuild } from '../released/released-build.js';
import { eventsOf } from '../sqlite-sm/feeds/feed-group.js';
import { ClusterUnderTest, mainPath, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

const create = 'HOLT FEED CREATE changes PREFIX k: VALUES NEW';
/** One in each group. */
const keys = ['k:{a}', 'k:{b}'];

describe('A change feed and servers of release 0.17.0', function () {
  this.timeout(300_000);
  let cluster: ClusterUnderTest;
  let oldProgram: string;
  let count = 0;

  async function ask(line: string, server = cluster.server(1)): Promise<unknown> {
    const client = await RespConnection.open(server.basePort);
    return client.call(...line.split(' ')).finally(() => client.close());
  }

  async function restart(server: ServerUnderTest, program: string): Promise<void> {
    if (server.isRunning) assert.equal(await server.stop(), 0);
    server.program = program;
    await server.start();
    await cluster.converged();
  }

  /** Increments the keys, and asserts that the stream has each increment so far, and no gap. */
  async function writeAndCheck(server?: ServerUnderTest): Promise<void> {
    count += 1;
    for (const key of keys) {
      await eventually('its group serves', async () =>
        /^\d|null/.test(`${await ask(`GET ${key}`)}`),
      );
      assert.equal(await ask(`INCR ${key}`, server), count);
    }
    const events = await eventually('the last events', async () => {
      const all = eventsOf(await ask('XRANGE changes - +'));
      return all.filter((event) => event.new === `${count}`).length >= keys.length && all;
    });
    assert.equal(events.length, count * keys.length);
    for (const key of keys) {
      assert.deepEqual(
        events.filter((event) => event.key === key).map((event) => Number(event.new)),
        Array.from({ length: count }, (_, at) => at + 1),
      );
    }
  }

  before(async () => {
    oldProgram = join(releasedBuild('0.17.0'), 'src/holt.cjs');
    cluster = await ClusterUnderTest.start({ groupCount: 2, program: oldProgram });
  });
  after(() => cluster?.dispose());

  it('is refused while a member is older, which leaves a downgrade possible', async () => {
    for (const upgraded of cluster.servers.slice(0, 2)) {
      await restart(upgraded, mainPath);
      await cluster.spreadLeaders();
      for (const server of cluster.servers) {
        await eventually('both serve', async () => (await ask('MSET a 1 b 1', server)) === 'OK');
        const refusal =
          server.program === mainPath
            ? /^-ERR unknown command .*all servers/
            : /^-ERR unknown subcommand 'FEED'/;
        for (const line of [create, 'HOLT FEED LIST', 'HOLT FEED DROP changes']) {
          assert.match(String(await ask(line, server)), refusal, line);
        }
      }
    }
    await restart(cluster.server(2), oldProgram);
  });

  it('works as soon as all members are upgraded', async () => {
    for (const server of cluster.servers.slice(1)) await restart(server, mainPath);
    await eventually('the feed is created', async () => (await ask(create)) === 'OK');
    await writeAndCheck();
  });

  it('loses nothing when a member is downgraded, which exits', async () => {
    const server = cluster.server(3);
    assert.equal(await server.stop(), 0);
    server.program = oldProgram;
    assert.match(await server.refusal(), /apply version is 19, this program knows 17$/);
    await writeAndCheck();
    await restart(server, mainPath);
    await writeAndCheck(server);
  });

  it('has each change that an older server forwards, which has joined later', async () => {
    const server = await cluster.newServer();
    server.program = oldProgram;
    await server.startJoining(cluster.server(1));
    await eventually('its base port serves', async () => (await ask('SET a 1', server)) === 'OK');
    await writeAndCheck(server);
    const client = await RespConnection.open(server.basePort);
    const setAll = (value: number) => ['MSET', ...keys.flatMap((key) => [key, value])];
    // It sends such a pipeline as one transaction.
    const pipeline = [1, 2, 3].map(() => setAll(++count));
    assert.deepEqual(await client.pipeline(pipeline), ['OK', 'OK', 'OK']);
    const replies = await client.pipeline([['MULTI'], setAll(0), setAll(++count), ['EXEC']]);
    assert.deepEqual(replies.at(-1), ['OK', 'OK']);
    client.close();
    await writeAndCheck();
  });

  it('goes on when that server gets a replica, which does not vote', async () => {
    cluster.server(4).expectFatal();
    const connect = ['--connect', cluster.server(1).baseAddress];
    const { code, stdout } = await runHolt(['cluster', 'add-replica', '1', '4', ...connect]);
    assert.equal(code, 1);
    assert.match(stdout, /Server 4 cannot vote in group 1\n.*upgrade it/);
    await writeAndCheck();
  });
});
