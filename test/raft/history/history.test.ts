// Scenarios of a replica with history, on files that forget what was not synced.

import assert from 'node:assert/strict';
import { type AcquiredHistory, History, segmentsAfter } from '../../../raft/history/index.js';
import { LogView } from '../../../raft/log/index.js';
import { verifySnapshotSync } from '../../../raft/snapshot/index.js';
import { PowerLost } from '../../faults/faulty-files.js';
import { SimCluster, type SimReplica } from '../../faults/sim-cluster.js';
import { SimWorld } from '../../faults/sim-world.js';

const KiB = 1024;
const directory = '/history';

class Scene {
  readonly cluster: SimCluster;
  readonly replica: SimReplica;
  readonly snapshotMinLogSize: number;
  history!: History;
  windowMs = 20_000;

  constructor({ seed = 1, voters = 1, snapshotMinLogSize = 64 * KiB * KiB } = {}) {
    this.snapshotMinLogSize = snapshotMinLogSize;
    const raft = {
      electionTimeoutMilliseconds: 300,
      heartbeatPeriodMilliseconds: 50,
      snapshotMinLogSize,
    };
    this.cluster = new SimCluster(new SimWorld(seed), { voters, raft });
    this.cluster.boot();
    this.cluster.untilLeader();
    this.replica = this.cluster.replicas[0]!;
    this.attach();
  }

  bytesMax = Number.POSITIVE_INFINITY;

  attach(): void {
    const { identity, files, clock, storage, snapshots, warnings } = this.replica;
    this.history = new History({
      directory,
      identity,
      files,
      clock,
      journal: storage.journal,
      store: snapshots,
      windowMs: () => this.windowMs,
      bytesMax: () => this.bytesMax,
      onWarning: (text) => warnings.push(text),
    });
  }

  /** Fifteen fill a segment. */
  write(count: number): void {
    for (let at = 0; at < count; at += 1) {
      const command = this.cluster.propose(this.cluster.untilLeader(), 100);
      this.cluster.world.run(5000, () => command.fate !== 'pending');
    }
  }

  /** Returns the index of the snapshot. */
  writeAndSave(count = 20): number {
    this.write(count);
    for (const each of this.cluster.replicas) if (each.isRunning) each.node.takeSnapshot(() => {});
    this.cluster.world.run(500);
    return this.cluster.untilLeader().snapshots.newest!.manifest.index;
  }

  wait(ms: number): void {
    this.cluster.world.run(ms);
    this.history.trim();
    this.cluster.world.run(300);
  }

  boot(): void {
    this.replica.boot();
    this.attach();
    this.cluster.settle();
    this.cluster.assertNothingLost();
  }

  names(pattern = /./): string[] {
    return this.replica.files.list(directory).filter((name) => pattern.test(name));
  }

  /** Reads everything that is offered, and returns the index at which it begins. */
  readableFrom(): number {
    const acquired = this.history.acquire();
    const { index } = this.history.start!;
    this.read(acquired, index, this.replica.node.appliedIndex);
    acquired.release();
    return index;
  }

  read({ snapshots, segments, pathOf }: AcquiredHistory, from: number, to: number): void {
    const { files } = this.replica;
    assert(from === 0 || snapshots[0]!.manifest.index === from);
    for (const each of snapshots) {
      assert.equal(verifySnapshotSync(files, { ...each, path: pathOf(each) }), undefined);
    }
    const needed = segmentsAfter(segments, from).map((each) => ({ ...each, path: pathOf(each) }));
    const log = LogView.ofSegments(files, needed, to);
    assert.equal([...log.entries(from + 1)].length, to - from);
    log.close();
  }
}

describe('The history of a replica', () => {
  it('is neither shortened nor multiplied by frequent snapshots, and stays out of the log', () => {
    const scene = new Scene();
    for (let round = 0; round < 6; round += 1) scene.writeAndSave();
    assert.equal(scene.readableFrom(), 0);
    const { files } = scene.replica;
    assert(files.bytesOf(/history.snapshot.*[^n]$/) <= files.bytesOf(/history.*packed/) / 2);
    assert.equal(scene.replica.storage.journal.segmentCount, 1);
  });

  it('ages without any writes', () => {
    const scene = new Scene();
    const first = scene.writeAndSave();
    scene.wait(10_000);
    const second = scene.writeAndSave();
    scene.wait(12_000);
    assert.equal(scene.readableFrom(), first);
    scene.wait(10_000);
    assert.equal(scene.readableFrom(), second);
    assert.deepEqual(scene.names(), []);
  });

  it('reaches back as far as its space allows, says so, and its segments are reused', () => {
    const scene = new Scene({ snapshotMinLogSize: 256 * KiB });
    const inodes = new Set<number>();
    const write = (rounds: number): void => {
      for (let round = 0; round < rounds; round += 1) {
        scene.write(10);
        const { path } = scene.replica.storage.journal.segmentFiles.at(-1)!;
        inodes.add(scene.replica.files.stat(path)!.inode);
      }
      scene.wait(0);
    };
    scene.windowMs = 3_600_000;
    write(80);
    assert.deepEqual([scene.readableFrom(), scene.history.isCutShort], [0, false]);
    assert(inodes.size < 30, `${inodes.size} files for more than 50 segments`);
    const { journal } = scene.replica.storage;
    const bytesMax = scene.history.byteLength / 2;
    scene.bytesMax = journal.byteLength + bytesMax;
    scene.wait(0);
    assert(scene.history.isCutShort && scene.history.byteLength <= bytesMax);
    const from = scene.readableFrom();
    assert(from > 0 && from < scene.replica.snapshots.newest!.manifest.index - 100, `${from}`);
    scene.windowMs = 100;
    scene.wait(1000);
    assert(!scene.history.isCutShort);
  });

  it('packs segments of small writes, but not while somebody reads them', () => {
    const scene = new Scene();
    scene.write(50);
    const acquired = scene.history.acquire();
    scene.writeAndSave(0);
    assert.deepEqual(scene.names(/packed$/), []);
    const plainBytes = scene.history.byteLength;
    acquired.release();
    scene.wait(0);
    assert.deepEqual(scene.names(/log$/), []);
    assert(scene.history.byteLength < plainBytes / 5);
    assert.equal(scene.readableFrom(), 0);
  });

  it('keeps files in use even without a window', () => {
    const scene = new Scene();
    scene.windowMs = 0;
    const index = scene.writeAndSave();
    assert.equal(scene.replica.files.stat(directory), undefined);
    scene.write(20);
    const acquired = scene.history.acquire();
    scene.writeAndSave();
    scene.writeAndSave();
    scene.read(acquired, index, index + 20);
    acquired.release();
    scene.wait(0);
    assert.deepEqual(scene.names(), []);
  });

  it('survives a power loss, and begins after a damaged segment', () => {
    const scene = new Scene();
    const first = scene.writeAndSave(50);
    scene.writeAndSave();
    scene.replica.powerCut('none');
    scene.boot();
    assert.equal(scene.readableFrom(), 0);
    const file = scene.replica.files.open(`${directory}/0000000000000002.packed`, 'durable');
    file.writeSync(Buffer.from('damage'), 100);
    file.closeSync();
    scene.replica.kill();
    scene.boot();
    assert.equal(scene.readableFrom(), first);
    assert.match(scene.replica.warnings.join(), /Deleting a damaged file of the history/);
  });

  it('begins anew with a snapshot from the leader', () => {
    const scene = new Scene({ voters: 3, snapshotMinLogSize: 256 * KiB });
    const own = scene.writeAndSave();
    scene.replica.kill();
    scene.writeAndSave(600);
    scene.boot();
    scene.wait(0);
    assert(scene.readableFrom() >= own + 600);
    assert.deepEqual(scene.names(), []);
  });

  it('is whole, and so is the log, wherever the power fails during a snapshot [slow]', () => {
    for (let nth = 1; ; nth += 1) {
      const scene = new Scene({ seed: nth });
      const { replica, cluster } = scene;
      scene.writeAndSave();
      scene.write(70);
      replica.files.cutAt(nth);
      try {
        replica.node.takeSnapshot(() => {});
        cluster.world.run(1000);
      } catch (error) {
        if (!(error instanceof PowerLost)) throw error;
      }
      if (!replica.files.isDead) return assert(nth > 20);
      replica.powerCut();
      scene.boot();
      assert.equal(scene.readableFrom(), 0);
    }
  });
});
