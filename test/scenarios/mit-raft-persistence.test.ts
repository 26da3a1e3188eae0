// Lab 3C of MIT's course 6.5840 (persistence), as scenarios of Holt.
//
// A crash is a loss of power: what was not synced is lost, in part or all of it.

import assert from 'node:assert/strict';
import { playing, type Scenario } from './scenario.js';

const oneByOne = { entryCommandsMax: 1 };

function pick<Item>(cluster: Scenario, items: readonly Item[]): Item {
  return items[cluster.world.integer(0, items.length - 1)]!;
}

/**
 * As in figure 8 of the Raft paper: most leaders are gone before what they were asked is committed.
 */
function pauseBriefly(cluster: Scenario): void {
  const { world } = cluster;
  cluster.run(world.random() < 0.1 ? world.integer(0, 500) : world.integer(0, 13));
}

function askWhoeverLeads(cluster: Scenario): void {
  for (const server of cluster.servers) {
    if (server.isRunning && server.node.isServing) {
      const value = cluster.value();
      // A key of its own shows whether it was done twice.
      cluster.ask(server, 'APPEND', `only ${value}`, value);
    }
  }
}

/** Clients write and read all the time, and servers come, go and are cut off. */
function churn(cluster: Scenario): void {
  const { world, servers } = cluster;
  cluster.startClients(3);
  for (let round = 0; round < 20; round += 1) {
    if (world.random() < 0.2) cluster.disconnect(pick(cluster, servers));
    if (world.random() < 0.5) {
      const server = pick(cluster, servers);
      if (!server.isUp) cluster.restart(server);
      cluster.connect(server);
    }
    if (world.random() < 0.2) {
      const server = pick(cluster, servers);
      if (server.isUp) cluster.crash(server);
    }
    // Enough for an election, and not for every one.
    cluster.run(1_400);
  }
  cluster.restart(...servers.filter(({ isUp }) => !isUp));
  cluster.heal();
  cluster.expectProgress();
  assert(cluster.completed > 100, `Only ${cluster.completed} commands were answered`);
}

describe('MIT 6.5840, lab 3C: persistence [slow]', () => {
  it(
    'basic persistence: all, the leader or a follower crash and come back',
    playing({}, (cluster) => {
      cluster.agree();
      cluster.crash(...cluster.servers);
      cluster.restart(...cluster.servers);
      cluster.agree();

      const first = cluster.untilLeader();
      cluster.crash(first);
      cluster.restart(first);
      cluster.agree();

      const second = cluster.untilLeader();
      cluster.crash(second);
      cluster.agree();
      cluster.restart(second);
      cluster.agree();

      const [follower] = cluster.followers;
      cluster.crash(follower!);
      cluster.agree();
      cluster.restart(follower!);
      cluster.agree();
    }),
  );

  it(
    'more persistence: majorities of five take turns, each with one that has everything',
    playing({ servers: 5 }, (cluster) => {
      for (let round = 0; round < 5; round += 1) {
        cluster.agree();
        const leader = cluster.untilLeader();
        const [one, two, three, four] = cluster.followers;
        cluster.crash(one!, two!);
        cluster.agree();
        cluster.crash(leader, three!, four!);
        cluster.restart(one!, two!);
        cluster.run(2_000);
        assert.equal(cluster.leader, undefined);
        cluster.restart(three!);
        cluster.agree();
        assert.equal(cluster.untilLeader(), three, 'Only it has all that was committed');
        cluster.restart(four!, leader);
      }
    }),
  );

  it(
    'a partitioned follower, and both others crash: what was committed is carried over',
    playing({}, (cluster) => {
      cluster.agree();
      const leader = cluster.untilLeader();
      const [partitioned, other] = cluster.followers;
      cluster.disconnect(partitioned!);
      cluster.agree();
      cluster.crash(leader, other!);
      cluster.connect(partitioned!);
      cluster.restart(leader);
      cluster.agree();
      cluster.restart(other!);
      cluster.agree();
    }),
  );

  it(
    'figure 8: leaders crash again and again with entries that only some have',
    playing({ servers: 5, raft: oneByOne }, (cluster) => {
      for (let round = 0; round < 30; round += 1) {
        const leader = cluster.untilLeader();
        askWhoeverLeads(cluster);
        pauseBriefly(cluster);
        cluster.crash(leader);
        const down = cluster.servers.filter(({ isUp }) => !isUp);
        if (down.length > 2) cluster.restart(pick(cluster, down));
      }
    }),
  );

  it(
    'unreliable agreement: five clients at once while a tenth of all messages is lost',
    playing({ servers: 5 }, (cluster) => {
      cluster.makeUnreliable();
      for (let round = 1; round < 50; round += 1) {
        const leader = cluster.untilLeader();
        for (let at = 0; at < 4; at += 1) cluster.ask(leader, 'APPEND', 'four', cluster.value());
        cluster.agree();
      }
    }),
  );

  it(
    'figure 8 (unreliable): leaders are cut off, and messages arrive long after they were sent',
    playing({ servers: 5, raft: oneByOne }, (cluster) => {
      cluster.makeUnreliable();
      for (let round = 0; round < 30; round += 1) {
        if (round === 8) cluster.delayForLong();
        const leader = cluster.untilLeader();
        askWhoeverLeads(cluster);
        pauseBriefly(cluster);
        if (cluster.world.random() < 0.5) cluster.disconnect(leader);
        const away = cluster.servers.filter((server) => !cluster.majority.includes(server));
        if (away.length > 1) cluster.connect(pick(cluster, away));
      }
    }),
  );

  it(
    'churn: servers crash, come back and are cut off under three clients',
    playing({ servers: 5 }, churn),
  );

  it(
    'unreliable churn: the same, and messages are lost',
    playing({ servers: 5 }, (cluster) => {
      cluster.makeUnreliable();
      churn(cluster);
    }),
  );
});
