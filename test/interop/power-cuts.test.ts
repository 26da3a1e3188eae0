// The power cuts of `npm run chaos` must be able to lose data, or they would prove nothing.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { exitCodes } from '../chaos/exit-codes.js';
import { runProgram } from './run-program.js';

describe('npm run chaos', () => {
  it('finds that servers do not sync their log', async function () {
    this.timeout(600_000);
    const temporary = fs.mkdtempSync(join(os.tmpdir(), 'holt-interop-'));
    const preload = `--import ${join(import.meta.dirname, 'programs/without-sync.js')}`;
    const args = ['--minutes', '2', '--seed', '1', '--only', 'blackout'];
    const { code, stdout } = await runProgram(
      process.execPath,
      [join(import.meta.dirname, '../chaos/main.js'), ...args],
      {
        environment: { ...process.env, NODE_OPTIONS: preload, TMPDIR: temporary },
        deadlineMs: 500_000,
      },
    ).finally(() => fs.rmSync(temporary, { recursive: true, force: true }));
    assert.equal(code, exitCodes.violation, stdout);
    assert.match(stdout, /all servers lose their power/);
    assert.match(stdout.split('VIOLATION')[1]!, /Cannot trust the log|acknowledged|the feed has/);
  });
});
