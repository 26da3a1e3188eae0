import assert from 'node:assert/strict';
import { BucketLock } from '../../../src/object-store/bucket-lock.js';
import { MemoryStore } from './memory-store.js';

describe('A lock in a bucket', () => {
  let store: MemoryStore;
  const locks: BucketLock[] = [];
  const lock = (owner: string) => locks[locks.push(new BucketLock(store, 'lock-', owner)) - 1]!;
  beforeEach(() => {
    store = new MemoryStore();
  });
  afterEach(() => Promise.all(locks.splice(0).map((each) => each.release())));

  it('goes to exactly one of simultaneous contenders, until it is released', async () => {
    const results = await Promise.all(['b', 'a', 'c'].map((owner) => lock(owner).acquire()));
    assert.deepEqual(results, [false, true, false]);
    assert.equal(await lock('0').acquire(), false);
    await locks[1]!.release();
    assert.deepEqual(store.keys(), []);
    assert(await lock('c').acquire());
  });

  it('returns at once to an owner that has restarted', async () => {
    assert(await lock('a').acquire());
    assert(await lock('a').acquire());
  });

  it('expires by the clock of the store, and its old owner learns that', async () => {
    const [first, second] = [lock('a'), lock('b')];
    await first.acquire();
    await first.extend(60_000);
    store.nowMs = 179_000;
    assert.equal(await second.acquire(), false);
    store.nowMs = 180_000;
    assert(await second.acquire());
    await assert.rejects(first.confirm(), /Another server has taken over/);
    await second.confirm();
  });
});
