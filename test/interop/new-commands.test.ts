// Commands that release 0.1.0 does not know, in new clusters and in upgraded ones.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { releasedBuild } from '../released/released-build.js';
import { ClusterUnderTest, mainPath } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

describe('A new cluster', () => {
  let cluster: ClusterUnderTest;

  before(async () => {
    cluster = await ClusterUnderTest.start({ hasElections: true });
  });
  after(() => cluster.dispose());

  it('has hashes from the beginning, at its leader, its followers and every base port', async () => {
    const leader = await cluster.leader();
    assert.equal(await leader.call('HSET', 'h', 'a', '1', 'b', '2'), 2);
    for (const follower of await cluster.followers()) {
      const client = await follower.connect();
      assert.match(String(await client.call('HGET', 'h', 'a')), /^-MOVED /);
      await client.call('READONLY');
      await eventually('the follower answers reads', async () => {
        return (await client.call('HGET', 'h', 'b')) === '2';
      });
      assert.deepEqual(await client.call('HGETALL', 'h'), ['a', '1', 'b', '2']);
      client.close();
    }
    for (const { basePort, number } of cluster.servers) {
      const client = await RespConnection.open(basePort);
      assert.equal(await client.call('HSET', 'h', 'server', `${number}`), number === 1 ? 1 : 0);
      assert.equal(await client.call('HGET', 'h', 'server'), `${number}`);
      const replies = await client.pipeline([
        ['WATCH', 'h'],
        ['MULTI'],
        ['HSET', 'h', 'c', '3'],
        ['HDEL', 'h', 'c'],
        ['TYPE', 'h'],
        ['EXEC'],
        ['HSET', 'h', 'd', '4'],
        ['HGET', 'h', 'd'],
        ['HDEL', 'h', 'd'],
      ]);
      assert.deepEqual(replies.slice(5), [[1, 1, 'hash'], 1, '4', 1]);
      client.close();
    }
  });

  it('has the hashes after all its servers were killed', async () => {
    for (const server of cluster.servers) await server.kill9();
    await Promise.all(cluster.servers.map((server) => server.start()));
    const leader = await cluster.leader();
    assert.deepEqual(await leader.call('HGETALL', 'h'), ['a', '1', 'b', '2', 'server', '3']);
  });
});

describe('A cluster of release 0.1.0 that is upgraded', () => {
  let cluster: ClusterUnderTest;
  let released: string;

  before(async () => {
    released = join(releasedBuild(), 'src/holt.cjs');
    cluster = await ClusterUnderTest.start({ program: released });
  });
  after(() => cluster.dispose());

  async function tryEverywhere(words: readonly string[]): Promise<string[]> {
    const answers: string[] = [];
    const ports = [(await cluster.leader()).clientPort, ...cluster.servers.map((s) => s.basePort)];
    for (const port of ports) {
      const client = await RespConnection.open(port);
      answers.push(String(await client.call(...words)));
      const queued = await client.pipeline([['MULTI'], [...words], ['EXEC']]);
      answers.push(String(queued.at(-1)));
      client.close();
    }
    return answers;
  }

  it('knows no hashes until all servers do, and none of them ends', async () => {
    for (const server of cluster.servers) {
      for (const answer of await tryEverywhere(['HSET', 'h', 'a', '1'])) {
        assert.match(answer, /unknown command|^-EXECABORT/);
      }
      assert.equal(await server.stop(), 0);
      server.program = mainPath;
      await server.start();
      await cluster.converged();
    }
    for (const server of cluster.servers) assert(server.isRunning);
    await eventually('the group has hashes', async () => {
      return (await (await cluster.leader()).call('HSET', 'h', 'a', '1')) === 1;
    });
    assert.deepEqual(await tryEverywhere(['HGET', 'h', 'a']), Array(8).fill('1'));
  }).timeout(240_000);

  it('has no place any more for a server of 0.1.0, which says so', async () => {
    const [server] = cluster.servers;
    assert.equal(await server!.stop(), 0);
    server!.program = released;
    // It makes its state anew, and meets the entry in the log; or the version in a snapshot.
    const sentence = /does not know it$|apply version is 2, this program knows 1$/;
    assert.match(await server!.refusal(), sentence);
    server!.program = mainPath;
    await server!.start();
    await cluster.converged();
    assert.equal(await (await cluster.leader()).call('HGET', 'h', 'a'), '1');
  }).timeout(120_000);
});
