// All slots move from one group to another, and then every moment of it is restored.

import assert from 'node:assert/strict';
import { type SlotRange, slotMoveArgs, takeSlotsArgs } from '../../../../../sqlite-sm/index.js';
import { checkWhole, writeGroups } from '../../../../../src/backup/offline/past/groups.js';
import { replayHistories } from '../../../../../src/backup/offline/past/moment.js';
import { endsOfMoves, missingSlots } from '../../../../../src/backup/offline/past/moves.js';
import type { OpenSource } from '../../../../../src/backup/offline/source.js';
import { unheard } from '../../../../../src/backup/offline/steps.js';
import {
  type Argument,
  MachineHarness,
  makeDirectory,
  openMachine,
  removeDirectories,
} from '../../../../sqlite-sm/machine-fixture.js';

const all: SlotRange = [0, 16383];
const beginMs = Date.parse('2026-03-01T12:00:00Z');

/** A group with its log. Its clock may be wrong. */
class Group {
  readonly harness = new MachineHarness();
  readonly #group: number;
  readonly #errorMs: number;
  readonly #entries: ReturnType<MachineHarness['lastEntry']>[] = [];

  constructor(group: number, errorMs: number) {
    this.#group = group;
    this.#errorMs = errorMs;
  }

  run(second: number, ...args: Argument[]): unknown {
    const { harness } = this;
    harness.nowMs = beginMs + second * 1000 + this.#errorMs;
    const reply = harness.run(...args);
    this.#entries.push(harness.lastEntry());
    return reply;
  }

  get source(): OpenSource {
    const entries = this.#entries;
    return {
      group: this.#group,
      title: `server ${this.#group}`,
      snapshots: [],
      log: {
        baseIndex: 0,
        lastIndex: entries.length,
        termAt: () => 1,
        entries: (first: number) => entries.slice(first - 1),
      },
      close() {},
    } as unknown as OpenSource;
  }
}

/** One step a second. `a` is 1 from second 2 on, 2 from 5 on and 3 from 10 on. */
function moveAll(errorMs: number): readonly OpenSource[] {
  const [source, target] = [new Group(1, 0), new Group(2, errorMs)];
  for (const group of [source, target]) group.run(-100, 'holt|raise-version', '3');
  source.run(1, ...takeSlotsArgs([all]));
  source.run(2, 'SET', 'a', '1');
  const number = target.run(3, ...slotMoveArgs.begin(1, [all])) as number;
  const copy = source.harness.machine.copySlots([all]);
  target.run(4, ...slotMoveArgs.takeKeys(number, 1, copy.next(1000)!));
  source.run(5, 'SET', 'a', '2');
  source.run(6, ...slotMoveArgs.handOver(2, number, [all]));
  target.run(7, ...slotMoveArgs.takeKeys(number, 2, copy.next(1000)!));
  assert.equal(target.run(8, ...slotMoveArgs.finish(number, 2, 0, 1000)), 1);
  source.run(9, ...slotMoveArgs.endHandOver(2, number, true));
  target.run(10, 'SET', 'a', '3');
  target.run(11, ...slotMoveArgs.forget(number));
  source.run(12, ...slotMoveArgs.purge());
  for (const { harness } of [source, target]) harness.machine.close();
  return [source.source, target.source];
}

/** The values of `a` that clients would find. */
async function restore(sources: readonly OpenSource[], second: number): Promise<unknown[]> {
  const bound = { kind: 'time', ms: beginMs + second * 1000 } as const;
  const groups = await writeGroups(sources, bound, makeDirectory(), unheard);
  checkWhole(groups, bound);
  return groups.flatMap(({ files, at }) => {
    const machine = openMachine(makeDirectory(), { restoreFrom: () => files });
    assert.deepEqual([machine.appliedIndex, machine.ownedSlots], [at.index, at.slots]);
    assert.deepEqual([machine.incomingMoves, machine.outgoingMoves], [[], []]);
    const value = machine.read(0, [Buffer.from('GET'), Buffer.from('a')], at.stamp);
    const isOwner = machine.ownsSlot(0);
    machine.close();
    return isOwner ? [value === null ? null : String(value)] : [];
  });
}

describe('A moment at which slots move', () => {
  afterEach(removeDirectories);

  it('has each of them once, with what was written until then [slow]', async () => {
    const sources = moveAll(0);
    const found: unknown[] = [];
    for (let second = 1; second <= 12; second += 1) found.push(await restore(sources, second));
    const expected = [null, '1', '1', '1', '2', '2', '2', '2', '2', '3', '3', '3'];
    assert.deepEqual(
      found,
      expected.map((value) => [value]),
    );
  });

  it('has them where they were going, when the clock there is behind', async () => {
    const sources = moveAll(-4000);
    assert.deepEqual(await restore(sources, 3), ['1']);
    // The source has not given them away, and the other has them.
    assert.deepEqual(await restore(sources, 5), ['2']);
    assert.deepEqual(await restore(sources, 6), ['3']);
  });

  it('has them at the last group that got them, although it has forgotten from whom', async () => {
    assert.deepEqual(await restore(moveAll(-6000), 5), ['3']);
  });

  it('has slots once that are at several groups, or handed over by some', () => {
    const at = (counter: number, slots: SlotRange[], given: SlotRange[] = []) => {
      const outgoing = given.length === 0 ? [] : [{ target: 9, number: 1, slots: given }];
      return { slots, moves: { incoming: [], outgoing, counter } };
    };
    const groups = [
      { group: 1, at: { slots: [all] } },
      { group: 2, at: at(50, [[100, 200]], [[300, 400]]) },
      { group: 3, at: at(70, [[150, 250]], [[350, 450]]) },
    ];
    assert.deepEqual(missingSlots(groups), []);
    assert.deepEqual(missingSlots(groups.slice(1)), [
      [0, 99],
      [251, 299],
      [451, 16383],
    ]);
    const given = (group: number): string[] => {
      const commands = endsOfMoves(groups)
        .get(group)!
        .map((args) => args.join(' '));
      return commands.filter((command) => command.startsWith('holt|hand-over'));
    };
    assert.deepEqual(given(1), ['holt|hand-over 0 0 100 250']);
    assert.deepEqual(given(2), ['holt|hand-over 0 0 150 200 300 400']);
    assert.deepEqual(given(3), ['holt|hand-over 0 0 350 450']);
  });

  it('is left for an earlier one, if complete histories have slots twice or not at all [slow]', async () => {
    for (const [errorMs, second] of [
      [4000, 9],
      [-4000, 4],
    ] as const) {
      const histories = moveAll(errorMs).map((source) => ({
        group: source.group,
        events: [],
        open: async () => source,
      }));
      const ms = beginMs + second * 1000;
      const options = { isComplete: true, scratch: makeDirectory, progress: unheard };
      const past = await replayHistories(histories, { kind: 'time', ms }, options);
      assert.equal(past.reachedMs, ms - 100);
      assert.deepEqual(
        past.groups.map(({ at }) => at.slots),
        [[all], []],
      );
      assert.match(past.warnings.join(), /^stepped back to 2026-03-01T12:00:0[38]\.900Z, because/);
    }
  });

  it('is refused when the source had deleted what the other did not have yet', async () => {
    const sources = moveAll(4000);
    assert.deepEqual(await restore(sources, 8), ['2']);
    await assert.rejects(restore(sources, 9), /some slots were moving .* another --until/);
    assert.deepEqual(await restore(sources, 12), ['2']);
  });
});
