import assert from 'node:assert/strict';
import type { Journal } from '../../../raft/log/index.js';
import { createSpare } from '../../../raft/log/segment.js';
import { append, Disk, entriesOf, logDirectory, openJournal, readAll } from './journals.js';

const KiB = 1024;

/** Appends frames, and returns the bytes of zeros that were written to each new file meanwhile. */
function zerosFor(
  disk: Disk,
  journal: Journal,
  count: number,
  payloadBytes: number,
  writeMs = 0,
): number[] {
  const { files } = disk;
  const open = files.open.bind(files);
  const zeros = new Map<string, number>();
  files.open = (path, mode) => {
    const file = open(path, mode);
    const write = file.write.bind(file);
    file.write = (sources, position, done) => {
      if (mode === 'create') zeros.set(path, (zeros.get(path) ?? 0) + sources[0]!.length);
      write(sources, position, done);
    };
    return file;
  };
  for (const each of entriesOf(journal.lastIndex + 1, journal.lastIndex + count, 1, payloadBytes)) {
    append(disk, journal, [each]);
    journal.onTimed(writeMs);
  }
  files.open = open;
  return [...zeros.values()];
}

describe('New log segments', () => {
  it('are sparse while frames are large, and filled with zeros again for small ones', () => {
    const disk = new Disk();
    const journal = openJournal(disk, { maxSegmentFileSize: 1024 * KiB });
    const zeros = zerosFor(disk, journal, 20, 250 * KiB);
    assert.deepEqual([zeros[0], ...zeros.slice(-2)], [1024 * KiB, 4 * KiB, 4 * KiB]);
    assert.deepEqual(zerosFor(disk, journal, 100, 20), [1024 * KiB]);
    disk.powerCut('none');
    const expected = [...entriesOf(1, 20, 1, 250 * KiB), ...entriesOf(21, 120, 1)];
    assert.deepEqual(readAll(disk, openJournal(disk)), expected);
  });

  for (const [kind, fastestMs, usualMs, frameKiB, zerosKiB] of [
    ['a saturated disk', 1, 20, 60, 4],
    ['a saturated disk', 1, 20, 20, 2048],
    ['a disk with a long latency', 10, 20, 60, 2048],
    ['a fast disk', 0.1, 2, 60, 2048],
  ] as const) {
    it(`get ${zerosKiB} KiB of zeros for frames of ${frameKiB} KiB on ${kind}`, () => {
      const disk = new Disk();
      const journal = openJournal(disk, { maxSegmentFileSize: 2048 * KiB });
      journal.onTimed(fastestMs);
      const count = 1800 / frameKiB;
      assert.deepEqual(zerosFor(disk, journal, count, frameKiB * KiB, usualMs), [
        2048 * KiB,
        zerosKiB * KiB,
      ]);
    });
  }

  it('keep their length when the filling stops halfway', () => {
    const disk = new Disk();
    disk.files.makeDirectory(logDirectory);
    const spare = { path: `${logDirectory}/spare`, byteLength: 8192 * KiB };
    let writes = 0;
    createSpare(disk.files, { ...spare, isSparse: () => ++writes > 2 }, assert.ifError);
    disk.drain();
    assert.deepEqual([writes, disk.files.stat(spare.path)?.byteLength], [3, spare.byteLength]);
  });

  it('are not prepared by a start while the current one has space', () => {
    const disk = new Disk();
    const options = { maxSegmentFileSize: 8192 * KiB };
    const first = openJournal(disk, options);
    zerosFor(disk, first, 2, 2500 * KiB);
    zerosFor(disk, first, 1, 2700 * KiB);
    zerosFor(disk, first, 1, 20);
    disk.kill();
    const journal = openJournal(disk, options);
    zerosFor(disk, journal, 3, 20);
    assert.deepEqual(
      disk.files.list(logDirectory).filter((name) => name.startsWith('spare')),
      [],
    );
    assert.deepEqual(zerosFor(disk, journal, 20, 20), [8192 * KiB]);
  });
});
