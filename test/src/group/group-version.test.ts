import assert from 'node:assert/strict';
import type { Member } from '../../../raft/index.js';
import { applyVersionMax, decodeCommand } from '../../../sqlite-sm/index.js';
import { GroupVersion } from '../../../src/group/group-version.js';

const members = ['a', 'b', 'c'].map((letter) => {
  return { replicaId: letter.repeat(40), host: 'h', port: 1, attributes: {} } satisfies Member;
});
const [a, b, c] = members.map(({ replicaId }) => replicaId) as [string, string, string];

class World {
  isServing = true;
  applied = 1;
  term = 5;
  /** By replica. There are no others. */
  readonly known = new Map([
    [b, applyVersionMax],
    [c, applyVersionMax],
  ]);
  readonly proposed: string[] = [];
  readonly version: GroupVersion;

  constructor() {
    const world = this;
    const batchBuffer = Buffer.alloc(100);
    this.version = new GroupVersion({
      log: {
        get isServing() {
          return world.isServing;
        },
        nowMs: () => 0,
        membership: { index: 0, voters: members.slice(0, 2), learners: members.slice(2) },
        get term() {
          return world.term;
        },
        reserve: () => {
          queueMicrotask(() => {
            this.proposed.push(decodeCommand(batchBuffer, 0).args.join(' '));
          });
          return 0;
        },
        batchBuffer,
      },
      applied: () => this.applied,
      self: a,
      knownTo: (member) => this.known.get(member),
    });
  }

  async proposals(): Promise<readonly string[]> {
    await undefined;
    return this.proposed;
  }
}

const raised = `holt|raise-version ${applyVersionMax}`;

describe('The version of a group', () => {
  it('has a new command when all members know it, learners too', () => {
    const { version, known } = new World();
    assert(version.has(1) && version.has(applyVersionMax));
    known.set(c, 1);
    assert(version.has(1) && !version.has(applyVersionMax));
    known.delete(c);
    assert(!version.has(applyVersionMax), 'nobody knows what one knows that is not there');
  });

  it('has what was applied, whoever is there', () => {
    const world = new World();
    world.applied = applyVersionMax;
    world.known.clear();
    assert(world.version.has(applyVersionMax));
  });

  it('is beyond members that know less than was applied, as far as they are there', () => {
    const world = new World();
    const { version, known } = world;
    known.set(b, 1);
    assert(!version.isBeyond(b), 'nothing that it does not know was applied');
    world.applied = 2;
    assert(version.isBeyond(b) && !version.isBeyond(c) && !version.isBeyond(a));
    known.delete(b);
    assert(!version.isBeyond(b));
  });

  it('is raised once, before the first command that needs it', async () => {
    const world = new World();
    world.version.use(1);
    assert.deepEqual(await world.proposals(), []);
    world.version.use(applyVersionMax);
    world.version.use(applyVersionMax);
    assert.deepEqual(await world.proposals(), [raised]);
    // What was proposed may be lost with the leadership.
    world.term += 2;
    world.version.use(applyVersionMax);
    assert.deepEqual(await world.proposals(), [raised, raised]);
    world.applied = applyVersionMax;
    world.term += 2;
    world.version.use(applyVersionMax);
    assert.equal((await world.proposals()).length, 2);
  });

  it('is not raised above what a member knows', async () => {
    const world = new World();
    world.known.set(c, 1);
    assert(!world.version.useIfKnown(applyVersionMax));
    assert.deepEqual(await world.proposals(), []);
    world.known.set(c, applyVersionMax);
    assert(world.version.useIfKnown(applyVersionMax));
    assert.deepEqual(await world.proposals(), [raised]);
  });

  it('of a new group is that which all its members know, once they are there', async () => {
    const world = new World();
    world.known.delete(b);
    assert(!world.version.begin());
    assert.deepEqual(await world.proposals(), []);
    world.known.set(b, applyVersionMax);
    assert(world.version.begin());
    assert.deepEqual(await world.proposals(), [raised]);
    const older = new World();
    older.known.set(c, 1);
    assert(older.version.begin());
    assert.deepEqual(await older.proposals(), []);
  });

  it('is raised when all members have known it for an hour', async () => {
    const world = new World();
    const pass = async (minutes: number): Promise<readonly string[]> => {
      for (let i = 0; i < minutes; i++) world.version.onMinute();
      return world.proposals();
    };
    assert.deepEqual(await pass(60), []);
    // An upgrade is taken back, and done again later.
    world.known.set(c, 1);
    assert.deepEqual(await pass(90), []);
    world.known.set(c, applyVersionMax);
    assert.deepEqual(await pass(60), []);
    // A member that restarts has not forgotten anything.
    world.known.delete(b);
    assert.deepEqual(await pass(5), []);
    world.known.set(b, applyVersionMax);
    assert.deepEqual(await pass(1), [raised]);
    world.applied = applyVersionMax;
    assert.deepEqual(await pass(200), [raised]);
  });

  it('is raised by a new leader that has seen the hour pass as a follower', async () => {
    const world = new World();
    world.isServing = false;
    for (let i = 0; i < 60; i++) world.version.onMinute();
    world.isServing = true;
    world.version.onMinute();
    assert.deepEqual(await world.proposals(), [raised]);
  });

  it('is not raised by a replica that does not lead', async () => {
    const world = new World();
    world.isServing = false;
    for (let i = 0; i < 200; i++) world.version.onMinute();
    assert.deepEqual(await world.proposals(), []);
  });
});
