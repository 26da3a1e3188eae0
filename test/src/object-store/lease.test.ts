import assert from 'node:assert/strict';
import { Lease } from '../../../src/object-store/lease.js';
import { MemoryStore } from './memory-store.js';

describe('A lease in a bucket', () => {
  let store: MemoryStore;
  const leases: Lease[] = [];
  const lease = (owner: string) => leases[leases.push(new Lease(store, 'lease-', owner)) - 1]!;
  beforeEach(() => {
    store = new MemoryStore();
  });
  afterEach(() => Promise.all(leases.splice(0).map((each) => each.release())));

  it('goes to exactly one of simultaneous contenders, until it is released', async () => {
    const results = await Promise.all(['b', 'a', 'c'].map((owner) => lease(owner).acquire()));
    assert.deepEqual(results, [false, true, false]);
    assert.equal(await lease('0').acquire(), false);
    await leases[1]!.release();
    assert.deepEqual(store.keys(), []);
    assert(await lease('c').acquire());
  });

  it('returns at once to an owner that has restarted', async () => {
    assert(await lease('a').acquire());
    assert(await lease('a').acquire());
  });

  it('expires by the clock of the store, and its old owner learns that', async () => {
    const [first, second] = [lease('a'), lease('b')];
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
