// RedisVL, unchanged, on three servers with three groups.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join, resolve } from 'node:path';
import { ClusterUnderTest } from './cluster-under-test.js';
import { runProgram } from './run-program.js';

const root = resolve(import.meta.dirname, '../../..');
const python = join(root, 'node_modules/.cache/redisvl/bin/python');
const program = join(root, 'test/interop/programs/redisvl_app.py');

describe('RedisVL', () => {
  let cluster: ClusterUnderTest;

  before(async () => {
    assert(fs.existsSync(python), `${python} is missing: see install_redisvl in .ci/common`);
    // The library does not retry, and an election on a busy machine can outlast the default.
    const environment = { HOLT_ELECTION_HOLD_MS: '15000' };
    cluster = await ClusterUnderTest.start({ hasElections: true, groupCount: 3, environment });
  });
  after(() => cluster?.dispose());

  async function succeeds(part: string): Promise<void> {
    const ports = [1, 2].map((number) => String(cluster.server(number).basePort));
    // -I ignores the user's packages, and PYTHONOPTIMIZE, which would remove the assertions.
    const { code, stderr } = await runProgram(python, ['-I', program, part, ...ports]);
    assert.equal(code, 0, stderr);
  }

  it('loads and queries hashes', () => succeeds('hash'));
  it('loads and queries JSON documents', () => succeeds('json'));
  it('answers similar prompts from its semantic cache', () => succeeds('cache'));
  it('finds recent and relevant messages of a session', () => succeeds('history'));
});
