import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';

describe('The price audit', () => {
  it('finds no command that does ten times the work it pays for, and no changed price [slow]', () => {
    // A process of its own, because it loads an instrumented state machine.
    const audit = spawnSync(process.execPath, [`${import.meta.dirname}/main.js`]);
    assert.equal(audit.status, 0, `${audit.stdout}${audit.stderr}`);
  });

  it('finds none with a change feed on all keys either [slow]', () => {
    const audit = spawnSync(process.execPath, [`${import.meta.dirname}/main.js`, '--feed']);
    assert.equal(audit.status, 0, `${audit.stdout}${audit.stderr}`);
  });
});
