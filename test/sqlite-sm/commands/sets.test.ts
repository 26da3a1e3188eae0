import assert from 'node:assert/strict';
import { PlainSet } from '../../../sqlite-sm/types/set/set.js';
import { useMachine } from '../machine-fixture.js';

const wrongType = '-WRONGTYPE Operation against a key holding the wrong kind of value';

describe('Commands of sets', () => {
  const harness = useMachine();
  beforeEach(() => harness().raiseVersion());

  const run = (...args: string[]) => harness().run(...args);

  it('SADD, SREM and SCARD count members once', () => {
    assert.equal(run('SADD', 's', 'a', 'b', 'a'), 2);
    assert.equal(run('SADD', 's', 'b', 'c'), 1);
    assert.equal(run('SCARD', 's'), 3);
    assert.equal(run('SREM', 's', 'a', 'none', 'a'), 1);
    assert.deepEqual(run('SMEMBERS', 's'), ['b', 'c']);
    assert.equal(run('SREM', 's', 'b', 'c'), 2);
    assert.equal(run('EXISTS', 's'), 0);
    assert.equal(run('SCARD', 's'), 0);
  });

  it('SISMEMBER and SMISMEMBER tell who is there', () => {
    run('SADD', 's', 'a', '');
    assert.equal(run('SISMEMBER', 's', ''), 1);
    assert.equal(run('SISMEMBER', 's', 'b'), 0);
    assert.deepEqual(run('SMISMEMBER', 's', 'a', 'b', ''), [1, 0, 1]);
    assert.deepEqual(run('SMISMEMBER', 'none', 'a'), [0]);
  });

  it('SMOVE takes a member along, and an emptied set goes', () => {
    run('SADD', 'from', 'a');
    assert.equal(run('SMOVE', 'from', 'to', 'b'), 0);
    assert.equal(run('SMOVE', 'from', 'from', 'a'), 1);
    assert.equal(run('SMOVE', 'from', 'to', 'a'), 1);
    assert.equal(run('EXISTS', 'from'), 0);
    assert.deepEqual(run('SMEMBERS', 'to'), ['a']);
    run('SET', 'string', 'x');
    assert.equal(run('SMOVE', 'to', 'string', 'a'), wrongType);
    assert.deepEqual(run('SMEMBERS', 'to'), ['a']);
  });

  it('SPOP takes members out, the same on every replica', () => {
    const members = Array.from({ length: 200 }, (_, i) => `m${i}`);
    run('SADD', 's', ...members);
    const one = run('SPOP', 's') as string;
    const some = run('SPOP', 's', '10') as string[];
    const left = run('SMEMBERS', 's') as string[];
    assert.deepEqual([one, ...some, ...left].sort(), [...members].sort());
    assert.equal(new Set(some).size, 10);
    assert.deepEqual(run('SPOP', 's', '0'), []);
    assert.equal((run('SPOP', 's', '1000') as string[]).length, 189);
    assert.equal(run('EXISTS', 's'), 0);
    assert.equal(run('SPOP', 's'), null);
    assert.equal(run('SPOP', 's', '-1'), '-ERR value is out of range, must be positive');
  });

  it('SRANDMEMBER chooses, with repetitions when it is asked for fewer than none', () => {
    run('SADD', 's', 'a', 'b', 'c');
    assert.match(run('SRANDMEMBER', 's') as string, /^[abc]$/);
    assert.deepEqual((run('SRANDMEMBER', 's', '5') as string[]).sort(), ['a', 'b', 'c']);
    assert.equal((run('SRANDMEMBER', 's', '-50') as string[]).length, 50);
    assert.deepEqual(run('SMEMBERS', 's'), ['a', 'b', 'c']);
    assert.deepEqual(run('SRANDMEMBER', 'none', '5'), []);
  });

  it('SUNION, SINTER and SDIFF, answered and stored', () => {
    run('SADD', 'a', '1', '2', '3');
    run('SADD', 'b', '2', '3', '4');
    assert.deepEqual(run('SUNION', 'a', 'none', 'b'), ['1', '2', '3', '4']);
    assert.deepEqual(run('SINTER', 'a', 'b'), ['2', '3']);
    assert.deepEqual(run('SINTER', 'a', 'none'), []);
    assert.deepEqual(run('SDIFF', 'a', 'b'), ['1']);
    assert.equal(run('SINTERCARD', '2', 'a', 'b', 'LIMIT', '1'), 1);
    run('SET', 'to', 'a string');
    assert.equal(run('SUNIONSTORE', 'to', 'a', 'b'), 4);
    assert.equal(run('SINTERSTORE', 'a', 'a', 'b'), 2);
    assert.deepEqual(run('SMEMBERS', 'a'), ['2', '3']);
    assert.equal(run('SDIFFSTORE', 'to', 'a', 'a'), 0);
    assert.equal(run('EXISTS', 'to'), 0);
  });

  it('SINTERCARD with LIMIT finds common members wherever they are', () => {
    const add = (name: string, from: number) => {
      run('SADD', name, ...Array.from({ length: 10_000 }, (_, i) => `m${from + i}`));
    };
    add('a', 0);
    add('b', 5000);
    const { has } = PlainSet.prototype;
    let askedCount = 0;
    PlainSet.prototype.has = function (member) {
      askedCount++;
      return has.call(this, member);
    };
    try {
      const card = (limit: string) => run('SINTERCARD', '2', 'a', 'b', 'LIMIT', limit);
      assert.deepEqual([card('1'), card('5')], [1, 5]);
      assert(askedCount < 20, `${askedCount} members`);
      assert.deepEqual([card('0'), card('600'), card('4999')], [5000, 600, 4999]);
      assert.deepEqual([card('5000'), card('5001')], [5000, 5000]);
    } finally {
      PlainSet.prototype.has = has;
    }
  });

  it('SSCAN meets every member once', () => {
    const members = Array.from({ length: 300 }, (_, i) => `m${i}`);
    run('SADD', 's', ...members);
    const met: string[] = [];
    let cursor = '0';
    do {
      const [next, found] = run('SSCAN', 's', cursor, 'COUNT', '7') as [string, string[]];
      met.push(...found);
      cursor = next;
    } while (cursor !== '0');
    assert.deepEqual(met.sort(), members.sort());
  });

  it('the encoding follows from what was stored, as in Redis 7.2', () => {
    const encoding = () => run('OBJECT', 'ENCODING', 's');
    run('SADD', 's', '3', '-1');
    assert.equal(encoding(), 'intset');
    assert.deepEqual(run('SMEMBERS', 's'), ['-1', '3']);
    run('SADD', 's', 'a');
    assert.equal(encoding(), 'listpack');
    run('SADD', 's', 'a'.repeat(65));
    assert.equal(encoding(), 'hashtable');
    run('DEL', 's');
    run('SADD', 's', ...Array.from({ length: 513 }, (_, i) => String(i)));
    assert.equal(encoding(), 'hashtable');
  });

  it('a set is of another type than a string', () => {
    run('SET', 'x', '1');
    for (const command of [
      ['SADD', 'x', 'a'],
      ['SREM', 'x', 'a'],
      ['SMEMBERS', 'x'],
      ['SUNION', 'x'],
      ['SPOP', 'x'],
      ['SSCAN', 'x', '0'],
    ]) {
      assert.equal(run(...command), wrongType);
    }
    run('SADD', 's', 'a');
    assert.equal(run('GET', 's'), wrongType);
    assert.equal(run('TYPE', 's'), '+set');
  });

  it('SUNIONCARD and SDIFFCARD count up to their limit', () => {
    const ask = (line: string) => harness().run(...line.split(' '));
    for (const line of ['SADD p a b c', 'SADD q c d e', 'SADD r f', 'SET text 1']) ask(line);
    for (const [line, count] of [
      ['SUNIONCARD 4 p q none p', 5],
      ['SUNIONCARD 3 p q r LIMIT 2', 2],
      ['SUNIONCARD 3 p q r LIMIT 0 APPROX', 6],
      ['SDIFFCARD 3 p q none', 2],
      ['SDIFFCARD 2 p q LIMIT 1', 1],
      ['SDIFFCARD 2 none p', 0],
    ] as const) {
      assert.equal(ask(line), count, line);
    }
    assert.match(String(ask('SUNIONCARD 2 p text')), /^-WRONGTYPE/);
    assert.match(String(ask('SDIFFCARD 1 p APPROX')), /^-ERR syntax/);
    assert.match(String(ask('SUNIONCARD 1 p LIMIT -1')), /^-ERR LIMIT/);
    assert.match(String(ask('SUNIONCARD 2 p')), /^-ERR Number of keys/);
  });
});
