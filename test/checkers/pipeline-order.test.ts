import assert from 'node:assert/strict';
import { findWrongReply } from './pipeline-order.js';

describe('The checker of the order in a pipeline', () => {
  const steps = [
    { command: ['RPUSH', 'k', 'x'] },
    { command: ['BLPOP', 'k', '0.001'], expected: /"x"/ },
  ];

  it('finds a timeout that has overtaken a write', () => {
    assert.match(findWrongReply(steps, [1, null])!, /null .* RPUSH k x; BLPOP k 0.001/);
    assert.equal(findWrongReply(steps, [1, ['k', 'x']]), undefined);
  });

  it('draws no conclusion after a command that may not have run', () => {
    assert.equal(findWrongReply(steps, ['-UNCERTAIN no leader', null]), undefined);
    assert.notEqual(findWrongReply(steps, ['-ERR internal error', null]), undefined);
  });
});
