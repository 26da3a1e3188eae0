// Connections between the servers of a cluster: nobody reads along, and nobody joins in who does not
// know the bus secret.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { nodeChance, nodeNetwork, nodeTimers } from '../../raft/index.js';
import { readIdentity } from '../../src/datadir/identity.js';
import { dialMetadata } from '../../src/metadata/dial.js';
import type { ClusterStatus } from '../../src/metadata/status.js';
import { releasedBuild } from '../released/released-build.js';
import { ClusterUnderTest, mainPath, runHolt, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { WriteLoad } from './insistent-client.js';
import { RespConnection } from './resp-connection.js';
import { Wiretap } from './wiretap.js';

/** In every value and message. */
const word = 'a word that nobody else may read';
const MiB = 1024 * 1024;
const nowEncrypted = 'from now on servers connect to each other with encryption only';

/** What a server says to one of an earlier release that knows the secret. */
function plainAnswer({ directory, basePort }: ServerUnderTest): Promise<string> {
  const { clusterId, directoryReplicaId } = readIdentity(directory);
  const secret = fs.readFileSync(join(directory, 'bus-secret'), 'utf8').trim();
  const peer = { replicaId: directoryReplicaId, host: '127.0.0.1', port: basePort + 10_000 };
  const dial = dialMetadata(
    { clusterId, replicaId: 'e'.repeat(40), secret },
    { network: nodeNetwork, timers: nodeTimers, chance: nodeChance },
  );
  return new Promise((resolve) => {
    dial(peer, (error, connection) => {
      connection?.destroy();
      resolve(error?.message ?? 'welcome');
    });
  });
}

describe('Between the servers of a new cluster', () => {
  const wiretap = new Wiretap(word);
  let cluster: ClusterUnderTest;
  let load: WriteLoad | undefined;

  before(async () => {
    cluster = await ClusterUnderTest.start({
      hasElections: true,
      serverArguments: [...Wiretap.serverArguments, '--snapshot-min-log-size', String(MiB)],
      prepare: (servers) => wiretap.open(servers),
    });
  });
  afterEach(() => load?.abort());
  after(() => {
    wiretap.close();
    cluster.dispose();
  });

  function installationCount(server: ServerUnderTest): number {
    return server.log.match(/"msg":"(?:loaded|the state is that of) the snapshot/g)?.length ?? 0;
  }

  it('nobody reads commands, replies, messages and snapshots', async () => {
    const away = (await cluster.followers())[0]!;
    const lastIndex = Number((await away.info('raft')).get('raft_last_index'));
    const before = installationCount(away);
    assert.equal(await away.stop(), 0);
    const clients = await Promise.all(
      cluster.servers
        .filter((server) => server !== away)
        .map(({ basePort }) => RespConnection.open(basePort)),
    );
    const [publisher, subscriber] = clients as [RespConnection, RespConnection];
    await subscriber.call('SUBSCRIBE', 'news');
    assert.equal(await publisher.call('PUBLISH', 'news', word), 1);
    assert.equal(String(((await subscriber.next()) as unknown[])[2]), word);
    const value = word.repeat(2000);
    await eventually('the log is cut', async () => {
      for (let key = 0; key < 20; key += 1) {
        assert.equal(await publisher.call('SET', `key:${key}`, value), 'OK');
        assert.equal(await publisher.call('GET', `key:${key}`), value);
      }
      const info = await (await cluster.leader()).info('raft');
      return Number(info.get('raft_base_index')) > lastIndex;
    });
    for (const client of clients) client.close();
    await away.start();
    await eventually('it has got a snapshot', () => installationCount(away) > before);
    await cluster.converged();
    assert(wiretap.byteCount > 2 * MiB, `only ${wiretap.byteCount} bytes have passed`);
    assert.equal(wiretap.foundCount, 0);
  });

  it('a server with another bus secret is refused, and both logs say why', async () => {
    const [server] = (await cluster.followers()) as [ServerUnderTest];
    const other = await cluster.leader();
    const path = join(server.directory, 'bus-secret');
    const secret = fs.readFileSync(path);
    await server.stop();
    fs.writeFileSync(path, 'another secret\n');
    server.launch();
    await eventually('both say so', () => {
      const isRefused = server.log.includes('its bus secret is not ours');
      return isRefused && other.log.includes('refused a connection: its bus secret is wrong');
    });
    await server.kill9();
    fs.writeFileSync(path, secret);
    await server.start();
    await cluster.converged();
  });

  it('the bus secret is replaced while clients write, and nobody waits [slow]', async () => {
    load = new WriteLoad(cluster, { clientCount: 4 });
    const { server: leader } = await cluster.leaderOf(1);
    const term = (await leader.info('raft')).get('raft_term');
    const paths = cluster.servers.map(({ directory }) => join(directory, 'bus-secret'));
    const old = fs.readFileSync(paths[0]!, 'utf8').trim();
    const steps = [
      [`${old}\nnew secret\n`, 'other bus secrets are accepted'],
      [`new secret\n${old}\n`, 'the bus secret has changed'],
      ['new secret\n', 'no other bus secret is accepted'],
    ] as const;
    for (const [lines, sentence] of steps) {
      for (const [at, server] of cluster.servers.entries()) {
        const { length } = server.log;
        fs.writeFileSync(paths[at]!, lines);
        await eventually('the server has read it', () => server.log.includes(sentence, length));
        await load.progresses(20);
      }
    }
    await load.progresses();
    await load.verify();
    const { MOVED, ...others } = Object.fromEntries(load.errors);
    assert.deepEqual(others, {});
    assert.equal((await leader.info('raft')).get('raft_term'), term, 'another one leads');
    // A server that starts now knows the new one only.
    await leader.restart();
    await cluster.converged();
  });

  it('a server that does not encrypt is refused, although it knows the secret', async () => {
    for (const server of cluster.servers) {
      assert.equal(await plainAnswer(server), 'it takes encrypted connections only');
    }
  });

  it('a server of an earlier release cannot join any more, and is told why [slow]', async () => {
    const server = await cluster.newServer();
    server.program = join(releasedBuild('0.2.0'), 'src/holt.cjs');
    server.launch(server.joinArguments(cluster.server(1)));
    server.expectFatal();
    await server.exited();
    assert.match(server.fatalLines.join(), /it introduces itself in format 2, expected 1/);
  });
});

describe('An upgrade from release 0.2.0 [slow]', () => {
  const wiretap = new Wiretap(word);
  let cluster: ClusterUnderTest;
  let load: WriteLoad | undefined;

  before(async () => {
    cluster = await ClusterUnderTest.start({
      program: join(releasedBuild('0.2.0'), 'src/holt.cjs'),
      serverArguments: Wiretap.serverArguments,
      prepare: (servers) => wiretap.open(servers),
    });
  });
  after(() => {
    load?.abort();
    wiretap.close();
    cluster.dispose();
  });

  async function replace(server: ServerUnderTest, program: string): Promise<void> {
    assert.equal(await server.stop(), 0);
    server.program = program;
    await server.start();
    await eventually('all servers are up, and no replica is behind', async () => {
      const connect = ['--connect', cluster.server(1).baseAddress];
      const { code, stdout, stderr } = await runHolt(['cluster', 'status', '--json', ...connect]);
      assert.equal(code, 0, stderr);
      const { isCurrent, servers, groups } = JSON.parse(stdout) as ClusterStatus;
      const replicas = groups.flatMap((group) => group.replicas);
      const isThere = ({ state }: { state: string }) => state === 'leader' || state === 'voter';
      return isCurrent && servers.every(({ state }) => state === 'up') && replicas.every(isThere);
    });
  }

  async function write(): Promise<void> {
    const client = await RespConnection.open(cluster.server(1).basePort);
    for (let count = 0; count < 10; count += 1) {
      assert.equal(await client.call('SET', 'key', word), 'OK');
    }
    client.close();
    const lastIndex = Number((await (await cluster.leader()).info('raft')).get('raft_last_index'));
    await eventually('all servers have it', async () => {
      const infos = await Promise.all(cluster.servers.map((server) => server.info('raft')));
      return infos.every((info) => Number(info.get('raft_applied_index')) >= lastIndex);
    });
  }

  it('can be taken back, and encrypts as soon as two servers can', async () => {
    const released = cluster.server(1).program;
    load = new WriteLoad(cluster, { clientCount: 2 });
    await write();
    assert(wiretap.foundCount > 0, 'the word can be read before');
    for (const server of cluster.servers) await replace(server, mainPath);
    wiretap.foundCount = 0;
    await write();
    assert.equal(wiretap.foundCount, 0);
    await replace(cluster.server(2), released);
    await write();
    assert(wiretap.foundCount > 0, 'the older one does not encrypt');
    await replace(cluster.server(2), mainPath);
    await load.verify();
    for (const { log } of cluster.servers) assert(!log.includes(nowEncrypted));
  }).timeout(600_000);

  it('has nothing but encryption once older servers cannot come back', async () => {
    const client = await RespConnection.open(cluster.server(1).basePort);
    assert.equal(await client.call('ACL', 'SETUSER', 'ada', 'on', 'nopass', '+@all', '~*'), 'OK');
    client.close();
    await eventually('all servers refuse plain connections', () =>
      cluster.servers.every(({ log }) => log.includes(nowEncrypted)),
    );
    wiretap.foundCount = 0;
    await write();
    // What was decided is in the directory of each: no majority is needed.
    await Promise.all(cluster.servers.map((server) => server.kill9()));
    const server = cluster.server(2);
    server.launch();
    await eventually('it refuses plain connections', async () => {
      assert.match(await plainAnswer(server), /encrypted connections only/);
      return true;
    });
    assert.match(server.log, /refused a connection: it is not encrypted/);
    assert.equal(wiretap.foundCount, 0);
  }).timeout(120_000);
});
