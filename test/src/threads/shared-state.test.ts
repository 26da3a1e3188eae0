import assert from 'node:assert/strict';
import { SharedState, stateOrigin } from '../../../src/threads/index.js';

describe('Shared state', () => {
  const first = { limit: 1, key: Buffer.from('a') };
  let copies: SharedState<typeof first>[];

  beforeEach(() => {
    const origin = stateOrigin(first);
    copies = [0, 1, 2].map(() => new SharedState(origin));
  });
  afterEach(() => {
    for (const copy of copies) copy.close();
  });

  it('shows a change to a copy that catches up, without a turn of the event loop', () => {
    const changes: object[] = [];
    copies[1]!.onChange = (change) => changes.push(change);
    copies[0]!.change({ key: Buffer.from('b') });
    copies[1]!.catchUp();
    copies[1]!.catchUp();
    assert.deepEqual(changes, [{ key: Buffer.from('b') }]);
  });

  it('ends the same everywhere after concurrent changes', () => {
    copies[0]!.change({ limit: 2, key: Buffer.from('b') });
    copies[1]!.change({ limit: 3 });
    for (const copy of copies) {
      copy.catchUp();
      assert.deepEqual(copy.values, { limit: 3, key: Buffer.from('b') });
    }
  });
});
