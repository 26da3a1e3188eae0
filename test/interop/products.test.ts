// Products of others that keep their data in Holt, each through the loss of the leader. Some
// contact other hosts by default, so each scenario runs in a network namespace without a route out.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { runProgram } from './run-program.js';

async function runScenario(name: string, ...args: string[]): Promise<void> {
  const program = [process.execPath, join(import.meta.dirname, 'products', `${name}.js`), ...args];
  // With a namespace of processes, all that the scenario has started ends with it.
  const namespaces = ['--net', '--pid', '--fork', '--kill-child', '--mount-proc'];
  const { code, stdout, stderr } = await runProgram(
    'unshare',
    [...namespaces, 'sh', '-c', 'ip link set lo up && "$@"', 'sh', ...program],
    { deadlineMs: 240_000 },
  );
  assert.equal(`${code} ${stdout}`, '0 passed\n', stderr);
}

describe('Products', function () {
  this.timeout(300_000);

  it('Keyv keeps its entries, also 25,000 of one call', () => runScenario('keyv'));

  for (const store of ['redis2', 'redis3', 'redis2_sentinel']) {
    it(`the SeaweedFS filer keeps its files, with the store ${store}`, () =>
      runScenario('seaweedfs', store));
  }

  it('rspamd learns and classifies mail as it does with Redis', () => runScenario('rspamd'));
});
