// Money moves between three groups, and then every moment of it is restored, and every combination
// of the ends of their logs.

import assert from 'node:assert/strict';
import {
  commandByteLength,
  encodeCommand,
  encodeTransaction,
  type SlotRange,
  slotOf,
  takeSlotsArgs,
  writeKind,
} from '../../../../../sqlite-sm/index.js';
import {
  packRelease,
  readSnapshotCommits,
  twoPhaseArgs,
} from '../../../../../sqlite-sm/internal.js';
import type { Bound } from '../../../../../src/backup/offline/past/bound.js';
import { withCauses } from '../../../../../src/backup/offline/past/event.js';
import {
  warningsOf,
  writeGroup,
  writeGroups,
} from '../../../../../src/backup/offline/past/groups.js';
import type { OpenSource } from '../../../../../src/backup/offline/source.js';
import { unheard } from '../../../../../src/backup/offline/steps.js';
import {
  type Argument,
  encodeBatch,
  MachineHarness,
  makeDirectory,
  openMachine,
  removeDirectories,
} from '../../../../sqlite-sm/machine-fixture.js';

const beginMs = Date.parse('2026-03-01T12:00:00Z');
const entriesBeforeTwoPhase = 2;

/** It has one account. */
class Group {
  readonly harness = new MachineHarness();
  readonly entries: ReturnType<MachineHarness['lastEntry']>[] = [];
  readonly number: number;
  readonly key: string;
  readonly slot: number;

  constructor(number: number, key: string) {
    this.number = number;
    this.key = key;
    this.slot = slotOf(0, Buffer.from(key));
    this.run(0, 'holt|raise-version', '6');
    this.run(0, ...takeSlotsArgs([[this.slot, this.slot] as SlotRange]));
  }

  run(second: number, ...args: Argument[]): unknown {
    this.harness.nowMs = beginMs + second * 1000;
    const reply = this.harness.run(...args);
    this.entries.push(this.harness.lastEntry());
    return reply;
  }

  /** Returns the unacknowledged commit of a decision by which the amount is added. */
  hold(second: number, amount: number, batchId = `${second}`) {
    const args = ['INCRBY', this.key, `${amount}`].map((word) => Buffer.from(word));
    const command = Buffer.alloc(commandByteLength(args));
    encodeCommand(command, 0, writeKind, 0, args);
    const room = Buffer.alloc(1000);
    const part = room.subarray(0, encodeTransaction(room, 0, [], 1, command));
    const hold = { batchId, coordinator: 2, slots: [this.slot], parts: [part] };
    const lock = this.run(second, ...twoPhaseArgs.hold(hold)) as number;
    return { group: this.number, lock, release: packRelease({ lock, parts: [0] }) };
  }

  source(lastIndex = this.entries.length): OpenSource {
    const entries = (first: number) => this.entries.slice(first - 1, lastIndex);
    return {
      group: this.number,
      title: 'server 1',
      snapshots: [],
      close() {},
      log: { baseIndex: 0, lastIndex, termAt: () => 1, entries },
    } as unknown as OpenSource;
  }
}

/** Group 2 decides at second 4 that group 5 gets 7 and group 9 gets 3 of its money. */
function transfer(): Group[] {
  const groups = [new Group(2, 'a'), new Group(5, 'b'), new Group(9, 'c')];
  const unacknowledged = groups.map((group, at) => group.hold(1 + at, [-10, 7, 3][at]!, 'batch'));
  const none = { acknowledged: [], unacknowledged: [], commands: [], scripts: [] };
  groups[0]!.run(4, ...twoPhaseArgs.decide({ ...none, unacknowledged }));
  for (const [at, group] of groups.entries()) {
    group.run(5 + at, ...twoPhaseArgs.release(unacknowledged[at]!.release));
  }
  groups[0]!.run(8, ...twoPhaseArgs.decide({ ...none, acknowledged: unacknowledged }));
  return groups;
}

describe('A restored transaction over several groups', () => {
  let groups: Group[];
  const [whole, nothing] = [
    [-10, 7, 3],
    [0, 0, 0],
  ];

  before(() => {
    groups = transfer();
  });
  after(() => {
    for (const { harness } of groups) harness.machine.close();
    removeDirectories();
  });

  async function restore(sources: OpenSource[], bound: Bound = { kind: 'all' }) {
    const restored = await writeGroups(sources, bound, makeDirectory(), unheard);
    const balances = restored.map(({ files }, at) => {
      const { locks, unacknowledged } = readSnapshotCommits(files);
      assert.deepEqual([locks, unacknowledged], [[], []]);
      const machine = openMachine(makeDirectory(), { restoreFrom: () => files });
      const get = [Buffer.from('GET'), Buffer.from(groups[at]!.key)];
      const balance = Number(String(machine.read(0, get, beginMs) ?? 0));
      machine.close();
      return balance;
    });
    return { balances, warnings: warningsOf(restored) };
  }

  it('is whole from its decision on, and absent before [slow]', async () => {
    for (let second = 0; second <= 8; second += 1) {
      const bound = { kind: 'time', ms: beginMs + second * 1000 } as const;
      const sources = groups.map((group) => group.source());
      const expected = { balances: second >= 4 ? whole : nothing, warnings: [] };
      assert.deepEqual(await restore(sources, bound), expected, `second ${second}`);
    }
  });

  it('is whole if the logs have its holds and its decision, wherever they end [slow]', async () => {
    for (const steps of ['012', '122', '202', '211', '302', '320', '412', '411', '402', '422']) {
      const [crossGroup, one, other] = [...steps].map(Number) as [number, number, number];
      const sources = groups.map((group, at) =>
        group.source(entriesBeforeTwoPhase + Number(steps[at])),
      );
      const { balances, warnings } = await restore(sources);
      const isWhole = crossGroup >= 2 && one >= 1 && other >= 1;
      assert.deepEqual(balances, isWhole ? whole : nothing, steps);
      assert.equal(warnings.length === 0, isWhole, steps);
      for (const text of warnings) assert.match(text, /^group \d ends at index \d instead of \d/);
    }
  });

  it('is absent just before an event that is part of it', async () => {
    const stops = new Map(
      [
        [2, 5],
        [5, 4],
        [9, 4],
      ].map(([group, index]) => [group!, { index: index!, position: 0 }]),
    );
    const sources = groups.map((group) => group.source());
    const restored = await restore(sources, { kind: 'time', ms: beginMs + 999, stops });
    assert.deepEqual(restored, { balances: nothing, warnings: [] });
  });

  it('is whole just before an event with the same stamp in one group', async () => {
    // The coordinator has decided at second 4, and the event follows the commit in group 5.
    const [coordinator, one, other] = transfer();
    const stamp = beginMs + 4000;
    const flush = { ...one!.entries.at(-1)!, index: 5, payload: encodeBatch([['FLUSHALL']]) };
    one!.entries.splice(3, 1, { ...one!.entries[3]!, stamp }, { ...flush, stamp });
    const stops = new Map([[5, { index: 5, position: 0 }]]);
    const sources = [coordinator!, one!, other!].map((group) => group.source());
    const bound = withCauses({ kind: 'time', ms: stamp - 1, stops }, sources);
    assert.deepEqual(await restore(sources, bound), { balances: whole, warnings: [] });
    for (const { harness } of [coordinator!, one!, other!]) harness.machine.close();
  });

  it('is whole just before a later part of its batch, unless a place is unknown', async () => {
    const stoppedAt = (...places: (number | undefined)[]) => {
      const stops = new Map(
        groups.map(({ number }, at) => {
          const place = places[at] !== undefined && { placeInBatch: places[at] };
          return [number, { index: at === 0 ? 5 : 4, position: 0, ...place }];
        }),
      );
      const sources = groups.map((group) => group.source());
      return restore(sources, { kind: 'time', ms: beginMs + 999, stops });
    };
    assert.deepEqual(await stoppedAt(1, 1, 1), { balances: whole, warnings: [] });
    assert.deepEqual(await stoppedAt(0, 0, 0), { balances: nothing, warnings: [] });
    assert.deepEqual(await stoppedAt(1, undefined, 1), { balances: nothing, warnings: [] });
  });

  it('is said to be in doubt when a snapshot has a decision without its hold', async () => {
    const decided = groups[0]!.source(entriesBeforeTwoPhase + 2);
    const { at, files } = await writeGroup(decided, { kind: 'all' }, makeDirectory(), unheard);
    const snapshot = { ...decided, log: undefined, snapshots: [{ path: files, manifest: at }] };
    const others = [groups[1]!.source(entriesBeforeTwoPhase), groups[2]!.source()];
    const { warnings } = await restore([snapshot as unknown as OpenSource, ...others]);
    assert.match(warnings.join(), /^group 2 has part of .* MAY BE INCOMPLETE/);
  });
});
