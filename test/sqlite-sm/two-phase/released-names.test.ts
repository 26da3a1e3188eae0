// Holt itself no longer uses these names, so only this test does.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { packedReply } from '../../../resp/internal.js';
import {
  type DataCommand,
  keySlot,
  packRelease,
  readRelease,
  readSnapshotRounds,
  roundArgs,
  stepsOfRounds,
  takeSlotsArgs,
} from '../../../sqlite-sm/index.js';
import { snapshotPath } from '../../../sqlite-sm/internal.js';
import {
  encodeBatch,
  encodeTransactionRecord,
  MachineHarness,
  makeDirectory,
  removeDirectories,
} from '../machine-fixture.js';

describe('The released names of two-phase commits', () => {
  const slots = [keySlot(Buffer.from('a'))];
  const parts = [encodeTransactionRecord([encodeBatch([['INCR', 'a']])])];
  const hold = roundArgs.hold({ round: 'r', crossingGroup: 3, slots, parts });
  const release = packRelease({ loan: 7, parts: [0] });
  const debts = [{ group: 2, loan: 7, release }];
  const decide = roundArgs.decide({
    paid: [{ group: 4, loan: 5 }],
    debts,
    commands: [],
    scripts: [],
  });

  const renumber: DataCommand = {
    name: 'app.renumber',
    arity: 1,
    flags: ['write'],
    categories: [],
    keySpecs: [],
    tips: [],
    group: 'string',
    since: '1.0.0',
    summary: 'Gives the lock another number, and acknowledges all commits.',
    complexity: 'O(1)',
    run({ rounds }) {
      const lock = rounds.find(rounds.loans[0]!.number)!;
      rounds.end(lock);
      rounds.lend({ ...lock, number: 99 });
      rounds.decide({ paid: rounds.debts, debts: [] });
      return Number(rounds.isHeld(slots[0]!));
    },
  };
  let harness: MachineHarness;

  beforeEach(() => {
    harness = new MachineHarness({ commands: [renumber] });
    harness.raiseVersion();
    for (const args of [takeSlotsArgs([[0, 16_383]]), hold, decide]) harness.run(...args);
  });
  afterEach(() => {
    harness.machine.close();
    removeDirectories();
  });

  it('write and read the records', () => {
    assert.deepEqual(hold[1], packedReply(['r', 3, slots, parts]));
    assert.deepEqual(decide[1], packedReply([[[4, 5]], [[2, 7, release]], [], []]));
    assert.deepEqual(readRelease(release), {
      loan: 7,
      parts: [0],
      corrected: new Map(),
      contents: [],
    });
    assert.deepEqual(stepsOfRounds(encodeBatch([hold, decide, roundArgs.release(release)])), [
      { kind: 'hold', crossingGroup: 3 },
      { kind: 'decide', debts },
      { kind: 'release', loan: 7, hasEffect: true },
    ]);
  });

  it('show the state of a machine and of its file', () => {
    const { rounds } = harness.machine;
    const { loans } = rounds;
    assert.deepEqual([loans[0]!.round, loans[0]!.crossingGroup, rounds.debts], ['r', 3, debts]);
    assert.equal(rounds.try(loans[0]!, 1).outcomes[0]!.kind, 'ran');
    assert.equal(rounds.loans, loans);

    harness.machine.close();
    const snapshot = makeDirectory();
    fs.copyFileSync(`${harness.directory}/live.db`, snapshotPath(snapshot));
    const stored = readSnapshotRounds(snapshot);
    assert.deepEqual([stored.loans, stored.debts, stored.areKnown], [loans, debts, true]);
  });

  it("let a program's command change the state", () => {
    const { rounds } = harness.machine;
    const [before] = rounds.loans;
    assert.equal(harness.run('APP.RENUMBER'), 1);
    assert.deepEqual([rounds.loans, rounds.debts], [[{ ...before, number: 99 }], []]);
  });
});
