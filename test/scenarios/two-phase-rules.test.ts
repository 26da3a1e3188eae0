// The rules of two-phase commit, each at the moment at which it matters: its messages are held
// back.

import assert from 'node:assert/strict';
import type { Reply } from '../../resp/index.js';
import { evictArgs, slotCount, slotMoveArgs } from '../../sqlite-sm/index.js';
import { packRelease } from '../../sqlite-sm/internal.js';
import { never, packMessage } from '../../src/group/two-phase-commit/messages.js';
import type { SimServer } from '../simulation/sim-server.js';
import { playingWith, type SeveralGroups } from './several-groups.js';

/** Keys of the first group, which is the coordinator, and of the second. */
const [a, b] = ['{b}key', '{a}key'];
const increments = [
  ['INCR', a],
  ['INCR', b],
];
/** A participant asks several times meanwhile, and due keys are looked for. */
const longMs = 1_500;

describe('A two-phase commit [slow]', () => {
  const scenario = (name: string, play: (groups: SeveralGroups) => void): void => {
    it(name, playingWith(2, play)).timeout(600_000);
  };

  scenario('keeps its slots while it is under way, however long that takes', (groups) => {
    const holds = groups.holdBack('hold', 1);
    const asked = groups.client().transact(...increments);
    groups.world.run(longMs);
    holds.deliver();
    assert.deepEqual(groups.replyTo(asked), [1, 1]);
  });

  scenario('keeps its slots until its release comes, and their reads wait', (groups) => {
    const releases = groups.holdBack('release', 2);
    assert.deepEqual(groups.replyTo(groups.client().transact(...increments)), [1, 1]);
    const follower = groups.client(groups.followersOf(2)[0], 'replica');
    follower.tell('READONLY');
    const reads = [follower, groups.client()].map((client) => client.ask('GET', b));
    groups.world.run(700);
    releases.deliver();
    for (const read of reads) assert.equal(groups.replyTo(read), '1');
  });

  for (const change of ['FT.CREATE books SCHEMA title TAG', 'HOLT FEED CREATE changes']) {
    scenario(`of ${change} holds back writes, but no simple reads`, (groups) => {
      assert.equal(groups.replyTo(groups.client().ask('INCR', b)), 1);
      const releases = groups.holdBack('release', 2);
      groups.client().tell(...change.split(' '));
      groups.until('a lock', () => locksOf(groups.leaderOf(2)) > 0);
      const follower = groups.client(groups.followersOf(2)[0], 'replica');
      follower.tell('READONLY');
      for (const client of [follower, groups.client()]) {
        assert.equal(groups.replyTo(client.ask('GET', b)), '1');
      }
      const script = groups.client().tell('EVAL_RO', "return redis.call('get', KEYS[1])", '1', b);
      const write = groups.client().ask('INCR', '{a}other');
      groups.world.run(200);
      assert.equal(locksOf(groups.leaderOf(2)), 1);
      assert.deepEqual([script.reply, write.reply], [undefined, undefined]);
      releases.deliver();
      assert.deepEqual([groups.replyTo(script), groups.replyTo(write)], ['1', 1]);
    });
  }

  scenario('overlaps the commits of the one before, unless it needs their slots', (groups) => {
    const client = groups.client();
    const commits = groups.holdBack('release', 2);
    groups.replyTo(client.transact(...increments));
    const disjoint = client.transact(['INCR', '{c}key'], ['INCR', '{d}key']);
    assert.deepEqual(groups.replyTo(disjoint), [1, 1]);
    const prepares = groups.holdBack('hold', 2);
    const conflicting = client.transact(...increments);
    const single = groups.client(groups.leaderOf(2), 'replica').ask('INCR', b);
    groups.world.run(100);
    assert.equal(prepares.count, 0);
    prepares.deliver();
    commits.deliver();
    assert.deepEqual([groups.replyTo(single), groups.replyTo(conflicting)], [2, [2, 3]]);
  });

  scenario('leaves a moment without locks, although no two batches conflict', (groups) => {
    const loops = ['ba', 'cd'].map((tags) => {
      const client = groups.client(groups.leaderOf(1));
      return { client, writes: [...tags].map((tag) => ['INCR', `{${tag}}key`]) };
    });
    const holds = groups.holdBack('hold', 2);
    const asked = loops.map(({ client, writes }) => {
      const first = client.transact(...writes);
      groups.world.run(100);
      return first;
    });
    holds.deliver();
    groups.until('a lock', () => locksOf(groups.leaderOf(2)) > 0);
    const single = groups.client().ask('MSET', '{a}other', '1', '{d}other', '1');
    for (let count = 0; count < 20; count++) {
      const { client, writes } = loops[count % 2]!;
      groups.replyTo(asked[count % 2]!);
      asked[count % 2] = client.transact(...writes);
    }
    assert.equal(single.reply, 'OK');
  });

  scenario('gives a change feed an event for each script that waits for a batch', (groups) => {
    const clients = [1, 2, 3].map(() => groups.client());
    const outbox = () => groups.leaderOf(2).process.machine.feeds.all[0]?.outbox;
    clients[0]!.tell('HOLT', 'FEED', 'CREATE', 'changes');
    groups.until('a feed', () => outbox() !== undefined && groups.isAtRest);
    const holds = groups.holdBack('hold', 2);
    const script = "return redis.call('incr', KEYS[2])";
    const asked = clients.map((client) => client.tell('EVAL', script, '2', a, b));
    groups.world.run(100);
    holds.deliver();
    for (const each of asked) groups.replyTo(each);
    groups.settle();
    assert.equal(outbox()!.count, clients.length);
  });

  scenario('does not log a malformed commit', (groups) => {
    const garbage = Buffer.from('garbage');
    const corrected = new Map([[0, garbage]]);
    for (const release of [garbage, packRelease({ lock: 1, parts: [0], corrected })]) {
      const call = {
        body: packMessage({ kind: 'release', stampMs: 0, release }),
        link: { isClosed: false, destroy: assert.fail },
        numbers: assert.fail,
        answer: () => assert.fail(),
      };
      assert.throws(
        () => groups.leaderOf(2).process.twoPhase.onMessage(call),
        /commit is malformed/,
      );
    }
  });

  scenario('is seen by DBSIZE at a replica, in a transaction of another slot', (groups) => {
    const releases = groups.holdBack('release', 2);
    assert.deepEqual(groups.replyTo(groups.client().transact(...increments)), [1, 1]);
    const lines = [['READONLY'], ['MULTI'], ['EXISTS', '{d}other'], ['DBSIZE'], ['EXEC']];
    const counts = [groups.leaderOf(2), groups.followersOf(2)[0]].map((server) => {
      const client = groups.client(server, 'replica');
      return lines.map((words) => client.tell(...words)).at(-1)!;
    });
    groups.world.run(700);
    releases.deliver();
    assert.deepEqual(
      counts.map((each) => groups.replyTo(each)),
      [
        [0, 1],
        [0, 1],
      ],
    );
  });

  scenario('holds its slots from the turn in which the entry is appended', (groups) => {
    const { node } = groups.leaderOf(2);
    const holds = groups.holdBack('hold', 2);
    const asked = groups.client().transact(...increments);
    groups.until('the message', () => holds.count > 0);
    const write = groups.client(groups.leaderOf(2), 'replica');
    for (const server of groups.followersOf(2)) server.slowMs = 20;
    const { lastIndex } = node.status();
    holds.deliver();
    groups.until('the entry', () => node.status().lastIndex > lastIndex);
    assert.equal(groups.replyTo(write.ask('SET', b, '10')), 'OK');
    assert.deepEqual(groups.replyTo(asked), [1, 1]);
  });

  scenario('is not ended by a second copy of an earlier release', (groups) => {
    const client = groups.client();
    const first = groups.holdBack('release', 2);
    groups.replyTo(client.transact(...increments));
    groups.until('the message', () => first.count > 0);
    const repeat = first.deliver();
    groups.settle();
    const holds = groups.holdBack('hold', 1);
    const asked = client.transact(...increments);
    groups.until('the lock', () => locksOf(groups.leaderOf(2)) > 0);
    repeat();
    groups.world.run(50);
    holds.deliver();
    assert.deepEqual(groups.replyTo(asked), [2, 2]);
  });

  scenario('gets no slot that the batch of an earlier leader still holds', (groups) => {
    const [holds, asks] = [groups.holdBack('hold', 1), groups.holdBack('ask', 1)];
    const coordinator = groups.leaderOf(1);
    const asked = groups.client().transact(...increments);
    groups.until('the lock', () => locksOf(groups.leaderOf(2)) > 0);
    coordinator.node.transferLeadership(undefined);
    groups.leaderOf(1, coordinator);
    holds.deliver();
    groups.world.run(500);
    asks.deliver();
    assert.deepEqual(groups.replyTo(asked), [1, 1]);
  });

  scenario('is answered only when its decision is committed', (groups) => {
    const coordinator = groups.leaderOf(1);
    const holds = groups.holdBack('hold', 2);
    const asked = groups.client(coordinator).transact(...increments);
    groups.until('the lock', () => locksOf(coordinator) > 0);
    for (const { id } of groups.followersOf(1)) groups.network.cut(coordinator.id, id);
    holds.deliver();
    groups.world.run(100);
    assert.equal(asked.reply, undefined);
  });

  scenario('takes effect once when the leader is lost that has its reply', (groups) => {
    const coordinator = groups.leaderOf(1);
    const asked = groups.client().transact(...increments);
    groups.until(
      'the decision',
      () => coordinator.process.machine.twoPhase.unacknowledged.length > 0,
    );
    coordinator.losePower();
    assert.deepEqual(groups.replyTo(asked), [1, 1]);
  });

  scenario('leaves out a command whose proxy has lost its link, and sends it again', (groups) => {
    const proxy = groups.followersOf(1)[0]!;
    const holds = groups.holdBack('hold', 1);
    const client = groups.client(proxy);
    const asked = client.transact(...increments);
    groups.until('the lock', () => locksOf(groups.leaderOf(2)) > 0);
    groups.network.isolate(proxy.id);
    groups.network.rejoin(proxy.id);
    groups.world.run(500);
    holds.deliver();
    assert.deepEqual(groups.replyTo(asked), [1, 1]);
    assert.deepEqual(groups.replyTo(client.ask('MGET', a, b)), ['1', '1']);
  });

  scenario('is in the files of snapshots that are taken in its middle', (groups) => {
    const releases = groups.holdBack('release', 2);
    groups.replyTo(groups.client().transact(...increments));
    groups.world.run(50);
    for (const { node } of groups.servers) node.takeSnapshot(() => {});
    groups.world.run(200);
    for (const server of groups.servers) server.losePower();
    releases.deliver();
    groups.settle();
    assert(groups.servers.every(({ restoreCount }) => restoreCount > 0));
    assert.deepEqual(groups.replyTo(groups.client().ask('MGET', a, b)), ['1', '1']);
  });

  scenario('hides from the others what a transaction wrote whose WATCH fails', (groups) => {
    const [watcher, other] = [groups.client(), groups.client()];
    groups.replyTo(watcher.tell('WATCH', a));
    groups.replyTo(other.ask('SET', a, '0'));
    // Both wait for a first batch, and share the next.
    const holds = groups.holdBack('hold', 2);
    groups.client().transact(['SET', '{b}first', ''], ['SET', '{a}first', '']);
    groups.until('the first batch', () => holds.count > 0);
    const aborted = [['MULTI'], ['INCR', b], ['EXEC']].map((words) => watcher.tell(...words));
    groups.world.run(20);
    const asked = other.transact(...increments);
    groups.world.run(20);
    holds.deliver();
    assert.equal(groups.replyTo(aborted.at(-1)!), null);
    assert.deepEqual(groups.replyTo(asked), [1, 1]);
  });

  scenario('takes its place among the commands of a pipeline', (groups) => {
    const client = groups.client();
    groups.replyTo(client.ask('MGET', a, b));
    const asked = [client.transact(...increments), client.ask('INCR', b), client.ask('GET', a)];
    assert.deepEqual(
      asked.map((each) => groups.replyTo(each)),
      [[1, 1], 2, '1'],
    );
  });

  scenario('leaves the commands in their order that it keeps waiting for long', (groups) => {
    const releases = groups.holdBack('release', 2);
    groups.replyTo(groups.client().transact(...increments));
    groups.world.run(400);
    // The first is sent back for its held slot, and the second only because it follows.
    const [client, free] = [groups.client(), '{d}other'];
    const asked = [client.transact(['INCR', b], ['INCR', free]), client.ask('INCR', free)];
    groups.world.run(700);
    releases.deliver();
    assert.deepEqual(
      asked.map((each) => groups.replyTo(each)),
      [[2, 1], 2],
    );
  });

  scenario('does not show in one half of a read that holds nothing', (groups) => {
    const reader = groups.client();
    groups.replyTo(reader.ask('MGET', a, b));
    // The first group is read before the commit, and the second after it.
    const holds = groups.holdBack('hold', 1);
    groups.client().transact(...increments);
    groups.until('the lock', () => locksOf(groups.leaderOf(2)) > 0);
    const read = reader.ask('MGET', a, b);
    groups.world.run(20);
    holds.deliver();
    assert.deepEqual(groups.replyTo(read), ['1', '1']);
  });

  scenario('does not show in a read, and lack in a later one of the same pipeline', (groups) => {
    const reader = groups.client();
    groups.replyTo(reader.ask('MGET', a, b));
    const holds = groups.holdBack('hold', 1);
    groups.client().transact(...increments);
    groups.until('the lock', () => locksOf(groups.leaderOf(2)) > 0);
    const reads = [reader.ask('MGET', a, b), reader.ask('GET', a)];
    groups.world.run(20);
    holds.deliver();
    assert.deepEqual(
      reads.map((read) => groups.replyTo(read)),
      [['1', '1'], '1'],
    );
  });

  scenario('has the time and the chance of its lock when its parts run', (groups) => {
    const client = groups.client();
    const members = Array.from({ length: 100 }, (_, at) => `member ${at}`);
    groups.replyTo(client.tell('SADD', '{a}set', ...members));
    groups.replyTo(client.tell('SET', b, '10', 'PX', '500'));
    const releases = groups.holdBack('release', 2);
    const commands = [['MULTI'], ...increments, ['PERSIST', b], ['SPOP', '{a}set'], ['EXEC']];
    const replies = groups.replyTo(commands.map((words) => client.tell(...words)).at(-1)!);
    const [, sum, , popped] = replies as [number, number, number, string];
    assert.equal(sum, 11);
    groups.replyTo(client.tell('SET', '{d}other', 'draws a number'));
    groups.world.run(longMs);
    releases.deliver();
    assert.equal(groups.replyTo(client.tell('GET', b)), '11');
    assert.equal(groups.replyTo(client.tell('SISMEMBER', '{a}set', popped)), 0);
  });

  scenario('has its entries in the order of their stamps, whichever clocks are ahead', (groups) => {
    for (const [group, aheadMs] of [
      [1, 60_000],
      [2, 600_000],
    ] as const) {
      for (const { clock, identity } of groups.servers) {
        if (identity.group === group) clock.wallErrorMs = aheadMs;
      }
      groups.world.run(longMs);
      groups.replyTo(groups.client().transact(...increments));
      groups.settle();
    }
  });

  scenario('is refused before its decision for lack of space, and never after it', (groups) => {
    const [client, participant] = [groups.client(), groups.leaderOf(2)];
    const releases = groups.holdBack('release', 2);
    groups.replyTo(client.transact(...increments));
    participant.isLow = true;
    releases.deliver();
    assert.match(String(groups.replyTo(client.transact(...increments))), /^-MISCONF /);
    assert.deepEqual(groups.replyTo(client.ask('MGET', a, b)), ['1', '1']);
  });

  scenario('keeps a script from flushing its slots, and from keys in them', (groups) => {
    const client = groups.client(groups.leaderOf(2), 'replica');
    groups.replyTo(client.ask('SET', b, '10'));
    const releases = groups.holdBack('release', 2);
    assert.deepEqual(groups.replyTo(groups.client().transact(...increments)), [1, 11]);
    for (const words of ["'FLUSHALL'", `'DEL', '${b}'`]) {
      const reply = groups.replyTo(client.tell('EVAL', `redis.call(${words})`, '1', '{d}other'));
      assert.match(String(reply), /^-.*TRYAGAIN /);
    }
    releases.deliver();
    assert.equal(groups.replyTo(client.ask('GET', b)), '11');
  });

  scenario('keeps its slots from an eviction and from a hand-over', (groups) => {
    const { process } = groups.leaderOf(2);
    const client = groups.client();
    groups.replyTo(client.ask('SET', b, '10'));
    groups.settle();
    const victims = process.machine.chooseVictims({ policy: 'allkeys-lru', samples: 5, bytes: 1 });
    assert.equal(victims.length, 1);
    const releases = groups.holdBack('release', 2);
    assert.deepEqual(groups.replyTo(client.transact(...increments)), [1, 11]);
    process.propose(evictArgs(victims));
    process.propose(slotMoveArgs.handOver(1, 1, [[slotCount / 2, slotCount - 1]]));
    groups.world.run(50);
    releases.deliver();
    assert.equal(groups.replyTo(client.ask('GET', b)), '11');
  });

  scenario('keeps a coordinator from being removed that has given its slots away', (groups) => {
    const { process } = groups.leaderOf(1);
    const openMoves = () =>
      process.twoPhase.addTo({ slots: [], slotTasks: [], dataBytes: 0, keys: 0 }).openMoves;
    const releases = groups.holdBack('release', 2);
    groups.replyTo(groups.client().transact(...increments));
    groups.until('its own release', () => process.machine.twoPhase.locks.length === 0);
    process.propose(slotMoveArgs.handOver(2, 1, process.machine.ownedSlots));
    groups.until('the hand-over', () => process.machine.ownedSlots.length === 0);
    assert.deepEqual(openMoves(), [2]);
    releases.deliver();
    groups.settle();
    assert.equal(openMoves(), undefined);
  });

  scenario('is not called off by a leader that may have a successor', (groups) => {
    const coordinator = groups.leaderOf(1);
    const answers: Reply[] = [];
    const ask = (): void =>
      coordinator.process.twoPhase.onMessage({
        body: packMessage({ kind: 'ask', batchId: 'of another leader', group: 2, lock: 1 }),
        link: { isClosed: false, destroy: assert.fail },
        numbers: assert.fail,
        answer: (reply) => answers.push(reply),
      });
    ask();
    groups.until('an answer', () => answers.length === 1);
    groups.network.isolate(coordinator.id);
    ask();
    groups.until('another answer', () => answers.length === 2);
    assert.deepEqual(
      answers.map((answer) => answer === never),
      [true, false],
    );
  });
});

function locksOf({ process }: SimServer): number {
  return process.machine.twoPhase.locks.length;
}
