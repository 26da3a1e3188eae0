// The seed or the test that last found each bug. Trying it first saves most of the search, and a
// stale hint costs only one run.

import fs from 'node:fs';
import { resolve } from 'node:path';

const path = resolve(import.meta.dirname, '../../../test/mutants/hints.json');

export function readHints(): Readonly<Record<string, number | string>> {
  return JSON.parse(fs.readFileSync(path, 'utf8'));
}

export function saveHint(mutant: string, hint: number | string): void {
  const hints = { ...readHints(), [mutant]: hint };
  fs.writeFileSync(path, `${JSON.stringify(hints, Object.keys(hints).sort(), 2)}\n`);
}
