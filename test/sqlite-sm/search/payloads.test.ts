import assert from 'node:assert/strict';
import { errorsOf, serveCalls, turnUntil, useEngines } from './requests.js';

describe('Payloads', () => {
  const open = useEngines();

  function filled() {
    const harness = open();
    harness.create('index', 'PAYLOAD_FIELD p SCHEMA t TEXT');
    harness.run('HSET', 'a', 't', 'one', 'p', 'aaaacccc');
    harness.run('HSET', 'b', 't', 'two', 'p', 'aaaabbbb');
    harness.run('HSET', 'c', 't', 'one');
    harness.run('HSET', 'd', 't', 'two', 'p', 'short');
    return harness;
  }

  it('are returned by WITHPAYLOADS instead of among the fields', () => {
    const reply = filled().query('FT.SEARCH', 'index', 'one', 'WITHPAYLOADS');
    assert.deepEqual(reply, [2, 'a', 'aaaacccc', ['t', 'one'], 'c', null, ['t', 'one']]);
  });

  it('are not sent to an older coordinator, which could not unpack them', () => {
    const harness = filled();
    const search = ['FT.SEARCH', 'index', 'one'];
    const served = serveCalls(harness, [[...search, 'WITHPAYLOADS'], search]);
    turnUntil(harness, () => served.answer !== undefined);
    assert.deepEqual(errorsOf(served), ['WITHPAYLOADS needs an upgrade of this server', undefined]);
  });

  it('are compared bit by bit by HAMMING, if they have the same length', () => {
    const harness = filled();
    const scores = (...options: string[]) =>
      String(harness.keysOf('index', 'one|two', 'SCORER', 'HAMMING', 'WITHSCORES', ...options));
    assert.equal(scores('PAYLOAD', 'aaaabbbc'), 'b,0.5,a,0.25,c,0,d,0');
    assert.equal(scores(), 'a,0,b,0,c,0,d,0');
    assert.match(
      scores('PAYLOAD', 'short', 'EXPLAINSCORE', 'WITHPAYLOADS'),
      /^d,1,.*distance 0\),,short,a,/,
    );
  });

  it('leave their document out if they are too long', () => {
    const harness = filled();
    harness.run('HSET', 'a', 'p', 'x'.repeat(64 * 1024 + 1));
    assert.deepEqual(harness.keysOf('index', 'one'), ['c']);
  });

  it('come from a path of a JSON document', () => {
    const harness = open();
    harness.create('index', 'ON JSON PAYLOAD_FIELD $.p SCHEMA $.t TEXT');
    harness.run('JSON.SET', 'a', '$', '{"p":"x"}');
    assert.deepEqual(harness.keysOf('index', '*', 'WITHPAYLOADS'), ['a', 'x']);
  });
});
