// Commands over several groups, while leaders change, majorities are lost and clients leave.

import assert from 'node:assert/strict';
import type { Asked, ScriptedClient } from '../simulation/scripted-client.js';
import type { SimServer } from '../simulation/sim-server.js';
import { playingWith, type SeveralGroups } from './several-groups.js';

/** Keys of the first group, which is the coordinator, and of the second, if there are two. */
const [a, b] = ['{b}key', '{a}key'];

describe('A transaction over two groups [slow]', function () {
  this.timeout(600_000);

  const blows: Readonly<Record<string, (groups: SeveralGroups, leader: SimServer) => void>> = {
    'loses power': (_, leader) => leader.losePower(),
    'is cut off': ({ network }, leader) => network.isolate(leader.id),
    'hands over': (_, leader) => void leader.node.transferLeadership(undefined),
  };

  for (const [group, name] of [
    [1, 'the coordinator'],
    [2, 'the other group'],
  ] as const) {
    for (const [what, strike] of Object.entries(blows)) {
      it(
        `takes effect as a whole or not at all, at whichever step the leader of ${name} ${what}`,
        playingWith(2, (groups) => {
          atEveryStep(groups, () => {
            const leader = groups.leaderOf(group);
            strike(groups, leader);
            groups.leaderOf(group, leader);
          });
        }),
      );
    }
  }

  it(
    'takes effect as a whole or not at all, at whichever step its client leaves',
    playingWith(2, (groups) =>
      atEveryStep(groups, (client) => {
        client.leave();
        // Its request may still be on its way, and would then run between the two reads.
        groups.world.run(100);
      }),
    ),
  );

  it(
    'takes effect as a whole or not at all, at whichever step all servers lose power',
    playingWith(2, (groups) => {
      atEveryStep(groups, () => {
        for (const server of groups.servers) server.losePower();
      });
    }),
  );

  it(
    'is refused when a group has no majority, and leaves the keys of the other free',
    playingWith(2, (groups) => {
      const client = clientOf(groups);
      for (const server of groups.followersOf(2)) server.losePower();
      const reply = groups.replyTo(setBoth(client, 'new'));
      assert.match(String(reply), /^-(CLUSTERDOWN|TRYAGAIN) /);
      assert.equal(groups.replyTo(client.ask('GETSET', a, 'single')), null);
      groups.settle();
      assert.deepEqual(readBoth(groups), ['single', null]);
    }),
  );

  it(
    'is answered when a group loses its majority after the decision, and reaches it later',
    playingWith(2, (groups) => {
      const client = clientOf(groups);
      const [coordinator, followers] = [groups.leaderOf(1), groups.followersOf(2)];
      const asked = setBoth(client, 'new');
      groups.until(
        'the decision',
        () => coordinator.process.machine.twoPhase.unacknowledged.length > 0,
      );
      for (const server of followers) server.losePower();
      assert.deepEqual(groups.replyTo(asked), ['OK', 'OK']);
      assert.equal(groups.replyTo(client.ask('GET', a)), 'new');
      assert.match(String(groups.replyTo(client.ask('GET', b))), /^-(CLUSTERDOWN|TRYAGAIN) /);
      groups.settle();
      assert.deepEqual(readBoth(groups), ['new', 'new']);
    }),
  );

  for (const isDecided of [false, true]) {
    const when = isDecided ? 'after' : 'before';
    it(
      `keeps its slots held while the coordinator has no majority ${when} the decision`,
      playingWith(2, (groups) => {
        const [coordinator, participant] = [groups.leaderOf(1), groups.leaderOf(2)];
        const lost = [coordinator, groups.followersOf(1)[0]!];
        setBoth(clientOf(groups, 2), 'new');
        const { twoPhase } = (isDecided ? coordinator : participant).process.machine;
        groups.until(
          'its step',
          () => (isDecided ? twoPhase.unacknowledged : twoPhase.locks).length > 0,
        );
        for (const server of lost) groups.network.isolate(server.id);
        groups.world.run(60_000);
        const client = groups.client(participant, 'replica');
        assert.equal(participant.process.machine.twoPhase.locks.length, 1);
        assert.match(String(groups.replyTo(client.ask('GET', b))), /^-(CLUSTERDOWN|TRYAGAIN) /);
        assert.equal(groups.replyTo(client.ask('SET', '{d}other', 'free')), 'OK');
        groups.settle();
        assert.deepEqual(readBoth(groups), isDecided ? ['new', 'new'] : [null, null]);
      }),
    );
  }
});

/** At a follower of that group, so that it outlives the leaders. Its links are open. */
function clientOf(groups: SeveralGroups, group = 1): ScriptedClient {
  const client = groups.client(groups.followersOf(group)[0]!);
  groups.replyTo(client.transact(['GET', a], ['GET', b]));
  groups.settle();
  return client;
}

function setBoth(client: ScriptedClient, value: string): Asked {
  return client.transact(['SET', a, value], ['SET', b, value]);
}

function readBoth(groups: SeveralGroups): readonly unknown[] {
  const client = groups.client(groups.leaderOf(1));
  return [a, b].map((key) => groups.replyTo(client.ask('GET', key)));
}

/**
 * One transaction after another, each of which `disturb` meets a step later, until one is over
 * before. In a step an entry is appended, reaches its first follower, or is applied by its leader.
 */
function atEveryStep(groups: SeveralGroups, disturb: (client: ScriptedClient) => void): void {
  let before: unknown = null;
  for (let steps = 0; ; steps += 1) {
    const client = clientOf(groups);
    const value = `after ${steps} steps`;
    const asked = setBoth(client, value);
    const isOver = (): boolean => asked.reply !== undefined && groups.isAtRest;
    for (let step = 0; step < steps; step += 1) {
      const last = progressOf(groups);
      groups.until('a step', () => progressOf(groups) !== last || isOver());
    }
    if (isOver()) return assert(steps > 10, 'A two-phase commit has four entries');
    disturb(client);
    const reply = groups.replyTo(asked);
    groups.settle();
    const [first, second] = readBoth(groups);
    assert.equal(first, second);
    if (Array.isArray(reply)) assert.equal(first, value);
    else if (!/^-(UNCERTAIN|LOST) /.test(String(reply))) assert.equal(first, before);
    before = first;
  }
}

function progressOf(groups: SeveralGroups): string {
  const lastIndexOf = ({ node }: SimServer): number => node.status().lastIndex;
  const ofGroups = [1, 2].map((group) => {
    const leader = groups.leaderOf(group);
    const copied = Math.max(...groups.followersOf(group).map(lastIndexOf));
    return [lastIndexOf(leader), copied, leader.node.appliedIndex];
  });
  return ofGroups.join();
}
