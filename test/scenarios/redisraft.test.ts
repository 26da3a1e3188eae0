// What Jepsen's analysis found in RedisRaft in 2020
// (https://jepsen.io/analyses/redis-raft-1b3fbf6), each as a scenario of Holt that brings the same
// circumstances about. Numbers are those of the issues at RedisLabs/redisraft.

import assert from 'node:assert/strict';
import type { SimServer } from '../simulation/sim-server.js';
import { playing, type Scenario } from './scenario.js';

const KiB = 1024;
const oneByOne = { entryCommandsMax: 1 };
const oftenSnapshots = { snapshotMinLogSize: 32 * KiB, entryCommandsMax: 1 };

function others(cluster: Scenario, ...here: readonly SimServer[]): readonly SimServer[] {
  return cluster.servers.filter((server) => !here.includes(server));
}

/** Every server that runs is asked. Those that answer must know it. */
function assertNobodyForgot(cluster: Scenario, key: string, value: string): void {
  const running = cluster.servers.filter(({ isRunning }) => isRunning);
  const reads = running.map((server) => cluster.read(server, key));
  cluster.until('answers', () => reads.every(({ reply }) => reply !== undefined));
  for (const { reply } of reads) {
    if (!String(reply).startsWith('-')) assert.equal(reply, value);
  }
}

/** Something is written all the time, by clients that go on elsewhere when a server is lost. */
function underLoad(cluster: Scenario, play: () => void): void {
  cluster.startClients(3, 2);
  play();
  cluster.heal();
  cluster.restart(...cluster.servers.filter(({ isUp }) => !isUp));
  cluster.expectProgress();
}

describe('Found in RedisRaft, and not here: availability [slow]', () => {
  it(
    'infinite loop: what a follower is asked enters the log again and again (#13)',
    playing({ raft: oneByOne }, (cluster) => {
      cluster.agree();
      for (let round = 0; round < 2; round += 1) {
        const leader = cluster.untilLeader();
        const { lastIndex } = leader.node.status();
        for (const follower of cluster.followers) {
          assert.match(String(cluster.answer(follower, 'INCR', 'n')), /^-MOVED /);
        }
        cluster.answer(leader, 'INCR', 'n');
        cluster.run(1_000);
        assert.equal(leader.node.status().lastIndex, lastIndex + 1);
        cluster.crash(leader);
        cluster.untilLeader();
        cluster.restart(leader);
        cluster.agree();
      }
    }),
  );

  it(
    'healthy clusters say that there is no leader, or lose it (#21, #34)',
    playing({}, (cluster) => {
      const leader = cluster.untilLeader();
      const { term } = leader.node;
      cluster.agree();
      for (let at = 0; at < 100; at += 1) {
        const value = `${at}`.repeat(20 * KiB);
        assert.equal(cluster.answer(leader, 'SET', 'big', value), 'OK');
        const [follower] = cluster.followers;
        assert.match(String(cluster.answer(follower!, 'SET', 'big', value)), /^-MOVED /);
        cluster.run(100);
      }
      for (const { node } of cluster.servers) assert.equal(node.term, term);
    }),
  );

  it(
    'servers crash in normal operation, right after a snapshot (#42, #54)',
    playing({ raft: { snapshotMinLogSize: 0 } }, (cluster) =>
      underLoad(cluster, () => {
        cluster.run(5_000);
        for (const { snapshotCount } of cluster.servers) assert(snapshotCount > 10);
      }),
    ),
  );

  it(
    'servers crash when connections to the others come and go (#50)',
    playing({}, (cluster) =>
      underLoad(cluster, () => {
        for (let round = 0; round < 50; round += 1) {
          cluster.network.breakLinks();
          cluster.run(cluster.world.integer(20, 200));
        }
      }),
    ),
  );

  it(
    'a server crashes when it becomes a voter, or none (#48)',
    playing({}, (cluster) => {
      for (let round = 0; round < 3; round += 1) {
        cluster.agree();
        const joined = cluster.join();
        cluster.agree();
        // The newcomer leads in between, and has itself removed in the end.
        cluster.untilLeader().node.transferLeadership(joined.id);
        cluster.run(2_000);
        assert.equal(cluster.untilLeader(), joined);
        cluster.remove(joined);
        cluster.agree();
        cluster.crash(joined);
        cluster.restart(joined);
        cluster.run(2_000);
      }
    }),
  );

  it(
    'after a crash the snapshot and the log do not fit together, and the server does not start (#43, #654)',
    playing({ raft: oneByOne }, (cluster) => {
      const [follower] = cluster.followers;
      for (let operations = 2; operations <= 30; operations += 2) {
        // The log goes on while the snapshot is written, and is cut behind it.
        follower!.node.takeSnapshot(() => {});
        cluster.crashInOperation(follower!, operations);
        while (follower!.isUp) cluster.command('SET', 'big', cluster.value().repeat(5 * KiB));
        cluster.restart(follower!);
        cluster.agree();
      }
    }),
  );
});

describe('Found in RedisRaft, and not here: lost writes [slow]', () => {
  it(
    'total data loss on any failover (#14)',
    playing({ servers: 5 }, (cluster) => {
      const keys = ['x', 'y', 'z', 't'];
      for (const [count, key] of keys.entries()) {
        assert.equal(cluster.command('SET', key, `${count}`), 'OK');
        const leader = cluster.untilLeader();
        if (count % 2 === 0) cluster.kill(leader);
        else cluster.disconnect(leader);
        for (const [value, known] of keys.slice(0, count + 1).entries()) {
          assert.equal(cluster.command('GET', known), `${value}`);
        }
        if (leader.isUp) cluster.connect(leader);
        else cluster.restart(leader);
      }
    }),
  );

  it(
    'an isolated leader removes the others, and goes on alone (#17)',
    playing({ servers: 5 }, (cluster) => {
      cluster.agree();
      const isolated = cluster.untilLeader();
      cluster.disconnect(isolated);
      const refusals: string[] = [];
      for (const { id } of others(cluster, isolated)) {
        isolated.node.changeMembership({ kind: 'remove', replicaId: id }, (result) => {
          refusals.push(result.kind === 'done' ? 'done' : result.code);
        });
        cluster.run(10);
      }
      const write = cluster.ask(isolated, 'SET', 'k', 'of the isolated leader');
      assert.equal(cluster.command('SET', 'k', 'of the others'), 'OK');
      cluster.run(5_000);
      assert.equal(refusals.length, 4);
      assert(!refusals.includes('done'), refusals.join());
      assert.notEqual(write.reply, 'OK');
      cluster.heal();
      cluster.agree();
      for (const { node } of cluster.servers) assert.equal(node.membership.voters.length, 5);
      assertNobodyForgot(cluster, 'k', 'of the others');
    }),
  );

  it(
    'split brain with pauses, crashes, partitions and changes of the membership (#28)',
    playing({ servers: 5 }, (cluster) =>
      underLoad(cluster, () => {
        const { world } = cluster;
        for (let round = 0; round < 4; round += 1) {
          const leader = cluster.untilLeader();
          const [companion, ...three] = cluster.followers;
          cluster.partition([leader, companion!], three);
          leader.pause();
          cluster.run(2_500);
          cluster.remove(companion!);
          leader.resume();
          cluster.run(world.integer(0, 300));
          cluster.crash(...cluster.servers);
          cluster.run(200);
          cluster.restart(...cluster.servers);
          cluster.run(world.integer(0, 2_000));
          cluster.heal();
          cluster.join();
        }
      }),
    ),
  );

  it(
    'split brain after the log was rewritten: votes and members are forgotten with it (#44)',
    playing({ raft: oftenSnapshots }, (cluster) => {
      cluster.agree();
      const founders = cluster.servers.slice();
      for (const founder of founders) {
        cluster.join();
        cluster.remove(founder);
      }
      for (let at = 0; at < 40; at += 1) cluster.command('SET', 'big', `${at}`.repeat(20 * KiB));
      cluster.agree();
      // Nothing of the changes is in a log any more.
      const members = others(cluster, ...founders);
      const terms = members.map(({ node }) => node.term);
      for (const { node } of members) assert(node.membership.index < node.status().baseIndex);
      cluster.crash(...cluster.servers);
      cluster.restart(...cluster.servers);
      for (const [at, { node }] of members.entries()) {
        assert(node.term >= terms[at]!);
        assert.deepEqual(
          node.membership.voters.map(({ replicaId }) => replicaId),
          members.map(({ id }) => id),
        );
      }
      // Those of the beginning are a majority of what they began with.
      cluster.partition(founders, members);
      cluster.run(5_000);
      assert(!founders.some(({ node }) => node.isLeader));
      cluster.agree();
    }),
  );

  it(
    'visible writes are lost and others are there twice after crashes and partitions (#52)',
    playing({ servers: 5, raft: oftenSnapshots }, (cluster) =>
      underLoad(cluster, () => {
        const { world } = cluster;
        for (let round = 0; round < 5; round += 1) {
          const leader = cluster.untilLeader();
          const [behind] = cluster.followers;
          cluster.disconnect(behind!);
          cluster.agree(world.integer(5, 40));
          // A snapshot may be on its way when its sender is cut off, or its receiver crashes.
          cluster.connect(behind!);
          cluster.run(world.integer(50, 250));
          if (round % 2 === 0) cluster.disconnect(leader);
          else cluster.crash(behind!);
          cluster.agree(3);
          if (behind!.isUp) cluster.connect(leader);
          else cluster.restart(behind!);
        }
      }),
    ),
  );

  it(
    'the cache of the log keeps entries that were replaced, and sends them (#51)',
    playing({ raft: oneByOne }, (cluster) => {
      cluster.agree();
      const first = cluster.untilLeader();
      const [second, third] = cluster.followers;
      cluster.disconnect(first);
      for (let at = 0; at < 20; at += 1) cluster.ask(first, 'APPEND', 'minority', cluster.value());
      cluster.run(50);
      cluster.agree(10);
      const leader = cluster.untilLeader();
      const away = leader === second ? third! : second!;
      cluster.disconnect(away);
      cluster.connect(first);
      cluster.agree(5);
      // It has replaced what it had, and is now the one who sends it on.
      leader.node.transferLeadership(first.id);
      cluster.until('the first leads again', () => cluster.leader === first);
      cluster.connect(away);
      cluster.agree();
    }),
  );

  it(
    'after a crash while entries were replaced, the log contradicts what was committed (#53)',
    playing({ raft: oneByOne }, (cluster) => {
      cluster.agree();
      for (let operations = 1; operations <= 12; operations += 1) {
        const old = cluster.untilLeader();
        cluster.disconnect(old);
        for (let at = 0; at < 5; at += 1) cluster.ask(old, 'APPEND', 'minority', cluster.value());
        cluster.run(50);
        cluster.agree(2);
        cluster.crashInOperation(old, operations);
        cluster.connect(old);
        while (old.isUp) cluster.agree();
        cluster.restart(old);
        cluster.agree();
      }
    }),
  );
});

describe('Found in RedisRaft, and not here: replies [slow]', () => {
  it(
    'keys are empty for a while after a restart (#18)',
    playing({ servers: 5 }, (cluster) => {
      const { servers } = cluster;
      assert.equal(cluster.command('SET', 'k', 'there'), 'OK');
      for (const survivors of [servers.slice(0, 2), servers.slice(2, 4)]) {
        cluster.crash(...servers);
        cluster.restart(...servers);
        assertNobodyForgot(cluster, 'k', 'there');
        // Without a majority no server can know, and none may say that it is empty.
        cluster.crash(...others(cluster, ...survivors));
        assertNobodyForgot(cluster, 'k', 'there');
        cluster.restart(...others(cluster, ...survivors));
      }
    }),
  );

  it(
    'reads are stale right after an election (#19)',
    playing({}, (cluster) => {
      for (let round = 0; round < 20; round += 1) {
        const leader = cluster.untilLeader();
        const value = cluster.value();
        assert.equal(cluster.answer(leader, 'SET', 'k', value), 'OK');
        const [next] = cluster.followers;
        leader.node.transferLeadership(next!.id);
        cluster.until('an election', () => next!.node.isLeader);
        assertNobodyForgot(cluster, 'k', value);
      }
    }),
  );

  it(
    'keys are empty after changes of the membership and crashes (#30)',
    playing({ raft: oftenSnapshots }, (cluster) => {
      assert.equal(cluster.command('SET', 'k', 'there'), 'OK');
      for (const founder of cluster.servers.slice()) {
        cluster.join();
        cluster.remove(founder);
        cluster.agree(10);
        cluster.crash(...cluster.servers);
        cluster.restart(...cluster.servers);
        assertNobodyForgot(cluster, 'k', 'there');
      }
    }),
  );

  it(
    'a write is refused for good, and committed (#23)',
    playing({ raft: oneByOne }, (cluster) => {
      let committed = 0;
      for (let round = 0; round < 20; round += 1) {
        const leader = cluster.untilLeader();
        const value = cluster.value();
        const write = cluster.ask(leader, 'SET', `only ${value}`, value);
        // It may have left by then, and its answer may not.
        cluster.run(cluster.world.random() * 6);
        cluster.disconnect(leader);
        const found = cluster.command('GET', `only ${value}`);
        // So long that it has to say something, or not.
        if (round % 2 === 0) cluster.run(3_000);
        cluster.connect(leader);
        cluster.until('an answer', () => write.reply !== undefined);
        if (found === null) continue;
        committed += 1;
        assert.match(String(write.reply), /^(OK$|-UNCERTAIN )/);
      }
      assert(committed > 0 && committed < 20, `${committed} of 20 were committed`);
    }),
  );

  it(
    'errors in MULTI leave half of it done, or its connection out of step (#25)',
    playing({}, (cluster) => {
      const fates = new Set<string>();
      for (let round = 0; round < 20; round += 1) {
        const leader = cluster.untilLeader();
        const client = cluster.client(leader);
        const value = cluster.value();
        const [one, other] = [`{${value}}1`, `{${value}}2`];
        const transaction = client.transact(['SET', one, value], ['SET', other, value]);
        const echo = client.tell('ECHO', value);
        cluster.run(cluster.world.random() * 6);
        cluster.disconnect(leader);
        const both = cluster.command('MGET', one, other) as (string | null)[];
        assert(
          both.every((each) => each === both[0]),
          `${both}`,
        );
        cluster.connect(leader);
        cluster.until('answers', () => echo.reply !== undefined);
        assert.equal(echo.reply, value);
        fates.add(
          Array.isArray(transaction.reply) ? 'done' : String(transaction.reply).slice(0, 8),
        );
      }
      assert(fates.has('done') && fates.size > 1, [...fates].join());
    }),
  );

  it(
    'connections get the replies of others after a partition (#26)',
    playing({ servers: 5 }, (cluster) => {
      const count = 30;
      const key = (at: number): string => `key ${at}`;
      for (let at = 0; at < count; at += 1) {
        cluster.command('SET', key(at), `value ${at}`);
      }
      const clients = cluster.servers.flatMap((server) =>
        Array.from({ length: count }, (_, at) => {
          const client = cluster.client(server);
          client.tell('READONLY');
          return { client, at };
        }),
      );
      for (let round = 0; round < 4; round += 1) {
        const leader = cluster.untilLeader();
        const [companion] = cluster.followers;
        const asked = clients.map(({ client, at }) => ({ read: client.ask('GET', key(at)), at }));
        if (round % 2 === 0)
          cluster.partition([leader, companion!], others(cluster, leader, companion!));
        cluster.run(cluster.world.integer(1, 4_000));
        cluster.heal();
        cluster.until('answers', () => asked.every(({ read }) => read.reply !== undefined));
        for (const { read, at } of asked) {
          if (!String(read.reply).startsWith('-')) assert.equal(read.reply, `value ${at}`);
        }
      }
    }),
  );
});
