// What every type in the registry has to stand, whatever its commands do.

import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { RequestParser } from '../../../resp/index.js';
import { featureVersions } from '../../../sqlite-sm/base/versions.js';
import {
  applyVersionMax,
  Crc64,
  canStoreKeys,
  EffectLog,
  fileEnd,
  fileHead,
  findCommand,
  keySlot,
  LargeValue,
  PayloadComparer,
  raiseVersionArgs,
  readRdbFile,
  SnapshotRecords,
  SqliteDisk,
  sealPayload,
} from '../../../sqlite-sm/index.js';
import { packRelease, twoPhaseArgs } from '../../../sqlite-sm/internal.js';
import { Sqlite } from '../../../sqlite-sm/storage/driver.js';
import { elementTableOf } from '../../../sqlite-sm/storage/element-schema.js';
import type { TypeDefinition } from '../../../sqlite-sm/types/definition.js';
import { definitions } from '../../../sqlite-sm/types/registry.js';
import {
  type Argument,
  copyAsAfterKill,
  encodeBatch,
  encodeTransactionRecord,
  MachineHarness,
  makeDirectory,
  openMachine,
  removeDirectories,
  SeededRandom,
  toBuffer,
} from '../machine-fixture.js';
import { SlotMove, TwoGroups } from '../moves/two-groups.js';
import { compareWithPagedOut, compareWithRestless } from '../restless-machine.js';
import { takeSnapshot } from '../snapshot-fixture.js';
import { makeEntries, options } from './random-entries.js';
import { samplesOfTypes, type TypeSamples } from './samples.js';

const allSlots = [[0, 16383]] as const;
const slot = keySlot(Buffer.from('a'));
/** All in one slot. The last one has a large value. */
const names = ['{a}1', '{a}2', '{a}3', '{a}large'];
const large = names.at(-1)!;
const comparer = new PayloadComparer(Math.random);

describe('The registry of types', () => {
  it('has samples for the contract test', () => {
    assert.deepEqual(
      new Set(samplesOfTypes.map(({ type }) => type)),
      new Set(definitions.map(({ type }) => type.name)),
    );
  });

  it('has effects only for the writes of each type', () => {
    for (const { commands, module, verbatimWrites, effectRules } of definitions) {
      assert(module === undefined || verbatimWrites === '', 'A replica may lack the module');
      const writes = commands.filter((each) => findCommand(Buffer.from(each.name))!.isWrite);
      for (const name of [verbatimWrites, ...Object.keys(effectRules)].join(' ').match(/\S+/g)!)
        assert(
          writes.some((write) => write.name === name),
          name,
        );
    }
  });
});

for (const samples of samplesOfTypes) {
  const definition = definitions.find(({ type }) => type.name === samples.type)!;
  describe(`A ${samples.title ?? samples.type}, as every type`, () => {
    afterEach(removeDirectories);
    testReplicas(definition, samples);
    testTransfers(samples);
  });
}

/** Undo, restarts, snapshots, COPY and eviction from memory: see `restless-machine.ts`. */
function testReplicas({ type }: TypeDefinition, samples: TypeSamples): void {
  const entriesOf = (random: SeededRandom, prefix?: string[]) => {
    const next = samples.commandsOf();
    return makeEntries(random, (key) => next(random, key), 600, prefix);
  };

  for (const seed of [1, 2, 3]) {
    it(`is the same whatever becomes of a replica (seed ${seed})${seed > 1 ? ' [slow]' : ''}`, async () => {
      const random = new SeededRandom(seed);
      await compareWithRestless(entriesOf(random), random, options);
    });
  }

  it('gives the same replies for the same budget when it has left memory [slow]', async () => {
    // A short value or small collection is read together with its key.
    const reads = ([type.name === 'string' ? 'readValue' : 'readRange', 'readKeys'] as const).map(
      (name) => mock.method(SqliteDisk.prototype, name),
    );
    try {
      const random = new SeededRandom(Number(process.env.HOLT_SEED ?? 5));
      await compareWithPagedOut(entriesOf(random, ['metered']), random, options);
      const count = reads.reduce((sum, read) => sum + read.mock.callCount(), 0);
      assert(count > 20, `only ${count} reads of live.db`);
    } finally {
      for (const read of reads) read.mock.restore();
    }
  });

  if (type.name === 'string') return;

  it('leaves no elements behind in live.db', async () => {
    const random = new SeededRandom(4);
    const entries = entriesOf(random);
    const directory = makeDirectory();
    const machine = openMachine(directory, options);
    for (const entry of entries) {
      machine.apply(entry);
      if (random.below(10) === 0) machine.save();
      if (random.below(50) === 0) await turns(20);
    }
    machine.save();
    // What is dead is deleted in slices.
    for (let i = 0; i < 1000 && deadRows(directory, type.code) > 0; i++) await turns(20);
    assert.equal(deadRows(directory, type.code), 0);
    machine.close();
  });
}

/** Each way in which a value gets to another key, group or server. */
function testTransfers(samples: TypeSamples): void {
  let world: TwoGroups;
  let source: MachineHarness;
  /** It has no keys. */
  let target: MachineHarness;

  function begin(): void {
    world = new TwoGroups(options);
    [source, target] = [world.groups[0], world.whole];
  }

  function writeRandomly(count: number, seed: number): void {
    const random = new SeededRandom(seed);
    const next = samples.commandsOf();
    for (let left = count; left > 0; left--)
      source.run(...next(random, random.pick(names.slice(0, -1))));
  }

  function fill(): void {
    writeRandomly(300, 1);
    source.runBatch(samples.large(large).make);
    assert(existing().length > 1, 'The random commands have left no key');
  }

  const existing = () => names.filter((name) => source.run('EXISTS', name) === 1);
  const dump = (harness: MachineHarness, name: string) =>
    toBuffer(harness.run('DUMP', name) as string);

  function assertArrived(harness: MachineHarness, expected = dumps(), isReplicated = false): void {
    for (const [name, payload] of expected) {
      assert.equal(harness.run('TYPE', name), `+${samples.type}`, name);
      assert(comparer.areEqual(dump(harness, name), payload, source.nowMs, isReplicated), name);
    }
  }

  /** `target` has got the keys in the forms that a Redis gets. */
  function assertArrivedAtRedis(isReplicated: boolean): void {
    const { keptByRedis } = samples;
    if (keptByRedis === undefined) return assertArrived(target, dumps(), isReplicated);
    for (const name of names) {
      assert.deepEqual(target.run(...keptByRedis(name)), source.run(...keptByRedis(name)), name);
    }
  }

  const dumps = () => new Map(existing().map((name) => [name, dump(source, name)]));

  describe('with small and large values', () => {
    beforeEach(begin);
    afterEach(() => world.close());

    it('keeps its contents and digest through DUMP and RESTORE, and in pieces', () => {
      fill();
      for (const [name, payload] of dumps()) {
        assert.equal(target.run('RESTORE', name, '0', payload), '+OK');
        assert.deepEqual(digestOf(target, name), digestOf(source, name));
      }
      assertArrived(target);
      for (const [name, payload] of dumps()) {
        const version = payload.readUInt16LE(payload.length - 10);
        const value = LargeValue.open(payload.subarray(0, -10), version, Math.random);
        assert.equal(value === undefined, samples.type === 'string');
        if (value === undefined) continue;
        target.run('DEL', name);
        for (const piece of value.elements(Buffer.from(name))) target.runBatch(piece);
        assert.equal(target.run(value.lengthCommand, name), value.length);
        for (const piece of value.fieldTimes(Buffer.from(name))) target.runBatch(piece);
      }
      assertArrived(target);
    });

    it('differs in digest and comparison after a small change', () => {
      const { make, change } = samples.large(large);
      source.runBatch(make);
      const [digest, payload] = [digestOf(source, large), dump(source, large)];
      source.run(...change);
      assert.notDeepEqual(digestOf(source, large), digest);
      assert(!comparer.areEqual(dump(source, large), payload, source.nowMs));
    });

    it('is exported from a snapshot, and imported', async () => {
      fill();
      const { directory } = await takeSnapshot(source.machine);
      const records = new SnapshotRecords(directory, {
        format: 'redis-8.8',
        nowMs: 0,
        isOnlyLibraries: false,
      });
      const chunks = [
        fileHead(records.survey().version),
        ...records.records({ slots: allSlots, libraries: [], takesModules: true }),
      ];
      records.close();
      chunks.push(fileEnd(new Crc64().add(Buffer.concat(chunks))));
      for await (const record of readRdbFile(inTurn(chunks))) {
        assert(record.kind === 'key');
        const payload = sealPayload(record.contents, record.version);
        assert.equal(target.run('RESTORE', record.name, '0', payload), '+OK');
      }
      assertArrivedAtRedis(false);
    });

    it('moves with its slot, in batches', () => {
      fill();
      const expected = dumps();
      const move = new SlotMove(world, 0, [[slot, slot]], 64 * 1024);
      const random = new SeededRandom(2);
      while (!move.isDone) move.step(random);
      assertArrived(world.groups[1], expected);
      world.groups[1].reopen();
      assertArrived(world.groups[1], expected);
    });

    it('is renamed by a command over two groups', () => {
      fill();
      const hold = (harness: MachineHarness, commands: Argument[][]) => {
        const parts = [encodeTransactionRecord([encodeBatch(commands)])];
        harness.run(...twoPhaseArgs.hold({ batchId: 'r', coordinator: 1, slots: [slot], parts }));
        return harness.machine.twoPhase.locks[0]!;
      };
      for (const [name, payload] of dumps()) {
        const locks = [hold(source, [['EXISTS', name]]), hold(target, [['EXISTS', '{a}new']])];
        const { workbench: scratch } = source.machine.twoPhase;
        scratch.begin([source.machine.twoPhase.dryRun(locks[0]!, 0).contents], source.nowMs);
        const keys = [name, '{a}new'].map((each) => ({ db: 0, name: Buffer.from(each) }));
        scratch.run(encodeTransactionRecord([encodeBatch([['RENAME', name, '{a}new']])]), keys);
        const changes = scratch.changesBy((key) => Number(String(key.name) !== name))!;
        scratch.end();
        for (const [at, harness] of [source, target].entries()) {
          const release = { lock: locks[at]!.number, parts: [], contents: changes.get(at)! };
          assert.equal(harness.run(...twoPhaseArgs.release(packRelease(release))), 1);
        }
        assert.equal(source.run('EXISTS', name), 0);
        assertArrived(target, new Map([['{a}new', payload]]));
      }
    });

    it('reaches a Redis replica, and a small change has a small effect', () => {
      const abilities = { format: 'redis-8.8', hasAllDatabases: true, hasModules: true } as const;
      const losses: string[] = [];
      const log = new EffectLog(abilities, {
        onEntry() {},
        onLoss: (reason) => losses.push(reason),
        onFailure: assert.fail,
      });
      source.machine.propagateTo(log);
      fill();
      const parser = new RequestParser();
      parser.authenticated = true;
      parser.feed(log.take().bytes);
      for (let args = parser.next(); args; args = parser.next()) {
        if (String(args[0]) !== 'SELECT') target.run(...args);
      }
      assertArrivedAtRedis(true);
      assert.equal(losses.length, samples.keptByRedis === undefined ? 0 : 1, losses.join());
      source.run(...samples.large(large).change);
      const { length } = log.take().bytes;
      assert(length > 0 && length < 200, `${length} bytes`);
    });

    it('is refused by a group that is too old for it', () => {
      const { make } = samples.large(large);
      const { applyVersion = 1, module } = findCommand(toBuffer(make[0]![0]!))!;
      source.runBatch(make);
      const copy = source.machine.copySlots([[slot, slot]]);
      const keys = copy.next(1024)!;
      copy.end();
      assert(canStoreKeys(applyVersion, keys) && canStoreKeys(applyVersionMax, keys));
      if (applyVersion === 1) return;
      assert(!canStoreKeys(applyVersion - 1, keys));
      const parts = [encodeTransactionRecord([encodeBatch([['EXISTS', large]])])];
      source.run(...twoPhaseArgs.hold({ batchId: 'r', coordinator: 1, slots: [slot], parts }));
      const { twoPhase } = source.machine;
      // Every coordinator knows the types that are older than two-phase commits.
      const [outcome] = twoPhase.dryRun(twoPhase.locks[0]!, 0, applyVersion - 1).outcomes;
      const isKnown = module === undefined && applyVersion <= featureVersions.twoPhaseCommit;
      assert.equal(outcome!.kind, isKnown ? 'ran' : 'refused');
      const older = new MachineHarness();
      older.run(...raiseVersionArgs(applyVersion - 1));
      assert.match(String(older.run(...make[0]!)), /^-ERR unknown command/);
      assert.match(String(older.run('RESTORE', 'key', '0', dump(source, large))), /^-ERR/);
      assert.equal(older.run('DBSIZE'), 0);
      older.machine.close();
    });

    it('counts in memory until it is deleted', () => {
      const dataBytes = () => {
        source.reopen();
        return source.machine.dataBytes;
      };
      source.runBatch(samples.large(large).make);
      const usage = source.run('memory|usage', 'usage', large, 'SAMPLES', '0') as number;
      for (const bytes of [usage, dataBytes()])
        assert(bytes > 2 ** 20 && bytes < 2 ** 22, `${bytes}`);
      source.run('DEL', large);
      assert.equal(dataBytes(), 0);
    });
  });
}

function digestOf(harness: MachineHarness, name: string): string {
  const digest = String(harness.read('debug|digest-value', 'digest-value', name));
  assert.match(digest, /^\+[0-9a-f]{40}$/);
  return digest;
}

async function* inTurn(chunks: readonly Buffer[]): AsyncIterable<Buffer> {
  yield* chunks;
}

/** Elements in the file of collections that no key has. */
function deadRows(directory: string, code: number): number {
  const elements = elementTableOf(code)!;
  const file = new Sqlite(`${copyAsAfterKill(directory)}/live.db`);
  const count = file
    .prepare<[], number>(
      `SELECT count(*) FROM ${elements.table} WHERE ${elements.collection} NOT IN (
         SELECT value FROM keys
         WHERE type != 1 AND space NOT IN (SELECT space FROM dead_spaces)
       )`,
    )
    .pluck()
    .get();
  file.close();
  return count as number;
}

async function turns(count: number): Promise<void> {
  for (let i = 0; i < count; i++) await new Promise((resolve) => setImmediate(resolve));
}
