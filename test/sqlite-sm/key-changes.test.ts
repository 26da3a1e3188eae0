// A subscriber keeps a copy of the keyspace from the reports alone, whatever causes the changes.

import assert from 'node:assert/strict';
import {
  type ChangeSubscriber,
  type DataCommand,
  databaseCount,
  evictArgs,
  expireDueCommand,
  FatalMachineError,
  keySlot,
  type SettledChanges,
  type SlotRange,
  slotMoveArgs,
} from '../../sqlite-sm/index.js';
import { packRelease, twoPhaseArgs } from '../../sqlite-sm/internal.js';
import type { Keyspace } from '../../sqlite-sm/keyspace/keyspace.js';
import {
  type Argument,
  encodeBatch,
  encodeTransactionRecord,
  MachineHarness,
  removeDirectories,
  SeededRandom,
} from './machine-fixture.js';
import { SlotMove, TwoGroups, tags } from './moves/two-groups.js';
import { readSnapshot, takeSnapshot } from './snapshot-fixture.js';
import { scriptOf, options as strict, undone } from './types/random-entries.js';
import { samplesOfTypes } from './types/samples.js';
import { writeCommand } from './write-command.js';

/** Gives a test the keyspace of the machine that runs it. */
let shown: Keyspace;
const showKeyspace: DataCommand = {
  ...writeCommand,
  name: 'show',
  arity: 1,
  keySpecs: [],
  run(keyspace) {
    shown = keyspace;
    return 1;
  },
};
const options = { ...strict, commands: [undone, showKeyspace] };

type Contents = Map<string, string>[];

/** With keys that are due or hidden. */
function contentOf(db: number, name: Buffer): string | undefined {
  const keys = shown.databases.all[db]!;
  const entry = keys.find(name);
  if (entry < 0) return undefined;
  const parts = [keys.type(entry), keys.expiry(entry), keys.entries.version(entry)].map(String);
  if (keys.type(entry) === 1) return `${parts} ${keys.blocks.peekValue(entry).toString('hex')}`;
  shown.collections.at(keys, entry).walk(Number.NEGATIVE_INFINITY, ({ name, value, detail }) => {
    return parts.push(`${name} ${value} ${detail}`) > 0;
  });
  return String(parts);
}

function allContents(): Contents {
  return shown.databases.all.map((keys, db) => {
    const contents = new Map<string, string>();
    keys.orders.walkById(0, (entry) => {
      const name = keys.blocks.name(entry);
      contents.set(name.toString('latin1'), contentOf(db, name)!);
      return true;
    });
    return contents;
  });
}

class Mirror implements ChangeSubscriber {
  readonly causes = new Set<string>();
  reportCount = 0;
  readonly #harness: MachineHarness;
  /** Undefined stands for a key that was reported, and has to be read again. */
  #databases: Map<string, string | undefined>[] = Array.from(Array(databaseCount), () => new Map());
  #slots: readonly SlotRange[];
  #isReplaced = false;

  constructor(harness: MachineHarness) {
    this.#harness = harness;
    this.#slots = harness.machine.ownedSlots;
    harness.machine.subscribe(this);
  }

  onChanges({ databases, keys, ownedSlots }: SettledChanges): void {
    this.reportCount++;
    const before = this.#databases;
    this.#databases = databases?.map((db) => before[db!] ?? new Map()) ?? before;
    if (databases) this.causes.add(databases.includes(undefined) ? 'flush' : 'swap');
    if (ownedSlots) this.causes.add('slots');
    this.#slots = ownedSlots ?? this.#slots;
    for (const { database, name, kind } of keys) {
      this.#databases[database]!.set(name.toString('latin1'), undefined);
      this.causes.add(kind);
    }
  }

  onReplaced(): void {
    this.causes.add('replaced');
    this.#isReplaced = true;
  }

  assertEqual(): void {
    this.#harness.run('show');
    if (this.#isReplaced) [this.#databases, this.#slots] = [allContents(), shown.ownedSlots.ranges];
    this.#isReplaced = false;
    for (const [db, contents] of this.#databases.entries()) {
      for (const [name, known] of contents) {
        const content = known ?? contentOf(db, Buffer.from(name, 'latin1'));
        if (content === undefined) contents.delete(name);
        else contents.set(name, content);
      }
    }
    assert.deepEqual(this.#databases, allContents());
    assert.deepEqual(this.#slots, this.#harness.machine.ownedSlots);
  }
}

describe('The reports of changed keys', () => {
  afterEach(removeDirectories);

  function randomWrite(random: SeededRandom, tag: string): Argument[] {
    const [key, other] = [0, 1].map(() => `{${tag}}${random.below(4)}`) as [string, string];
    if (random.below(4) > 0) return random.pick(samplesOfTypes).commandsOf()(random, key);
    return random.pick([
      ['DEL', key],
      ['RENAME', key, other],
      ['COPY', key, other, 'DB', '1', 'REPLACE'],
      ['MOVE', key, '1'],
      ['PEXPIRE', key, '50'],
    ]);
  }

  /** Prepares a write over several groups, tries it, and commits it or not. */
  function twoPhaseCommit(harness: MachineHarness, mirror: Mirror, random: SeededRandom): void {
    const parts = [encodeTransactionRecord([encodeBatch([['APPEND', '{a}part', 'x']])])];
    const slots = [keySlot(Buffer.from('a'))];
    const lock = harness.run(...twoPhaseArgs.hold({ batchId: 'r', coordinator: 1, slots, parts }));
    if (lock === 0) return;
    const { reportCount } = mirror;
    const { twoPhase } = harness.machine;
    assert.equal(twoPhase.dryRun(twoPhase.locks[0]!, 1).outcomes[0]!.kind, 'ran');
    const isCommitted = random.below(2) === 0;
    harness.run(
      ...twoPhaseArgs.release(packRelease({ lock: Number(lock), parts: isCommitted ? [0] : [] })),
    );
    assert.equal(mirror.reportCount, reportCount + Number(isCommitted));
  }

  it('are enough to keep a copy of the keyspace', async () => {
    const random = new SeededRandom(1);
    const world = new TwoGroups(options);
    const [harness] = world.groups;
    const mirrors = world.groups.map((group) => new Mirror(group));
    const mirror = mirrors[0]!;
    const repeat = (make: (at: number) => string[]) =>
      harness.runBatch(Array.from({ length: 1 + random.below(40) }, (_, at) => make(at)));
    // As in a cluster, a group gets no writes for a slot that it does not own.
    const isOwned = (tag: string) => harness.machine.ownsSlot(keySlot(Buffer.from(tag)));
    const write = () =>
      randomWrite(random, random.pick(tags.filter((tag) => tag !== 'c' || isOwned(tag))));
    const wholesale = () => random.pick([['FLUSHDB'], ['FLUSHALL'], ['SWAPDB', '0', '1']]);
    let evicted = 0;
    const causes = [
      () => harness.runBatch([write(), write(), write()], { db: random.below(2) }),
      () =>
        harness.runPayload(
          encodeTransactionRecord([write(), write()].map((it) => encodeBatch([it]))),
        ),
      () => harness.run(...scriptOf([write(), write()])),
      () => random.below(6) === 0 && harness.run(...scriptOf([write(), wholesale(), write()])),
      () => random.below(6) === 0 && harness.run(...wholesale()),
      // These overwrite in place, and skip the undo log.
      () => repeat((at) => ['SET', `{a}s${at}`, `${random.below(10)}`]),
      () => repeat((at) => ['INCR', `{a}s${at % 3}`]),
      () => repeat(() => ['RPUSH', '{b}long', 'x'.repeat(500)]),
      () => harness.run('SET', `{a}s${random.below(5)}`, '1', 'PX', '30'),
      () => harness.run(expireDueCommand.name),
      () => {
        const keys = shown.databases.all[0]!;
        if (keys.orders.count === 0) return;
        const entry = keys.orders.at(random.below(keys.orders.count));
        const victim = { db: 0, id: keys.entries.id(entry), version: keys.entries.version(entry) };
        evicted += Number(harness.run(...evictArgs([victim])));
      },
      () => {
        const { reportCount } = mirror;
        harness.run('undone', ...random.pick([write, wholesale])());
        assert.equal(mirror.reportCount, reportCount);
      },
      () => twoPhaseCommit(harness, mirror, random),
    ];
    const slot = keySlot(Buffer.from('c'));
    let move: SlotMove | undefined;
    for (let step = 0; step < 900; step++) {
      mirror.assertEqual();
      random.pick(causes)();
      world.wait(random.pick([0, 20, 10_000]));
      const from = harness.machine.ownsSlot(slot) ? 0 : 1;
      if (move?.isDone !== false && step > 500)
        move = new SlotMove(world, from, [[slot, slot]], 200);
      move?.step(random);
      for (const group of world.groups) if (step % 7 === 0) group.run(...slotMoveArgs.purge());
      mirrors[1]!.assertEqual();
      if (step !== 400) continue;
      const { directory } = await takeSnapshot(harness.machine);
      harness.run('SET', '{a}lost', 'with the snapshot');
      mirror.assertEqual();
      await readSnapshot(harness.machine, directory);
    }
    const all = 'changed created expired flush removed replaced slots swap';
    assert.equal([...mirror.causes].sort().join(' '), all);
    assert(evicted > 0 && mirrors[1]!.causes.has('created'));
    world.close();
  });

  it('have names that outlive their entry', () => {
    const harness = new MachineHarness();
    harness.raiseVersion();
    harness.run('XADD', 'stream', '*', 'field', 'value');
    const names: Buffer[] = [];
    const onChanges = ({ keys }: SettledChanges) => names.push(...keys.map(({ name }) => name));
    harness.machine.subscribe({ onChanges, onReplaced() {} });
    harness.run('XADD', 'stream', 'MAXLEN', '1', '*', 'field', 'value');
    harness.lastEntry().payload.fill(0);
    assert.deepEqual(names.map(String), ['stream', 'stream']);
    harness.machine.close();
  });

  it('end with the subscription', () => {
    const harness = new MachineHarness();
    let count = 0;
    const unsubscribe = harness.machine.subscribe({ onChanges: () => count++, onReplaced() {} });
    harness.runBatch([
      ['SET', 'a', '1'],
      ['GET', 'a'],
      ['DEL', 'b'],
    ]);
    unsubscribe();
    harness.run('SET', 'a', '2');
    assert.equal(count, 1);
    harness.machine.close();
  });

  it('stop the replica if a subscriber throws, because the command cannot be undone', () => {
    const harness = new MachineHarness();
    harness.machine.subscribe({ onChanges: () => assert.fail('a mistake'), onReplaced() {} });
    assert.throws(() => harness.run('SET', 'a', '1'), FatalMachineError);
    harness.machine.close();
  });
});
