import assert from 'node:assert/strict';
import { recordLimits } from '../../../sqlite-sm/base/budget.js';
import {
  evictArgs,
  expireDueCommand,
  findCommand,
  keySlot,
  singleShardSlot,
  slotMoveArgs,
  takeSlotsArgs,
} from '../../../sqlite-sm/index.js';
import { packRelease, type SlotLock, twoPhaseArgs } from '../../../sqlite-sm/internal.js';
import { KeyOrders } from '../../../sqlite-sm/memory/key-orders.js';
import {
  encodeBatch,
  encodeTransactionRecord,
  MachineHarness,
  readKind,
  removeDirectories,
  SeededRandom,
  show,
  writeKind,
} from '../machine-fixture.js';
import { randomExpiringHashCommand } from '../types/hash-commands.js';
import { randomListCommand } from '../types/list-commands.js';
import { randomExpiringSetCommand } from '../types/set-commands.js';
import { randomSortedSetCommand } from '../types/sorted-set-commands.js';
import { RandomStreamCommands } from '../types/stream-commands.js';

/** All keys with the tag `{t}` are locked. */
describe('A lock on slots', () => {
  const slot = keySlot(Buffer.from('t'));
  const { steps } = recordLimits;
  let harness: MachineHarness;

  function newGroup(): MachineHarness {
    const group = new MachineHarness();
    group.raiseVersion();
    group.run(...takeSlotsArgs([[0, 16_000]]));
    return group;
  }

  beforeEach(() => {
    harness = newGroup();
  });
  afterEach(() => {
    recordLimits.steps = steps;
    harness.machine.close();
    removeDirectories();
  });

  function recordOf(command: string[]): Buffer {
    const isWrite = findCommand(Buffer.from(command[0]!))!.isWrite;
    return encodeBatch([command], { kind: isWrite ? writeKind : readKind });
  }

  function hold(...transactions: string[][][]): SlotLock {
    const parts = transactions.map((commands) => encodeTransactionRecord(commands.map(recordOf)));
    const number = harness.run(
      ...twoPhaseArgs.hold({ batchId: 'r', coordinator: 1, slots: [slot], parts }),
    );
    return harness.machine.twoPhase.locks.find((lock) => lock.number === number)!;
  }

  function tried(lock: SlotLock) {
    return harness.machine.twoPhase.dryRun(lock, lock.parts.length).outcomes.map((outcome) => {
      if (outcome.kind === 'ran') return outcome.replies.map(show);
      return outcome.kind === 'refused' ? outcome.reply.text : outcome.kind;
    });
  }

  function release({ number }: SlotLock, parts: number[]) {
    return harness.run(...twoPhaseArgs.release(packRelease({ lock: number, parts })));
  }

  it('runs the chosen parts at its release, once', () => {
    const lock = hold([['INCR', '{t}']], [['INCRBY', '{t}', '10']], [['INCRBY', '{t}', '100']]);
    assert.deepEqual(tried(lock), [[1], [11], [111]]);
    assert.deepEqual([release(lock, [0, 2]), release(lock, [0, 2])], [1, 0]);
    assert.equal(harness.run('GET', '{t}'), '101');
  });

  it('is not given for slots that are locked, or of another group', () => {
    const parts = [encodeTransactionRecord([])];
    const holdOf = (slots: number[]) =>
      twoPhaseArgs.hold({ batchId: 'r', coordinator: 1, slots, parts });
    hold([]);
    assert.deepEqual([harness.run(...holdOf([1, slot])), harness.run(...holdOf([16_001]))], [0, 0]);
  });

  it('comes to what its trial has shown, after other commands, much time and a restart', () => {
    harness.run('SADD', '{t}s', ...Array.from({ length: 500 }, (_, at) => `m${at}`));
    harness.run('SET', '{t}', '5', 'PX', '100');
    const lock = hold([
      ['SPOP', '{t}s', '3'],
      ['INCR', '{t}'],
      ['PERSIST', '{t}'],
      ['XADD', '{t}x', '*', 'a', 'b'],
    ]);
    const [[popped, count, , id]] = tried(lock) as [[string[], number, number, string]];
    harness.run('SET', 'other', '1', 'PX', '1');
    harness.nowMs += 1000;
    // Slots that come from a group whose clock is ahead move the time as well.
    const move = harness.run(...slotMoveArgs.begin(2, [[16_001, 16_001]])) as number;
    harness.run(...slotMoveArgs.finish(move, 0, harness.nowMs + 1000, 0));
    assert.equal(harness.run(expireDueCommand.name), 1);
    assert(!harness.machine.hasDueKeys(harness.nowMs));
    const digest = harness.machine.digest();
    harness.reopen();
    assert.equal(harness.machine.digest(), digest);
    release(lock, [0]);
    assert.deepEqual(harness.run('SMISMEMBER', '{t}s', ...popped), [0, 0, 0]);
    assert.deepEqual([count, harness.run('GET', '{t}')], [6, '6']);
    assert.deepEqual(harness.run('XRANGE', '{t}x', '-', '+'), [[id, ['a', 'b']]]);
    harness.reopen();
    assert.deepEqual(harness.machine.twoPhase.locks, []);
  });

  it('on all slots spares the leader the search for due keys', () => {
    harness.run('SET', '{t}', '1', 'PX', '1');
    const slots = Array.from({ length: 16_001 }, (_, each) => each);
    const parts = [encodeTransactionRecord([])];
    const number = harness.run(
      ...twoPhaseArgs.hold({ batchId: 'r', coordinator: 1, slots, parts }),
    );
    const { refsByExpiry } = KeyOrders.prototype;
    let searchCount = 0;
    KeyOrders.prototype.refsByExpiry = function () {
      searchCount++;
      return refsByExpiry.call(this);
    };
    try {
      assert.deepEqual([harness.machine.hasDueKeys(harness.nowMs + 5), searchCount], [false, 0]);
      release({ number } as SlotLock, []);
      assert.deepEqual([harness.machine.hasDueKeys(harness.nowMs + 5), searchCount], [true, 1]);
    } finally {
      KeyOrders.prototype.refsByExpiry = refsByExpiry;
    }
  });

  it('keeps its keys from eviction, flushes, scripts and a hand-over', () => {
    harness.run('SET', '{t}', '1');
    const search = { policy: 'allkeys-random', samples: 5, bytes: 1000 } as const;
    const victims = harness.machine.chooseVictims(search);
    assert.equal(victims.length, 1);
    const lock = hold([['INCR', '{t}']]);
    assert.equal(harness.run(...evictArgs(victims)), 0);
    assert.deepEqual(harness.machine.chooseVictims(search), []);
    const script = "redis.call('SET', 'free', 1) return redis.pcall('DEL', '{t}')";
    for (const command of [
      ['FLUSHALL'],
      ['EVAL', script, '0'],
      slotMoveArgs.handOver(2, 1, [[slot, slot]]),
    ]) {
      assert.match(harness.run(...command) as string, /^-TRYAGAIN /);
    }
    assert.match(
      harness.read('EVAL_RO', "return redis.call('GET', '{t}')", '0') as string,
      /^-TRYAGAIN /,
    );
    release(lock, [0]);
    assert.deepEqual(harness.run('MGET', '{t}', 'free'), ['2', null]);
  });

  it('keeps a flush from a single-shard database only when it has the slot of that database', () => {
    hold([['INCR', '{t}']]);
    assert.equal(harness.runIn(16, 'FLUSHDB'), '+OK');
    const slots = [singleShardSlot(16)!];
    harness.run(...twoPhaseArgs.hold({ batchId: 'other', coordinator: 1, slots, parts: [] }));
    assert.match(String(harness.runIn(16, 'FLUSHDB')), /^-TRYAGAIN .* several groups/);
  });

  it('refuses a part that takes too long by itself, and puts off those that it has held up', () => {
    recordLimits.steps = 10_000_000;
    harness.run('MSET', '{t}1', 'a'.repeat(9000), '{t}2', 'b'.repeat(9000));
    const long = [['LCS', '{t}1', '{t}2', 'LEN']];
    const first = hold(long, [['INCR', '{t}']]);
    const [refusal, next] = tried(first);
    assert.match(refusal as string, /^ERR This takes more time or memory than .* several groups/);
    assert.equal(next, 'later');
    release(first, []);
    assert.deepEqual(tried(hold([['INCR', '{t}']], long)), [[1], 'later']);
  });

  it('leaves the leader as its followers are, whatever it tries [slow]', () => {
    const [follower, plain] = [newGroup(), newGroup()];
    const random = new SeededRandom(6);
    const streams = new RandomStreamCommands();
    const keys = (kind: string) => [`{t}${kind}1`, `{t}${kind}2`];
    const makers = [
      () => randomListCommand(random, random.pick(keys('l')), keys('l')),
      () => randomExpiringSetCommand(random, keys('s')),
      () => randomSortedSetCommand(random, keys('z')),
      () => randomExpiringHashCommand(random, random.pick(keys('h'))),
      () => streams.next(random, random.pick(keys('x')), keys('x')),
      () => ['APPEND', random.pick(keys('a')), 'x'.repeat(random.below(3000))],
      () => ['RENAME', ...keys(random.pick([...'lszhxa']))],
    ];
    const isAlike = ([name]: string[]) =>
      !/RAND|SPOP|SCAN|^EVAL/i.test(name!) && findCommand(Buffer.from(name!));
    for (let count = 0; count < 1000; count += 1) {
      const commands = Array.from({ length: 8 }, () => random.pick(makers)()).filter(isAlike);
      const lock = hold(commands);
      follower.machine.apply(harness.lastEntry());
      const [replies] = tried(lock);
      const isReleased = random.below(3) > 0;
      if (isReleased) assert.deepEqual(replies, plain.runBatch(commands), JSON.stringify(commands));
      release(lock, isReleased ? [0] : []);
      follower.machine.apply(harness.lastEntry());
      if (count % 10 === 0) assert.equal(harness.machine.digest(), follower.machine.digest());
    }
    harness.reopen();
    assert.equal(harness.machine.digest(), follower.machine.digest());
    for (const { machine } of [follower, plain]) machine.close();
  });
});
