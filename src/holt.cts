#!/usr/bin/env node
// The program `holt`: prepares the process, then runs `quick-start.ts` or `main.ts`.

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

// Early versions of Node.js 22 cannot `require` a module, or warn about it.
const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
if (major === 20 || major > 23 || (major === 22 && minor >= 13)) {
  const { startIfSimple } = require(`${folder}/quick-start.js`);
  if (!startIfSimple(process.argv.slice(2))) require(`${folder}/main.js`);
} else {
  // `import` starts Node's thread pool before a server can size it (`server/thread-pool.ts`), so it
  // gets the largest size. That is why this file is not a module.
  process.env.UV_THREADPOOL_SIZE ??= '104';
  import(`${folder}/main.js`);
}
