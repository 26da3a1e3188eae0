// The seal on the file system of this machine, with its own tools for copying.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { nodeChance, nodeFiles } from '../../../raft/index.js';
import { createStorage, openStorage, type StorageOptions } from '../../../raft/storage.js';
import { identity, raftError } from './journals.js';

describe('The seal of a replica on real files', () => {
  let root: string;
  let directory: string;
  let copy: string;
  let options: StorageOptions;

  beforeEach(() => {
    root = fs.mkdtempSync(join(os.tmpdir(), 'holt-seal-'));
    directory = join(root, 'replica');
    copy = join(root, 'copy');
    options = {
      directory,
      identity,
      files: nodeFiles,
      chance: nodeChance,
      maxSegmentFileSize: 16 * 1024,
      onWarning: () => {},
    };
  });
  afterEach(() => fs.rmSync(root, { recursive: true }));

  /** Runs the replica; without a stop it ends as a killed process does. */
  function run(created = createStorage(options), { stops = true } = {}) {
    const { journal, voteFile } = openStorage(options, created);
    journal.appendEmptySync();
    if (stops) {
      journal.closeSync();
      voteFile.closeSync();
    }
    return created;
  }

  /** As `cat copy > file` would. */
  function overwrite(): void {
    for (const name of fs.readdirSync(copy, { recursive: true }) as string[]) {
      const from = join(copy, name);
      if (fs.statSync(from).isFile())
        fs.writeFileSync(join(directory, name), fs.readFileSync(from));
    }
  }

  for (const [title, putBack] of [
    ['cp -a', () => execFileSync('cp', ['-a', `${copy}/.`, directory])],
    ['cp -R', () => execFileSync('cp', ['-R', `${copy}/.`, directory])],
    ['cat', overwrite],
  ] as const) {
    it(`refuses an old copy that \`${title}\` put back`, () => {
      const created = run();
      execFileSync('cp', ['-a', directory, copy]);
      run(created);
      const { ino: inode } = fs.statSync(join(directory, 'vote'));
      putBack();
      assert.equal(fs.statSync(join(directory, 'vote')).ino, inode, 'it is another file');
      assert.throws(
        () => run(created),
        raftError('FOREIGN', /it was overwritten with an old copy/),
      );
    });
  }

  it('minds neither a kill, nor links, rights, owners, times and renaming', () => {
    const created = run();
    run(created, { stops: false });
    fs.mkdirSync(copy);
    for (const name of fs.readdirSync(directory)) {
      const path = join(directory, name);
      if (fs.statSync(path).isFile()) fs.linkSync(path, join(copy, name));
    }
    execFileSync('chmod', ['-R', 'u+rwX,go=', directory]);
    execFileSync('chown', ['-R', String(process.getuid!()), directory]);
    for (const name of fs.readdirSync(directory)) fs.utimesSync(join(directory, name), 0, 0);
    fs.renameSync(directory, `${directory}-renamed`);
    fs.renameSync(`${directory}-renamed`, directory);
    run(created);
  });
});
