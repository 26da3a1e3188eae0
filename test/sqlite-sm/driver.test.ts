import assert from 'node:assert/strict';
import fs from 'node:fs';
import { connect, driverName, loadDriver } from '../../sqlite-sm/storage/driver.js';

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

  it('is not tied to version 12 under any name, so npm compiles nothing on Node.js 24', () => {
    const manifest = JSON.parse(fs.readFileSync(new URL('package.json', lock), 'utf8'));
    assert.deepEqual(manifest.optionalDependencies, packages[''].optionalDependencies);
    for (const nodeApiVersion of [9, 10]) {
      assert.match(manifest.optionalDependencies[driverName(nodeApiVersion)], /\^13\./);
    }
  });

  it('is not built from the lockfile where version 13 runs', () => {
    const { engines } = packages['node_modules/better-sqlite3'];
    const advice = 'Restore the range: see docs/decisions/runtime.md#sqlite-driver';
    assert.equal(engines.node, '<22.14 || >=23 <23.6', advice);
  });

  it('is refused before it can crash a Node.js that is too old for it', () => {
    const load = (name: string): unknown => {
      assert.equal(name, 'better-sqlite3/package.json');
      return { version: '13.2.0' };
    };
    assert.throws(() => loadDriver({ node: '22.13.1', napi: '9' }, load), {
      message: /13\.2\.0 does not run on Node\.js 22\.13\.1.*npm install better-sqlite3@12/,
    });
  });

  it('says so when its binary does not fit the system or Node.js', () => {
    const failingWith = (text: string) =>
      new Proxy(Object, { construct: () => assert.fail(new Error(text)) }) as never;
    for (const symbol of ['GLIBC_2.34', 'GLIBCXX_3.4.29']) {
      const text = `/lib64/lib.so.6: version \`${symbol}' not found (required by linux-x64.node)`;
      assert.throws(() => connect(':memory:', {}, failingWith(text)), {
        message: new RegExp(`too old \\(it lacks ${symbol}\\).*glibc 2\\.34 or newer`),
      });
    }
    for (const text of ['using\nNODE_MODULE_VERSION 115', 'Could not locate the bindings file.']) {
      assert.throws(() => connect(':memory:', {}, failingWith(text)), /not built for Node/);
    }
    assert.throws(() => connect(':memory:', {}, failingWith('other')), { message: 'other' });
  });
});
