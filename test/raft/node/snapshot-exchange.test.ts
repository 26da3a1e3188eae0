// What a follower makes of a snapshot that another replica sends. The sender, the connection and
// the disks are those of the other tests of snapshots.

import assert from 'node:assert/strict';
import {
  SnapshotExchange,
  type SnapshotExchangeOptions,
} from '../../../raft/node/snapshot-exchange.js';
import { SnapshotTransfers } from '../../../raft/snapshot/index.js';
import { SimConnection } from '../../faults/sim-connection.js';
import { SimWorld } from '../../faults/sim-world.js';
import {
  followerId,
  leaderId,
  Machine,
  publish,
  ReceivingStore,
} from '../snapshot/transfer-ends.js';

class Story {
  readonly world = new SimWorld(1);
  /** A follower in term 3 that lacks the snapshot of entry 100, or a part of it. */
  readonly core = {
    role: 'follower',
    term: 3,
    leaderId: leaderId as string | undefined,
    commitIndex: 40,
    isHardStateDurable: true,
    /** The term of its entry 100; undefined: its log ends before. */
    termOfEntry: undefined as number | undefined,
    termAt: () => this.core.termOfEntry,
    onLinkAlive: () => {},
    snapshotInstalled: (index: number, term: number) => this.steps.push(`core: ${index} ${term}`),
  };
  isRunning = true;
  /** What happened at the follower. */
  readonly steps: string[] = [];
  readonly exchange: SnapshotExchange;

  constructor() {
    const machine = new Machine(this.world, followerId);
    const receiving = new ReceivingStore(this.world, machine);
    this.exchange = new SnapshotExchange({
      identity: machine.identity,
      files: machine.files,
      pool: machine.pool,
      timers: machine.timers,
      clock: machine.clock,
      core: this.core,
      options: { snapshotsKept: 2 },
      isRunning: () => this.isRunning,
      snapshotter: {
        status: { isTaking: false },
        take: () => assert.fail('A follower replaces no snapshot'),
      },
      store: {
        receivingDirectory: receiving.receivingDirectory.bind(receiving),
        adopt: receiving.adopt.bind(receiving),
        acquire: () => () => this.steps.push('released'),
        prune: (kept: number) => this.steps.push(`prune: ${kept}`),
      },
      writer: {
        reset: (index: number, _term: number, done: () => void) => {
          this.steps.push(`log: ${index}`);
          this.world.after(1, done);
        },
      },
      cache: { reset: () => {} },
      machine: {
        appliedIndex: 100,
        readSnapshot: (_path: string, done: () => void) => {
          assert(this.exchange.isInstalling && this.exchange.isReceiving);
          this.world.after(1, done);
        },
      },
      memberships: {
        onInstalled: (_: unknown, isLogKept: boolean) =>
          this.steps.push(`membership: ${isLogKept ? 'log kept' : 'new log'}`),
      },
      commands: { dropAll: (fate: string) => this.steps.push(`commands: ${fate}`) },
      reads: { onInstalling: () => this.steps.push('reads') },
      onCoreChanged: () => {},
      onStateLoaded: () => this.steps.push('state'),
      onFailed: (error: Error) => assert.fail(error),
      onEvent: () => {},
    } as unknown as SnapshotExchangeOptions);
  }

  /** The leader of term 3 sends its snapshot. Returns its last event. */
  send(): string {
    const machine = new Machine(this.world, leaderId);
    const snapshot = publish(machine);
    const events: string[] = [];
    let isOver = false;
    const leader = new SnapshotTransfers({
      identity: machine.identity,
      files: machine.files,
      pool: machine.pool,
      timers: machine.timers,
      clock: machine.clock,
      transport: {
        connectForSnapshot: (_to, done) => {
          const [dialled, accepted] = SimConnection.pair(this.world);
          this.exchange.receive(leaderId, accepted);
          done(undefined, dialled);
        },
      },
      store: {
        newest: snapshot,
        acquire: () => () => {},
        receivingDirectory: () => assert.fail(),
        adopt: () => assert.fail(),
      },
      refusal: () => assert.fail(),
      install: () => assert.fail(),
      matchOf: () => 100,
      onUnfit: () => assert.fail(),
      onSent: () => {
        isOver = true;
      },
      onHeard: () => {},
      onEvent: (_level, text) => events.push(text),
    });
    leader.send(followerId, 3);
    assert(
      this.world.run(60_000, () => isOver),
      'The transfer never ends',
    );
    this.world.run(100);
    return events.at(-1)!;
  }
}

describe('A snapshot of the leader', () => {
  let story: Story;

  beforeEach(() => {
    story = new Story();
  });

  it('replaces log and state of a follower that was left behind', () => {
    assert.match(story.send(), /has installed the snapshot of index 100/);
    assert.deepEqual(story.steps, [
      'log: 100',
      'core: 100 3',
      'membership: new log',
      'prune: 2',
      'commands: unknown',
      'reads',
      'released',
      'state',
    ]);
    assert(!story.exchange.isInstalling && !story.exchange.isReceiving);
  });

  it('leaves a log as it is that goes on behind it', () => {
    story.core.termOfEntry = 3;
    assert.match(story.send(), /has installed the snapshot of index 100/);
    assert.deepEqual(story.steps, ['core: 100 3', 'membership: log kept', 'prune: 2']);
  });

  const refusals: readonly [string, (at: Story) => void][] = [
    ['this replica stops', (at) => Object.assign(at, { isRunning: false })],
    ['it is term 4 here', (at) => Object.assign(at.core, { term: 4 })],
    ['the leader is not known', (at) => Object.assign(at.core, { leaderId: undefined })],
    ['the term is not durable', (at) => Object.assign(at.core, { isHardStateDurable: false })],
    ['everything up to 100 is committed', (at) => Object.assign(at.core, { commitIndex: 100 })],
  ];
  for (const [reason, change] of refusals) {
    it(`is refused: ${reason}`, () => {
      change(story);
      assert(story.send().includes(reason));
      assert.deepEqual(story.steps, []);
    });
  }
});
