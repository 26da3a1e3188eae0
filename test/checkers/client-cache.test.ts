import assert from 'node:assert/strict';
import { ClientCache } from './client-cache.js';

describe('The checker of client-side caches', () => {
  function afterOwnWrite(): ClientCache {
    const cache = new ClientCache();
    cache.onRead('a', 'old');
    cache.onWritten('a', 'SET a new');
    return cache;
  }

  it('finds a value that outlives the reply to an own write', () => {
    const cache = afterOwnWrite();
    cache.onInvalidated(['b']);
    assert.throws(() => cache.check(), /a is still old after SET a new/);
  });

  it('accepts an invalidation that arrives together with the reply', () => {
    for (const keys of [['a'], null]) {
      const cache = afterOwnWrite();
      cache.onInvalidated(keys);
      assert.doesNotThrow(() => cache.check());
    }
  });
});
