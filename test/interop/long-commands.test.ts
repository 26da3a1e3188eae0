// A command that takes seconds on every replica costs these seconds, and no more: all groups keep
// their leaders, and proxies their links. The same holds for a read, which only one replica runs.

import assert from 'node:assert/strict';
import { ClusterUnderTest } from './cluster-under-test.js';
import { within } from './eventually.js';
import { RespConnection } from './resp-connection.js';

const slow = new URL('./programs/slow-command.js', import.meta.url);
// With source maps a server loads the modules that `slow` changes, not its bundle.
const NODE_OPTIONS = `--enable-source-maps --import=${slow.href}`;

describe('A command that takes two seconds on every replica', () => {
  let cluster: ClusterUnderTest;

  before(async () => {
    const environment = { NODE_OPTIONS };
    cluster = await ClusterUnderTest.start({ hasElections: true, groupCount: 3, environment });
    // Each server leads a group whose loop the others' commands block.
    await cluster.spreadLeaders();
  });
  after(() => cluster.dispose());

  /** The terms of all groups, how often the metadata group changed its leader, and lost links. */
  async function changes(): Promise<object> {
    const terms = await Promise.all(
      cluster.groups.map(async (group) => {
        const infos = await Promise.all(
          cluster.servers.map((server) => server.replica(group).info('raft')),
        );
        return infos.map((info) => Number(info.get('raft_term')));
      }),
    );
    const log = cluster.logText();
    const metadata = log.split('leadership of the metadata group changed').length;
    const links = log.split('lost the leader of a group').length;
    return { terms, metadata, links };
  }

  it('changes no leader of any group, and ends no link', async () => {
    const clients = await Promise.all(
      cluster.servers.map(({ basePort }) => RespConnection.open(basePort)),
    );
    // The proxies have their links to all groups.
    const tags = ['a', 'b', 'c', 'd', 'e', 'f'];
    for (const client of clients) for (const tag of tags) await client.call('SET', `{${tag}}`, '');
    const before = await changes();
    for (const tag of tags.slice(0, 3)) {
      const replies = [clients[0]!.call('DEL', `slow:2000{${tag}}`)];
      for (const client of clients) replies.push(client.call('GET', `{${tag}}`));
      assert.deepEqual(await Promise.all(replies.map(async (reply) => String(await reply))), [
        '0',
        '',
        '',
        '',
      ]);
    }
    for (const client of clients) client.close();
    assert.deepEqual(await changes(), before);
  });

  it('changes no leader either when it is a read, which only the leader runs', async () => {
    const client = await RespConnection.open(cluster.server(1).basePort);
    const before = await changes();
    assert.equal(await client.call('STRLEN', 'busy:3000'), 0);
    client.close();
    assert.deepEqual(await changes(), before);
  });

  it('changes no leader while both of its followers run long reads of other groups', async () => {
    const before = await changes();
    const reads = [2, 3].map(async (group) => {
      const client = await (await cluster.leaderOf(group)).connect();
      const tag = group === 2 ? 'c' : 'a';
      assert.equal(await client.call('STRLEN', `busy:3500{${tag}}`), 0);
      client.close();
    });
    await Promise.all(reads);
    assert.deepEqual(await changes(), before);
  });
});

describe('A leader whose event loop does not return', () => {
  for (const [how, key, electionTimeoutMs] of [
    ['computes', 'busy:600000', 300],
    // Ten timeouts would be longer than the wait below.
    ['waits', 'asleep:600000', 2000],
  ] as const) {
    it(`is replaced while it ${how}`, async () => {
      const environment = {
        NODE_OPTIONS,
        HOLT_ELECTION_TIMEOUT_MS: String(electionTimeoutMs),
      };
      const cluster = await ClusterUnderTest.start({ hasElections: true, environment });
      try {
        const [leader, followers] = [await cluster.leader(), await cluster.followers()];
        const client = await leader.connect();
        client.call('STRLEN', key).catch(() => {});
        await within(18_000, 'a follower leads', async () => {
          const infos = await Promise.all(followers.map((each) => each.info('replication')));
          return infos.some((info) => info.get('role') === 'master');
        });
      } finally {
        cluster.dispose();
      }
    });
  }
});
