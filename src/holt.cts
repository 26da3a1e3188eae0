#!/usr/bin/env node
// The program `holt`: prepares the process, then runs the shell, `quick-start.ts` or `main.ts`.
//
// Node.js 12 must be able to parse this file, so that it can say which version Holt needs.

// Process 1, as in a container, is not ended by a signal for which it has no handler. A server
// would miss a request to stop while it starts, and other commands always.
if (process.pid === 1) {
  for (const [signal, number] of [
    ['SIGINT', 2],
    ['SIGTERM', 15],
  ] as const) {
    process.on(signal, () => {
      if (process.listenerCount(signal) === 1) process.exit(128 + number);
    });
  }
}

// The bundle starts faster. Source maps, for debuggers and profilers, describe the single modules.
const folder = process.sourceMapsEnabled ? '.' : '../bundles';

const { node } = process.versions;
const [major = 0, minor = 0] = node.split('.').map(Number);
const wrongVersion = `Node.js ${node} is not supported: use 22.14 or newer, or 20.19`;

function refuse(reason: string): never {
  process.stderr.write(`holt: ${reason}\n`);
  process.exit(1);
}

function onLoadError(error: Error): never {
  if (major === 21 || (major === 22 && minor < 12)) refuse(wrongVersion);
  if (error.message.startsWith('Cannot load SQLite')) refuse(error.message);
  throw error;
}

if (major < 20 || (major === 20 && minor < 19)) refuse(wrongVersion);

// Early versions of Node.js 22 cannot `require` a module, or warn about it.
const canRequireModules = major === 20 || major > 23 || (major === 22 && minor >= 13);

// Scripts call `holt cli` in loops, so it has a small bundle of its own.
const shell = process.argv[2] === 'cli' && require('../bundles/shell.cjs');

if (shell && !shell.wantsHelp(process.argv.slice(3))) {
  shell.startShell(process.argv.slice(3));
} else if (canRequireModules) {
  try {
    const { startIfSimple } = require(`${folder}/quick-start.js`);
    if (!startIfSimple(process.argv.slice(2))) require(`${folder}/main.js`);
  } catch (error) {
    onLoadError(error as Error);
  }
} else {
  // `import` starts Node's thread pool before a server can size it (`server/thread-pool.ts`), so it
  // gets the largest size. That is why this file is not a module.
  if (process.env.UV_THREADPOOL_SIZE === undefined) process.env.UV_THREADPOOL_SIZE = '104';
  import(`${folder}/main.js`).catch(onLoadError);
}
