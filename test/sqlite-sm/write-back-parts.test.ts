// A write-back that changes much of the data is committed and synced in parts.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { checkDatabaseCopy, type MachineOptions, MemoryBudget } from '../../sqlite-sm/index.js';
import {
  type Argument,
  encodeBatch,
  makeDirectory,
  openMachine,
  removeDirectories,
  SeededRandom,
} from './machine-fixture.js';
import { SteppedMachine } from './stepped-machine.js';

const keyCount = 100;
const valueBytes = 4096;
const partBytes = 4 * valueBytes;
const interrupted = 'a large write-back was interrupted';

/** A machine whose live.db has all keys, and a plain one that applies the same entries. */
class Subject {
  readonly directory = makeDirectory();
  readonly random = new SeededRandom(1);
  readonly stepped: SteppedMachine;
  readonly #plain = openMachine(makeDirectory());
  /** By index. */
  readonly digests = [this.#plain.digest()];

  constructor(options: Partial<MachineOptions> = {}) {
    this.stepped = new SteppedMachine(this.directory, {
      writeBackLimits: { unsavedBytesMax: 1, waitMsMax: 60_000, lookMs: 1000 },
      writeBackSliceBytes: valueBytes,
      writeBackPartBytes: partBytes,
      ...options,
    });
    this.#wait((done) => this.machine.load(done));
    this.overwrite(keyCount, 'a');
    this.untilSaved();
    this.stepped.files.counts.clear();
  }

  get machine() {
    return this.stepped.machine;
  }

  get syncCount(): number {
    return this.stepped.files.counts.get('sync live.db') ?? 0;
  }

  apply(commands: Argument[][]): void {
    const index = this.machine.appliedIndex + 1;
    const payload = encodeBatch(commands);
    const entry = { index, term: 1, stamp: index, kind: 'command', payload } as const;
    this.machine.apply(entry);
    this.#plain.apply(entry);
    this.digests.push(this.#plain.digest());
  }

  /** Begins a write-back. */
  overwrite(count: number, letter: string): void {
    const value = letter.repeat(valueBytes);
    this.apply(Array.from({ length: count }, (_, at) => ['SET', `key:${at}`, value]));
  }

  untilSaved(): void {
    this.stepped.until(this.random, () => this.machine.savedIndex === this.machine.appliedIndex);
  }

  snapshot(): string {
    const directory = makeDirectory();
    this.#wait((done) => this.machine.writeSnapshot(directory, done));
    return directory;
  }

  /** Where a start after a kill at this moment begins. */
  startAfterKill(snapshot?: string): string {
    const machine = openMachine(this.stepped.copy(), { restoreFrom: () => snapshot });
    const { startedFrom, appliedIndex, startReason } = machine;
    assert.equal(machine.digest(), this.digests[appliedIndex]);
    machine.close();
    return `${startedFrom} at ${appliedIndex}${startedFrom === 'live' ? '' : `: ${startReason}`}`;
  }

  end(): void {
    this.#plain.close();
    this.stepped.kill();
  }

  #wait(begin: (done: (error: Error | undefined) => void) => void): void {
    let isDone = false;
    begin((error) => {
      assert.equal(error, undefined);
      isDone = true;
    });
    this.stepped.until(this.random, () => isDone);
  }
}

describe('A large write-back', () => {
  let subject: Subject;

  afterEach(() => {
    subject.end();
    removeDirectories();
  });

  it('leaves the earlier state, then a file that is rebuilt, then the new state', () => {
    subject = new Subject();
    const snapshot = subject.snapshot();
    subject.overwrite(keyCount, 'b');
    const starts = new Set([subject.startAfterKill(snapshot)]);
    while (subject.machine.savedIndex < 2) {
      subject.stepped.deliverAll();
      starts.add(subject.startAfterKill(snapshot));
      subject.stepped.files.finish();
    }
    assert.deepEqual([...starts], ['live at 1', `snapshot at 1: ${interrupted}`, 'live at 2']);
  });

  it('pauses for a new leader that awaits the log, but not for ever', () => {
    subject = new Subject();
    subject.machine.writeBacks.isLogAwaited = () => true;
    subject.overwrite(keyCount, 'b');
    subject.stepped.pass(5000);
    assert.deepEqual([subject.syncCount, subject.machine.savedIndex], [1, 1]);
    subject.stepped.pass(6000);
    assert.equal(subject.machine.savedIndex, 2);
  });

  it('is at most one part ahead of the disk, except for keys that commands change', () => {
    subject = new Subject();
    subject.overwrite(keyCount, 'b');
    subject.stepped.deliverAll();
    subject.overwrite(keyCount / 2, 'c');
    subject.stepped.deliverAll();
    assert.equal(subject.stepped.files.pending, 1);
    assert.equal(subject.machine.savedIndex, 1);
    subject.stepped.until(subject.random, () => subject.machine.savedIndex === 2);
    assert.equal(subject.startAfterKill(), 'live at 2');
    // The other half of the keys is left, with four of them in a part.
    assert(subject.syncCount >= 10 && subject.syncCount <= 15, `${subject.syncCount} syncs`);
  });

  it('is one transaction if it changes less than a quarter of the data', () => {
    subject = new Subject();
    subject.overwrite(keyCount / 5, 'b');
    subject.stepped.deliverAll();
    assert.deepEqual([subject.machine.savedIndex, subject.syncCount], [2, 0]);
  });

  it('does not begin before a waiting snapshot is copied, although clients keep writing', () => {
    const unsavedBytesMax = 40 * valueBytes;
    subject = new Subject({
      writeBackLimits: { unsavedBytesMax, waitMsMax: Number.POSITIVE_INFINITY, lookMs: 1000 },
    });
    const { machine, stepped, random } = subject;
    const write = (): void => {
      const index = machine.appliedIndex + 1;
      const payload = encodeBatch([['SET', `key:${index % keyCount}`, 'c'.repeat(valueBytes)]]);
      machine.apply({ index, term: 1, stamp: index, kind: 'command', payload });
    };
    subject.overwrite(keyCount, 'b');
    write();
    let snapshotIndex: number | undefined;
    machine.writeSnapshot(makeDirectory(), (_error, written) => {
      snapshotIndex = written!.index;
    });
    const saved = new Set<number>();
    const writeUntil = (isDone: () => boolean): void =>
      stepped.until(random, () => {
        write();
        saved.add(machine.savedIndex);
        return isDone();
      });
    writeUntil(() => snapshotIndex !== undefined);
    // The write-back that was under way, and the one that the snapshot needed.
    assert.deepEqual([...saved], [1, 2, snapshotIndex]);
    writeUntil(() => saved.size === 4);
  });

  it('keeps values readable that are only in the file', () => {
    const memory = new MemoryBudget(0);
    subject = new Subject({ memory });
    subject.stepped.until(subject.random, () => memory.usedBytes < (keyCount * valueBytes) / 2);
    const value = 'b'.repeat(valueBytes);
    subject.apply(Array.from({ length: 2 * keyCount }, (_, at) => ['SET', `new:${at}`, value]));
    subject.stepped.deliverAll();
    assert.equal(subject.startAfterKill(), `empty at 0: ${interrupted}`);
    assert.equal(subject.machine.digest(), subject.digests[2]);
  });

  it('is reported as incomplete, and not as damaged', () => {
    subject = new Subject();
    subject.overwrite(keyCount, 'b');
    subject.stepped.deliverAll();
    assert.deepEqual(checkDatabaseCopy(`${subject.stepped.copy()}/live.db`), {
      problems: [],
      appliedIndex: undefined,
      rebuildReason: interrupted,
    });
  });

  it('is fatal when a sync fails, and the file is not trusted any more', () => {
    subject = new Subject();
    subject.stepped.files.fault = (operation) =>
      operation === 'sync' ? new Error('ENOSPC') : undefined;
    subject.overwrite(keyCount, 'b');
    assert.throws(() => subject.untilSaved(), /Cannot trust live.db: .*ENOSPC/);
    assert(!fs.existsSync(`${subject.directory}/live.db.marker`));
  });

  it('delays the installation of a snapshot until its sync has ended', () => {
    subject = new Subject();
    const snapshot = subject.snapshot();
    subject.overwrite(keyCount, 'b');
    subject.stepped.deliverAll();
    let isInstalled = false;
    subject.machine.readSnapshot(snapshot, (error) => {
      assert.equal(error, undefined);
      isInstalled = true;
    });
    subject.stepped.deliverAll();
    assert(fs.existsSync(`${subject.directory}/live.db`), 'The file was closed during the sync');
    subject.stepped.until(subject.random, () => isInstalled);
    assert.equal(subject.startAfterKill(), 'live at 1');
  });
});
