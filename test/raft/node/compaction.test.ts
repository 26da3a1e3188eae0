import assert from 'node:assert/strict';
import type { ReplicaId } from '../../../raft/core/index.js';
import { resolveRaftOptions } from '../../../raft/index.js';
import { Compaction, type CompactionOptions } from '../../../raft/node/compaction.js';
import type { Snapshot, SnapshotStore } from '../../../raft/snapshot/index.js';
import type { StateMachine } from '../../../raft/state-machine.js';

interface Follower {
  readonly match: number;
  readonly state: 'probe' | 'replicate' | 'snapshot';
}

/** A log of entries up to 100, each of a byte. */
class World {
  baseIndex = 0;
  savedIndex = 100;
  /** Indexes, oldest first. */
  snapshots: number[] = [];
  followers: Follower[] = [];
  isPostponed = false;
  sentIndex: number | undefined;
  space: CompactionOptions['space'];
  spareBytes: number | undefined;
  readonly #compaction: Compaction;

  constructor() {
    const world = this;
    const journal: CompactionOptions['journal'] = {
      get baseIndex() {
        return world.baseIndex;
      },
      lastIndex: 100,
      bytesBehind: (index) => 100 - index,
      keepSpares: (logBytes) => {
        this.spareBytes = logBytes;
      },
      compactTo: (index: number) => {
        this.baseIndex = index;
        return index;
      },
    };
    const machine = {
      appliedIndex: 100,
      flushedIndex: 100,
      get savedIndex() {
        return world.savedIndex;
      },
      writeSnapshot: (_: string, done: (error: undefined, written: object) => void) =>
        done(undefined, { index: 100, term: 1, stamp: 0 }),
    };
    const store = {
      get all() {
        return world.snapshots.map(snapshotAt);
      },
      get newest() {
        return this.all.at(-1);
      },
      begin: () => '/tmp-1',
      publish: (_: string, { index }: { index: number }, done: (...args: unknown[]) => void) => {
        this.snapshots.push(index);
        done(undefined, snapshotAt(index));
      },
      prune: () => {},
    };
    this.#compaction = new Compaction({
      core: {
        commitIndex: 100,
        compactedTo: (index: number) => assert.equal(index, this.baseIndex),
        get configuration() {
          const voters = world.followers.map((_, at) => String(at));
          return { voters, learners: [] };
        },
        progressOf: (peer: ReplicaId) => {
          const { match, state } = this.followers[Number(peer)]!;
          return { match, state: { kind: state } };
        },
      } as unknown as CompactionOptions['core'],
      journal,
      machine: machine as unknown as StateMachine,
      store: store as unknown as SnapshotStore,
      options: resolveRaftOptions({ snapshotMinLogSize: 20 }),
      clock: { wallMs: () => 0, monotonicMs: () => 0 },
      membershipAt: (index) => ({ index, voters: [{} as never], learners: [] }),
      sentIndexOf: () => this.sentIndex,
      get space() {
        return world.space;
      },
      whyNot: () => undefined,
      whyNoSpace: () => undefined,
      postponesSnapshot: () => this.isPostponed,
      onEvent: () => {},
    });
  }

  maybeTakeSnapshot(): void {
    this.#compaction.snapshotter.maybeTake();
  }

  /** Takes a snapshot of entry 100. Returns where the log begins afterwards. */
  compact(): number {
    this.#compaction.snapshotter.take((error) => assert.equal(error, undefined));
    return this.baseIndex;
  }
}

function snapshotAt(index: number): Snapshot {
  return { path: `/${index}`, manifest: { index, files: [] } } as unknown as Snapshot;
}

describe('Compaction', () => {
  let world: World;

  beforeEach(() => {
    world = new World();
  });

  it('cuts the log up to the snapshot that it has taken', () => {
    assert.equal(world.compact(), 100);
  });

  it('lets the owner postpone a snapshot, and then keeps spares for a log of that size', () => {
    world.isPostponed = true;
    world.maybeTakeSnapshot();
    assert.deepEqual(world.snapshots, []);
    world.isPostponed = false;
    world.maybeTakeSnapshot();
    assert.deepEqual([world.snapshots, world.spareBytes], [[100], 100]);
  });

  it('keeps spares for the log between two snapshots, also without a postponement', () => {
    world.snapshots = [60];
    world.maybeTakeSnapshot();
    assert.equal(world.spareBytes, 40);
  });

  it('keeps what the oldest snapshot lacks', () => {
    world.snapshots = [60];
    assert.equal(world.compact(), 60);
  });

  it('counts only the newest snapshot when the disk is tight', () => {
    world.snapshots = [60];
    world.space = { isTight: true, keepsLogFor: () => false };
    assert.equal(world.compact(), 100);
  });

  it('keeps the log after a snapshot that is being sent, if the owner waits for that member', () => {
    for (const [isAwaited, baseIndex] of [
      [true, 60],
      [false, 100],
    ] as const) {
      world = Object.assign(new World(), { snapshots: [60], sentIndex: 60 });
      world.followers = [{ match: 0, state: 'snapshot' }];
      world.space = { isTight: true, keepsLogFor: () => isAwaited };
      assert.equal(world.compact(), baseIndex);
    }
  });

  it('does not count a snapshot from before the present log', () => {
    world.snapshots = [60];
    world.baseIndex = 70;
    assert.equal(world.compact(), 100);
  });

  it("keeps what the state's own files lack", () => {
    world.savedIndex = 80;
    assert.equal(world.compact(), 80);
  });

  it('keeps what a follower is about to get, unless a snapshot is better for it', () => {
    world.followers = [
      { match: 100, state: 'replicate' },
      { match: 70, state: 'replicate' },
      { match: 65, state: 'snapshot' },
      { match: 65, state: 'probe' },
    ];
    assert.equal(world.compact(), 70);
    // More than twice the size at which a snapshot is due.
    world = new World();
    world.followers = [{ match: 59, state: 'replicate' }];
    assert.equal(world.compact(), 100);
  });
});
