// What the rest of Holt imports. The package does not export this file, so new names go here.
// Those of index.ts are public as `holt/resp`, and must keep working.

export { encodedLength } from './encoded-length.js';
export * from './index.js';
