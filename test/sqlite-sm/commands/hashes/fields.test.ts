import assert from 'node:assert/strict';
import { raiseVersionArgs } from '../../../../sqlite-sm/index.js';
import { alignedApplyVersion } from '../../apply-versions.js';
import { MachineHarness, useMachine } from '../../machine-fixture.js';

describe('Commands of hashes', () => {
  const harness = useMachine();
  beforeEach(() => harness().raiseVersion());

  const run = (...args: string[]) => harness().run(...args);

  it('HSET counts the fields that are new', () => {
    assert.equal(run('HSET', 'h', 'a', '1', 'b', '2', 'a', '3'), 2);
    assert.equal(run('HSET', 'h', 'a', '4', 'c', '5'), 1);
    assert.deepEqual(run('HGETALL', 'h'), ['a', '4', 'b', '2', 'c', '5']);
  });

  it('HSET wants a value for each field', () => {
    assert.equal(
      run('HSET', 'h', 'a', '1', 'b'),
      "-ERR wrong number of arguments for 'hset' command",
    );
    assert.equal(run('EXISTS', 'h'), 0);
  });

  it('HGET finds nothing in nothing', () => {
    assert.equal(run('HGET', 'h', 'a'), null);
    run('HSET', 'h', 'a', '1');
    assert.equal(run('HGET', 'h', 'b'), null);
    assert.deepEqual(run('HGETALL', 'none'), []);
  });

  it('HDEL deletes the key with its last field', () => {
    run('HSET', 'h', 'a', '1', 'b', '2', 'c', '3');
    assert.equal(run('HDEL', 'h', 'b', 'none', 'b'), 1);
    assert.deepEqual(run('HGETALL', 'h'), ['a', '1', 'c', '3']);
    assert.equal(run('HDEL', 'h', 'a', 'c', 'a'), 2);
    assert.equal(run('EXISTS', 'h'), 0);
    assert.equal(run('HDEL', 'h', 'a'), 0);
    assert.equal(run('EXISTS', 'h'), 0);
  });

  it('a hash is of another type than a string', () => {
    const wrongType = '-WRONGTYPE Operation against a key holding the wrong kind of value';
    run('SET', 's', 'x');
    for (const command of [
      ['HSET', 's', 'a', '1'],
      ['HGET', 's', 'a'],
      ['HDEL', 's', 'a'],
      ['HGETALL', 's'],
      ['HMSET', 's', 'a', '1'],
      ['HSETNX', 's', 'a', '1'],
      ['HMGET', 's', 'a'],
      ['HEXISTS', 's', 'a'],
      ['HSTRLEN', 's', 'a'],
      ['HLEN', 's'],
      ['HINCRBY', 's', 'a', '1'],
      ['HINCRBYFLOAT', 's', 'a', '1'],
      ['HKEYS', 's'],
      ['HVALS', 's'],
      ['HSCAN', 's', '0'],
      ['HRANDFIELD', 's'],
      ['HRANDFIELD', 's', '1'],
    ]) {
      assert.equal(run(...command), wrongType);
    }
    run('HSET', 'h', 'a', '1');
    for (const command of [
      ['GET', 'h'],
      ['INCR', 'h'],
      ['APPEND', 'h', 'x'],
      ['STRLEN', 'h'],
      ['GETRANGE', 'h', '0', '-1'],
      ['SETRANGE', 'h', '0', 'x'],
      ['GETSET', 'h', 'x'],
      ['GETDEL', 'h'],
      ['GETEX', 'h'],
      ['INCRBYFLOAT', 'h', '1'],
      ['SET', 'h', 'x', 'GET'],
    ]) {
      assert.equal(run(...command), wrongType, command[0]);
    }
    assert.deepEqual(run('MGET', 'h', 's'), [null, 'x']);
    assert.equal(run('TYPE', 'h'), '+hash');
    assert.deepEqual(run('SCAN', '0', 'TYPE', 'hash'), ['0', ['h']]);
  });

  it('HMSET, HSETNX, HMGET, HEXISTS, HSTRLEN and HLEN', () => {
    assert.equal(run('HMSET', 'h', 'a', '1', 'b', 'two'), '+OK');
    assert.equal(run('HSETNX', 'h', 'a', '2'), 0);
    assert.equal(run('HSETNX', 'h', 'c', ''), 1);
    assert.deepEqual(run('HMGET', 'h', 'a', 'none', 'c', 'a'), ['1', null, '', '1']);
    assert.deepEqual([run('HEXISTS', 'h', 'c'), run('HEXISTS', 'h', 'd')], [1, 0]);
    assert.deepEqual([run('HSTRLEN', 'h', 'b'), run('HSTRLEN', 'h', 'd')], [3, 0]);
    assert.deepEqual([run('HLEN', 'h'), run('HLEN', 'none')], [3, 0]);
    assert.deepEqual(run('HMGET', 'none', 'a', 'b'), [null, null]);
  });

  it('HINCRBY and HINCRBYFLOAT', () => {
    assert.equal(run('HINCRBY', 'h', 'a', '5'), 5);
    assert.equal(run('HINCRBY', 'h', 'a', '-7'), -2);
    assert.equal(run('HINCRBY', 'h', 'a', 'x'), '-ERR value is not an integer or out of range');
    assert.equal(run('HINCRBYFLOAT', 'h', 'a', '0.5'), '-1.5');
    assert.equal(run('HINCRBY', 'h', 'a', '1'), '-ERR hash value is not an integer');
    run('HSET', 'h', 'a', 'x', 'b', '9223372036854775807');
    assert.equal(run('HINCRBYFLOAT', 'h', 'a', '1'), '-ERR hash value is not a float');
    assert.equal(run('HINCRBY', 'h', 'b', '1'), '-ERR increment or decrement would overflow');
    assert.equal(run('HINCRBYFLOAT', 'new', 'a', 'inf'), '-ERR value is NaN or Infinity');
    assert.equal(run('EXISTS', 'new'), 0);
  });

  it('HKEYS, HVALS and HSCAN go through all fields', () => {
    run('HSET', 'h', 'a', '1', 'b', '2', 'ab', '3');
    assert.deepEqual(run('HKEYS', 'h'), ['a', 'b', 'ab']);
    assert.deepEqual(run('HVALS', 'h'), ['1', '2', '3']);
    assert.deepEqual(run('HSCAN', 'h', '0', 'COUNT', '1', 'MATCH', 'a*'), [
      '0',
      ['a', '1', 'ab', '3'],
    ]);
    assert.equal(run('HSCAN', 'h', '0', 'COUNT', '0'), '-ERR syntax error');
    assert.equal(run('HSCAN', 'h', '0', 'TYPE', 'x'), '-ERR syntax error');
    assert.equal(run('HSCAN', 'h', 'x'), '-ERR invalid cursor');
    assert.deepEqual(run('HSCAN', 'none', '0', 'COUNT', '0'), ['0', []]);
  });

  it('HSCAN meets each field of a large hash that is there all the time once', () => {
    const names = Array.from({ length: 600 }, (_, i) => `field ${i}`);
    for (const name of names) run('HSET', 'h', name, 'x');
    const met: string[] = [];
    let cursor = '0';
    let calls = 0;
    do {
      const reply = run('HSCAN', 'h', cursor, 'COUNT', '30') as [string, string[]];
      cursor = reply[0];
      met.push(...reply[1].filter((_, i) => i % 2 === 0));
      run('HDEL', 'h', `field ${calls}`);
      run('HSET', 'h', `later ${calls}`, 'x');
      calls++;
    } while (cursor !== '0');
    assert(calls > 15);
    assert.deepEqual(met.filter((name) => name.startsWith('field')).sort(), names.sort());
  });

  it('HRANDFIELD chooses fields', () => {
    assert.equal(run('HRANDFIELD', 'none'), null);
    assert.deepEqual(run('HRANDFIELD', 'none', '3'), []);
    for (let i = 0; i < 20; i++) run('HSET', 'h', `${i}`, `value ${i}`);
    assert.match(String(run('HRANDFIELD', 'h')), /^\d+$/);
    const distinct = run('HRANDFIELD', 'h', '15') as string[];
    assert.equal(new Set(distinct).size, 15);
    assert.equal((run('HRANDFIELD', 'h', '99') as string[]).length, 20);
    assert.equal((run('HRANDFIELD', 'h', '-99') as string[]).length, 99);
    const pairs = run('HRANDFIELD', 'h', '-5', 'WITHVALUES') as string[];
    assert.equal(pairs.length, 10);
    for (let i = 0; i < 10; i += 2) assert.equal(pairs[i + 1], `value ${pairs[i]}`);
    assert.equal(run('HRANDFIELD', 'h', '1', 'x'), '-ERR syntax error');
    assert.equal(
      run('HRANDFIELD', 'h', '-9223372036854775808'),
      '-ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807',
    );
  });

  it('SET takes the place of a hash', () => {
    run('HSET', 'h', 'a', '1');
    run('EXPIRE', 'h', '100');
    assert.equal(run('SET', 'h', 'x', 'KEEPTTL'), '+OK');
    assert.deepEqual([run('GET', 'h'), run('TTL', 'h')], ['x', 100]);
    run('DEL', 'h');
    run('HSET', 'h', 'a', '1');
    assert.equal(run('SET', 'h', 'x'), '+OK');
    assert.deepEqual([run('TYPE', 'h'), run('TTL', 'h')], ['+string', -1]);
  });

  it('OBJECT ENCODING is hashtable from the first long hash on', () => {
    run('HSET', 'h', 'a', 'x'.repeat(64));
    assert.equal(run('OBJECT', 'ENCODING', 'h'), 'listpack');
    run('HSET', 'h', 'b', 'x'.repeat(65));
    run('HDEL', 'h', 'b');
    assert.equal(run('OBJECT', 'ENCODING', 'h'), 'hashtable');
    for (let i = 0; i < 512; i++) run('HSET', 'many', `${i}`, '');
    assert.equal(run('OBJECT', 'ENCODING', 'many'), 'listpack');
    run('HSET', 'many', 'one more', '');
    assert.equal(run('OBJECT', 'ENCODING', 'many'), 'hashtable');
  });

  it('OBJECT ENCODING has the limit of earlier releases while one of them takes part', () => {
    const mixed = new MachineHarness();
    mixed.run(...raiseVersionArgs(alignedApplyVersion - 1).map(String));
    for (let i = 0; i < 129; i++) mixed.run('HSET', 'many', `${i}`, '');
    assert.equal(mixed.run('OBJECT', 'ENCODING', 'many'), 'hashtable');
    mixed.raiseVersion();
    assert.equal(mixed.run('OBJECT', 'ENCODING', 'many'), 'hashtable');
    mixed.machine.close();
  });

  it('MEMORY USAGE grows with the fields, and asks some of them', () => {
    const usage = (...options: string[]) => run('MEMORY|USAGE', 'USAGE', 'h', ...options) as number;
    run('HSET', 'h', 'a', '1');
    const small = usage();
    for (let i = 0; i < 2000; i++) run('HSET', 'h', `field ${i}`, 'x'.repeat(100));
    assert(usage('SAMPLES', '0') > small + 2000 * 100);
    assert(usage('SAMPLES', '1') < usage());
    assert(usage() < usage('SAMPLES', '0'));
  });

  it('they are unknown until the group has agreed on them', () => {
    const older = new MachineHarness();
    assert.equal(older.run('HSET', 'h', 'a', '1'), "-ERR unknown command 'hset'");
    assert.equal(older.read('HGET', 'h', 'a'), "-ERR unknown command 'hget'");
    assert.equal(older.run('EXISTS', 'h'), 0);
    older.machine.close();
  });
});
