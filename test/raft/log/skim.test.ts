import assert from 'node:assert/strict';
import { entryRowBytes } from '../../../raft/entry.js';
import { attempt } from '../../../raft/errors.js';
import { frameAlignment, frameHeaderBytes } from '../../../raft/log/frame.js';
import { Journal } from '../../../raft/log/index.js';
import { randomInteger, seedsToRun } from '../../faults/seeded-random.js';
import {
  append,
  Disk,
  entriesOf,
  journalOptions,
  logDirectory,
  openJournal,
  pool,
  raftError,
  readAll,
  segmentFile,
} from './journals.js';

const KiB = 1024;

function openSync(disk: Disk, maxSegmentFileSize = 32 * KiB): Journal {
  return openJournal(disk, { maxSegmentFileSize, defersCheck: true });
}

function openInBackground(disk: Disk, maxSegmentFileSize = 32 * KiB): Journal {
  const calls: [Error | undefined, Journal | undefined][] = [];
  const options = journalOptions(disk, { maxSegmentFileSize, defersCheck: true });
  Journal.openInBackground(options, (...call) => calls.push(call));
  disk.drain();
  assert.equal(calls.length, 1);
  const [error, journal] = calls[0]!;
  if (journal === undefined) throw error;
  return journal;
}

/** Entries 1 to 80, each in a frame of its own: seven in a segment, and three in the twelfth. */
function writtenDisk(): Disk {
  const disk = new Disk();
  const journal = openJournal(disk);
  for (const entry of entriesOf(1, 80, 1)) append(disk, journal, [entry]);
  disk.powerCut('none');
  return disk;
}

const offsets = { magic: 0, header: 100, payload: frameHeaderBytes + entryRowBytes };

/** `block`: 1 for the first frame of the segment. */
function damage(disk: Disk, segment: number, block: number, part: keyof typeof offsets): void {
  const file = disk.files.open(segmentFile(segment), 'durable');
  file.writeSync(Buffer.from('!'), block * frameAlignment + offsets[part]);
  file.closeSync();
}

function readError(disk: Disk, journal: Journal, index: number): Error | undefined {
  let found: Error | undefined;
  journal.read(index, index, pool, (error) => {
    found = error;
  });
  disk.drain();
  return found;
}

/** If `onRead` throws, the read fails. */
function watchReads(
  disk: Disk,
  segment: number,
  onRead: (target: Buffer, position: number) => void,
): void {
  const openFile = disk.files.open.bind(disk.files);
  disk.files.open = (path, mode) => {
    const file = openFile(path, mode);
    if (path !== segmentFile(segment)) return file;
    const other = openFile(path, mode);
    file.read = (target, position, done) =>
      other.read(target, position, () => done(attempt(() => onRead(target, position))));
    file.readSync = (target, position) => {
      onRead(target, position);
      return other.readSync(target, position);
    };
    return file;
  };
}

for (const open of [openSync, openInBackground]) {
  describe(`A start that defers the check of the log (${open.name})`, () => {
    it('has all entries, and tells which are unchecked', () => {
      const disk = writtenDisk();
      const journal = open(disk);
      assert.deepEqual(readAll(disk, journal), entriesOf(1, 80, 1));
      const unchecked = [0, 69, 70].map((index) => journal.uncheckedAfter(index));
      assert.deepEqual(unchecked, [1, 70, undefined]);
      journal.compactTo(14);
      assert.equal(journal.uncheckedAfter(0), 15);
      append(disk, journal, entriesOf(30, 30, 2));
      assert.equal(journal.uncheckedAfter(29), undefined);
      journal.onChecked(29);
      assert.equal(journal.uncheckedAfter(0), undefined);
    });

    it('reports an old damaged payload when it is read, and never drops entries for it', () => {
      const disk = writtenDisk();
      damage(disk, 2, 3, 'payload');
      for (let start = 0; start < 2; start += 1) {
        const journal = open(disk);
        assert.equal(journal.lastIndex, 80);
        raftError('DAMAGED', /entry 10 in segment 2 .*0002\.log/)(readError(disk, journal, 10));
        disk.powerCut('none');
      }
    });

    for (const [what, segment, block, part] of [
      ['an old frame header', 2, 3, 'header'],
      ['the last payload of an old segment', 2, 7, 'payload'],
      ['a payload in the last segment but one', 11, 3, 'payload'],
      ['a payload in the last segment', 12, 1, 'payload'],
    ] as const) {
      it(`refuses damage to ${what}`, () => {
        const disk = writtenDisk();
        damage(disk, segment, block, part);
        assert.throws(() => open(disk), raftError('DAMAGED', /was durable/));
      });
    }

    // In the middle of a segment, at its end, and at its end with a missing copy in between.
    for (const [count, copies] of [
      [3, 2],
      [6, 2],
      [5, 3],
    ] as const) {
      it(`uses the last of ${copies} copies of frame ${count}, if only that is intact`, () => {
        const disk = new Disk();
        const first = openJournal(disk);
        for (const entry of entriesOf(1, count, 1)) append(disk, first, [entry]);
        disk.kill();
        if (copies === 3) openJournal(disk).closeSync();
        const second = openJournal(disk);
        for (const entry of entriesOf(count + 1, 40, 1)) append(disk, second, [entry]);
        disk.powerCut('none');
        damage(disk, 1, count, 'payload');
        if (copies === 3) damage(disk, 1, count + 1, 'magic');
        assert.deepEqual(readAll(disk, open(disk)), entriesOf(1, 40, 1));
      });
    }

    it('keeps a last frame whose copies in later segments were never written', () => {
      const disk = new Disk();
      const journal = openJournal(disk);
      append(disk, journal, entriesOf(1, 1, 1));
      // A segment has room for two copies, of three blocks each. Only the second copy is intact.
      const last = entriesOf(2, 2, 1, 9000);
      append(disk, journal, last);
      for (let start = 0; start < 4; start += 1) {
        disk.kill();
        openJournal(disk);
      }
      disk.powerCut('none');
      damage(disk, 1, 2, 'magic');
      damage(disk, 2, 1, 'magic');
      damage(disk, 2, 4, 'magic');
      damage(disk, 3, 1, 'magic');
      assert.deepEqual(readAll(disk, open(disk)), [...entriesOf(1, 1, 1), ...last]);
    });

    it('reads little of old segments with large frames, also with many entries in each', () => {
      const disk = new Disk();
      const journal = openJournal(disk, { maxSegmentFileSize: 1024 * KiB });
      const entries = entriesOf(1, 12_000, 1, 400);
      for (let at = 0; at < entries.length; at += 150) {
        append(disk, journal, entries.slice(at, at + 150));
      }
      disk.powerCut('none');
      let readBytes = 0;
      watchReads(disk, 2, (target) => {
        readBytes += target.length;
      });
      const opened = open(disk, 1024 * KiB);
      assert(readBytes > 0 && readBytes < 400 * KiB, `${readBytes} bytes`);
      assert.deepEqual(readAll(disk, opened).at(2500), entries[2500]);
    });

    it('fails when an old segment cannot be read', () => {
      const disk = writtenDisk();
      watchReads(disk, 2, (_, position) => {
        if (position > 0) throw new Error('EIO');
      });
      assert.throws(() => open(disk), /EIO/);
    });
  });
}

for (const open of [openSync, openInBackground]) {
  describe(`A start with indexes of segments (${open.name})`, () => {
    const size = 256 * KiB;

    /** 62 frames fit into a segment beside its index. */
    function write(disk: Disk, first: number, last: number): Journal {
      const journal = open(disk, size);
      for (const entry of entriesOf(first, last, 1)) append(disk, journal, [entry]);
      return journal;
    }

    it('reads only the index of each full segment, also of one with a restart in it', () => {
      const disk = new Disk();
      write(disk, 1, 30);
      disk.kill();
      write(disk, 31, 130);
      disk.powerCut('none');
      damage(disk, 1, 30, 'payload');
      let readBytes = 0;
      for (const segment of [1, 2]) {
        watchReads(disk, segment, ({ length }) => {
          readBytes += length;
        });
      }
      const journal = open(disk, size);
      assert(readBytes <= 20 * KiB, `${readBytes} bytes`);
      assert.deepEqual(
        [122, 123].map((index) => journal.uncheckedAfter(index)),
        [123, undefined],
      );
      assert.deepEqual(readAll(disk, journal), entriesOf(1, 130, 1));
    });

    it('reads the frames instead of a damaged index', () => {
      const original = new Disk();
      write(original, 1, 70);
      original.powerCut('none');
      for (const fromEnd of [1, 18, 21, 24, 28, 35, 60, 2000]) {
        const disk = new Disk(1, original.files);
        const file = disk.files.open(segmentFile(1), 'durable');
        file.writeSync(Buffer.from('!'), size - fromEnd);
        file.closeSync();
        const journal = open(disk, size);
        assert.equal(journal.uncheckedAfter(0), undefined);
        assert.deepEqual(readAll(disk, journal), entriesOf(1, 70, 1));
      }
    });

    it('ignores an index after which an older release has continued the segment', () => {
      const disk = new Disk();
      const first = write(disk, 1, 50);
      // The index is written, and the header of the next segment is not.
      disk.files.fail({ operation: 'write', nth: 2, code: 'EIO' });
      assert.throws(() => append(disk, first, entriesOf(51, 51, 1, 100 * KiB)), /begin a log/);
      disk.kill();
      const older = openJournal(disk, { maxSegmentFileSize: size });
      const later = [...entriesOf(51, 51, 2), ...entriesOf(52, 52, 2, 100 * KiB)];
      for (const entry of later) append(disk, older, [entry]);
      disk.powerCut('none');
      assert.deepEqual(readAll(disk, open(disk, size)), [...entriesOf(1, 50, 1), ...later]);
    });
  });
}

describe('A start that defers the check of the log', () => {
  it('finds the same log as a full check, after any crashes [slow]', () => compare(1));
  it('does so with segments that have an index [slow]', () => compare(8));

  function compare(scale: number): void {
    let skimmed = 0;
    for (const seed of seedsToRun(12)) {
      const disk = new Disk(seed);
      for (let life = 1; life <= 12; life += 1) {
        crashAtSomePoint(disk, life, scale);
        disk.files.syncDirectorySync(logDirectory);
        const [whole, ...deferred] = [openJournal, openSync, openInBackground].map((open) => {
          const copy = new Disk(seed, disk.files);
          const journal = open(copy);
          if (journal.uncheckedAfter(0) !== undefined) skimmed += 1;
          const { baseIndex, lastFrameNumber } = journal;
          const entries = readAll(copy, journal).map((entry) => journal.at(entry.index));
          return { baseIndex, lastFrameNumber, entries };
        });
        assert.deepEqual(deferred, [whole, whole], `Seed ${seed}, life ${life}`);
      }
    }
    assert(skimmed > 0);
  }
});

/** Starts, appends, replaces and compacts, until a write fails or the replica crashes. */
function crashAtSomePoint(disk: Disk, term: number, scale: number): void {
  const { random } = disk;
  if (random() < 0.5) {
    disk.files.fail({ operation: 'write', nth: randomInteger(random, 1, 12), code: 'EIO' });
  }
  attempt(() => {
    const journal = openSync(disk, scale * 32 * KiB);
    for (let left = randomInteger(random, 0, 12); left >= 0; left -= 1) {
      if (random() < 0.02) journal.compactTo(randomInteger(random, 0, journal.lastIndex));
      const replaced = random() < 0.2 ? randomInteger(random, 1, 4) : 0;
      const first = Math.max(journal.lastIndex - replaced, journal.baseIndex) + 1;
      const entries = entriesOf(first, first + 1, term, randomInteger(random, 1, scale * 7000));
      if (left > 0) append(disk, journal, entries);
      else journal.append(entries, undefined, () => {});
    }
  });
  if (random() < 0.5) disk.kill();
  else disk.powerCut();
}
