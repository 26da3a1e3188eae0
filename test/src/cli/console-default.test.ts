import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { consoleDefault } from '../../../src/cli/start/console-default.js';
import { givenText, sourceOf } from '../../../src/config/index.js';

describe('The console of holt start', () => {
  it('is on by default only in a directory that was created, and runs, on loopback', () => {
    const dir = fs.mkdtempSync(join(os.tmpdir(), 'holt-console-'));
    const start = (isNew: boolean, options: Record<string, string> = {}) => {
      const given = [sourceOf(new Map(Object.entries(options)), 'test')];
      return givenText([...given, consoleDefault(dir, isNew, given)], 'console');
    };
    const obstacles = [{ bind: '0.0.0.0' }, { 'http-bind': '0.0.0.0' }, { console: 'no' }];
    try {
      assert.equal(start(false, { console: 'yes' }), 'yes');
      for (const options of obstacles) assert.equal(start(true, options), 'no');
      assert.deepEqual([start(false), start(true), start(false)], ['no', 'yes', 'yes']);
      for (const options of obstacles) assert.equal(start(false, options), 'no');
    } finally {
      fs.rmSync(dir, { recursive: true });
    }
  });
});
