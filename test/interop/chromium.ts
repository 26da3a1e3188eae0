import assert from 'node:assert/strict';
import fs from 'node:fs';
import { delimiter, join } from 'node:path';

export function chromiumPath(): string {
  const paths = (process.env.PATH ?? '').split(delimiter).map((each) => join(each, 'chromium'));
  const found = paths.find((path) => fs.existsSync(path));
  assert(found, 'This test needs Chromium: apt-get install chromium');
  return found;
}
