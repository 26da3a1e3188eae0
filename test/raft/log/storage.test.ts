import assert from 'node:assert/strict';
import type { FileHandle, FileIdentity, Files } from '../../../raft/effects/effects.js';
import { entryRowBytes } from '../../../raft/entry.js';
import { frameHeaderBytes } from '../../../raft/log/frame.js';
import { segmentHeaderBytes } from '../../../raft/log/segment.js';
import {
  createStorage,
  openStorage,
  openStorageInBackground,
  type Storage,
  type StorageOptions,
  voteFileIdentity,
} from '../../../raft/storage.js';
import { PowerLost } from '../../faults/faulty-files.js';
import { randomBytes } from '../../faults/seeded-random.js';
import { append, Disk, entriesOf, identity, raftError, readAll, segmentFile } from './journals.js';

const directory = '/holt';

function optionsFor(disk: Disk): StorageOptions {
  return {
    directory,
    identity,
    files: disk.files,
    chance: { bytes: (byteLength) => randomBytes(disk.random, byteLength) },
    maxSegmentFileSize: 16 * 1024,
    onWarning: () => {},
  };
}

function initializedDisk(): { disk: Disk; recorded: FileIdentity } {
  const disk = new Disk();
  const recorded = createStorage(optionsFor(disk));
  return { disk, recorded };
}

/** With 30 entries in several segments, after a power cut. */
function writtenDisk(): { disk: Disk; recorded: FileIdentity } {
  const { disk, recorded } = initializedDisk();
  const { journal } = openStorage(optionsFor(disk), recorded);
  for (const entry of entriesOf(1, 30, 1)) append(disk, journal, [entry]);
  assert(journal.segmentCount > 4);
  disk.powerCut('none');
  return { disk, recorded };
}

/** Throws what `done` gets. */
function openInBackground(
  disk: Disk,
  recorded: FileIdentity,
  files = disk.files as Files,
): Storage {
  const calls: [Error | undefined, Storage | undefined][] = [];
  openStorageInBackground({ ...optionsFor(disk), files }, recorded, (...call) => calls.push(call));
  assert.equal(calls.length, 0);
  disk.drain();
  assert.equal(calls.length, 1);
  const [error, storage] = calls[0]!;
  if (storage === undefined) throw error;
  return storage;
}

describe('storage that is opened in the background', () => {
  it('has all entries, and takes more', () => {
    const { disk, recorded } = writtenDisk();
    append(disk, openInBackground(disk, recorded).journal, entriesOf(31, 32, 1));
    disk.powerCut('none');
    assert.deepEqual(readAll(disk, openInBackground(disk, recorded).journal), entriesOf(1, 32, 1));
  });

  for (const number of [1, 2, 3]) {
    it(`refuses a payload that is damaged in segment ${number}`, () => {
      const { disk, recorded } = writtenDisk();
      const file = disk.files.open(segmentFile(number), 'durable');
      file.writeSync(Buffer.from('!'), segmentHeaderBytes + frameHeaderBytes + entryRowBytes);
      file.closeSync();
      assert.throws(() => openInBackground(disk, recorded), raftError('DAMAGED', /was durable/));
    });
  }

  it('reports a read that fails, and closes each file when its reads have ended', () => {
    const { disk, recorded } = writtenDisk();
    const failure = new Error('EIO');
    const open = new Set<FileHandle>();
    const files = Object.create(disk.files) as Files;
    for (const name of ['stat', 'list', 'remove', 'syncDirectorySync'] as const) {
      Object.assign(files, { [name]: (path: string) => disk.files[name](path) });
    }
    files.open = (path, mode) => {
      const file = disk.files.open(path, mode);
      const [read, close] = [file.read.bind(file), file.closeSync.bind(file)];
      let reads = 0;
      open.add(file);
      file.read = (target, position, done) => {
        reads += 1;
        read(target, position, (error) => {
          reads -= 1;
          done(path === segmentFile(3) && position === 0 ? failure : error);
        });
      };
      file.closeSync = () => {
        assert.equal(reads, 0);
        open.delete(file);
        close();
      };
      return file;
    };
    assert.throws(() => openInBackground(disk, recorded, files), failure);
    assert.equal(open.size, 0);
  });
});

describe('storage', () => {
  it('opens what was created, also after a power cut', () => {
    const { disk, recorded } = initializedDisk();
    disk.powerCut('none');
    const { journal, voteFile } = openStorage(optionsFor(disk), recorded);
    assert.equal(journal.lastIndex, 0);
    assert.equal(voteFile.hardState.term, 0);
    append(disk, journal, entriesOf(1, 3, 1));
    disk.powerCut('none');
    const again = openStorage(optionsFor(disk), recorded);
    assert.deepEqual(readAll(disk, again.journal), entriesOf(1, 3, 1));
  });

  it('can be created again until its creation is recorded', () => {
    for (let nth = 1; ; nth += 1) {
      const disk = new Disk(nth);
      disk.files.cutAt(nth);
      let wasCut = true;
      try {
        createStorage(optionsFor(disk));
        wasCut = disk.files.isDead;
      } catch (error) {
        assert(error instanceof PowerLost);
      }
      disk.powerCut();
      const recorded = createStorage(optionsFor(disk));
      disk.powerCut('none');
      assert.equal(openStorage(optionsFor(disk), recorded).journal.lastIndex, 0);
      if (!wasCut) break;
    }
  });

  it('refuses a copied directory', () => {
    const { disk, recorded } = initializedDisk();
    disk.files.replaceByCopy('/holt/vote');
    assert.throws(
      () => openStorage(optionsFor(disk), recorded),
      raftError('FOREIGN', /not the file that this replica was initialized with.*holt adopt/s),
    );
    // Adopting a directory records the file that is there now.
    openStorage(optionsFor(disk), voteFileIdentity(disk.files, directory)!);
  });

  it('never makes a vote file or a log for an initialized replica', () => {
    const withoutVote = initializedDisk();
    withoutVote.disk.files.remove('/holt/vote');
    assert.equal(voteFileIdentity(withoutVote.disk.files, directory), undefined);
    assert.throws(
      () => openStorage(optionsFor(withoutVote.disk), withoutVote.recorded),
      raftError('MISSING', /vote/),
    );
    const withoutLog = initializedDisk();
    for (const name of withoutLog.disk.files.list('/holt/log')) {
      withoutLog.disk.files.remove(`/holt/log/${name}`);
    }
    assert.throws(
      () => openStorage(optionsFor(withoutLog.disk), withoutLog.recorded),
      raftError('MISSING', /log/),
    );
  });
});
