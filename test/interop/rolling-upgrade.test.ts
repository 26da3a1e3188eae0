// A rolling upgrade of three servers with three groups, under load. Release 0.5.0 is the first with
// two-phase commit, so transactions also span old and new servers.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import calculateSlot from 'cluster-key-slot';
import type { ClusterStatus } from '../../src/metadata/status.js';
import { releasedBuild } from '../released/released-build.js';
import { callAt, TransferLoad } from '../released/transfer-load.js';
import {
  ClusterUnderTest,
  mainPath,
  type ReplicaUnderTest,
  type ServerUnderTest,
} from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { plain, RespConnection } from './resp-connection.js';

/** Each list has one account in group 1, 2 and 3 at the start. */
const fixedAccounts = ['b', 'c', 'a'];
const movingAccounts = ['f', 'g', 'e'];

for (const release of ['0.5.0', '0.11.0', '0.14.3'] as const) {
  describe(`A rolling upgrade from release ${release} with three groups`, () => testFrom(release));
}

function testFrom(release: '0.5.0' | '0.11.0' | '0.14.3'): void {
  let cluster: ClusterUnderTest;
  let load: TransferLoad;
  let expiringKeyCount = 0;

  before(async () => {
    cluster = await ClusterUnderTest.start({
      program: join(releasedBuild(release), 'src/holt.cjs'),
      groupCount: 3,
      serverArguments: ['--enable-debug-command', 'yes'],
    });
    load = new TransferLoad(cluster.servers, [...fixedAccounts, ...movingAccounts]);
  });
  after(() => {
    load?.close();
    cluster?.dispose();
  });

  it('loses nothing, and serves clients at old and new servers meanwhile', async () => {
    await healthy();
    for (const accounts of [fixedAccounts, movingAccounts]) {
      assert.deepEqual(ownersOf(accounts, await status()), [1, 2, 3]);
    }
    await twoPhaseCommitEnabled();
    await load.start();
    await load.progress();

    // Server 1 leads the coordinator, which is thus old in the first stage and new in the second.
    for (const number of [3, 1]) {
      await upgrade(cluster.server(number));
      await cluster.spreadLeaders();
      await load.progress();
      await rotateAccounts();
      await load.progress();
      await checkMessages(`upgraded:${number}`);
      await checkFlush(cluster.server(number));
      await checkKeyCounts();
    }
    await upgrade(cluster.server(2));
    await load.progress();
    await checkKeyCounts();
    await load.finish();

    await cluster.converged();
    for (const group of cluster.groups) {
      const replicas = cluster.servers.map((server) => server.replica(group));
      const digests = await Promise.all(replicas.map(digestOf));
      assert.equal(new Set(digests).size, 1, `the replicas of group ${group} differ: ${digests}`);
    }
  });

  async function status(): Promise<ClusterStatus> {
    return JSON.parse(String(await callAt(cluster.server(1), ['HOLT', 'CLUSTER', 'STATUS'])));
  }

  async function healthy(): Promise<void> {
    await eventually('all servers are up, and no replica is behind', async () => {
      const { isCurrent, servers, groups } = await status();
      const replicas = groups.flatMap((group) => group.replicas);
      return (
        isCurrent &&
        servers.every(({ state }) => state === 'up') &&
        replicas.every(({ state }) => state === 'leader' || state === 'voter')
      );
    });
  }

  /** A new cluster replies CROSSSLOT until it knows that all members support two-phase commit. */
  async function twoPhaseCommitEnabled(): Promise<void> {
    for (const server of cluster.servers) {
      await callAt(server, ['MULTI'], ...fixedAccounts.map((key) => ['PERSIST', key]), ['EXEC']);
    }
  }

  async function upgrade(server: ServerUnderTest): Promise<void> {
    assert.equal(await server.stop(), 0);
    server.program = mainPath;
    await server.start();
    await healthy();
  }

  /** Each group gives a slot to the next, so slots move from old to new leaders and vice versa. */
  async function rotateAccounts(): Promise<void> {
    const targets = ownersOf(movingAccounts, await status()).map((group) => (group! % 3) + 1);
    for (const [at, account] of movingAccounts.entries()) {
      const slot = calculateSlot(account);
      await callAt(cluster.servers[at]!, [
        'HOLT',
        'CLUSTER',
        'MOVE-SLOTS',
        targets[at]!,
        slot,
        slot,
      ]);
    }
    await eventually('the slots have moved', async () => {
      const current = await status();
      assert.deepEqual(ownersOf(movingAccounts, current), targets);
      return current.isCurrent && current.moves === undefined;
    });
  }

  async function checkMessages(channel: string): Promise<void> {
    const { servers } = cluster;
    const connect = () => Promise.all(servers.map(({ basePort }) => RespConnection.open(basePort)));
    const [subscribers, publishers] = [await connect(), await connect()];
    try {
      for (const subscriber of subscribers) await subscriber.call('SUBSCRIBE', channel);
      for (const [at, publisher] of publishers.entries()) {
        // A restarted server misses messages until the others have reconnected to it.
        await eventually(`server ${at + 1} counts all subscribers`, async () => {
          const [, count] = (await publisher.call('PUBSUB', 'NUMSUB', channel)) as unknown[];
          return count === subscribers.length;
        });
        const message = `from server ${at + 1}`;
        await publisher.call('PUBLISH', channel, message);
        await eventually(`all subscribers get the message ${message}`, () =>
          subscribers.every(({ unclaimed }) => unclaimed.length > 0),
        );
        for (const subscriber of subscribers) {
          assert.deepEqual(plain(await subscriber.next()), ['message', channel, message]);
        }
      }
    } finally {
      for (const connection of [...subscribers, ...publishers]) connection.close();
    }
  }

  async function checkKeyCounts(): Promise<void> {
    // A new key in each group exposes counts that were cached in an earlier stage.
    for (const account of movingAccounts) {
      expiringKeyCount += 1;
      await callAt(cluster.server(1), ['SET', `{${account}}:${expiringKeyCount}`, 'x', 'EX', 3600]);
    }
    const keyCount = load.keyCount + expiringKeyCount;
    for (const server of cluster.servers) {
      // INFO uses the cached counts of a group that replies late.
      const info = await eventually(`all groups report to server ${server.number}`, async () => {
        const text = String(await callAt(server, ['INFO', 'cluster', 'keyspace']));
        return text.includes('cluster_silent_groups:0') && text;
      });
      assert.deepEqual(
        [
          server.number,
          info.match(/^db\d+:keys=\d+,expires=\d+/gm),
          await callAt(server, ['DBSIZE']),
        ],
        [server.number, [`db0:keys=${keyCount},expires=${expiringKeyCount}`], keyCount],
      );
      const names = (await callAt(server, ['KEYS', '*'])) as string[];
      assert.equal(names.length, keyCount);
      assert.deepEqual(await scanFrom(server), new Set(names));
    }
  }

  /** Continues at server 3, which is upgraded first. */
  async function scanFrom(first: ServerUnderTest): Promise<Set<string>> {
    const found = new Set<string>();
    for (let server = first, cursor = '0'; ; server = cluster.server(3)) {
      const [next, names] = (await callAt(server, ['SCAN', cursor, 'COUNT', 3])) as [
        string,
        string[],
      ];
      for (const name of names) found.add(name);
      if (next === '0') return found;
      cursor = next;
    }
  }

  async function checkFlush(server: ServerUnderTest): Promise<void> {
    const select = ['SELECT', 1];
    for (const key of movingAccounts) await callAt(server, select, ['SET', key, 'x']);
    assert.equal(await callAt(server, select, ['FLUSHDB']), 'OK');
    assert.equal(await callAt(server, select, ['DBSIZE']), 0);
  }
}

function ownersOf(keys: readonly string[], { groups }: ClusterStatus): (number | undefined)[] {
  return keys.map((key) => {
    const slot = calculateSlot(key);
    const owner = groups.find(({ slots }) =>
      slots.some(([from, to]) => from <= slot && slot <= to),
    );
    return owner?.group;
  });
}

/** Retries, because a follower redirects a read that its leader confirms too late. */
function digestOf(replica: ReplicaUnderTest): Promise<string> {
  return eventually(`${replica.address} returns its digest`, async () => {
    const connection = await replica.connect();
    try {
      await connection.call('READONLY');
      const digest = String(await connection.call('DEBUG', 'DIGEST'));
      assert.match(digest, /^(?!0{40})[0-9a-f]{40}$/);
      return digest;
    } finally {
      connection.close();
    }
  });
}
