import assert from 'node:assert/strict';
import { connect } from '../../sqlite-sm/storage/driver.js';

describe('The SQLite driver', () => {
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
