// The users of a cluster while servers are lost, join, and are upgraded.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { ClusterStatus } from '../../src/metadata/status.js';
import { releasedBuild } from '../released/released-build.js';
import { ClusterUnderTest, mainPath, type ServerUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

/** One command at a base port, as this user if one is given. */
async function at(
  { basePort }: ServerUnderTest,
  command: string,
  login?: string,
): Promise<unknown> {
  const connection = await RespConnection.open(basePort);
  try {
    const reply = login === undefined ? 'OK' : await connection.call('AUTH', ...login.split(' '));
    return reply === 'OK' ? await connection.call(...command.split(' ')) : reply;
  } finally {
    connection.close();
  }
}

async function status(server: ServerUnderTest, login?: string): Promise<ClusterStatus> {
  return JSON.parse(String(await at(server, 'HOLT CLUSTER STATUS', login)));
}

describe('Users, while servers are lost and join', () => {
  let cluster: ClusterUnderTest;
  let others: ServerUnderTest[];

  before(async () => {
    cluster = await ClusterUnderTest.start({ hasElections: true });
    await eventually('the metadata group has a leader', async () => {
      return (await status(cluster.server(1))).isCurrent;
    });
  });
  after(() => cluster.dispose());

  it('are changed while the metadata group gets another leader', async () => {
    assert.equal(await at(cluster.server(1), 'ACL SETUSER admin on >pw +@all ~* &*'), 'OK');
    const { directory } = await status(cluster.server(1));
    const leader = cluster.server(directory[0]!);
    others = cluster.servers.filter((server) => server !== leader);
    const made: string[] = [];
    const maker = (async () => {
      for (let number = 1; made.length < 20; number += 1) {
        const name = `user-${number}`;
        const reply = await at(others[number % 2]!, `ACL SETUSER ${name} on nopass`);
        // The fate of a change that the lost leader had taken is unknown.
        if (reply === 'OK') made.push(name);
        else assert.match(String(reply), /^-UNCERTAIN /);
      }
    })();
    await eventually('some are made', () => made.length > 3);
    await leader.kill9();
    await maker;
    await leader.start();
    for (const server of cluster.servers) {
      await eventually(`server ${server.number} has them all`, async () => {
        const names = (await at(server, 'ACL USERS')) as string[];
        return made.every((name) => names.includes(name));
      });
    }
  }).timeout(180_000);

  it('stay as they are without a majority, also at a server that starts alone', async () => {
    const first = cluster.server(1);
    const lost = cluster.servers.slice(1);
    for (const server of lost) await server.kill9();
    await first.kill9();
    first.launch();
    await eventually('it lets in who is known', async () => {
      return (await at(first, 'ACL WHOAMI', 'admin pw')) === 'admin';
    });
    const reply = String(await at(first, 'ACL SETUSER late on', 'admin pw'));
    assert.match(reply, /^-CLUSTERDOWN the cluster cannot be changed now: /);
    for (const server of lost) await server.start();
    await eventually('users can be changed again', async () => {
      return (await at(first, 'ACL SETUSER back on')) === 'OK';
    });
    assert.equal(await at(first, 'ACL GETUSER late'), null);
  }).timeout(180_000);

  it('are at a server that joins, which needs no password for that', async () => {
    const [first] = cluster.servers as [ServerUnderTest];
    assert.equal(await at(first, 'CONFIG SET requirepass new'), 'OK');
    await eventually('the password counts everywhere', async () => {
      return String(await at(cluster.server(3), 'PING')).startsWith('-NOAUTH');
    });
    assert.deepEqual(await at(first, 'CONFIG GET requirepass', 'new'), ['requirepass', 'new']);
    const elsewhere = await at(cluster.server(3), 'CONFIG GET requirepass', 'new');
    assert.deepEqual(elsewhere, ['requirepass', '']);
    const newcomer = await cluster.newServer();
    await newcomer.startJoining(first);
    await eventually('it knows the users', async () => {
      return (await at(newcomer, 'ACL WHOAMI', 'admin pw')) === 'admin';
    });
    assert.match(String(await at(newcomer, 'PING')), /^-NOAUTH/);
    assert.equal(await at(newcomer, 'ACL SETUSER there on', 'new'), 'OK');
  }).timeout(180_000);
});

describe('Users in a cluster of release 0.2.0 that is upgraded', () => {
  let cluster: ClusterUnderTest;
  let released: string;

  before(async () => {
    released = join(releasedBuild('0.2.0'), 'src/holt.cjs');
    cluster = await ClusterUnderTest.start({ program: released });
  });
  after(() => cluster.dispose());

  async function upgrade(server: ServerUnderTest, program = mainPath): Promise<void> {
    assert.equal(await server.stop(), 0);
    server.program = program;
    await server.start();
    await cluster.converged();
  }

  it('are refused until all servers know them, and nothing changes before', async () => {
    const [first, second, last] = cluster.servers as [
      ServerUnderTest,
      ServerUnderTest,
      ServerUnderTest,
    ];
    await upgrade(first);
    await upgrade(second);
    await eventually('it says which server is too old', async () => {
      const reply = await at(first, 'ACL SETUSER ada on >pw +@all ~*');
      return /^-ERR (?:the release of server 3 cannot have users|the leader .* runs a release without)/.test(
        String(reply),
      );
    });
    assert.deepEqual(await at(second, 'ACL USERS'), ['default']);
    await eventually('automatic repair is refused too', async () => {
      const reply = String(await at(first, 'HOLT CLUSTER SET-REPLICAS 3'));
      return /^-ERR (?:the release of server 3 cannot|the leader .* runs a release without)/.test(
        reply,
      );
    });
    assert.equal(await at(first, 'CONFIG SET maxmemory 0'), 'OK');
    await upgrade(last);
    await eventually('all know them', async () => {
      return (await at(first, 'ACL SETUSER ada on >pw +@all ~*')) === 'OK';
    });
  }).timeout(240_000);

  it('keep away a server that would ignore them', async () => {
    const last = cluster.server(3);
    await eventually('it knows the user', async () => {
      return (await at(last, 'ACL WHOAMI', 'ada pw')) === 'ada';
    });
    await eventually('no plain connection is accepted any more', () => {
      return last.log.includes('from now on servers connect to each other with encryption only');
    });
    await eventually('a snapshot has the version for users', () => /snapshot taken/.test(last.log));
    assert.equal(await last.stop(), 0);
    last.program = released;
    assert.match(await last.refusal(), /its apply version is 5, this program knows 4$/);
    const newcomer = await cluster.newServer();
    newcomer.program = released;
    const sentence = await newcomer.refusal(newcomer.joinArguments(cluster.server(1)));
    assert.match(sentence, /^cannot start: Cannot join/);
  }).timeout(240_000);
});
