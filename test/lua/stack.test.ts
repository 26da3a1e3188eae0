import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

describe('Lua code that nests deeply', () => {
  it('never exhausts the stack of JavaScript', () => {
    const program = fileURLToPath(new URL('deep-programs.js', import.meta.url));
    // Node's own limit is 984 KiB.
    const { stdout, stderr } = spawnSync(process.execPath, ['--stack-size=750', program]);
    assert.equal(stdout.toString(), 'done\n', stderr.toString());
  });
});
