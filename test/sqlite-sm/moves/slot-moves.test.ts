import assert from 'node:assert/strict';
import {
  evictArgs,
  keySlot,
  type SlotRange,
  slotMoveArgs,
  takeSlotsArgs,
} from '../../../sqlite-sm/index.js';
import { packPieces, unpackPieces } from '../../../sqlite-sm/sharding/moves/moved-keys.js';
import {
  type Argument,
  MachineHarness,
  removeDirectories,
  SeededRandom,
  useMachine,
} from '../machine-fixture.js';
import { randomExpiringHashCommand } from '../types/hash-commands.js';
import { randomListCommand } from '../types/list-commands.js';
import { randomExpiringSetCommand } from '../types/set-commands.js';
import { randomSortedSetCommand } from '../types/sorted-set-commands.js';
import { RandomStreamCommands } from '../types/stream-commands.js';
import { databases, isComparable, SlotMove, TwoGroups, tags, usedSlots } from './two-groups.js';

const all: SlotRange = [0, 16383];
const anyKeys = { policy: 'allkeys-random', samples: 5, bytes: 1_000_000 } as const;
const noName = Buffer.alloc(0);
const slotOf = (key: string): number => keySlot(Buffer.from(key));

describe('Slots that move between two groups', () => {
  afterEach(removeDirectories);

  for (const seed of [1, 2, 3, 4]) {
    it(`have each key once, whatever happens on the way (seed ${seed}) [slow]`, () => {
      const random = new SeededRandom(seed);
      const world = new TwoGroups();
      let move: SlotMove | undefined;
      let moveCount = 0;
      for (let i = 0; i < 3000 || move !== undefined; i++) {
        const tag = random.pick(tags);
        world.run(tag, randomCommand(random, tag), random.pick(databases));
        if (random.below(10) === 0) world.wait(random.pick([1, 50, 2000]));
        if (random.below(2000) === 0) world.flush(random.pick(['FLUSHALL', 'FLUSHDB']), 0);
        if (random.below(300) === 0) random.pick(world.groups).machine.save();
        if (move === undefined) {
          if (random.below(10) === 0) move = randomMove(world, random);
          continue;
        }
        if (random.below(100) === 0) move.interrupt();
        else for (let steps = random.below(6); steps > 0; steps--) move.step(random);
        if (!move.isDone) continue;
        move = undefined;
        moveCount += 1;
        if (random.below(5) === 0) world.compare();
        // A copy does not outlive its process, so no move is under way.
        if (random.below(3) === 0) reopen(random.pick(world.groups));
      }
      world.compare();
      assert(moveCount > 15, `${moveCount} moves`);
      world.close();
    });
  }
});

function reopen(harness: MachineHarness): void {
  const digest = harness.machine.digest();
  harness.reopen();
  assert.equal(harness.machine.digest(), digest);
}

/** Some slots that one of the groups has. */
function randomMove(world: TwoGroups, random: SeededRandom): SlotMove | undefined {
  const from = random.pick([0, 1] as const);
  const slots = usedSlots
    .filter((slot) => world.ownerOf(slot) === world.groups[from] && random.below(2) === 0)
    .map((slot): SlotRange => [slot, slot]);
  if (slots.length === 0) return undefined;
  return new SlotMove(world, from, slots, random.pick([500, 5000, 50_000]));
}

/** On keys in one slot. */
function randomCommand(random: SeededRandom, tag: string): readonly Argument[] {
  const keys = ['s', 'h', 'l', 'e', 'z', 'x', 't'].map((name) => `{${tag}}${name}`);
  for (;;) {
    const command = draw(random, keys);
    if (isComparable(command)) return command;
  }
}

const streamCommands = new RandomStreamCommands();

function draw(random: SeededRandom, keys: readonly string[]): readonly Argument[] {
  const [string, hash, list, set, sortedSet, any, stream] = keys as [string, ...string[]];
  const value = 'v'.repeat(random.pick([1, 10, 300, 5000]));
  switch (random.below(17)) {
    case 14:
    case 15:
    case 16:
      return streamCommands.next(random, stream as string);
    case 0:
    case 1:
      return ['SET', random.pick([string, string, any as string]), value];
    case 2:
      return ['APPEND', string, value];
    case 3:
      return ['SET', string, value, 'PX', random.pick(['1', '100', '5000'])];
    case 4:
      return [random.pick(['DEL', 'PERSIST', 'GETDEL']), random.pick(keys)];
    case 5:
      return ['PEXPIRE', random.pick(keys), random.pick(['10', '3000', '100000'])];
    case 6:
      return [random.pick(['RENAME', 'COPY']), random.pick(keys), any as string];
    case 7:
    case 8:
      return randomExpiringHashCommand(random, hash as string);
    case 9:
    case 10:
      return randomListCommand(random, list as string, [list as string, any as string]);
    case 11:
      return randomExpiringSetCommand(random, [set as string, any as string]);
    default:
      return randomSortedSetCommand(random, [sortedSet as string, any as string]);
  }
}

describe('A group that gets slots', () => {
  const harness = useMachine();

  beforeEach(() => harness().raiseVersion());

  /** All keys of another group that has these. */
  function keysOf(slots: readonly SlotRange[], ...commands: Argument[][]): Buffer {
    const source = new MachineHarness();
    source.raiseVersion();
    for (const command of commands) source.run(...command);
    const keys = source.machine.copySlots(slots).next(1_000_000) as Buffer;
    source.machine.close();
    return keys;
  }

  const begin = (slots: readonly SlotRange[] = [all]) =>
    harness().run(...slotMoveArgs.begin(2, slots)) as number;

  it('keeps nothing of a batch that is flawed, in a large collection neither', () => {
    const number = begin();
    const fields = Array.from({ length: 3000 }, (_, i) => [`field${i}`, `${i}`]).flat();
    const source = new MachineHarness();
    source.raiseVersion();
    source.run('HSET', 'h', ...fields);
    const copy = source.machine.copySlots([all]);
    const [first, second] = [copy.next(50_000), copy.next(50_000)] as [Buffer, Buffer];
    source.machine.close();
    harness().run(...slotMoveArgs.takeKeys(number, 1, first));
    const digest = harness().machine.digest();
    const pieces = unpackPieces(second);
    assert.equal(pieces[0]?.kind, 'moreElements');
    const flawed = packPieces([...pieces, { kind: 'removed', head: { db: 99, name: noName } }]);
    assert.match(String(harness().run(...slotMoveArgs.takeKeys(number, 2, flawed))), /^-ERR /);
    assert.equal(harness().machine.digest(), digest);
    assert.equal(harness().run(...slotMoveArgs.takeKeys(number, 2, second)), 2);
  });

  it('puts a limited number of short keys and elements into a batch, however large it may be', () => {
    const source = new MachineHarness();
    source.raiseVersion();
    const names = Array.from({ length: 10_000 }, (_, i) => `n${i}`);
    source.run('MSET', ...names.flatMap((name) => [name, 'x']));
    source.run('RPUSH', 'list', ...names);
    const number = begin();
    const copy = source.machine.copySlots([all]);
    const counts: number[] = [];
    for (let keys = copy.next(8_000_000); keys !== undefined; keys = copy.next(8_000_000)) {
      const items = unpackPieces(keys).map((each) => ('elements' in each ? each.elements : each));
      counts.push(items.flat().length);
      harness().run(...slotMoveArgs.takeKeys(number, counts.length, keys));
    }
    source.machine.close();
    assert.deepEqual(counts, [...Array(78).fill(256), 32]);
    assert.equal(harness().run(...slotMoveArgs.finish(number, counts.length, 0, 0)), 1);
    assert.equal(harness().run('DBSIZE'), 10_001);
    assert.deepEqual(harness().run('LRANGE', 'list', '0', '-1'), names);
  });

  it('takes a string that is longer than an entry, also when it starts again meanwhile [slow]', () => {
    const source = new MachineHarness();
    source.raiseVersion();
    const length = 65 * 1024 * 1024;
    source.run('SETRANGE', 'long', String(length - 4), 'last');
    source.run('SETRANGE', 'long', '0', 'first');
    source.run('PEXPIREAT', 'long', '9999999999999');
    const number = begin();
    const copy = source.machine.copySlots([all]);
    let batch = 0;
    for (let keys = copy.next(8_000_000); keys !== undefined; keys = copy.next(8_000_000)) {
      assert(keys.length < 8_001_000, `${keys.length} bytes in an entry`);
      batch += 1;
      const args = copy.hasParts ? slotMoveArgs.takeParts : slotMoveArgs.takeKeys;
      assert.equal(harness().run(...args(number, batch, keys)), batch);
      if (batch === 5) harness().reopen();
    }
    assert.equal(harness().run(...slotMoveArgs.finish(number, batch, 0, 0)), 1);
    for (const command of [
      ['STRLEN', 'long'],
      ['GETRANGE', 'long', '0', '9'],
      ['GETRANGE', 'long', '-10', '-1'],
      ['PEXPIRETIME', 'long'],
    ]) {
      assert.deepEqual(harness().run(...command), source.run(...command), command[0]);
    }
    source.machine.close();
  });

  it('hides their keys until it owns them', () => {
    const slots: SlotRange[] = [[slotOf('new'), slotOf('new')]];
    harness().run(...takeSlotsArgs([[slotOf('own'), slotOf('own')]]));
    harness().run('SET', 'own', '1');
    const number = begin(slots);
    const keys = keysOf(slots, ['SET', 'new', '1', 'PX', '1000000'], ['SET', 'other', '1']);
    assert.equal(harness().run(...slotMoveArgs.takeKeys(number, 1, keys)), 1);
    const show = (): unknown => [
      harness().run('DBSIZE'),
      harness().run('KEYS', '*'),
      harness().run('SCAN', '0'),
      harness().machine.keysInSlot(0, slotOf('new')),
      harness().machine.namesInSlot(0, slotOf('new'), 10).map(String),
      harness().machine.expiresCount(0),
    ];
    assert.deepEqual(show(), [1, ['own'], ['0', ['own']], 0, [], 1]);
    for (let i = 0; i < 20; i++) assert.equal(harness().run('RANDOMKEY'), 'own');
    assert.equal(harness().machine.ownsSlot(slotOf('new')), false);
    harness().run(...slotMoveArgs.finish(number, 1, 0, 0));
    assert.equal(harness().machine.ownsSlot(slotOf('new')), true);
    const names = (harness().run('KEYS', '*') as string[]).toSorted();
    assert.deepEqual([harness().run('DBSIZE'), names], [2, ['new', 'own']]);
  });

  it('does not own them when a batch is missing, or the move was aborted', () => {
    const number = begin();
    const keys = keysOf([all], ['SET', 'a', '1']);
    assert.match(String(harness().run(...slotMoveArgs.takeKeys(number, 2, keys))), /^-ERR a batch/);
    assert.match(String(harness().run(...slotMoveArgs.finish(number, 1, 0, 0))), /^-ERR a batch/);
    assert.equal(harness().run(...slotMoveArgs.abort(number)), 0);
    assert.match(String(harness().run(...slotMoveArgs.takeKeys(number, 1, keys))), /^-NOMOVE/);
    assert.equal(harness().run(...slotMoveArgs.finish(number, 0, 0, 0)), 0);
    assert.deepEqual(harness().machine.ownedSlots, []);
  });

  it('cannot abort the move when it owns them', () => {
    const number = begin();
    assert.equal(harness().run(...slotMoveArgs.finish(number, 0, 0, 0)), 1);
    assert.equal(harness().run(...slotMoveArgs.abort(number)), 1);
    assert.deepEqual(harness().machine.ownedSlots, [all]);
    harness().run(...slotMoveArgs.forget(number));
    assert.deepEqual(harness().machine.incomingMoves, []);
  });

  it('forgets what has come when keys are flushed, and so does not own half of them', () => {
    const number = begin();
    harness().run(...slotMoveArgs.takeKeys(number, 1, keysOf([all], ['SET', 'a', '1'])));
    assert.equal(harness().run('FLUSHDB'), '+OK');
    assert.equal(harness().run(...slotMoveArgs.finish(number, 1, 0, 0)), 0);
  });

  it('evicts none of their keys until it owns them', () => {
    const number = begin();
    harness().run(...slotMoveArgs.takeKeys(number, 1, keysOf([all], ['SET', 'a', '1'])));
    assert.deepEqual(harness().machine.chooseVictims(anyKeys), []);
    harness().run(...slotMoveArgs.finish(number, 1, 0, 0));
    assert.equal(harness().machine.chooseVictims(anyKeys).length, 1);
  });

  it('takes no keys of other slots', () => {
    const slots: SlotRange[] = [[slotOf('a'), slotOf('a')]];
    const number = begin(slots);
    const keys = keysOf([all], ['SET', 'b', '1']);
    assert.match(
      String(harness().run(...slotMoveArgs.takeKeys(number, 1, keys))),
      /internal error/,
    );
    assert.equal(harness().machine.incomingMoves[0]?.batches, 0);
  });

  it('does not bring back what has expired at the source, when its clock is behind', () => {
    const number = begin();
    const { nowMs } = harness();
    const key = ['SET', 'a', '1', 'PXAT', String(nowMs + 500)];
    harness().run(...slotMoveArgs.takeKeys(number, 1, keysOf([all], key)));
    harness().run(...slotMoveArgs.finish(number, 1, nowMs + 1000, 0));
    assert.equal(harness().run('GET', 'a'), null);
    assert.equal(harness().read('GET', 'a'), null);
    harness().reopen();
    assert.equal(harness().run('GET', 'a'), null);
  });

  it('gives keys the versions that they had, and none of them again', () => {
    const source = new MachineHarness();
    source.raiseVersion();
    for (let i = 0; i < 50; i++) source.run('SET', 'a', String(i));
    const versionOf = ({ machine, nowMs }: MachineHarness): unknown =>
      machine.readVersions(0, [Buffer.from('a')], nowMs);
    const seen = versionOf(source);
    const number = begin();
    const keys = source.machine.copySlots([all]).next(1000) as Buffer;
    harness().run(...slotMoveArgs.takeKeys(number, 1, keys));
    harness().run(...slotMoveArgs.finish(number, 1, 0, source.machine.counter));
    assert.deepEqual(versionOf(harness()), seen);
    harness().run('SET', 'a', 'x');
    assert((versionOf(harness()) as number[])[0]! > (seen as number[])[0]!);
    source.machine.close();
  });
});

describe('A group that gives slots away', () => {
  const harness = useMachine();

  beforeEach(() => {
    harness().raiseVersion();
    harness().run(...takeSlotsArgs([all]));
  });

  it('has them again when the target has refused', () => {
    harness().run('SET', 'a', '1');
    assert.equal(harness().run(...slotMoveArgs.handOver(2, 7, [all])), 1);
    assert.deepEqual([harness().machine.ownedSlots, harness().run('DBSIZE')], [[], 0]);
    assert.match(String(harness().run('FLUSHALL')), /^-TRYAGAIN/);
    harness().reopen();
    assert.deepEqual(harness().machine.outgoingMoves, [{ target: 2, number: 7, slots: [all] }]);
    assert.equal(harness().run(...slotMoveArgs.endHandOver(2, 7, false)), 1);
    assert.deepEqual([harness().machine.ownedSlots, harness().run('GET', 'a')], [[all], '1']);
    assert.equal(harness().run(...slotMoveArgs.endHandOver(2, 7, true)), 0);
    assert.deepEqual(harness().machine.ownedSlots, [all]);
  });

  it('evicts none of their keys until it has them again', () => {
    harness().run('SET', 'a', '1');
    const victims = harness().machine.chooseVictims(anyKeys);
    assert.equal(victims.length, 1);
    harness().run(...slotMoveArgs.handOver(2, 7, [all]));
    assert.equal(harness().run(...evictArgs(victims)), 0);
    harness().run(...slotMoveArgs.endHandOver(2, 7, false));
    assert.equal(harness().run('GET', 'a'), '1');
  });

  it('does not take its first slots again', () => {
    harness().run(...slotMoveArgs.handOver(2, 7, [all]));
    harness().run(...slotMoveArgs.endHandOver(2, 7, true));
    assert.deepEqual(harness().run(...takeSlotsArgs([all])), []);
    assert.deepEqual(harness().machine.ownedSlots, []);
  });

  it('deletes their keys bit by bit, and no others', () => {
    const slots: SlotRange[] = [[0, 8191]];
    const names = Array.from({ length: 1000 }, (_, i) => `key${i}`);
    const kept = names.filter((name) => slotOf(name) > 8191);
    for (const name of names) harness().run('SET', name, '1');
    harness().run(...slotMoveArgs.handOver(2, 7, slots));
    harness().run(...slotMoveArgs.endHandOver(2, 7, true));
    assert.match(String(harness().run(...slotMoveArgs.begin(2, slots))), /^-TRYAGAIN/);
    let deleted = 0;
    while (harness().machine.hasKeysToPurge) {
      const count = harness().run(...slotMoveArgs.purge()) as number;
      assert(count <= 200);
      deleted += count;
    }
    assert.equal(deleted, names.length - kept.length);
    assert.deepEqual((harness().run('KEYS', '*') as string[]).toSorted(), kept.toSorted());
    assert.equal(typeof harness().run(...slotMoveArgs.begin(2, slots)), 'number');
  });

  it('gives away only what it owns', () => {
    harness().run(...slotMoveArgs.handOver(2, 7, [[5, 9]]));
    const reply = harness().run(...slotMoveArgs.handOver(3, 8, [[9, 10]]));
    assert.equal(reply, '-ERR the group does not own all of the slots');
  });
});
