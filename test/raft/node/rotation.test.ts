import assert from 'node:assert/strict';
import { BatchPace } from '../../../raft/node/batch-pace.js';
import { Rotation } from '../../../raft/node/rotation.js';
import { SimCluster } from '../../faults/sim-cluster.js';
import { SimWorld } from '../../faults/sim-world.js';
import { ManualTimers } from '../../sqlite-sm/machine-fixture.js';

/** Sender 0 has a batch in flight, whose commands have overlapped with earlier ones. */
function busyThread(isSaturated = true) {
  const timers = new ManualTimers();
  const rotation = new Rotation(timers, () => isSaturated);
  const due: number[] = [];
  const senders = Array.from(
    { length: 20 },
    (_, at) => new BatchPace(undefined, () => due.push(at), rotation),
  );
  const waits = (at: number, commands = 4, bytes = 100) => senders[at]!.waits(commands, 4, bytes);
  const send = (at: number): void => {
    assert(!waits(at));
    senders[at]!.onClosed(4);
  };
  send(0);
  return {
    timers,
    rotation,
    due,
    senders,
    waits,
    send,
    answer: (at: number) => senders[at]!.onAnswered(),
  };
}

describe('Rotation', () => {
  it('releases one batch for each answer, in the order of arrival', () => {
    const { timers, due, waits, send, answer } = busyThread();
    assert([2, 1, 2].every((at) => waits(at)));
    answer(0);
    send(2);
    assert.deepEqual(due, [2]);
    answer(2);
    assert.deepEqual(due, [2, 1]);
    assert(!timers.isPending);
  });

  it('allows more batches in flight when the queue is long', () => {
    const { due, waits } = busyThread();
    for (let at = 1; at < 20; at++) waits(at);
    assert.deepEqual(due, [1, 2]);
  });

  it('delays nothing on a thread with time to spare', () => {
    assert(!busyThread(false).waits(1));
  });

  it('does not delay the only busy group, an empty batch or a full one', () => {
    const { waits } = busyThread();
    assert.deepEqual([waits(0), waits(1, 0), waits(1)], [false, false, true]);
    assert.deepEqual([waits(1, 128), waits(1, 5, 65_536)], [false, false]);
  });

  it('does not delay the pipelines of a single client after the others have left', () => {
    const { senders } = busyThread();
    for (let count = 0; count < 32; count++) senders[0]!.onClosed(4);
    for (const sender of senders) {
      assert(!sender.waits(20, 0, 100));
      sender.onClosed(20);
    }
  });

  it('waits only once for a group that does not answer', () => {
    const { timers, due, waits, send, answer } = busyThread();
    assert([1, 0, 2].every((at) => waits(at)));
    timers.fire();
    send(1);
    assert.deepEqual(due, [1]);
    answer(1);
    assert.deepEqual(due, [1, 0, 2]);
  });

  it('releases more batches at once while all answers are late', () => {
    const { timers, due, waits } = busyThread();
    for (let at = 1; at < 8; at++) waits(at);
    for (const count of [1, 3, 5, 7]) {
      timers.fire();
      assert.equal(due.length, count);
    }
  });

  it('forgets groups that have stopped', () => {
    const { senders, due, waits } = busyThread();
    assert(waits(1) && waits(2));
    senders[1]!.stop();
    senders[0]!.stop();
    assert.deepEqual(due, [2]);
  });

  it('is contended while followers are busy on a saturated thread', () => {
    for (const isSaturated of [false, true]) {
      const { rotation, send } = busyThread(isSaturated);
      rotation.onFollowed();
      assert.equal(rotation.isContended, isSaturated);
      for (let count = 0; count < 4; count++) send(0);
      assert(!rotation.isContended);
    }
  });

  it('is shared only while several replicas write on a saturated thread', () => {
    const [a, b] = [{}, {}];
    const answersOf = ({ rotation }: { rotation: Rotation }) =>
      [a, a, b, a, b, b].map((replica) => rotation.isSharedWithOthers(replica));
    assert.deepEqual(answersOf(busyThread()), [false, false, true, true, true, false]);
    assert(!answersOf(busyThread(false)).includes(true));
  });
});

describe('The log of a replica', () => {
  it('gets no empty frames between the turns of a saturated thread, but one at the end', () => {
    const writesOfTenEntries = (isSaturated: boolean): number => {
      const rotation = new Rotation(new ManualTimers(), () => isSaturated);
      const cluster = new SimCluster(new SimWorld(1), { rotation });
      cluster.boot();
      const leader = cluster.untilLeader();
      cluster.world.run(1000);
      leader.logWriteMs.length = 0;
      for (let count = 0; count < 10; count++) {
        cluster.propose(leader, 50);
        cluster.world.run(100);
      }
      cluster.world.run(500);
      assert(leader.storage.journal.endsInEmptyFrame);
      return leader.logWriteMs.length;
    };
    assert.deepEqual([false, true].map(writesOfTenEntries), [20, 11]);
  });
});

describe('A leader that waits for another group of its thread', () => {
  function waitingLeader() {
    const thread = busyThread();
    const cluster = new SimCluster(new SimWorld(1), { rotation: thread.rotation });
    cluster.boot();
    const leader = cluster.untilLeader();
    cluster.world.run(1000);
    const commands = [1, 2, 3].map(() => {
      const command = cluster.propose(leader, 50);
      cluster.world.run(1000);
      return command;
    });
    assert(commands.every(({ fate }) => fate === 'pending'));
    const areAcknowledged = () => commands.every(({ fate }) => fate === 'acknowledged');
    return { thread, cluster, leader, commands, areAcknowledged };
  }

  it('goes on leading, makes one entry in its turn, and releases the next group at the commit', () => {
    const { thread, cluster, leader, commands, areAcknowledged } = waitingLeader();
    const read = cluster.requestRead(leader);
    assert(cluster.world.run(100, () => read.fate === 'readable'));
    assert(thread.waits(1));
    thread.answer(0);
    assert.equal(thread.due.length, 0);
    assert(cluster.world.run(100, areAcknowledged));
    assert.equal(new Set(commands.map(({ committedAt }) => committedAt)).size, 1);
    assert.deepEqual(thread.due, [1]);
  });

  it('sends a full entry at once', () => {
    const { cluster, leader, areAcknowledged } = waitingLeader();
    for (let count = 0; count < 125; count++) cluster.propose(leader, 50);
    const { lastIndex } = leader.node.status();
    cluster.world.run(1);
    assert.equal(leader.node.status().lastIndex, lastIndex + 1);
    assert(cluster.world.run(100, areAcknowledged));
  });

  it('commits the waiting commands when it hands over the leadership', () => {
    const { thread, cluster, leader, areAcknowledged } = waitingLeader();
    leader.node.transferLeadership();
    assert(cluster.world.run(1000, areAcknowledged));
    assert(!thread.timers.isPending);
  });
});
