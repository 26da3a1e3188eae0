import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import {
  commandKeys,
  findCommand,
  raiseVersionArgs,
  recordBudgetApplyVersion,
  takeSlotsArgs,
} from '../../../sqlite-sm/index.js';
import { useMachine } from '../machine-fixture.js';

describe('SORT and SORT_RO', () => {
  const harness = useMachine();
  beforeEach(() => harness().raiseVersion());

  const run = (...args: string[]) => harness().run(...args);

  it('sort by number, by text, and by other keys', () => {
    run('RPUSH', 'l', '10', '9', '1.5');
    assert.deepEqual(run('SORT', 'l'), ['1.5', '9', '10']);
    assert.deepEqual(run('SORT_RO', 'l', 'ALPHA', 'DESC'), ['9', '10', '1.5']);
    run('MSET', 'w:10', '1', 'w:9', '2', 'w:1.5', '3');
    assert.deepEqual(run('SORT', 'l', 'BY', 'w:*', 'LIMIT', '1', '5', 'GET', '#', 'GET', 'w:*'), [
      '9',
      '2',
      '1.5',
      '3',
    ]);
    assert.equal(run('SORT', 'l', 'STORE', 'to'), 3);
    assert.deepEqual(run('LRANGE', 'to', '0', '-1'), ['1.5', '9', '10']);
    run('RPUSH', 'l', 'x');
    assert.match(run('SORT', 'l') as string, /can't be converted into double/);
  });

  it('name the key that is stored to, wherever it stands', () => {
    const keysOf = (...args: string[]) => {
      const words = args.map((word) => Buffer.from(word));
      return commandKeys(findCommand(words[0]!)!, words).map(String);
    };
    assert.deepEqual(keysOf('SORT', 'l', 'BY', 'store', 'STORE', 'to', 'DESC'), ['l', 'to']);
    assert.deepEqual(keysOf('SORT', 'l', 'DESC'), ['l']);
    assert.deepEqual(keysOf('SORT_RO', 'l', 'STORE', 'to'), ['l']);
  });

  it('look up patterns only where all slots are at hand', () => {
    run('RPUSH', 'l', '1');
    run(...takeSlotsArgs([[0, 5000]]).map(String));
    assert.match(run('SORT', 'l', 'BY', 'w:*') as string, /BY option of SORT denied/);
    assert.match(run('SORT', 'l', 'GET', 'w:*') as string, /GET option of SORT denied/);
    assert.deepEqual(run('SORT', 'l', 'GET', '#'), ['1']);
    assert.deepEqual(run('SORT', 'l', 'BY', 'nosort'), ['1']);
  });
});

describe('SORT of a set without a sort order', () => {
  const harness = useMachine();
  const members = ['b', 'a', 'c', 'aa'];
  const sortInScript = (...options: string[]) =>
    harness().run('EVAL', "return redis.call('sort', KEYS[1], unpack(ARGV))", '1', 's', ...options);

  it('gives a script the members in alphabetical order, and others the order of SMEMBERS', () => {
    harness().raiseVersion();
    harness().run('SADD', 's', ...members);
    assert.deepEqual(sortInScript('BY', '_'), ['a', 'aa', 'b', 'c']);
    assert.deepEqual(sortInScript('BY', 'nosort', 'DESC', 'LIMIT', '0', '3'), ['c', 'b', 'aa']);
    const readOnly = "return redis.call('sort_ro', KEYS[1], 'by', '_', 'get', '#')";
    assert.deepEqual(harness().read('EVAL_RO', readOnly, '1', 's'), ['a', 'aa', 'b', 'c']);
    assert.match(String(sortInScript('BY')), /syntax error/);
    assert.deepEqual(harness().run('SORT', 's', 'BY', '_'), members);
  });

  it('leaves them unsorted under earlier apply versions', () => {
    harness().run(...raiseVersionArgs(recordBudgetApplyVersion - 1));
    harness().run('SADD', 's', ...members);
    assert.deepEqual(sortInScript('BY', '_'), members);
  });
});
