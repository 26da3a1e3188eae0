// The image of the Containerfile: built, and run as a cluster. It takes root, and the packages
// debootstrap and dnsmasq-base. The files of deploy/ also need Helm and Docker Compose.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { findEnclosure } from '../../bench/hosts/enclosure.js';
import { checkout } from './container/containerfile.js';
import { buildImage, imagePath } from './container/image.js';
import { outputOf } from './container/tools.js';
import { runProgram } from './run-program.js';

describe('The image', function () {
  this.timeout(1_800_000);
  let directory: string;
  let root: string;

  before(async () => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-container-'));
    root = await buildImage(directory);
  });
  after(() => fs.rmSync(directory, { recursive: true, force: true }));

  it('has nothing that only the build needs', () => {
    const modules = join(root, 'opt/holt/node_modules');
    assert(fs.existsSync(join(modules, 'pino')));
    for (const name of ['typescript', 'mocha', 'better-sqlite3/deps']) {
      assert(!fs.existsSync(join(modules, name)), name);
    }
  });

  it('is readable for every user, whatever the umask of the checkout', async () => {
    const unreadable = [join(root, 'opt/holt'), '!', '-perm', '-444'];
    assert.equal(outputOf(await runProgram('find', unreadable)), '');
  });

  it('runs as a user that OpenShift assigns', async () => {
    const args = ['--userspec=1000650000:0', root, 'env', `PATH=${imagePath}`, 'holt', '--version'];
    const result = await runProgram('chroot', args);
    assert.match(outputOf(result), /\d+\.\d+\.\d+/);
  });

  it('runs as a cluster whose addresses change', () => runScenario('scenario'));

  for (const name of ['compose', 'chart']) {
    it(`runs as deploy/ has it: ${name}`, () =>
      runScenario('deployment-scenario', { DEPLOYMENT: name }));
  }

  async function runScenario(file: string, variables = {}): Promise<void> {
    const enclosure = findEnclosure();
    if ('reason' in enclosure) assert.fail(`No namespaces can be made: ${enclosure.reason}`);
    const [program, ...args] = [
      ...enclosure.prefix,
      process.execPath,
      '--enable-source-maps',
      join(checkout, 'node_modules/mocha/bin/mocha.js'),
      '--no-config',
      '--bail',
      '--exit',
      '--timeout',
      '300000',
      join(import.meta.dirname, `container/${file}.js`),
    ];
    const env = { ...process.env, ...variables, IMAGE_ROOT: root, HOST_DIRECTORY: directory };
    const scenario = spawn(program!, args, { env, stdio: ['ignore', 'inherit', 'inherit'] });
    assert.deepEqual(await once(scenario, 'close'), [0, null]);
  }
});
