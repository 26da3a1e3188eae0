import assert from 'node:assert/strict';
import {
  decodeCommand,
  expireDueCommand,
  type IncomingMove,
  type ProxySession,
  type SlotRange,
} from '../../../../sqlite-sm/index.js';
import { Housekeeping } from '../../../../src/group/expiry/housekeeping.js';
import type { InternalCommand } from '../../../../src/group/proposals.js';

/** Timers that fire when the test says so, a machine of numbers. */
class World {
  isServing = true;
  isPaused = false;
  leaderMs = 1000;
  /** When keys are due. */
  due: number[] = [];
  owned: SlotRange[] = [[0, 16383]];
  areMembersHeard = true;
  hasMovedSlots = false;
  keysToPurge = 0;
  moves: IncomingMove[] = [];
  takenCount = 0;
  /** Sessions, and those of them that are in use. */
  sessions: number[] = [];
  readonly usedSessions = new Set<number>();
  readonly proposed: InternalCommand[] = [];
  readonly batchBuffer = Buffer.alloc(100);
  #every: (() => void) | undefined;
  readonly #after = new Set<() => void>();
  readonly housekeeping: Housekeeping;

  constructor() {
    const world = this;
    this.housekeeping = new Housekeeping({
      machine: {
        get ownedSlots() {
          return world.owned;
        },
        get proxySessions() {
          return world.sessions.map((session) => ({ session }) as ProxySession);
        },
        get hasMovedSlots() {
          return world.hasMovedSlots;
        },
        get hasKeysToPurge() {
          return world.keysToPurge > 0;
        },
        get incomingMoves() {
          return world.moves;
        },
        hasDueKeys: (stamp) => world.due.some((each) => each <= stamp),
      },
      log: {
        get isServing() {
          return world.isServing;
        },
        nowMs: () => world.leaderMs,
        reserve: (_byteLength, context) => {
          world.proposed.push(context);
          return 0;
        },
        batchBuffer: this.batchBuffer,
      },
      timers: {
        every: (_ms, callback) => {
          this.#every = callback;
          return () => {
            this.#every = undefined;
          };
        },
        after: (_ms, callback) => {
          this.#after.add(callback);
          return () => this.#after.delete(callback);
        },
        atTurnEnd: () => assert.fail('Not used'),
      },
      beginVersion: () => world.areMembersHeard,
      firstSlots: () => [[3, 7]],
      onSlotsTaken: () => {
        this.takenCount += 1;
      },
      isSessionInUse: ({ session }) => this.usedSessions.has(session),
      isPaused: () => this.isPaused,
    });
    this.housekeeping.start();
  }

  look(): void {
    this.#every?.();
  }

  /** The pauses that are running end. */
  afterPauses(): void {
    const due = [...this.#after];
    this.#after.clear();
    for (const callback of due) callback();
  }

  get isWaiting(): boolean {
    return this.#every !== undefined || this.#after.size > 0;
  }
}

describe('Housekeeping', () => {
  it('proposes one deletion after the other while keys are due', () => {
    const world = new World();
    world.due = [1001];
    world.look();
    assert.equal(world.proposed.length, 0);
    world.leaderMs = 1001;
    world.look();
    assert.equal(world.proposed.length, 1);
    const { args } = decodeCommand(world.batchBuffer, 0);
    assert.deepEqual(args.map(String), [expireDueCommand.name]);

    world.look();
    world.afterPauses();
    assert.equal(world.proposed.length, 1, 'not before the first is applied');
    world.proposed[0]?.done();
    world.look();
    assert.equal(world.proposed.length, 1, 'not without a pause');
    world.afterPauses();
    assert.equal(world.proposed.length, 2);
    world.due = [];
    world.proposed[1]?.done();
    world.afterPauses();
    world.look();
    assert.equal(world.proposed.length, 2);
  });

  it('takes the slots of a new group once, as soon as the replica serves', () => {
    const world = new World();
    world.owned = [];
    world.housekeeping.onServing();
    world.afterPauses();
    assert.equal(world.proposed.length, 1);
    world.look();
    assert.equal(world.proposed.length, 1);
  });

  it('leaves the proposing to the leader', () => {
    const world = new World();
    world.due = [1];
    world.isServing = false;
    world.look();
    assert.equal(world.proposed.length, 0);
    world.isServing = true;
    world.look();
    assert.equal(world.proposed.length, 1);
    // The leadership is lost, and the proposal with it.
    world.isServing = false;
    world.proposed[0]?.done();
    world.afterPauses();
    assert.equal(world.proposed.length, 1);
    world.isServing = true;
    world.look();
    assert.equal(world.proposed.length, 2);
  });

  it('deletes nothing that is due while clients are paused', () => {
    const world = new World();
    world.due = [1];
    world.look();
    world.isPaused = true;
    // The deletions that follow one that was under way wait, too.
    world.proposed[0]!.done();
    world.afterPauses();
    world.look();
    assert.equal(world.proposed.length, 1);
    world.isPaused = false;
    world.look();
    assert.equal(world.proposed.length, 2);
  });

  it('does nothing more when it is stopped', () => {
    const world = new World();
    world.due = [1];
    world.look();
    world.proposed[0]?.done();
    world.housekeeping.stop();
    assert(!world.isWaiting);
  });

  it('has a new group wait for its last members, but not for ever', () => {
    const world = new World();
    world.owned = [];
    world.areMembersHeard = false;
    for (let i = 0; i < 19; i++) world.look();
    assert.equal(world.proposed.length, 0);
    world.look();
    assert.equal(world.proposed.length, 1);
    const other = new World();
    other.owned = [];
    other.areMembersHeard = false;
    other.look();
    other.areMembersHeard = true;
    other.look();
    assert.equal(other.proposed.length, 1);
  });

  it('has a new group take the slots that it was made for, once', () => {
    const world = new World();
    world.owned = [];
    world.isServing = false;
    world.look();
    assert.equal(world.proposed.length, 0, 'only the leader proposes');
    world.isServing = true;
    world.look();
    world.look();
    assert.equal(world.proposed.length, 1);
    const { args } = decodeCommand(world.batchBuffer, 0);
    assert.deepEqual(args.map(String), ['holt|take-slots', '3', '7']);
    // It was lost with the leadership: it is proposed again.
    world.proposed[0]!.done();
    world.look();
    world.owned = [[3, 7]];
    world.proposed[1]!.done();
    world.look();
    assert.equal(world.proposed.length, 2);
    assert.equal(world.takenCount, 2);
  });

  it('has no group take slots that has given all of them away', () => {
    const world = new World();
    world.owned = [];
    world.hasMovedSlots = true;
    for (let i = 0; i < 100; i += 1) world.look();
    assert.equal(world.proposed.length, 0);
  });

  it('has keys deleted that have moved away, one step after the other', () => {
    const world = new World();
    world.keysToPurge = 2;
    world.look();
    world.look();
    assert.equal(world.proposed.length, 1);
    const { args } = decodeCommand(world.batchBuffer, 0);
    assert.deepEqual(args.map(String), ['holt|purge-slots']);
    world.proposed[0]!.done();
    world.afterPauses();
    assert.equal(world.proposed.length, 2);
    world.keysToPurge = 0;
    world.proposed[1]!.done();
    world.afterPauses();
    assert.equal(world.proposed.length, 2);
  });

  it('has moves aborted of which nothing was heard for a minute', () => {
    const world = new World();
    const pass = (minutes: number): void => {
      for (let i = 0; i < minutes * 600; i += 1) world.look();
    };
    const move = { source: 2, slots: [], batches: 5, isDone: false };
    world.moves = [
      { ...move, number: 7 },
      { ...move, number: 8 },
      { ...move, number: 9, isDone: true },
    ];
    pass(1);
    assert.equal(world.proposed.length, 0);
    world.moves = [{ ...move, number: 7, batches: 6 }, ...world.moves.slice(1)];
    pass(1);
    assert.equal(world.proposed.length, 1);
    const { args } = decodeCommand(world.batchBuffer, 0);
    assert.deepEqual(args.map(String), ['holt|abort-move', '8']);
  });

  it('has proxies forgotten that were not in use for a minute', () => {
    const world = new World();
    const pass = (minutes: number): void => {
      for (let i = 0; i < minutes * 600; i += 1) world.look();
    };
    world.sessions = [4, 5, 6];
    world.usedSessions.add(4);
    pass(1);
    assert.equal(world.proposed.length, 0);
    world.usedSessions.add(5);
    pass(1);
    assert.equal(world.proposed.length, 1);
    const { args } = decodeCommand(world.batchBuffer, 0);
    assert.deepEqual(args.map(String), ['holt|close-door', '6']);
    world.sessions = [4, 5];
    world.usedSessions.clear();
    // A new leader looks for a minute first.
    world.isServing = false;
    pass(1);
    world.isServing = true;
    pass(1);
    assert.equal(world.proposed.length, 1);
    pass(1);
    assert.equal(world.proposed.length, 3);
  });
});
