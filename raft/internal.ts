// What the rest of Holt imports. The package does not export this file, so new names go here.
// Those of index.ts are public as `holt/raft`, and must keep working.

export * from './index.js';
