// `docs/cli.md`, "Servers first, groups later", typed as it stands there, on three machines:
// namespaces of the kernel with addresses of their own, or addresses of loopback where there are
// none.

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { findEnclosure } from '../../bench/hosts/enclosure.js';
import { runProgram } from './run-program.js';

const root = resolve(import.meta.dirname, '../../..');
const machines = fileURLToPath(new URL('./new-cluster-machines.js', import.meta.url));
const deadlineMs = 180_000;

/** The blocks of commands below a heading. */
function commandBlocks(page: string, heading: string): string[] {
  const text = fs.readFileSync(join(root, page), 'utf8');
  const section = text.split(`\n### ${heading}\n`)[1]!.split('\n## ')[0]!;
  return [...section.matchAll(/```sh\n([\s\S]*?)```/g)].map(([, block]) => block!);
}

describe('A new cluster on several machines', function () {
  this.timeout(deadlineMs + 10_000);

  it('is made by the commands of docs/cli.md', async () => {
    const [first, other, last, ...more] = commandBlocks(
      'docs/cli.md',
      'Servers first, groups later',
    );
    assert.deepEqual(more, []);
    const third = other!.replaceAll('server-2', 'server-3').replaceAll('10.0.0.2', '10.0.0.3');
    const directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-machines-'));
    const enclosure = findEnclosure();
    const [prefix, network] =
      'prefix' in enclosure ? [enclosure.prefix, '10.77.0.'] : [[], '127.0.0.'];
    const scripts = [first, other, third, last].map((text) => text!.replaceAll('10.0.0.', network));
    const [program, ...args] = [...prefix, process.execPath, machines, directory, ...scripts];
    try {
      const result = await runProgram(program!, args, { deadlineMs });
      assert.equal(result.code, 0, `${result.stdout}${result.stderr}`);
      const { servers, groups } = JSON.parse(result.stdout);
      assert.deepEqual(
        servers.map(({ address }: { address: string }) => address),
        [1, 2, 3].map((number) => `${network}${number}:7000`),
      );
      assert.equal(groups.length, 3);
    } finally {
      fs.rmSync(directory, { recursive: true, force: true, maxRetries: 10, retryDelay: 50 });
    }
  });
});
