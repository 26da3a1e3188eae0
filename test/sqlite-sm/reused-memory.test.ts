import assert from 'node:assert/strict';
import { releaseReply } from '../../sqlite-sm/index.js';
import { toBuffer, useMachine } from './machine-fixture.js';

describe('Memory of values that is reused', () => {
  const harness = useMachine();
  const get = (name: string): Buffer =>
    harness().machine.read(0, ['GET', name].map(toBuffer), harness().machine.lastStamp) as Buffer;

  it('gets values of any length by SET, and leaves its neighbours alone', () => {
    harness().run('MSET', 'a', 'before', 'b', 'middle', 'c', 'behind');
    for (const length of [6, 11, 12, 4, 0, 127, 128, 4096, 4100, 65_531, 65_532, 65_531, 6]) {
      const value = String(length % 10).repeat(length);
      harness().run('SET', 'b', value);
      assert.deepEqual(['a', 'b', 'c'].map(get).map(String), ['before', value, 'behind']);
    }
  });

  it('is written back after a SET', () => {
    for (const value of ['old', 'new']) {
      harness().run('SET', 'a', value);
      harness().reopen();
      assert.equal(String(get('a')), value);
    }
  });

  it('does not change a reply that is still in use', () => {
    harness().run('MSET', 'a', 'one', 'b', 'two');
    const [released, kept] = [get('a'), get('b')];
    releaseReply(released);
    harness().run('SET', 'b', 'new');
    assert.deepEqual([get('b'), get('b'), kept].map(String), ['new', 'new', 'two']);
  });

  it('holds the next reply when the last one was released', () => {
    harness().run('MSET', 'a', 'one', 'b', 'two');
    const first = get('a');
    releaseReply(first);
    const second = get('b');
    assert.deepEqual([second.byteOffset, String(second)], [first.byteOffset, 'two']);
  });
});
