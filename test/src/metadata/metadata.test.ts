// Servers, their directory and its controller, while connections break and leaders change.

import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import type { SlotRange } from '../../../sqlite-sm/index.js';
import type { PlacedReplica } from '../../../src/cluster/cluster-map.js';
import type { ClusterProblems } from '../../../src/cluster/health.js';
import type { Answer, ClusterRequest } from '../../../src/metadata/requests.js';
import type { ClusterStatus } from '../../../src/metadata/status.js';
import { defaultUser } from '../../../src/users/index.js';
import { SimMetadata, serverRecord } from './sim-metadata.js';

const deadlineMs = 120_000;

/** Every server that is up has the newest map, and knows who leads each group. */
function isSpread({ servers, state, groups }: SimMetadata): boolean {
  return servers
    .filter(({ isUp, isRemoved }) => isUp && !isRemoved)
    .every(
      ({ map, heard }) =>
        map.revision === state.map.revision &&
        [...groups.all].every(([group, { term }]) => heard.get(group)?.term === term),
    );
}

/** Every group has the members that the map says, and nothing is on its way. */
function isDone({ state, groups }: SimMetadata): boolean {
  return state.map.groups.every(({ group, replicas }) => {
    const found = groups.find(group);
    const placed = replicas.map(({ replicaId }) => replicaId).toSorted();
    return (
      replicas.every(({ role }) => role === 'voter') &&
      found?.voters.toSorted().join() === placed.join() &&
      found.learners.length === 0
    );
  });
}

/** The replicas on servers that are down, and the groups that only they could lead. */
function knowsOf({ redundancy, ...problems }: ClusterProblems, directory: SimMetadata): boolean {
  const isDown = ({ serverNumber }: PlacedReplica): boolean => !directory.server(serverNumber).isUp;
  const { groups } = directory.state.map;
  const failed = groups.flatMap(({ replicas }) => replicas.filter(isDown));
  const leaderless = groups.filter(({ replicas }) => replicas.every(isDown));
  return isDeepStrictEqual(problems, {
    failed: failed.map(({ replicaId }) => replicaId),
    behind: [],
    leaderless: leaderless.map(({ group }) => group),
  });
}

/** What the leader answers to a new server that knows this apply version. */
function join(directory: SimMetadata, applyVersion: number, number = 9): Answer | undefined {
  const wallMs = 1_700_000_000_000 + directory.world.nowMs;
  let answer: Answer | undefined;
  const request = { kind: 'join', server: serverRecord(number), wallMs } as const;
  const onAnswer = (given: Answer): void => {
    answer = given;
  };
  const { controller } = directory.server(directory.leader!);
  controller.ask(request, onAnswer, applyVersion);
  directory.world.run(deadlineMs, () => answer !== undefined);
  return answer;
}

function leads(directory: SimMetadata): number[] {
  const counts = directory.state.map.servers.map(() => 0);
  for (const [, { leaderId }] of directory.groups.all) {
    counts[directory.groups.serverOf(leaderId)! - 1]! += 1;
  }
  return counts;
}

function isEven(directory: SimMetadata): boolean {
  const counts = leads(directory);
  return Math.max(...counts) - Math.min(...counts) <= 1;
}

function until(directory: SimMetadata, what: string, isSo: () => boolean): void {
  assert(directory.world.run(deadlineMs, isSo), `seed ${directory.world.seed}: not ${what}`);
}

describe('A directory', () => {
  const seeds = Array.from({ length: 20 }, (_, at) => at + 1);

  it('does not list a learner of the metadata group among the voters', () => {
    const directory = new SimMetadata(1, 3);
    const { index, voters } = directory.membership;
    directory.membership = { index, voters: voters.slice(0, 2), learners: voters.slice(2) };
    const listed = () => {
      let answer: Answer | undefined;
      const onAnswer = (given: Answer): void => {
        answer = given;
      };
      directory.server(1).controller.ask({ kind: 'status' }, onAnswer, 1);
      until(directory, 'answered', () => answer !== undefined);
      assert(answer?.kind === 'done');
      return (answer.value as ClusterStatus).directory;
    };
    assert.deepEqual(listed(), [1, 2]);
    until(directory, 'promoted', () => directory.membership.learners.length === 0);
    assert.deepEqual(listed(), [1, 2, 3]);
  });

  it('moves slots, and its map follows what the groups own', () => {
    for (const seed of seeds) {
      const directory = new SimMetadata(seed, 5);
      until(directory, 'spread at first', () => isSpread(directory));
      directory.ask(2, { kind: 'create', groups: 2, replicas: 3 });
      until(directory, 'made', () => isDone(directory) && isSpread(directory));
      const slots: SlotRange[] = [
        [100, 199],
        [8000, 9000],
      ];
      while (directory.state.slotPlans === undefined) {
        const answer = directory.ask(3, { kind: 'moveSlots', group: 2, slots });
        assert(answer.kind === 'done' || answer.code === 'uncertain', JSON.stringify(answer));
      }
      // The next leaders of the source and of the metadata group go on.
      directory.kill(directory.groups.serverOf(directory.groups.find(1)!.leaderId)!);
      const owned = [
        [
          [0, 99],
          [200, 7999],
        ],
        [
          [100, 199],
          [8000, 16383],
        ],
      ];
      until(directory, 'moved', () => {
        const mapped = directory.state.map.groups.map((group) => group.slots);
        return isDeepStrictEqual(mapped, owned) && directory.state.slotPlans?.length === 0;
      });
      assert.deepEqual(
        [1, 2].map((group) => directory.groups.find(group)!.slots),
        owned,
      );
    }
  });

  it('gives a new group its share, and takes a group away when its slots are elsewhere [slow]', () => {
    for (const seed of seeds) {
      const directory = new SimMetadata(seed, 5);
      const counts = (): number[] =>
        directory.state.map.groups.map(({ slots }) =>
          slots.reduce((sum, [first, last]) => sum + last - first + 1, 0),
        );
      const change = (request: ClusterRequest, isMade: () => boolean): void => {
        // The leader of the metadata group may be lost with the answer.
        while (!isMade()) {
          const answer = directory.ask(3, request);
          assert(answer.kind === 'done' || answer.code === 'uncertain', JSON.stringify(answer));
          directory.world.run(1000);
        }
      };
      until(directory, 'spread at first', () => isSpread(directory));
      directory.ask(2, { kind: 'create', groups: 1, replicas: 3 });
      until(directory, 'made', () => isDone(directory) && isSpread(directory));
      const { state } = directory;
      assert.equal(state.slotPlans, undefined, 'servers of earlier releases may still join');
      change({ kind: 'addGroup', replicas: 3 }, () => directory.state.map.groups.length === 2);
      change({ kind: 'addGroup', replicas: 3 }, () => directory.state.map.groups.length === 3);
      until(directory, 'even', () => isDeepStrictEqual(counts().toSorted(), [5461, 5461, 5462]));
      change(
        { kind: 'removeGroup', group: 1 },
        () => directory.state.leavingGroups?.includes(1) === true || counts().length === 2,
      );
      directory.kill(directory.groups.serverOf(directory.groups.find(1)!.leaderId)!);
      until(directory, 'without group 1', () => isDeepStrictEqual(counts(), [8192, 8192]));
      assert.deepEqual(directory.groups.find(1)!.slots, []);
      until(directory, 'every server knows that it was removed', () =>
        directory.servers.every(
          ({ isUp, map }) => !isUp || isDeepStrictEqual(map.removedGroups, [1]),
        ),
      );
    }
  });

  it('gives a new group its share also while servers connect to the leader', () => {
    for (const seed of seeds) {
      const directory = new SimMetadata(seed, 5);
      directory.ask(2, { kind: 'create', groups: 1, replicas: 3 });
      until(directory, 'made', () => isDone(directory) && isSpread(directory));
      directory.cutConnections(1);
      directory.world.run(100);
      const answer = directory.ask(2, { kind: 'addGroup', replicas: 3 });
      assert.equal(answer.kind, 'done', JSON.stringify(answer));
      assert.deepEqual(directory.state.slotPlans, [{ group: 2, slots: [[8192, 16_383]] }]);
    }
  });

  it('drains a server, which stays and gets replicas again when it is undrained', () => {
    const directory = new SimMetadata(1, 4);
    const drain = (isDrained: boolean) =>
      directory.ask(2, { kind: 'drainServer', server: 3, isDrained });
    const countOn = (server: number): number =>
      directory.state.map.groups
        .flatMap(({ replicas }) => replicas)
        .filter(({ serverNumber }) => serverNumber === server).length;
    directory.ask(1, { kind: 'create', groups: 4, replicas: 3 });
    until(directory, 'made', () => isDone(directory) && isSpread(directory));
    assert.equal(countOn(3), 3);
    assert.equal(drain(true).kind, 'done');
    until(directory, 'drained', () => countOn(3) === 0 && isDone(directory));
    const refusal = directory.ask(1, { kind: 'addReplica', group: 1, server: 3, isLearner: true });
    assert.match(refusal.kind === 'refused' ? refusal.text : '', /holt cluster undrain 3/);
    directory.ask(1, { kind: 'rebalance' });
    directory.ask(1, { kind: 'addGroup', replicas: 3 });
    assert.equal(countOn(3), 0);
    assert.equal(drain(false).kind, 'done');
    directory.ask(1, { kind: 'rebalance' });
    until(directory, 'even', () => countOn(3) === 3 && isDone(directory));
  });

  it('replaces the replicas of a server that is gone for long, if that is wanted', () => {
    for (const seed of seeds.slice(0, 5)) {
      const directory = new SimMetadata(seed, 4);
      const countOn = (server: number): number =>
        directory.state.map.groups
          .flatMap(({ replicas }) => replicas)
          .filter(({ serverNumber }) => serverNumber === server).length;
      directory.ask(1, { kind: 'create', groups: 4, replicas: 3 });
      until(directory, 'made', () => isDone(directory) && isSpread(directory));
      directory.kill(3);
      directory.world.run(90_000);
      assert.equal(countOn(3), 3, 'by default nothing happens');
      const isConnected = (): boolean => directory.server(directory.leader!).hub.isUp(3);
      directory.revive(3);
      until(directory, 'back', isConnected);
      directory.replaceAfterMs = 60_000;
      directory.kill(3);
      directory.world.run(50_000);
      assert.equal(countOn(3), 3, 'it may come back soon');
      until(directory, 'replaced', () => countOn(3) === 0 && isDone(directory));
      // Two of four may be cut off.
      directory.kill(4);
      directory.world.run(90_000);
      assert.equal(countOn(4), 4);
      directory.revive(4);
      directory.revive(3);
      until(directory, 'back again', () => isConnected() && isSpread(directory));
      assert.equal(countOn(3), 0);
    }
  });

  it('moves nothing while moves are paused', () => {
    const directory = new SimMetadata(1, 3);
    const owners = (): number[] =>
      directory.state.map.groups.filter(({ slots }) => slots.length > 0).map(({ group }) => group);
    directory.ask(1, { kind: 'create', groups: 1, replicas: 3 });
    until(directory, 'made', () => isDone(directory) && isSpread(directory));
    directory.ask(1, { kind: 'pauseMoves', arePaused: true });
    directory.ask(1, { kind: 'addGroup', replicas: 3 });
    directory.world.run(30_000);
    assert.deepEqual(owners(), [1]);
    directory.ask(1, { kind: 'pauseMoves', arePaused: false });
    until(directory, 'moved', () => owners().length === 2);
  });

  it('tells what a change would move, and changes nothing', () => {
    const directory = new SimMetadata(1, 4);
    const preview = (request: ClusterRequest): unknown => {
      const { state } = directory;
      const answer = directory.ask(1, { kind: 'preview', request });
      assert.equal(directory.state, state);
      return answer.kind === 'done' ? answer.value : answer.text;
    };
    directory.ask(1, { kind: 'create', groups: 2, replicas: 3 });
    until(directory, 'made', () => isDone(directory) && isSpread(directory));
    const size = { keys: null, bytes: null };
    assert.deepEqual(preview({ kind: 'removeGroup', group: 2 }), {
      slots: [{ from: 2, to: 1, slots: [[8192, 16383]], ...size }],
      replicas: [],
    });
    const [first] = directory.state.map.groups;
    const from = first!.replicas[0]!.serverNumber;
    const to = [1, 2, 3, 4].find((number) =>
      first!.replicas.every(({ serverNumber }) => serverNumber !== number),
    )!;
    assert.deepEqual(preview({ kind: 'moveReplica', group: 1, from, to }), {
      slots: [],
      replicas: [{ group: 1, from, to, bytes: null }],
    });
    assert.equal(preview({ kind: 'removeGroup', group: 7 }), 'there is no group 7');
    assert.match(String(preview({ kind: 'status' })), /has no preview/);
  });

  it('adds the second group without a warning: base ports still take any keys together', () => {
    const directory = new SimMetadata(1, 3);
    directory.ask(1, { kind: 'create', groups: 1, replicas: 3 });
    until(directory, 'made', () => isDone(directory) && isSpread(directory));
    const request = { kind: 'addGroup', replicas: 3 } as const;
    const noteOn = (asked: ClusterRequest): string => {
      const answer = directory.ask(1, asked);
      assert(answer.kind === 'done', JSON.stringify(answer));
      return String((answer.value as { readonly note?: string }).note);
    };
    assert.equal(noteOn({ kind: 'preview', request }), 'undefined');
    assert.equal(noteOn(request), 'undefined');
  });

  it('refuses a new server that does not know how slots move, once they have', () => {
    const directory = new SimMetadata(1, 3);
    directory.ask(2, { kind: 'create', groups: 1, replicas: 3 });
    directory.ask(2, { kind: 'moveSlots', group: 1, slots: [[0, 1]] });
    const answer = join(directory, 1);
    assert(answer?.kind === 'refused');
    assert.match(answer.text, /upgrade the server/);
    assert.equal(join(directory, 3)?.kind, 'done');
  });

  it('has the same users everywhere, and no server that would ignore them', () => {
    const directory = new SimMetadata(1, 5);
    const change = (name: string): Answer =>
      directory.ask(3, {
        kind: 'changeUsers',
        first: defaultUser(''),
        changes: [{ name, rules: ['on'] }],
      });
    assert.equal(join(directory, 4)?.kind, 'done');
    assert.equal(change('ada').kind, 'refused', 'the new server has not said what it knows');
    directory.ask(1, { kind: 'removeServer', server: 9 });
    until(directory, 'without the new server', () => {
      return directory.state.map.servers.length === 5 && isSpread(directory);
    });
    assert.equal(change('ada').kind, 'done');
    directory.elect(2);
    while (change('bob').kind !== 'done');
    until(directory, 'known', () => isSpread(directory));
    for (const { map } of directory.servers) {
      assert.deepEqual(map.users, directory.state.map.users);
      assert.deepEqual(
        map.users?.map(({ name }) => name),
        ['ada', 'bob', 'default'],
      );
    }
    const answer = join(directory, 4, 8);
    assert.match(answer?.kind === 'refused' ? answer.text : '', /that has users: upgrade/);
    assert.equal(join(directory, 5, 8)?.kind, 'done');
  });

  it('tells every server of every change, across changes of leader', () => {
    for (const seed of seeds) {
      const directory = new SimMetadata(seed, 7);
      until(directory, 'spread at first', () => isSpread(directory));
      directory.elect(2);
      // The old leader may have taken it, and then its fate is unknown.
      while (directory.state.map.groups.length === 0) {
        const answer = directory.ask(7, { kind: 'create', groups: 4, replicas: 3 });
        assert(answer.kind === 'done' || answer.code === 'uncertain', JSON.stringify(answer));
      }
      until(directory, 'made', () => isDone(directory) && isSpread(directory));
    }
  });

  it('carries out what was asked for, whatever breaks meanwhile [slow]', () => {
    for (const seed of seeds) {
      const directory = new SimMetadata(seed, 5);
      const { world } = directory;
      let isProblemd = true;
      const problem = (): void => {
        if (!isProblemd) return;
        directory.cutConnections(0.5);
        if (world.random() < 0.3) directory.elect(world.integer(1, 5));
        world.after(300 + 2000 * world.random(), problem);
      };
      directory.ask(1, { kind: 'create', groups: 5, replicas: 3 });
      world.after(100, problem);
      directory.ask(2, { kind: 'removeServer', server: 3 });
      directory.ask(4, { kind: 'addGroup', replicas: 2 });
      world.run(20_000);
      isProblemd = false;
      until(directory, 'done', () => isDone(directory) && isSpread(directory));
      // A request whose fate is unknown may not have been taken: then it is asked for again.
      if (directory.state.map.servers.length === 5) {
        assert.equal(directory.ask(2, { kind: 'removeServer', server: 3 }).kind, 'done');
      }
      until(directory, 'without server 3', () => directory.state.map.servers.length === 4);
      until(directory, 'done without it', () => isDone(directory) && isSpread(directory));
      assert(directory.server(3).isRemoved, `seed ${seed}: server 3 was not told`);
      assert([...directory.groups.all].every(([, { voters }]) => voters.length <= 3));
    }
  });

  it('spreads leaderships, not while anything is wrong, and again when it is over', () => {
    for (const seed of seeds.slice(0, 10)) {
      const directory = new SimMetadata(seed, 3);
      directory.ask(1, { kind: 'create', groups: 9, replicas: 3 });
      until(directory, 'made', () => directory.groups.size === 9 && isDone(directory));
      until(directory, 'even', () => isEven(directory));
      directory.kill(2);
      directory.world.run(30_000);
      assert.equal(leads(directory)[1], 0, 'its groups are led by others');
      const before = leads(directory);
      directory.world.run(30_000);
      assert.deepEqual(leads(directory), before, 'nothing moves while a server is missing');
      directory.revive(2);
      until(directory, 'even again', () => isEven(directory));
    }
  });

  it('leaves leaderships where they are while balancing is off', () => {
    const directory = new SimMetadata(1, 3);
    directory.ask(1, { kind: 'create', groups: 9, replicas: 3 });
    until(directory, 'made', () => directory.groups.size === 9 && isDone(directory));
    directory.balancesLeaders = false;
    directory.kill(2);
    directory.world.run(30_000);
    directory.revive(2);
    directory.world.run(60_000);
    assert.equal(leads(directory)[1], 0);
    directory.balancesLeaders = true;
    until(directory, 'even', () => isEven(directory));
  });

  it('tells all servers which replicas are of no use to clients, until they are back [slow]', () => {
    for (const seed of seeds) {
      const directory = new SimMetadata(seed, 5);
      directory.ask(1, { kind: 'create', groups: 5, replicas: 3 });
      // Nobody takes over where there is one replica.
      directory.ask(1, { kind: 'addGroup', replicas: 1 });
      until(directory, 'made', () => directory.groups.size === 6 && isDone(directory));
      const isTold = (): boolean =>
        directory.servers.every(({ isUp, problems }) => !isUp || knowsOf(problems, directory));
      const { groups } = directory.state.map;
      const alone = groups[5]!.replicas[0]!.serverNumber;
      // The leader of the metadata group, one with a group of its own, and another one.
      for (const number of new Set([directory.leader!, alone, (alone % 5) + 1])) {
        directory.kill(number);
        until(directory, `told that server ${number} is gone`, isTold);
        directory.revive(number);
        until(directory, `told that server ${number} is back`, isTold);
      }
    }
  });

  it('without a leader refuses changes and says why, and who leads a group still spreads', () => {
    const directory = new SimMetadata(1, 3);
    directory.ask(1, { kind: 'create', groups: 3, replicas: 3 });
    until(directory, 'spread', () => isDone(directory) && isSpread(directory));
    directory.elect(undefined);
    directory.world.run(1000);
    const answer = directory.ask(3, { kind: 'addGroup', replicas: 3 });
    assert.equal(answer.kind, 'refused');
    assert.match(
      answer.kind === 'refused' ? answer.text : '',
      /^the cluster cannot be changed now/,
    );
    const group = directory.groups.find(1)!;
    group.term += 1;
    until(directory, 'spread without a leader', () => isSpread(directory));
  });

  const newcomer = {
    serverNumber: 0,
    serverId: 'e'.repeat(32),
    directoryReplicaId: 'e'.repeat(40),
    host: '10.0.0.9',
    basePort: 7000,
  };

  it('is joined by way of any server, also one that does not vote', () => {
    const directory = new SimMetadata(1, 7);
    until(directory, 'spread', () => isSpread(directory));
    assert.equal(directory.join(7, newcomer).kind, 'done');
    assert.equal(directory.state.map.servers.at(-1)!.serverNumber, 8);
  });

  it('refuses a server whose clock is far off', () => {
    const directory = new SimMetadata(1, 1);
    const trueMs = 1_700_000_000_000;
    for (const [errorMs, expected] of [
      [61_500, /^its clock is 6\d s ahead of that of the cluster/],
      [-61_500, /^its clock is 6\d s behind that of the cluster/],
    ] as const) {
      const answer = directory.join(1, newcomer, trueMs + directory.world.nowMs + errorMs);
      assert.match(answer.kind === 'refused' ? answer.text : '', expected);
    }
    assert.equal(directory.join(1, newcomer).kind, 'done');
  });
});
