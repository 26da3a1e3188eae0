// How a command of `holt` fails.

import { accessHint } from './access.js';

export function exitWith(error: Error): never {
  process.stderr.write(`holt: ${error.message}${accessHint(error.message)}\n`);
  process.exit(1);
}
