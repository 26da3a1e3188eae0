// DEBUG DIGEST while entries are applied. That its digits are those of Redis is checked in
// test/interop/digest-differential.test.ts.

import assert from 'node:assert/strict';
import { recordLimits } from '../../../sqlite-sm/base/budget.js';
import type { SqliteStateMachine } from '../../../sqlite-sm/index.js';
import { SlicedRead } from '../../../sqlite-sm/index.js';
import { fillWithLarge } from '../large-contents.js';
import { MachineHarness, SeededRandom, show, toBuffer, useMachine } from '../machine-fixture.js';
import { randomCommand } from '../random-commands.js';
import { readSnapshot, takeSnapshot } from '../snapshot-fixture.js';
import { randomExpiringHashCommand } from '../types/hash-commands.js';
import { randomListCommand } from '../types/list-commands.js';
import { randomExpiringSetCommand } from '../types/set-commands.js';
import { randomSortedSetCommand } from '../types/sorted-set-commands.js';
import { RandomStreamCommands } from '../types/stream-commands.js';

const digestArgs = ['debug|digest', 'digest'].map(toBuffer);
const times = { seconds: ['100'], milliseconds: ['50', '100000'] };

function digestOf(machine: SqliteStateMachine, onSlice = () => {}): string {
  const read = machine.read(0, digestArgs, machine.lastStamp);
  assert(read instanceof SlicedRead);
  for (;;) {
    const reply = machine.readSlice(0, read, machine.lastStamp);
    if (reply !== undefined) return String(show(reply as never));
    onSlice();
  }
}

function fill(harness: MachineHarness): void {
  fillWithLarge((...batch) => harness.runBatch(batch));
}

describe('DEBUG DIGEST', () => {
  const harness = useMachine();
  const run = (...args: string[]) => harness().run(...args);

  beforeEach(() => harness().raiseVersion());

  it('is the same whatever came first, and whatever was there before', () => {
    const other = new MachineHarness();
    other.raiseVersion();
    run('MSET', 'a', '1', 'b', '2');
    run('HSET', 'h', 'f', '1', 'g', '2');
    other.run('HSET', 'h', 'g', '2', 'x', '3');
    other.run('HSET', 'h', 'f', '1');
    other.run('MSET', 'b', '2', 'c', '3', 'a', '1');
    assert.notEqual(digestOf(harness().machine), digestOf(other.machine));
    other.run('DEL', 'c');
    other.run('HDEL', 'h', 'x');
    assert.equal(digestOf(harness().machine), digestOf(other.machine));
    run('FLUSHALL');
    assert.equal(digestOf(harness().machine), `+${'0'.repeat(40)}`);
    other.machine.close();
  });

  it('costs the commands nothing that change keys meanwhile', () => {
    const { machine } = harness();
    const { steps } = recordLimits;
    run('MSET', ...Array.from({ length: 3000 }, (_, at) => [`key ${at}`, 'value']).flat());
    run('SADD', 'set', ...Array.from({ length: 100 }, (_, at) => `member ${at}`));
    const read = machine.read(0, digestArgs, machine.lastStamp);
    assert(read instanceof SlicedRead);
    assert.equal(machine.readSlice(0, read, machine.lastStamp), undefined);
    recordLimits.steps = 500;
    try {
      // Other replicas, which make no digest, would not end it.
      assert.equal(run('SADD', 'set', 'another'), 1);
    } finally {
      recordLimits.steps = steps;
    }
  });

  it('leaves out what has expired, deleted or not', () => {
    const { machine } = harness();
    run('SET', 'a', '1');
    const before = digestOf(machine);
    run('SET', 'b', '1', 'PX', '10');
    run('HSET', 'h', 'f', '1');
    run('HPEXPIRE', 'h', '10', 'FIELDS', '1', 'f');
    assert.notEqual(digestOf(machine), before);
    harness().nowMs += 10;
    harness().moveStamp();
    assert.equal(machine.keyCount(0), 3);
    assert.equal(digestOf(machine), before);
  });

  for (const seed of [1, 2, 3, 4]) {
    it(`is as of its beginning, whatever changes meanwhile (seed ${seed})`, () => {
      const random = new SeededRandom(seed);
      const { machine } = harness();
      const streams = new RandomStreamCommands();
      const change = (): void => {
        const large = [
          randomExpiringHashCommand(random, 'hash'),
          randomListCommand(random, 'list', ['list', 'a']),
          randomExpiringSetCommand(random, ['set', 'b']),
          randomSortedSetCommand(random, ['zset', 'c']),
          streams.next(random, 'stream'),
          ['SETRANGE', 'long', String(random.below(3_000_000)), 'written'],
          ['APPEND', 'long', 'more'],
          [random.pick(['DEL', 'PERSIST']), random.pick(['hash', 'list', 'zset', 'long'])],
          ['RENAME', random.pick(['set', 'hash']), random.pick(['renamed', 'list'])],
          ['DEL', `string ${random.below(1000)}`],
          ['APPEND', `string ${random.below(1000)}`, 'more'],
        ];
        const some = Array.from({ length: 20 }, () => randomCommand(random, times)).filter(
          ([name = '']) => !/^flush/i.test(name),
        );
        harness().nowMs += 5;
        harness().runBatch([...some, random.pick(large), random.pick(large)]);
      };
      for (let i = 0; i < 4; i++) {
        if (i % 2 === 0) {
          run('FLUSHALL');
          fill(harness());
        }
        const before = digestOf(machine);
        let slices = 0;
        const during = digestOf(machine, () => {
          slices++;
          change();
        });
        assert.equal(during, before, `digest ${i}`);
        assert(slices > 1);
        assert.notEqual(digestOf(machine), before);
      }
    });
  }

  it('begins anew when everything was deleted', () => {
    fill(harness());
    let isFlushed = false;
    const digest = digestOf(harness().machine, () => {
      if (!isFlushed) run('FLUSHALL');
      isFlushed = true;
    });
    assert.equal(digest, `+${'0'.repeat(40)}`);
  });

  it('begins anew instead of making one command read many values', () => {
    const keys = Array.from({ length: 400 }, (_, at) => `key ${at}`);
    for (const key of keys) run('SETRANGE', key, '60000', 'end');
    const digest = digestOf(harness().machine, () => void run('DEL', ...keys));
    assert.equal(digest, `+${'0'.repeat(40)}`);
  });

  it('begins anew when a snapshot has replaced the state', async () => {
    const { machine } = harness();
    const { directory } = await takeSnapshot(machine);
    fill(harness());
    const read = machine.read(0, digestArgs, machine.lastStamp) as SlicedRead;
    assert.equal(machine.readSlice(0, read, machine.lastStamp), undefined);
    await readSnapshot(machine, directory);
    const reply = machine.readSlice(0, read, machine.lastStamp);
    assert.equal(reply && show(reply as never), `+${'0'.repeat(40)}`);
  });

  it('is no part of an entry', () => {
    const refusal = '-ERR DEBUG DIGEST is not possible here';
    assert.equal(run('debug|digest', 'digest'), refusal);
    assert.equal(run('debug|digest-value', 'digest-value', 'k'), refusal);
  });
});
