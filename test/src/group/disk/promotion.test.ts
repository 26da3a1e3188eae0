// The steps of a promotion on a simulated disk. Here the state machine's file is the index that it has.

import assert from 'node:assert/strict';
import { readFile } from '../../../../raft/effects/file-access.js';
import { emptyEntry } from '../../../../raft/entry.js';
import { createStorage, openStorage, SnapshotStore } from '../../../../raft/index.js';
import { makeRoomToRestore, promoteIfStuck } from '../../../../src/group/recovery/promotion.js';
import { FaultyFiles, PowerLost } from '../../../faults/faulty-files.js';
import { randomBytes, seededRandom } from '../../../faults/seeded-random.js';

const KiB = 1024;
const directory = '/group';
const identity = { clusterId: '0'.repeat(32), group: 1, replicaId: 'a'.repeat(40) };
const voter = { replicaId: identity.replicaId, host: 'a', port: 1, attributes: {} };
const membership = { index: 0, voters: [voter], learners: [] };
const [oldIndex, liveIndex, lastIndex] = [10, 90, 100];
const databaseBytes = 100 * KiB;

/** A power cut ends the operation that it interrupts, as it would end the process. */
function later(finish: () => void): void {
  queueMicrotask(() => {
    try {
      finish();
    } catch (error) {
      if (!(error instanceof PowerLost)) throw error;
    }
  });
}

class Stuck {
  readonly files: FaultyFiles;
  readonly #random: () => number;
  readonly #common;
  readonly #born;
  onCut = (): void => {};

  constructor(seed: number) {
    const random = seededRandom(seed);
    this.#random = random;
    this.files = new FaultyFiles({ later, onCut: () => this.onCut() });
    this.#common = {
      identity,
      directory,
      files: this.files,
      chance: { random, bytes: (length: number) => randomBytes(random, length) },
      timers: { after: () => () => {}, every: () => () => {}, atTurnEnd: () => {} },
      clock: { wallMs: () => 0 },
      maxSegmentFileSize: 64 * KiB,
      onWarning: () => {},
    };
    this.#born = createStorage(this.#common);
  }

  open() {
    const { journal } = openStorage(this.#common, this.#born);
    const snapshots = SnapshotStore.open({ ...this.#common, directory: `${directory}/snapshots` });
    const { files } = this;
    const pause = () => new Promise<void>((resolve) => setImmediate(resolve));
    const freeBytes = () => files.freeBytes();
    return { directory, files, journal, snapshots, minFreeBytes: 80 * KiB, freeBytes, pause };
  }

  async fill(): Promise<void> {
    const { journal, snapshots } = this.open();
    for (let index = 1; index <= lastIndex; index += 1) {
      await new Promise((done) =>
        journal.append([emptyEntry({ index, term: 1, stamp: 0 })], undefined, done),
      );
    }
    const temporary = snapshots.begin();
    this.#writeDatabase(`${temporary}/data.db`, oldIndex);
    const head = { index: oldIndex, term: 1, stamp: 0, membership };
    await new Promise((done) => snapshots.publish(temporary, head, done));
    this.#writeDatabase(`${directory}/live.db`, liveIndex);
    this.files.open(`${directory}/marker`, 'create').syncSync();
    this.files.syncDirectorySync(directory);
    await new Promise(setImmediate);
    this.files.powerCut(this.#random);
    const capacityBytes = this.files.bytesOf(/./) + databaseBytes - KiB;
    this.files.capacityBytes = () => capacityBytes;
  }

  /** A start up to the moment when it would copy the snapshot. */
  async start(isIntact = true) {
    const options = this.open();
    const { files } = this;
    const promoted = await promoteIfStuck({
      ...options,
      initialMembers: membership,
      canRebuild: async () => true,
      database: {
        trustedEnd: async () =>
          files.stat(`${directory}/marker`) && { index: liveIndex, term: 1, stamp: 0 },
        seal: () => {
          files.remove(`${directory}/marker`);
          files.syncDirectorySync(directory);
        },
        isIntactIn: async () => isIntact,
      },
    });
    const isRebuilt = files.stat(`${directory}/marker`) === undefined;
    if (isRebuilt) await makeRoomToRestore(options.snapshots.newest!, options);
    return { ...options, promoted };
  }

  /** Returns the index of the newest snapshot, from which the log must lead to its end. */
  assertWhole({ journal, snapshots }: ReturnType<Stuck['open']>): number {
    const { path, manifest } = snapshots.newest!;
    assert.equal(snapshots.verifySync(snapshots.newest!), undefined);
    assert.equal(readFile(this.files, `${path}/data.db`)![0], manifest.index);
    assert(journal.baseIndex <= manifest.index && journal.lastIndex === lastIndex);
    return manifest.index;
  }

  #writeDatabase(path: string, index: number): void {
    const file = this.files.open(path, 'create');
    file.writeSync(Buffer.alloc(databaseBytes, index), 0);
    file.syncSync();
  }
}

describe('The promotion of live.db', () => {
  it('makes room for its copy, and keeps the log after it', async () => {
    const stuck = new Stuck(1);
    await stuck.fill();
    const started = await stuck.start();
    assert.equal(stuck.assertWhole(started), liveIndex);
    assert(started.freeBytes() > databaseBytes && started.journal.baseIndex > oldIndex);
  });

  it('leaves the old snapshot and its log if the file is not trusted, or is damaged', async () => {
    for (const isTrusted of [false, true]) {
      const stuck = new Stuck(1);
      await stuck.fill();
      if (!isTrusted) stuck.files.remove(`${directory}/marker`);
      const started = await stuck.start(!isTrusted);
      assert.deepEqual([started.promoted, stuck.assertWhole(started)], [undefined, oldIndex]);
    }
  });

  it('loses nothing wherever the power fails, and the next start has room for live.db', async () => {
    const outcomes = new Set<number>();
    for (let nth = 1; ; nth += 1) {
      const stuck = new Stuck(nth);
      await stuck.fill();
      stuck.files.cutAt(nth);
      const isCut = new Promise<void>((resolve) => {
        stuck.onCut = resolve;
      });
      const start = stuck.start().catch((error) => {
        if (!(error instanceof PowerLost || stuck.files.isDead)) throw error;
      });
      await Promise.race([start, isCut]);
      if (!stuck.files.isDead) break;
      await new Promise(setImmediate);
      stuck.files.powerCut(seededRandom(nth));
      // After a power loss the marker is of another boot.
      if (stuck.files.stat(`${directory}/marker`)) stuck.files.remove(`${directory}/marker`);
      const started = await stuck.start();
      outcomes.add(stuck.assertWhole(started));
      const liveBytes = stuck.files.stat(`${directory}/live.db`)?.byteLength ?? 0;
      assert(started.freeBytes() + liveBytes >= databaseBytes, `cut at ${nth}`);
    }
    assert.deepEqual([...outcomes].sort(), [oldIndex, liveIndex]);
  });
});
