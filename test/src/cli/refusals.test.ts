// What the program says when a command cannot do what it was asked for.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const program = fileURLToPath(new URL('../../../src/holt.cjs', import.meta.url));

describe('A command that cannot be carried out', () => {
  let directory: string;

  beforeEach(() => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-refusals-'));
  });
  afterEach(() => fs.rmSync(directory, { recursive: true }));

  const refusal = (...args: string[]): string => {
    const { status, stderr } = spawnSync(process.execPath, [program, ...args], {
      encoding: 'utf8',
    });
    assert.equal(status, 1, stderr);
    return stderr.replaceAll(directory, 'DIR');
  };

  function helpAfter(preparation: string): string {
    const preload = join(directory, 'preload.cjs');
    fs.writeFileSync(preload, preparation);
    const { status, stderr } = spawnSync(process.execPath, ['-r', preload, program, '--help']);
    assert.equal(status, 1);
    return String(stderr);
  }

  it('says in one line that Node.js is too old', () => {
    assert.equal(
      helpAfter("Object.defineProperty(process.versions, 'node', { value: '24.19.0' })"),
      'holt: Node.js 24.19.0 is not supported: use 26 or newer\n',
    );
  });

  it('says in one line that SQLite is not installed', () => {
    const hidingSqlite = `
      const { prototype } = require('node:module');
      const load = prototype.require;
      prototype.require = function (name) {
        return load.call(this, name.replace('better-sqlite3', './missing'));
      };`;
    assert.match(helpAfter(hidingSqlite), /^holt: Cannot load SQLite: .* Install Holt again.*\n$/);
  });

  it('says why in one line [slow]', () => {
    fs.mkdirSync(join(directory, 'server-1'));
    fs.writeFileSync(join(directory, 'server-1/identity.json'), '');
    const server = ['--dir', directory, '--server', '127.0.0.1:7000'];
    const taken = 'holt: Cannot make a new cluster: "DIR/server-1" has a server already\n';
    assert.equal(refusal('init', ...server), taken);
    assert.equal(refusal('cluster', 'init', ...server), taken);
    assert.match(
      refusal('adopt', '--dir', join(directory, 'nothing')),
      /^holt: Cannot read "DIR\/nothing\/identity\.json": is .* made by `holt init`\?\n$/,
    );
  });
});
