import assert from 'node:assert/strict';
import fs from 'node:fs';
import { driverName } from '../../sqlite-sm/driver.js';

describe('The SQLite driver', () => {
  const lock = new URL('../../../package-lock.json', import.meta.url);
  const { packages } = JSON.parse(fs.readFileSync(lock, 'utf8'));

  for (const [node, nodeApiVersion, major] of [
    ['20', 9, '12'],
    ['24', 10, '13'],
  ] as const) {
    it(`is better-sqlite3 ${major} on Node.js ${node}, and may be missing elsewhere`, () => {
      const { version, optional } = packages[`node_modules/${driverName(nodeApiVersion)}`];
      assert.deepEqual([version.split('.')[0], optional], [major, true]);
    });
  }
});
