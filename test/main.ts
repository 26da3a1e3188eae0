// `npm test`: chooses test files and runs mocha on their compiled form.
//
//   npm test                            the tests without "[slow]" in their title
//   npm run test:all                    those too
//   npm test test/raft/log/seal.test.ts every test in these files or folders
//
// Options after the paths go to mocha: `npm test -- test/resp --grep inline`. The files are listed
// from the sources, so what `dist/` still has of a deleted test does not run.

import { spawn } from 'node:child_process';
import fs from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { ownPaths } from './own-paths.js';

const root = resolve(import.meta.dirname, '../..');
/** These need other programs: see `npm run test:interop` and `npm run test:conformance`. */
const withServers = /^test\/(interop|conformance)\//;

function testFilesIn(path: string): string[] {
  const stat = fs.statSync(path, { throwIfNoEntry: false });
  const names = stat?.isDirectory() ? ownPaths(path) : [''];
  const files = names.map((name) => relative(root, join(path, name)));
  const found = files.filter((file) => stat && /^test\/.*\.test\.ts$/.test(file)).toSorted();
  if (found.length > 0) return found;
  console.error(`There is no test file at ${path}`);
  process.exit(2);
}

const isAll = process.argv[2] === '--all';
const args = process.argv.slice(isAll ? 3 : 2);
const firstOption = args.findIndex((arg) => arg.startsWith('-'));
const paths = args.splice(0, firstOption < 0 ? args.length : firstOption);

let files = paths.flatMap((path) => testFilesIn(resolve(process.env.INIT_CWD ?? '.', path)));
if (paths.length === 0) {
  files = testFilesIn(join(root, 'test')).filter((file) => !withServers.test(file));
  args.push('--parallel', '--jobs', '2');
  const hasFilter = args.some((arg) => /^(-g|-f|--grep|--fgrep)\b/.test(arg));
  if (!isAll && !hasFilter) args.push('--fgrep', '[slow]', '--invert');
}

const mocha = spawn(
  process.execPath,
  [
    '--enable-source-maps',
    join(root, 'node_modules/mocha/bin/mocha.js'),
    `--require=${join(import.meta.dirname, 'failure-logs.js')}`,
    // The timeout only ends a test that hangs. It has to be long enough for a busy machine.
    ...(args.includes('--timeout') ? [] : ['--timeout=300000']),
    ...args,
    ...files.map((file) => join('dist', file.replace(/\.ts$/, '.js'))),
  ],
  { cwd: root, stdio: ['inherit', 'inherit', 'pipe'] },
);
process.on('SIGTERM', () => mocha.kill('SIGTERM'));

// Mocha reports a crashed worker at the end, thousands of lines after V8 has printed the reason.
const fatalLengthMax = 8000;
let fatal = '';
// A failure often causes later ones, and the logs of their servers push it out of sight.
let firstFailure: string | undefined;
mocha.stderr.setEncoding('utf8').on('data', (text: string) => {
  process.stderr.write(text);
  firstFailure ??= /^Failure in ".{0,1500}/ms.exec(text)?.[0];
  const start = fatal === '' ? text.search(/^(# Fatal|FATAL ERROR)/m) : 0;
  if (start >= 0 && fatal.length < fatalLengthMax) fatal += text.slice(start);
});
mocha.on('exit', (code) => {
  if (code !== 0 && firstFailure !== undefined) {
    console.error(`The first failure of this run:\n${firstFailure}`);
  }
  if (code !== 0 && fatal !== '') {
    console.error(`A process has crashed during this run:\n${fatal.slice(0, fatalLengthMax)}`);
  }
  process.exitCode = code ?? 1;
  // A server that a failed test has left behind would keep the pipe open.
  setTimeout(() => process.exit(), 200).unref();
});
