// Clients that wait for elements of a list while the group changes its leader, at every moment
// around the push.
//
// They are plain clients, at the proxies of the followers: those at the leader's own port are sent
// away.

import assert from 'node:assert/strict';
import type { SimServer } from '../simulation/sim-server.js';
import { playing, type Scenario } from './scenario.js';

const key = '{line}q1';
/** From the push on, in milliseconds: it and the pops are in the log within a few. */
const moments = [0, 0.5, 1, 1.5, 2, 3, 4, 5, 7, 10, 20];

const changes: Readonly<Record<string, (cluster: Scenario, leader: SimServer) => void>> = {
  'loses power': (cluster, leader) => cluster.crash(leader),
  'is cut off': (cluster, leader) => cluster.disconnect(leader),
  'hands over': (_, leader) => void leader.node.transferLeadership(),
};

function play(
  cluster: Scenario,
  change: (cluster: Scenario, leader: SimServer) => void,
  ms: number,
) {
  const leader = cluster.untilLeader();
  const waiting = cluster.followers.map((server) =>
    cluster.client(server, 'proxy').ask('BLPOP', key, '0'),
  );
  cluster.run(1_000);
  const pushed = cluster.ask(leader, 'RPUSH', key, 'a', 'b');
  cluster.run(ms);
  change(cluster, leader);
  // Those that have nothing yet have it from here.
  const length = cluster.command('RPUSH', key, 'c', 'd');
  assert(typeof length === 'number');
  cluster.until('an element for everybody', () =>
    waiting.every(({ reply }) => reply !== undefined),
  );
  const left = cluster.command('LRANGE', key, '0', '-1') as string[];
  const taken = waiting.map(({ reply }) => (reply as string[])[1]!);
  const all = [...taken, ...left].sort();
  const isPushed = pushed.reply === 2 || all.length > 2;
  assert.deepEqual(all, isPushed ? ['a', 'b', 'c', 'd'] : ['c', 'd']);
}

describe('Clients that wait get each element once [slow]', () => {
  for (const [name, change] of Object.entries(changes)) {
    it(`when the leader ${name}`, () => {
      for (const ms of moments) playing({}, (cluster) => play(cluster, change, ms))();
    });
  }
});

describe('Clients that wait are not told that there is nothing [slow]', () => {
  it(
    'by a leader that was replaced and does not know',
    playing({}, (cluster) => {
      const leader = cluster.untilLeader();
      cluster.command('SET', '{line}r1', 'x');
      leader.pause();
      cluster.disconnect(leader);
      cluster.until('another leader', () => cluster.leader !== undefined);
      assert.equal(cluster.command('RPUSH', key, 'a'), 1);
      leader.resume();
      const reply = cluster.answer(leader, 'BLPOP', key, '0.001');
      assert.match(String(reply), /^-/);
    }),
  );

  it(
    'by a proxy whose leader is farther away than they wait',
    playing({}, (cluster) => {
      const [follower] = cluster.followers;
      const client = cluster.client(follower!, 'proxy');
      const pushed = client.ask('RPUSH', key, 'a');
      cluster.until('an answer', () => pushed.reply !== undefined);
      const popped = client.ask('BLPOP', key, '0.0001');
      cluster.until('an answer', () => popped.reply !== undefined);
      assert.deepEqual(popped.reply, [key, 'a']);
    }),
  );
});

describe('Clients that wait in a full cache [slow]', () => {
  const memory = {
    memoryBytes: 2 ** 30,
    dataBytesMax: 20_000,
    evictionPolicy: 'allkeys-lru',
  } as const;

  it(
    'get what is pushed before it is evicted',
    playing({ memory }, (cluster) => {
      const leader = cluster.untilLeader();
      const [follower] = cluster.followers;
      const clients = [
        cluster.client(leader, 'replica'),
        cluster.client(leader, 'proxy'),
        cluster.client(follower!, 'proxy'),
      ];
      // More than the cache may have, so it goes as soon as it may.
      const element = 'x'.repeat(30_000);
      for (const client of clients) {
        const waiting = client.ask('BLPOP', key, '0');
        cluster.run(1_000);
        assert.equal(cluster.command('RPUSH', key, element), 1);
        cluster.until('an element', () => waiting.reply !== undefined);
        assert.deepEqual(waiting.reply, [key, element]);
      }
      assert.equal(cluster.evictions.count, 0);
      assert.equal(cluster.command('RPUSH', key, element), 1);
      cluster.until('an eviction', () => cluster.evictions.count === 1);
    }),
  );
});
