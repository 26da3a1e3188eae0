// live.db follows the state in memory, and is the state as of one entry whenever a process dies.
//
// Random entries are applied by two machines: one as simply as can be, which gives the digest for
// each index; and one whose every step of a write-back, a load or a copy is a turn of its own, with
// entries, deaths, snapshots and installations between them. In the entries of that one there are
// commands that throw, too, after they have done all kinds of things: they must leave nothing
// behind.

import assert from 'node:assert/strict';
import {
  closeSessionArgs,
  expireDueCommand,
  type MachineEntry,
  MemoryBudget,
  openSessionArgs,
  takeSlotsArgs,
} from '../../sqlite-sm/index.js';
import { seedsToRun } from '../faults/seeded-random.js';
import { failingCommand } from './failing-command.js';
import {
  type Argument,
  encodeBatch,
  encodeNumberedRecord,
  encodeTransactionRecord,
  makeDirectory,
  openMachine,
  removeDirectories,
  SeededRandom,
} from './machine-fixture.js';
import { randomCommand } from './random-commands.js';
import { SteppedMachine } from './stepped-machine.js';

const times = { seconds: ['1', '20'], milliseconds: ['1', '50', '100000'] };
const entryCount = 100;

const breakdown = failingCommand(nextCommand);

/** A command with a value above 64 KiB, which has memory of its own. */
function largeCommand(random: SeededRandom): Argument[] {
  const key = random.pick(['large:1', 'large:2']);
  return random.pick<Argument[]>([
    ['SET', key, `${random.below(100)}`.repeat(30_000 + random.below(50_000))],
    ['SET', key, 'small'],
    ['APPEND', key, `${random.below(100)};`],
    ['APPEND', key, 'x'.repeat(70_000)],
    ...Array.from({ length: 6 }, () => [
      'SETRANGE',
      key,
      `${random.below(70_000)}`,
      `${random.below(100)}`,
    ]),
    ['PEXPIRE', key, random.pick(times.milliseconds)],
    ['PERSIST', key],
    ['RENAME', key, 'large:2'],
    ['COPY', key, 'large:1', 'REPLACE'],
    ['MOVE', key, '1'],
    ['GETDEL', key],
  ]);
}

function nextCommand(random: SeededRandom): Argument[] {
  const chance = random.below(40);
  if (chance < 8) return largeCommand(random);
  if (chance === 8) return [expireDueCommand.name];
  if (chance === 9) return openSessionArgs(Buffer.alloc(16, random.below(9)), Buffer.alloc(16, 1));
  if (chance === 10) return closeSessionArgs(1 + random.below(20));
  if (chance === 12) return [random.pick(['FLUSHALL', 'FLUSHDB'])];
  if (chance === 11) return takeSlotsArgs([[random.below(9), 10_000]]);
  return randomCommand(random, times);
}

interface TwoEntries {
  readonly entry: MachineEntry;
  /** Without the commands that throw. */
  readonly plain: MachineEntry;
}

function makeEntries(random: SeededRandom): readonly TwoEntries[] {
  let stamp = 1_700_000_000_000;
  let number = 0;
  return Array.from({ length: entryCount }, (_, at) => {
    stamp += random.pick([0, 1, 30, 5_000]);
    const records: Buffer[] = [];
    const plain: Buffer[] = [];
    for (let i = random.below(5); i >= 0; i--) {
      const db = random.pick([0, 0, 1]);
      const broken = encodeBatch([['BREAKDOWN', `${random.below(2 ** 30)}`]], { db });
      const commands = Array.from({ length: 2 }, () => encodeBatch([nextCommand(random)], { db }));
      const kind = random.below(6);
      if (kind === 0) records.push(broken);
      else if (kind === 1) {
        records.push(encodeTransactionRecord([commands[0]!, broken, commands[1]!]));
        plain.push(encodeTransactionRecord(commands));
        continue;
      }
      number += 1;
      const numbers = { session: 1 + random.below(3), number, confirmed: Math.max(0, number - 3) };
      const record = kind === 2 ? encodeNumberedRecord(numbers, commands[0]!) : commands[0]!;
      records.push(record);
      plain.push(record);
    }
    const rest = { index: at + 1, term: 1, stamp, kind: 'command' } as const;
    return {
      entry: { ...rest, payload: Buffer.concat(records) },
      plain: { ...rest, payload: Buffer.concat(plain) },
    };
  });
}

/** By index. */
function digestsOf(entries: readonly TwoEntries[]): readonly string[] {
  const machine = openMachine(makeDirectory());
  const digests = [machine.digest()];
  for (const { plain } of entries) {
    machine.apply(plain);
    digests.push(machine.digest());
  }
  machine.close();
  return digests;
}

interface Snapshot {
  readonly index: number;
  readonly directory: string;
}

const isInterrupted = ({ startReason }: { startReason: string }) => /interrupted/.test(startReason);

/** One replica through all its lives. */
class Replica {
  readonly #random: SeededRandom;
  readonly #digests: readonly string[];
  readonly #snapshots: Snapshot[] = [];
  #current: SteppedMachine;
  #isTakingSnapshot = false;
  #lookedAt = 0;

  readonly #partBytes: number | undefined;
  /** Starts that found a part of a write-back. */
  rebuildCount = 0;

  constructor(random: SeededRandom, digests: readonly string[], partBytes?: number) {
    this.#partBytes = partBytes;
    this.#random = random;
    this.#digests = digests;
    this.#current = this.#open(makeDirectory());
  }

  get appliedIndex(): number {
    return this.#current.machine.appliedIndex;
  }

  apply({ entry }: TwoEntries): void {
    this.#current.machine.apply(entry);
    this.#check();
  }

  /** What a replica meets between two entries. */
  live(): void {
    const random = this.#random;
    for (let i = random.below(8); i > 0; i--) this.#current.step(random);
    this.#lookAtFile();
    const chance = random.below(100);
    if (chance < 6) this.#begin(this.#current.kill());
    else if (chance < 7) this.#restart();
    else if (chance < 12) this.#takeSnapshot();
    else if (chance < 15) this.#install();
    else if (chance < 16) {
      // As one that joins.
      this.#current.kill();
      this.#begin(makeDirectory());
    }
  }

  end(): void {
    this.#restart();
    this.#current.kill();
  }

  #check(): void {
    const { machine } = this.#current;
    const index = machine.appliedIndex;
    assert.equal(machine.digest(), this.#digests[index], `The state of index ${index} is another`);
  }

  /** What a start would find, once after each commit. */
  #lookAtFile(): void {
    const { savedIndex } = this.#current.machine;
    if (savedIndex === this.#lookedAt) return;
    this.#lookedAt = savedIndex;
    const machine = openMachine(this.#current.copy());
    const { appliedIndex } = machine;
    // The news of another commit may be on its way.
    const isRebuilt = this.#partBytes !== undefined && isInterrupted(machine);
    assert(isRebuilt || appliedIndex >= savedIndex, 'What was committed is not there');
    assert.equal(machine.digest(), this.#digests[appliedIndex], `live.db is not ${appliedIndex}`);
    machine.close();
  }

  #begin(directory: string): void {
    this.#current = this.#open(directory);
  }

  #open(directory: string): SteppedMachine {
    const random = this.#random;
    this.#isTakingSnapshot = false;
    const opened = new SteppedMachine(directory, {
      commands: [breakdown],
      memory: new MemoryBudget(random.pick([0, 100_000, 2 ** 31])),
      promptValueBytesMax: random.pick([0, 100_000]),
      writeBackLimits: {
        unsavedBytesMax: random.pick([1, 5_000, 500_000]),
        waitMsMax: 100,
        lookMs: 5,
      },
      writeBackSliceBytes: random.pick([1, 1_000, 256 * 1024]),
      writeBackPartBytes: this.#partBytes,
    });
    if (isInterrupted(opened.machine)) this.rebuildCount++;
    this.#current = opened;
    let isLoaded = false;
    opened.machine.load((error) => {
      assert.equal(error, undefined);
      isLoaded = true;
    });
    opened.until(random, () => isLoaded);
    this.#check();
    return opened;
  }

  /** Nothing is applied again after a proper stop. */
  #restart(): void {
    const index = this.appliedIndex;
    let isClosed = false;
    this.#current.machine.close(() => {
      isClosed = true;
    });
    this.#current.until(this.#random, () => isClosed);
    this.#begin(this.#current.kill());
    assert.equal(this.appliedIndex, index);
  }

  #takeSnapshot(): void {
    if (this.#isTakingSnapshot) return;
    this.#isTakingSnapshot = true;
    const asked = this.appliedIndex;
    const directory = makeDirectory();
    const { machine } = this.#current;
    machine.writeSnapshot(directory, (error, written) => {
      this.#isTakingSnapshot = false;
      if (error !== undefined) return;
      assert(written !== undefined && written.index >= asked, 'What was applied is missing');
      this.#snapshots.push({ index: written.index, directory });
    });
  }

  #install(): void {
    const later = this.#snapshots.filter(({ index }) => index > this.appliedIndex);
    if (later.length === 0) return;
    const { index, directory } = this.#random.pick(later);
    let isInstalled = false;
    this.#current.machine.readSnapshot(directory, (error) => {
      assert.equal(error, undefined);
      isInstalled = true;
    });
    this.#current.until(this.#random, () => isInstalled);
    assert.equal(this.appliedIndex, index);
    this.#check();
  }
}

describe('live.db behind a state in memory', () => {
  // Ends one that hangs.

  afterEach(removeDirectories);

  for (const seed of seedsToRun(4)) {
    it(`is the state as of one entry, whatever happens meanwhile (seed ${seed})${seed > 1 ? ' [slow]' : ''}`, () => {
      const random = new SeededRandom(seed);
      const entries = makeEntries(random);
      const replica = new Replica(random, digestsOf(entries));
      while (replica.appliedIndex < entryCount) {
        replica.apply(entries[replica.appliedIndex]!);
        replica.live();
      }
      replica.end();
    });
  }

  it('is that, or is rebuilt, when write-backs have parts [slow]', () => {
    let rebuildCount = 0;
    for (const seed of seedsToRun(4)) {
      const random = new SeededRandom(seed);
      const entries = makeEntries(random);
      const replica = new Replica(random, digestsOf(entries), 1);
      while (replica.appliedIndex < entryCount) {
        replica.apply(entries[replica.appliedIndex]!);
        replica.live();
      }
      replica.end();
      rebuildCount += replica.rebuildCount;
    }
    assert(rebuildCount > 0, 'No kill came between two parts');
  });
});
