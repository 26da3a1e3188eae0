// `import { start } from 'holt'`: temporary servers for the tests of applications.
// See docs/testing.md.

export { type Holt, type HoltServer, type StartOptions, start } from './start.js';
