import assert from 'node:assert/strict';
import fs from 'node:fs';
import { MemoryBudget, type StateSample } from '../../../sqlite-sm/index.js';
import {
  MachineHarness,
  openMachine,
  removeDirectories,
  SeededRandom,
  trustAsAfterKill,
} from '../machine-fixture.js';
import { randomCommand } from '../random-commands.js';
import { randomExpiringHashCommand, randomHashCommand } from '../types/hash-commands.js';
import { randomListCommand } from '../types/list-commands.js';
import { randomSetCommand } from '../types/set-commands.js';
import { randomSortedSetCommand } from '../types/sorted-set-commands.js';
import { RandomStreamCommands } from '../types/stream-commands.js';

describe('The checksum of what live.db stores', () => {
  let one: MachineHarness;
  let other: MachineHarness;

  beforeEach(() => {
    [one, other] = [new MachineHarness(), new MachineHarness()];
    one.raiseVersion();
    other.machine.apply(one.lastEntry());
  });
  afterEach(() => {
    for (const { machine } of [one, other]) machine.close();
    removeDirectories();
  });

  function run(...batch: string[][]): void {
    one.runBatch(batch);
    other.machine.apply(one.lastEntry());
  }

  /** Of both machines, at the entry with these commands. */
  function samples(...batch: string[][]): StateSample[] {
    const taken: StateSample[] = [];
    for (const { machine } of [one, other]) {
      machine.takeSamples({ everyMs: 1000, isWanted: () => true, onSample: (s) => taken.push(s) });
    }
    one.nowMs += 1000;
    run(...batch);
    return taken;
  }

  it('is the same whether keys are read from the file or from memory', () => {
    const random = new SeededRandom(3);
    const times = { seconds: ['100'], milliseconds: ['5000', '100000'] };
    const streams = new RandomStreamCommands();
    const makers = [
      () => randomCommand(random, times),
      () => randomHashCommand(random, 'h'),
      () => randomExpiringHashCommand(random, 'h'),
      () => randomListCommand(random, 'l', ['l', 'm']),
      () => randomSetCommand(random, ['s', 't']),
      () => randomSortedSetCommand(random, ['z', 'y']),
      () => streams.next(random, 'x'),
      () => streams.next(random, 'x'),
      () => [random.pick(['COPY', 'RENAME']), random.pick([...'hlszxa']), random.pick(['p', 'q'])],
    ];
    const sums = new Set<number | undefined>();
    for (let count = 0; count < 200; count++) {
      if (random.below(3) === 0) other.machine.save();
      const [first, second] = samples(...[1, 2, 3].map(() => random.pick(makers)()));
      assert.deepEqual(second, first);
      sums.add(first!.stored);
    }
    assert(sums.size > 100 && !sums.has(undefined));
  });

  /** Changes one byte of `other`'s file, in the middle of the text. */
  function damage(text: string): void {
    const path = `${other.directory}/live.db`;
    const position = fs.readFileSync(path).indexOf(text);
    assert(position > 0);
    const file = fs.openSync(path, 'r+');
    fs.writeSync(file, '!', position + 3);
    fs.closeSync(file);
  }

  it('differs for damage in the middle of a long value that is only on the disk', () => {
    run(['SET', 'long', `${'x'.repeat(300_000)}the middle${'x'.repeat(300_000)}`]);
    other.machine.close();
    damage('the middle');
    trustAsAfterKill(other.directory);
    other.machine = openMachine(other.directory, { memory: new MemoryBudget(1) });
    const [first, second] = samples(['SET', 'any', 'write']);
    assert.deepEqual([second!.hash, second!.values], [first!.hash, undefined]);
    assert.notEqual(second!.stored, first!.stored);
  });

  it('differs between idle replicas, which choose the keys by the period', () => {
    run(['SET', 'key', 'a payload']);
    other.reopen();
    damage('a payload');
    const taken: StateSample[] = [];
    for (const { machine } of [one, other]) {
      machine.takeSamples({ isWanted: () => false, onSample: (sample) => taken.push(sample) });
      machine.takeIdleSample(77);
    }
    const [first, second] = taken;
    assert.deepEqual({ ...second, stored: 0 }, { ...first, period: 77, stored: 0 });
    assert.notEqual(second!.stored, first!.stored);
  });

  for (const command of [
    ['SET', 'key', 'a payload'],
    ['HSET', 'key', 'field', 'a payload'],
    ['XADD', 'key', '1-1', 'field', 'a payload'],
  ]) {
    it(`differs for damage in the file while memory is intact, after ${command[0]}`, () => {
      run(command);
      other.reopen();
      damage('a payload');
      const [first, second] = samples(['SET', 'any', 'write']);
      assert.equal(second!.hash, first!.hash);
      assert.notEqual(second!.stored, first!.stored);
    });
  }
});
