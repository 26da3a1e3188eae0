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
const majorMin = 26;

function refuse(reason: string): never {
  process.stderr.write(`holt: ${reason}\n`);
  process.exit(1);
}

if (Number.parseInt(node, 10) < majorMin) {
  refuse(`Node.js ${node} is not supported: use ${majorMin} or newer`);
}

// Scripts call `holt cli` in loops, so it has a small bundle of its own.
const shell = process.argv[2] === 'cli' && require('../bundles/shell.cjs');

if (shell && !shell.wantsHelp(process.argv.slice(3))) {
  shell.startShell(process.argv.slice(3));
} else {
  // `import` would start Node's thread pool before a server can size it (`server/thread-pool.ts`).
  // That is why this file is not a module.
  try {
    const { startIfSimple } = require(`${folder}/quick-start.js`);
    if (!startIfSimple(process.argv.slice(2))) require(`${folder}/main.js`);
  } catch (error) {
    const { message } = error as Error;
    if (message.startsWith('Cannot load SQLite')) refuse(message);
    throw error;
  }
}
