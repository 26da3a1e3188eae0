// Holt as others get it: installed into an empty directory, from a git address and from `npm pack`.
//
// The git repository is a new one with the files of this checkout, so it has neither `dist` nor
// `node_modules`, as a fresh clone.

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { findEnclosure } from '../../bench/hosts/enclosure.js';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { npmEnvironment } from './npm-environment.js';
import { RespConnection } from './resp-connection.js';
import { type ProgramResult, runProgram } from './run-program.js';

const root = resolve(import.meta.dirname, '../../..');

/** npm asks the registry for some seventy packages, twice for a git address. */
const npmDeadlineMs = 900_000;

const program = `
import { strict as assert } from 'node:assert';
import { type Holt, start } from 'holt';
import { foundCluster, openRaft, type Raft, type RaftError } from 'holt/raft';
import { encodeReply, type Reply, RequestParser } from 'holt/resp';
import { findCommand, keySlot, type MachineOptions, SqliteStateMachine } from 'holt/sqlite-sm';

const holt: Holt = await start();
assert.equal(await holt.leader(), 1);
await holt.stop();
const parser = new RequestParser();
parser.feed(Buffer.from('PING\\r\\n'));
const reply: Reply = String(parser.next()![0]);
export type Opened = Promise<Raft<number>>;
export type Options = MachineOptions | RaftError;
assert.deepEqual([typeof foundCluster, typeof openRaft], ['function', 'function']);
assert.equal(typeof SqliteStateMachine.open, 'function');
const slot: number = keySlot(Buffer.from('foo'));
console.log(encodeReply(reply, 2).toString().trim(), slot, findCommand(Buffer.from('get'))!.name);
`;

const compilerOptions = {
  module: 'nodenext',
  target: 'es2023',
  lib: ['es2023'],
  types: ['node'],
  strict: true,
  skipLibCheck: false,
};

describe('Holt installed in an empty directory', function () {
  this.timeout(2 * npmDeadlineMs);
  let directory: string;
  let repository: string;
  let environment: NodeJS.ProcessEnv;

  before(() => {
    directory = fs.mkdtempSync(join(os.tmpdir(), 'holt-install-'));
    repository = join(directory, 'repository');
    copyCheckout(repository);
    environment = npmEnvironment();
  });
  after(() => fs.rmSync(directory, { recursive: true, force: true }));

  function npm(args: readonly string[], cwd: string): Promise<ProgramResult> {
    return runProgram('npm', ['--prefix', cwd, ...args], {
      environment,
      deadlineMs: npmDeadlineMs,
      cwd,
    });
  }

  async function install(name: string, what: string): Promise<string> {
    const project = join(directory, name);
    fs.mkdirSync(project);
    const { code, stderr } = await npm(['install', what], project);
    assert.equal(code, 0, stderr);
    return project;
  }

  it('comes from a git address', async () => {
    const project = await install('from-git', `git+file://${repository}`);
    checkFiles(project);
    await checkLibraries(project);
    await checkProgram(project);
  });

  it('comes from `npm pack` in a fresh clone', async () => {
    const { code, stderr } = await npm(['pack'], repository);
    assert.equal(code, 0, stderr);
    const [packed] = fs.readdirSync(repository).filter((name) => name.endsWith('.tgz'));
    const project = await install('from-pack', join(repository, packed!));
    checkFiles(project);
    await checkLibraries(project);
    await checkProgram(project);
  });

  it('grows to three machines and replaces one, by the commands of the README', async () => {
    const enclosure = findEnclosure();
    const isEnclosed = 'prefix' in enclosure;
    const [command, ...args] = [
      ...(isEnclosed ? enclosure.prefix : []),
      process.execPath,
      join(import.meta.dirname, 'readme-machines.js'),
      join(directory, 'from-pack'),
      isEnclosed ? 'namespaces' : 'loopback',
    ];
    const { code, stdout, stderr } = await runProgram(command!, args, { deadlineMs: 300_000 });
    assert.equal(code, 0, stdout + stderr);
    assert.match(stdout, /^[1-9]\d+ acknowledged writes are there\n$/);
  });
});

/** Everything that git has or would take, as one commit. */
function copyCheckout(repository: string): void {
  const git = (args: readonly string[], cwd: string): string =>
    execFileSync('git', args, { cwd, encoding: 'utf8' });
  const listed = git(['ls-files', '-z', '-co', '--exclude-standard'], root);
  for (const path of listed.split('\0')) {
    const source = join(root, path);
    if (path === '' || !fs.existsSync(source)) continue;
    fs.mkdirSync(dirname(join(repository, path)), { recursive: true });
    fs.copyFileSync(source, join(repository, path));
  }
  git(['init', '--quiet'], repository);
  git(['add', '.'], repository);
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@localhost'];
  git([...author, 'commit', '--quiet', '--message', 'test'], repository);
}

/** All that is there can be reached from the programs and the libraries, or tells of them. */
function checkFiles(project: string): void {
  const holt = join(project, 'node_modules/holt');
  const reached = new Set<string>();
  const visit = (path: string): void => {
    if (reached.has(path) || !fs.existsSync(join(holt, path))) return;
    reached.add(path);
    const text = fs.readFileSync(join(holt, path), 'utf8');
    const references = path.startsWith('dist/bundles/')
      ? /\b(?:from |import\(|require\()"(\.[^"]+)"/g
      : /(?:\bfrom|\bimport|\bURL)[ (]'(\.[^']+)'/g;
    for (const [, target] of text.matchAll(references)) {
      const module = join(dirname(path), target!);
      assert(
        fs.existsSync(join(holt, module)),
        `${path} needs ${module}: it is not in the package`,
      );
      visit(module);
      visit(module.replace(/\.js$/, '.d.ts'));
    }
  };
  for (const program of ['src/holt.cjs', 'src/holt.d.cts', 'cluster-scripts/main.js']) {
    visit(`dist/${program}`);
  }
  for (const program of [
    'src/main',
    'src/quick-start',
    'src/cli/shell/index',
    'src/testing/server-main',
  ]) {
    visit(`dist/${program}.js`);
    visit(`dist/${program}.d.ts`);
  }
  for (const bundle of [
    'main',
    'quick-start',
    'shared-script',
    'check-worker',
    'fetch-worker',
    'disk-worker',
    'link-worker',
    'worker-main',
  ])
    visit(`dist/bundles/${bundle}.js`);
  for (const library of ['raft', 'resp', 'sqlite-sm', 'src/testing']) {
    visit(`dist/${library}/index.js`);
    visit(`dist/${library}/index.d.ts`);
  }
  for (const library of ['raft', 'resp', 'sqlite-sm', 'testing'])
    visit(`dist/bundles/${library}.cjs`);
  visit('dist/bundles/shell.cjs');
  visit('dist/bundles/testing.d.cts');
  reached.add('dist/bundles/shared-script.js.cache');
  // The manual links to these.
  reached.add('examples/snapshot-queries.sql').add('sqlite-sm/types/README.md');
  const told = /^((docs|deploy)\/.*|[^/]+\/(README|DESIGN)\.md|[A-Z]+(\.md)?|package\.json)$/;
  const others = fs
    .readdirSync(holt, { recursive: true, encoding: 'utf8' })
    .filter((path) => !fs.statSync(join(holt, path)).isDirectory())
    .filter((path) => !reached.has(path) && !told.test(path));
  assert.deepEqual(others, []);
}

async function checkLibraries(project: string): Promise<void> {
  for (const name of ['@types/node', 'undici-types']) {
    const target = join(project, 'node_modules', name);
    fs.mkdirSync(dirname(target), { recursive: true });
    fs.symlinkSync(join(root, 'node_modules', name), target);
  }
  fs.writeFileSync(join(project, 'main.mts'), program);
  fs.writeFileSync(join(project, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
  const compiler = join(root, 'node_modules/typescript/bin/tsc');
  const compiled = await runProgram(process.execPath, [compiler, '-p', project]);
  assert.equal(compiled.code, 0, compiled.stdout);
  const ran = await runProgram(process.execPath, [join(project, 'main.mjs')]);
  assert.equal(ran.code, 0, ran.stderr);
  assert.equal(ran.stdout, '$4\r\nPING 12182 get\n');
}

/** As in the README. The server ends when npx is told to. */
async function checkProgram(project: string): Promise<void> {
  const [port] = await freeBasePorts(1);
  const init = ['holt', 'init', '--dir', 'data', '--server', `127.0.0.1:${port}`];
  const made = await runProgram('npx', init, { cwd: project });
  assert.deepEqual([made.code, made.stdout], [0, 'data/server-1\n'], made.stderr);
  const npx = spawn('npx', ['holt', 'server', '--dir', 'data/server-1'], {
    cwd: project,
    stdio: 'ignore',
  });
  try {
    const client = await eventually('the server takes connections', () =>
      RespConnection.open(port!),
    );
    assert.equal(await client.call('SET', 'hello', 'world'), 'OK');
    assert.equal(String(await client.call('GET', 'hello')), 'world');
    client.close();
    npx.kill('SIGTERM');
    const pid = join(project, 'data/server-1/pid');
    await eventually('the server has stopped', () => !fs.existsSync(pid));
  } finally {
    npx.kill('SIGKILL');
    await runProgram('npx', ['holt', 'stop', '--dir', 'data/server-1'], { cwd: project });
  }
}
