import assert from 'node:assert/strict';
import { FaultyFiles } from './faulty-files.js';

describe('A simulated disk', () => {
  const endings: Readonly<Record<string, (files: FaultyFiles) => void>> = {
    renamed: (files) => files.rename('/top/directory', '/top/other'),
    removed: (files) => files.removeTreeSync('/top/directory'),
  };

  for (const [how, end] of Object.entries(endings)) {
    it(`keeps what is synced in a directory with the name of one that was just ${how}`, () => {
      const files = new FaultyFiles({ later: (callback) => callback() });
      files.makeDirectory('/top/directory');
      end(files);
      files.createDirectory('/top/directory');
      files.open('/top/directory/file', 'create').closeSync();
      files.syncDirectorySync('/top/directory');
      files.syncDirectorySync('/top');
      files.powerCut(() => 0, 'none');
      assert.deepEqual(files.list('/top/directory'), ['file']);
    });
  }
});
