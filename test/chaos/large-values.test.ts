import assert from 'node:assert/strict';
import { History, valueOfWrite } from './large-values.js';

describe('chaos: the history of a large value', () => {
  const history = new History();
  const replies = [undefined, 'OK', '-UNCERTAIN lost', 'OK', '-OOM disk'];
  for (const [at, reply] of replies.entries()) history.onReply(at + 1, reply);

  it('allows the last acknowledged write, and those with an unknown outcome', () => {
    const allowed = [1, 2, 3, 4, 5, 6].filter((write) => !history.faultOf(valueOfWrite(write)));
    assert.deepEqual(allowed, [1, 3, 4]);
  });

  it('allows a missing key only until a write is acknowledged', () => {
    assert.equal(new History().faultOf(undefined), undefined);
    assert.match(history.faultOf(undefined)!, /write 4 was acknowledged/);
  });

  it('finds a value that is mixed from two writes', () => {
    const mixed = valueOfWrite(4).slice(0, 500) + valueOfWrite(2).slice(500);
    assert.equal(history.faultOf(mixed), 'is damaged');
  });
});
