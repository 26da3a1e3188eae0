// The tables of raft/README.md are complete. test/libraries.test.ts checks its code.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join, resolve } from 'node:path';
import * as errors from '../../../raft/embedding/errors.js';
import { defaultRaftOptions } from '../../../raft/index.js';

const root = resolve(import.meta.dirname, '../../../..');
const readme = fs.readFileSync(join(root, 'raft/README.md'), 'utf8');

describe('raft/README.md', () => {
  it('names a script that exists', () => {
    const { scripts } = JSON.parse(fs.readFileSync(join(root, 'package.json'), 'utf8'));
    const [, script] = /npm run ([\w:]+)/.exec(readme)!;
    assert.match(scripts[script!], /examples\/counter\.js/);
  });

  it('has every option with its default', () => {
    for (const [name, value] of Object.entries(defaultRaftOptions)) {
      assert(readme.includes(`| \`${name}\` | ${value} |`), `It lacks ${name}, ${value}`);
    }
  });

  it('has every class of error', () => {
    for (const name of Object.keys(errors)) {
      assert(readme.includes(`\`${name}\``), `It lacks ${name}`);
    }
  });
});
