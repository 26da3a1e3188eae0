import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join } from 'node:path';
import { Reflinks } from '../../../src/disk/reflinks.js';
import { makeDirectory, removeDirectories } from '../../sqlite-sm/machine-fixture.js';

describe('Reflinks', () => {
  let directory: string;
  let reflinks: Reflinks;

  /** Few file systems have reflinks, so a script takes the place of `cp`. */
  function startWith(cp: string): void {
    directory = makeDirectory();
    fs.writeFileSync(join(directory, 'cp'), `#!/bin/sh\n${cp}\n`, { mode: 0o755 });
    reflinks = new Reflinks(directory);
  }

  function clone(source: string): Promise<boolean> {
    return new Promise((resolve) => reflinks.clone(source, join(directory, 'target'), resolve));
  }

  afterEach(() => {
    reflinks.stop();
    removeDirectories();
  });

  it('passes a path on unchanged', async () => {
    startWith('printf "%s|" "$1" "$2" "$3" > "$4"');
    const source = ' -my "data" \\ $HOME *';
    assert.equal(await clone(source), true);
    const given = fs.readFileSync(join(directory, 'target'), 'utf8');
    assert.equal(given, `--reflink=always|--|${source}|`);
  });

  it('gives each request its own result, also after a path with a line break', async () => {
    startWith('[ "$3" = good ]');
    const results = await Promise.all(['bad', 'good', 'good\ngood', 'good'].map(clone));
    assert.deepEqual(results, [false, true, false, true]);
  });

  it('makes no clones once its shell is gone', async () => {
    startWith('kill $PPID');
    assert.deepEqual([await clone('first'), await clone('second')], [false, false]);
  });
});
