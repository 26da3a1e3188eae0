// The first argument is the file through which the test counts rounds and stops them: see
// ../application.ts.

import fs from 'node:fs';

const path = process.argv[2];
const file = fs.openSync(path, 'a');

export const isRunning = () => fs.existsSync(path);

export function anotherRound() {
  fs.writeSync(file, '.');
  return isRunning();
}
