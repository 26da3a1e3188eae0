import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { nodeFiles } from '../../../../raft/index.js';
import { ApplyingNote, type Note } from '../../../../src/group/recovery/applying-note.js';

const replicaId = 'a'.repeat(40);
const largest = Number.MAX_SAFE_INTEGER;

function noteOf(count: number): Note {
  const fatal = Array.from({ length: count }, (_, at) => ({
    index: largest - count + at,
    position: 2 ** 32,
    ends: largest,
    wallMs: largest,
    version: '10.20.30-beta.40',
    memoryBytes: largest,
  }));
  return { version: '0.2.0', memoryBytes: 5, applying: { index: 7, position: 3 }, fatal };
}

describe('ApplyingNote', () => {
  let directory: string;
  const open = (id = replicaId): ApplyingNote => new ApplyingNote(nodeFiles, directory, id);

  beforeEach(() => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-note-'));
  });

  afterEach(() => fs.rmSync(directory, { recursive: true }));

  it('keeps a note that is written while an older one is on its way', () => {
    const delayed: (() => void)[] = [];
    const files: typeof nodeFiles = {
      ...nodeFiles,
      open(path, mode) {
        const file = nodeFiles.open(path, mode);
        file.write = ([bytes], position, done) =>
          void delayed.push(() => {
            file.writeSync(bytes!, position);
            done(undefined);
          });
        return file;
      },
    };
    const note = new ApplyingNote(files, directory, replicaId);
    note.write(noteOf(1));
    note.writeInBackground(noteOf(2));
    note.write(noteOf(3));
    note.close();
    delayed[0]!();
    assert.deepEqual(open().read(), noteOf(3));
  });

  it('is read as it was written last', () => {
    const note = open();
    assert.equal(note.read(), undefined);
    note.write(noteOf(8));
    note.write(noteOf(1));
    assert.deepEqual(open().read(), noteOf(1));
    note.write({ version: '1', memoryBytes: 1, fatal: [] });
    assert.deepEqual(open().read(), { version: '1', memoryBytes: 1, fatal: [] });
    note.close();
  });

  it('has space for eight records of the longest numbers, and keeps the first ones of more', () => {
    const note = open();
    note.write(noteOf(8));
    assert.deepEqual(open().read(), noteOf(8));
    const { fatal } = noteOf(11);
    note.write({ ...noteOf(0), fatal: [...fatal].reverse() });
    assert.deepEqual(open().read()!.fatal, fatal.slice(0, 8));
    note.close();
  });

  it('is none when it is damaged, cut off, of another replica or of another format', () => {
    const note = open();
    note.write(noteOf(1));
    note.close();
    assert.equal(open('b'.repeat(40)).read(), undefined);
    const path = join(directory, 'applying');
    const bytes = fs.readFileSync(path);
    for (let at = 0; at < bytes.length; at += 61) {
      const damaged = Buffer.from(bytes);
      damaged[at]! ^= 1;
      fs.writeFileSync(path, damaged);
      assert.equal(open().read(), undefined, `byte ${at}`);
    }
    for (const length of [0, 100, bytes.length - 1]) {
      fs.writeFileSync(path, bytes.subarray(0, length));
      assert.equal(open().read(), undefined, `${length} bytes`);
    }
  });

  it('is gone when it was removed, and can be written again', () => {
    const note = open();
    note.write(noteOf(1));
    note.remove();
    note.remove();
    assert.deepEqual(fs.readdirSync(directory), []);
    note.write(noteOf(2));
    assert.deepEqual(open().read(), noteOf(2));
    note.close();
  });

  it('is none, and ends nothing, when the disk refuses it', () => {
    fs.mkdirSync(join(directory, 'applying'));
    const note = open();
    assert.equal(note.read(), undefined);
    note.write(noteOf(1));
    note.remove();
    const full = new ApplyingNote(
      {
        ...nodeFiles,
        open: () => {
          throw Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
        },
      },
      join(directory, 'applying'),
      replicaId,
    );
    full.write(noteOf(1));
    assert.equal(full.read(), undefined);
  });
});
