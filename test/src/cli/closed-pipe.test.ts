// Commands whose reader goes before they have said everything, as `head` does.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';

const program = fileURLToPath(new URL('../../../src/holt.cjs', import.meta.url));

describe('A pipe that its reader has closed', () => {
  let directory: string;

  beforeEach(() => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-closed-pipe-'));
  });
  afterEach(() => fs.rmSync(directory, { recursive: true }));

  it('ends a command without a word, and what it did is done [slow]', async () => {
    const args = ['init', '--dir', directory, '--server', '127.0.0.1:7000'];
    const child = spawn(process.execPath, [program, ...args]);
    child.stdout.destroy();
    const [[code], errors] = await Promise.all([once(child, 'exit'), text(child.stderr)]);
    assert.deepEqual([code, errors], [141, '']);
    assert(fs.existsSync(join(directory, 'server-1/identity.json')));
  });

  it('ends one that complains, too [slow]', async () => {
    const child = spawn(process.execPath, [program, 'verify', '--dir', directory]);
    child.stderr.destroy();
    const [code] = await once(child, 'exit');
    assert.equal(code, 141);
  });
});
