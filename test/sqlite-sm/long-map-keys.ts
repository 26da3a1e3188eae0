import assert from 'node:assert/strict';

/** Fails if `run` puts a string into a `Map` or `Set` that V8 hashes by its length alone. */
export function assertNoLongMapKeys(run: () => void): void {
  let failure: Error | undefined;
  const check = (key: unknown): void => {
    if (typeof key === 'string' && key.length > 16_383) failure ??= new Error('A long map key');
  };
  const [{ set }, { add }] = [Map.prototype, Set.prototype];
  Map.prototype.set = function (key, value) {
    check(key);
    return set.call(this, key, value);
  };
  Set.prototype.add = function (key) {
    check(key);
    return add.call(this, key);
  };
  try {
    run();
  } finally {
    Map.prototype.set = set;
    Set.prototype.add = add;
  }
  assert.ifError(failure);
}
