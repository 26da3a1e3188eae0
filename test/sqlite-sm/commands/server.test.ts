import assert from 'node:assert/strict';
import { useMachine } from '../machine-fixture.js';

describe('DBSIZE and FLUSHALL', () => {
  const harness = useMachine();
  const run = (...args: string[]) => harness().run(...args);

  it('DBSIZE counts the keys of its database', () => {
    run('MSET', 'a', '1', 'b', '2', 'a', '3');
    harness().runIn(1, 'SET', 'c', '1');
    assert.equal(run('DBSIZE'), 2);
    assert.equal(harness().runIn(1, 'DBSIZE'), 1);
    assert.equal(harness().runIn(2, 'DBSIZE'), 0);
    run('DEL', 'a', 'b');
    assert.equal(run('DBSIZE'), 0);
  });

  for (const args of [[], ['ASYNC'], ['sync']]) {
    it(`FLUSHALL ${args.join(' ')} empties every database`, () => {
      run('SET', 'a', '1', 'EX', '10');
      harness().runIn(3, 'SET', 'b', '1');
      assert.equal(run('FLUSHALL', ...args), '+OK');
      assert.equal(run('DBSIZE'), 0);
      assert.equal(harness().runIn(3, 'DBSIZE'), 0);
      assert.equal(run('GET', 'a'), null);
      assert.equal(harness().machine.expiresCount(0), 0);
      assert.deepEqual(run('SCAN', '0'), ['0', []]);
      run('SET', 'a', '2');
      assert.equal(run('GET', 'a'), '2');
    });
  }

  it('refuse what they do not know', () => {
    assert.equal(run('FLUSHALL', 'NOW'), '-ERR syntax error');
    assert.equal(run('FLUSHALL', 'ASYNC', 'SYNC'), '-ERR syntax error');
    assert.equal(run('DBSIZE', 'x'), "-ERR wrong number of arguments for 'dbsize' command");
  });

  for (const args of [[], ['ASYNC'], ['sync']]) {
    it(`FLUSHDB ${args.join(' ')} empties its database alone`, () => {
      run('SET', 'a', '1', 'EX', '10');
      harness().runIn(3, 'SET', 'a', '1');
      assert.equal(run('FLUSHDB', ...args), '+OK');
      assert.equal(run('DBSIZE'), 0);
      assert.equal(run('GET', 'a'), null);
      assert.equal(harness().machine.expiresCount(0), 0);
      assert.deepEqual(run('SCAN', '0'), ['0', []]);
      assert.equal(harness().runIn(3, 'GET', 'a'), '1');
      assert.equal(run('SETNX', 'a', '2'), 1);
      assert.equal(run('GET', 'a'), '2');
    });
  }

  it('FLUSHALL takes along what FLUSHDB left', () => {
    run('SET', 'a', '1');
    harness().runIn(1, 'SET', 'a', '1');
    run('FLUSHDB');
    run('FLUSHALL');
    run('SET', 'a', '2');
    harness().machine.reclaim(100);
    assert(!harness().machine.hasGarbage);
    assert.equal(run('GET', 'a'), '2');
    harness().reopen();
    assert.equal(run('GET', 'a'), '2');
  });

  for (const name of ['FLUSHALL', 'FLUSHDB']) {
    it(`${name} of a script that fails is undone, in the file as well`, () => {
      harness().raiseVersion();
      run('SET', 'a', '1');
      run('SADD', 'b', 'x');
      harness().machine.save();
      run('SET', 'c', '1');
      assert.match(
        String(run('EVAL', `redis.call('${name}') error('no')`, '0')),
        /^-ERR user_script:1: no script/,
      );
      for (let time = 0; time < 2; time += 1) {
        assert.deepEqual([run('MGET', 'a', 'c'), run('SMEMBERS', 'b')], [['1', '1'], ['x']]);
        run('SET', 'd', '1');
        harness().reopen();
      }
    });
  }

  it('SWAPDB is refused below apply version 11', () => {
    assert.equal(
      run('SWAPDB', '0', '1'),
      '-ERR SWAPDB is not supported: databases cannot be exchanged in a cluster',
    );
  });
});
