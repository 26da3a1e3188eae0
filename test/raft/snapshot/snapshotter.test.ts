import assert from 'node:assert/strict';
import { resolveRaftOptions } from '../../../raft/index.js';
import { retryMs } from '../../../raft/snapshot/schedule.js';
import { Snapshotter } from '../../../raft/snapshot/snapshotter.js';
import type { SnapshotStore } from '../../../raft/snapshot/store.js';
import type { StateMachine } from '../../../raft/state-machine.js';

/** A state of one entry, after which the log has grown. Counts the calls that write it. */
class World {
  appliedIndex = 1;
  commitIndex = 1;
  whyNoSpace: string | undefined;
  nowMs = 0;
  written = 0;
  membershipIndex = 0;
  readonly said: string[] = [];
  readonly snapshotter: Snapshotter;

  constructor() {
    const world = this;
    const machine = {
      get appliedIndex() {
        return world.appliedIndex;
      },
      writeSnapshot: () => {
        this.written += 1;
      },
    };
    this.snapshotter = new Snapshotter({
      machine: machine as unknown as StateMachine,
      store: { newest: undefined, begin: () => '/tmp-1' } as unknown as SnapshotStore,
      journal: { bytesBehind: () => 2 },
      options: resolveRaftOptions({ snapshotMinLogSize: 1 }),
      clock: { wallMs: () => this.nowMs, monotonicMs: () => this.nowMs },
      commitIndex: () => this.commitIndex,
      membershipAt: (index) => ({ voters: index < this.membershipIndex ? [] : [{}] }) as never,
      whyNot: () => undefined,
      whyNoSpace: () => this.whyNoSpace,
      onTaken: () => {},
      onEvent: (event) => {
        this.said.push(event.kind === 'failed' ? event.error.message : event.kind);
      },
    });
  }
}

describe('Snapshotter without free space', () => {
  const message = 'There is no room for a snapshot: it is large';

  it('puts a snapshot off, says so, and tries again later', () => {
    const world = new World();
    world.whyNoSpace = 'it is large';
    world.snapshotter.maybeTake();
    world.snapshotter.maybeTake();
    assert.deepEqual(world.said, [message], 'told once, and not begun');
    assert.equal(world.snapshotter.status.lastError, message);
    assert.equal(world.snapshotter.status.isTaking, false);
    assert.equal(world.written, 0);
    world.whyNoSpace = undefined;
    world.nowMs = retryMs - 1;
    world.snapshotter.maybeTake();
    assert.equal(world.written, 0);
    world.nowMs = retryMs;
    world.snapshotter.maybeTake();
    assert.equal(world.written, 1);
    assert.deepEqual(world.said, [message, 'begun']);
  });

  it('tells the caller that asks for one', () => {
    const world = new World();
    world.whyNoSpace = 'it is large';
    let heard: Error | undefined;
    world.snapshotter.take((error) => {
      heard = error;
    });
    assert.equal(heard?.message, message);
    assert.equal(world.written, 0);
  });
});

describe('Snapshotter', () => {
  it('waits until a replica that has joined knows the voters', () => {
    const world = new World();
    world.membershipIndex = 5;
    world.snapshotter.maybeTake();
    assert.deepEqual(world.said, []);
    world.appliedIndex = 5;
    world.snapshotter.maybeTake();
    assert.deepEqual(world.said, ['begun']);
  });

  it('takes none without what was committed when somebody asked for one', () => {
    const world = new World();
    world.commitIndex = 3;
    world.snapshotter.take(() => {});
    world.commitIndex = 4;
    for (const [appliedIndex, written] of [
      [1, 0],
      [2, 0],
      [3, 1],
      [4, 1],
    ] as const) {
      world.appliedIndex = appliedIndex;
      world.snapshotter.maybeTake();
      assert.equal(world.written, written, `${appliedIndex} entries are applied`);
      assert(world.snapshotter.status.isTaking);
    }
  });
});
