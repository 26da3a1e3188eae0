// Commands on values of tens of megabytes: no group loses its leader over them, and other clients
// are served meanwhile. `long-strings.test.ts` has a byte behind a long one.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { releasedBuild } from '../released/released-build.js';
import { longCommit, releasedCluster } from '../released/released-directory.js';
import { ClusterUnderTest, mainPath, type ReplicaUnderTest } from './cluster-under-test.js';
import { eventually, pause, within } from './eventually.js';
import { RespConnection } from './resp-connection.js';

const MB = 1_000_000;
const MiB = 1024 * 1024;
/** The limit for a string and for a command, as in `proto-max-bulk-len`. */
const longest = 64 * MiB;
const tooLong = '-ERR string exceeds maximum allowed size (proto-max-bulk-len)';
const groups = [1, 2];

describe('Large values', function () {
  this.timeout(240_000);

  let cluster: ClusterUnderTest;
  let leaders: ReplicaUnderTest[];
  let client: RespConnection;
  /** By group: of slots that it has. */
  let names: string[];

  before(async () => {
    // Release 0.1.0 made longer strings than can be made now.
    const program = join(releasedBuild(), 'src/holt.cjs');
    cluster = await ClusterUnderTest.start({ groupCount: groups.length, program });
    names = await Promise.all(groups.map((group) => nameIn(group)));
    await within(100_000, 'a string of 80 MB is there', async () => {
      const leader = await cluster.leaderOf(1);
      if ((await leader.call('STRLEN', named('80'))) === 80 * MB) return true;
      // It may lose its leadership over it, and with it the answer.
      await leader.call('SETRANGE', named('80'), 80 * MB - 1, 'x');
      return false;
    });
    await Promise.all(cluster.servers.map((server) => server.kill9()));
    for (const server of cluster.servers) server.program = mainPath;
    await Promise.all(cluster.servers.map((server) => server.start()));
    // The cluster spreads them by itself, too.
    await cluster.spreadLeaders();
    await cluster.converged(60_000);
    leaders = await Promise.all(groups.map((group) => cluster.leaderOf(group)));
    client = await leaders[0]!.connect();
  });
  after(() => {
    client?.close();
    cluster?.dispose();
  });

  async function nameIn(group: number): Promise<string> {
    const leader = await cluster.leaderOf(group);
    for (let at = 0; ; at += 1) {
      if ((await leader.call('SET', `name:${at}`, '1')) === 'OK') return `name:${at}`;
    }
  }

  /** The answer to a command, during which others write to all groups. */
  async function askAmongOthers(...words: (string | number | Buffer)[]): Promise<unknown> {
    const termsBefore = await terms();
    const connections = await Promise.all(leaders.map((leader) => leader.connect()));
    let isDone = false;
    /** By group. */
    const answered = leaders.map(() => 0);
    const others = connections.map(async (connection, at) => {
      while (!isDone) {
        assert.equal(await connection.call('SET', names[at]!, answered[at]!), 'OK');
        answered[at]! += 1;
        await pause(1);
      }
    });
    try {
      const answer = await client.call(...words);
      await everyoneHasIt();
      const before = [...answered];
      // The disk may have hundreds of megabytes to write first: the log, its next segment and
      // live.db of three servers.
      await eventually('all groups take more writes', () => {
        // One of them may have been sent before.
        return answered.every((count, at) => count > before[at]! + 1);
      });
      isDone = true;
      await Promise.all(others);
      assert.deepEqual(await terms(), termsBefore, 'a leadership was lost');
      return answer;
    } finally {
      isDone = true;
      for (const connection of connections) connection.close();
    }
  }

  /** Followers apply it later. */
  async function everyoneHasIt(): Promise<void> {
    const index = Number((await leaders[0]!.info('raft')).get('raft_last_index'));
    for (const server of cluster.servers) {
      await eventually(`server ${server.number} applies it`, async () => {
        return Number((await server.info('raft')).get('raft_applied_index')) >= index;
      });
    }
  }

  function terms(): Promise<(string | undefined)[]> {
    return Promise.all(leaders.map(async (leader) => (await leader.info('raft')).get('raft_term')));
  }

  const named = (suffix: string): string => `{${names[0]}}:${suffix}`;

  it('SET, SETRANGE and COPY of 60 MB', async () => {
    const name = named('60');
    assert.equal(await askAmongOthers('SET', name, Buffer.alloc(60 * MB, 'v')), 'OK');
    assert.equal(await askAmongOthers('SETRANGE', name, 1000, 'x'), 60 * MB);
    assert.equal(await askAmongOthers('COPY', name, named('copy')), 1);
  });

  it('a string of 80 MB, which release 0.1.0 made', async () => {
    const name = named('80');
    assert.equal(await askAmongOthers('APPEND', name, 'x'), tooLong);
    assert.equal(await askAmongOthers('GETRANGE', name, -1, -1), 'x');
    assert.equal(await askAmongOthers('RENAME', name, named('renamed')), 'OK');
    assert.equal(await askAmongOthers('DEL', named('renamed')), 1);
  });

  it('the longest command that there may be, and one that is longer', async () => {
    const name = named('longest');
    const room = longest - Buffer.byteLength(`SET${name}`) - 1000;
    assert.equal(await askAmongOthers('SET', name, Buffer.alloc(room, 'v')), 'OK');
    assert.equal(await askAmongOthers('APPEND', name, Buffer.alloc(2000)), tooLong);
    assert.equal(await askAmongOthers('STRLEN', name), room);
  });
});

describe('A directory of release 0.5.0 with a commit that is too long for a row', function () {
  const deadlineMs = 240_000;
  this.timeout(2 * deadlineMs);
  let cluster: ClusterUnderTest;

  afterEach(() => cluster.dispose());

  async function call(...args: string[]): Promise<unknown> {
    const client = await RespConnection.open(cluster.server(1).basePort);
    return client.call(...args).finally(() => client.close());
  }

  it('opens, and frees the locked slots', async () => {
    cluster = await releasedCluster(longCommit);
    const server = cluster.server(1);
    server.launch();
    await within(deadlineMs, 'the slot of the script is served', async () => {
      return !server.isRunning || (await call('STRLEN', 'c')) === 'before'.length;
    });
    assert.deepEqual(server.fatalLines, []);
    await within(deadlineMs, 'a write over groups succeeds', async () => {
      return (await call('MSET', 'a', 'after', 'c', 'after')) === 'OK';
    });
    await within(deadlineMs, 'the coordinator has saved its state', async () => {
      return (await server.replica(1).call('SAVE')) === 'OK';
    });
    assert.equal(await call('STRLEN', 'b'), 'before'.length);
  });
});
