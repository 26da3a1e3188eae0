#!/usr/bin/env node
// The program `holt`: sets what must be set before Node reads its first file, then runs `main.ts`.
//
// A log write waits for the disk in a thread of Node's pool, which has four by default, and each
// replica has one such write under way at a time. With fewer threads than replicas they would wait
// for each other, and for copies of snapshots. The pool is created once, by the first asynchronous
// file operation, and modules are loaded by one. That is why this file is not a module.

/** A server's maximum number of replicas, and some threads for other files. */
const threadCount = 99 + 5;

process.env.UV_THREADPOOL_SIZE ??= String(threadCount);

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

// `require` reads the eight hundred modules without a turn of the loop for each, in four fifths of
// the time. Early versions of Node 22 lack it, or warn of it.
const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
if (major === 20 || major > 23 || (major === 22 && minor >= 13)) require('./main.js');
else import('./main.js');
