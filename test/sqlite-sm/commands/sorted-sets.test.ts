import assert from 'node:assert/strict';
import { double, isBulks, pairsReply, type Reply, withoutBulks } from '../../../resp/index.js';
import { encodeBatch, SeededRandom, useMachine } from '../machine-fixture.js';

const wrongType = '-WRONGTYPE Operation against a key holding the wrong kind of value';

describe('Commands of sorted sets', () => {
  const harness = useMachine();
  beforeEach(() => harness().raiseVersion());

  /** Scores come as numbers with a `,` in front, members as text. */
  const run = (...args: string[]) => harness().run(...args);

  it('ZADD adds, changes, and does as its options say', () => {
    assert.equal(run('ZADD', 'z', '1', 'a', '2', 'b'), 2);
    assert.equal(run('ZADD', 'z', 'CH', '3', 'a', '2', 'b', '4', 'c'), 2);
    assert.equal(run('ZADD', 'z', 'NX', '9', 'a', '5', 'd'), 1);
    assert.equal(run('ZADD', 'z', 'XX', '9', 'e'), 0);
    assert.equal(run('ZADD', 'z', 'GT', 'CH', '1', 'a', '7', 'b'), 1);
    assert.equal(run('ZADD', 'z', 'LT', 'CH', '8', 'b', '2.5', 'a'), 1);
    assert.deepEqual(run('ZRANGE', 'z', '0', '-1', 'WITHSCORES'), [
      'a',
      ',2.5',
      'c',
      ',4',
      'd',
      ',5',
      'b',
      ',7',
    ]);
    assert.equal(run('ZADD', 'z', 'INCR', '1', 'a'), ',3.5');
    assert.equal(run('ZADD', 'z', 'NX', 'INCR', '1', 'a'), null);
    assert.equal(run('ZINCRBY', 'new', '-inf', 'a'), ',-inf');
    assert.equal(run('ZINCRBY', 'new', 'inf', 'a'), '-ERR resulting score is not a number (NaN)');
    assert.equal(run('ZSCORE', 'new', 'a'), ',-inf');
  });

  it('ZADD refuses before it changes anything', () => {
    for (const [args, error] of [
      [['1'], 'syntax error'],
      [['1', 'a', 'x', 'b'], 'value is not a valid float'],
      [['nan', 'a'], 'value is not a valid float'],
      [['NX', 'XX', '1', 'a'], 'XX and NX options at the same time are not compatible'],
      [['GT', 'LT', '1', 'a'], 'GT, LT, and/or NX options at the same time are not compatible'],
      [['INCR', '1', 'a', '2', 'b'], 'INCR option supports a single increment-element pair'],
    ] as const) {
      const expected = args.length < 2 ? /wrong number/ : new RegExp(error.replace('/', '.'));
      assert.match(run('ZADD', 'z', ...args) as string, expected);
    }
    assert.equal(run('EXISTS', 'z'), 0);
  });

  it('ranks are right after the highest members were removed and others added', () => {
    const add = (from: number, end: number) => {
      for (let n = from; n < end; n++) run('ZADD', 'z', `${n}`, `m${n}`);
    };
    add(0, 1025);
    run('ZREM', 'z', 'm0');
    // Only the replica that serves this read caches ranks.
    assert.equal(run('ZRANK', 'z', 'm1024'), 1023);
    run('ZREM', 'z', 'm1024');
    add(1024, 1030);
    assert.equal(run('ZRANK', 'z', 'm1029'), 1028);
    assert.deepEqual(run('ZPOPMAX', 'z'), ['m1029', ',1029']);
  });

  for (const count of [5, 200, 3000]) {
    it(`a lexicographical range over ${count} different scores survives a restart`, () => {
      const random = new SeededRandom(3);
      // Members that come and go leave a memory layout that loading would not produce.
      const numbers = Array.from({ length: 600 + count }, (_, n) => n);
      const members = numbers.map((n) => `${random.below(10)}:${n}`);
      run('ZADD', 'z', ...numbers.flatMap((n) => [`${n}`, members[n]!]));
      for (const member of members.slice(0, 600)) run('ZREM', 'z', member);
      const counts = () => [...'123456789'].map((max) => run('ZLEXCOUNT', 'z', '-', `[${max}`));
      const before = counts();
      harness().reopen();
      assert.deepEqual(counts(), before);
    });
  }

  it('ranks and scores of single members', () => {
    run('ZADD', 'z', '1', 'b', '1', 'a', '3', 'c');
    assert.equal(run('ZCARD', 'z'), 3);
    assert.equal(run('ZRANK', 'z', 'b'), 1);
    assert.equal(run('ZREVRANK', 'z', 'b'), 1);
    assert.deepEqual(run('ZREVRANK', 'z', 'c', 'WITHSCORE'), [0, ',3']);
    assert.equal(run('ZRANK', 'z', 'none', 'WITHSCORE'), '*-1');
    assert.equal(run('ZRANK', 'z', 'none'), null);
    assert.deepEqual(run('ZMSCORE', 'z', 'a', 'none'), [',1', null]);
    assert.equal(run('ZCOUNT', 'z', '(1', '+inf'), 1);
    assert.equal(run('ZCOUNT', 'z', '3', '1'), 0);
  });

  it('ranges by rank, score and member, from either end', () => {
    run('ZADD', 'z', '1', 'a', '2', 'b', '3', 'c', '4', 'd');
    assert.deepEqual(run('ZRANGE', 'z', '1', '2'), ['b', 'c']);
    assert.deepEqual(run('ZREVRANGE', 'z', '0', '1'), ['d', 'c']);
    assert.deepEqual(run('ZRANGE', 'z', '0', '-9'), []);
    assert.deepEqual(run('ZRANGEBYSCORE', 'z', '(1', '3', 'LIMIT', '1', '5'), ['c']);
    assert.deepEqual(run('ZREVRANGEBYSCORE', 'z', '3', '-inf', 'LIMIT', '0', '2'), ['c', 'b']);
    assert.deepEqual(run('ZRANGE', 'z', '3', '1', 'BYSCORE', 'REV'), ['c', 'b', 'a']);
    run('ZADD', 'l', '0', 'a', '0', 'b', '0', 'c');
    assert.deepEqual(run('ZRANGEBYLEX', 'l', '(a', '+'), ['b', 'c']);
    assert.deepEqual(run('ZREVRANGEBYLEX', 'l', '[b', '-'), ['b', 'a']);
    assert.equal(run('ZLEXCOUNT', 'l', '-', '(c'), 2);
    assert.equal(run('ZRANGESTORE', 'to', 'z', '0', '1'), 2);
    assert.deepEqual(run('ZRANGE', 'to', '0', '-1'), ['a', 'b']);
  });

  it('members are taken out by name, range and end', () => {
    run('ZADD', 'z', '1', 'a', '2', 'b', '3', 'c', '4', 'd', '5', 'e', '6', 'f');
    assert.equal(run('ZREM', 'z', 'a', 'none'), 1);
    assert.equal(run('ZREMRANGEBYRANK', 'z', '0', '0'), 1);
    assert.equal(run('ZREMRANGEBYSCORE', 'z', '-inf', '(4'), 1);
    assert.deepEqual(run('ZPOPMIN', 'z'), ['d', ',4']);
    assert.deepEqual(run('ZPOPMAX', 'z', '5'), ['f', ',6', 'e', ',5']);
    assert.equal(run('EXISTS', 'z'), 0);
    run('ZADD', 'z', '0', 'a', '0', 'b');
    assert.equal(run('ZREMRANGEBYLEX', 'z', '[b', '+'), 1);
    assert.deepEqual(run('ZMPOP', '2', 'none', 'z', 'MAX'), ['z', [['a', ',0']]]);
    assert.equal(run('ZMPOP', '1', 'z', 'MIN'), '*-1');
  });

  it('ZUNION, ZINTER and ZDIFF weigh and add up scores, also those of sets', () => {
    run('ZADD', 'a', '1', 'x', '2', 'y');
    run('SADD', 'b', 'y', 'z');
    assert.deepEqual(run('ZUNION', '2', 'a', 'b', 'WEIGHTS', '2', '3', 'WITHSCORES'), [
      'x',
      ',2',
      'z',
      ',3',
      'y',
      ',7',
    ]);
    assert.deepEqual(run('ZINTER', '2', 'a', 'b', 'AGGREGATE', 'MAX', 'WITHSCORES'), ['y', ',2']);
    assert.deepEqual(run('ZDIFF', '2', 'a', 'b'), ['x']);
    assert.equal(run('ZINTERCARD', '2', 'a', 'b', 'LIMIT', '0'), 1);
    assert.equal(run('ZUNIONSTORE', 'to', '2', 'a', 'b'), 3);
    assert.equal(run('ZINTERSTORE', 'to', '2', 'a', 'b'), 1);
    assert.equal(run('ZDIFFSTORE', 'to', '2', 'a', 'a'), 0);
    assert.equal(run('EXISTS', 'to'), 0);
    assert.match(run('ZUNION', '0', 'a') as string, /at least 1 input key is needed for 'zunion'/);
  });

  it('ZSCAN and ZRANDMEMBER', () => {
    const members = Array.from({ length: 300 }, (_, i) => `m${i}`);
    run('ZADD', 'z', ...members.flatMap((member, i) => [String(i), member]));
    const met: string[] = [];
    let cursor = '0';
    do {
      const [next, found] = run('ZSCAN', 'z', cursor, 'COUNT', '7') as [string, string[]];
      met.push(...found.filter((_, i) => i % 2 === 0));
      cursor = next;
    } while (cursor !== '0');
    assert.deepEqual(met.sort(), members.sort());
    assert.match(run('ZRANDMEMBER', 'z') as string, /^m\d+$/);
    assert.equal((run('ZRANDMEMBER', 'z', '-400', 'WITHSCORES') as string[]).length, 800);
  });

  it('a large one has its ranks, also when copied and changed', () => {
    const random = new SeededRandom(1);
    const scores = new Map<string, number>();
    for (let i = 0; i < 3000; i++) scores.set(`m${i}`, random.below(500));
    run('ZADD', 'z', ...[...scores].flatMap(([member, score]) => [String(score), member]));
    run('COPY', 'z', 'copy');
    for (let i = 0; i < 3000; i += 3) {
      scores.set(`m${i}`, random.below(500));
      run('ZADD', 'z', String(scores.get(`m${i}`)), `m${i}`);
    }
    for (let i = 1; i < 3000; i += 7) {
      scores.delete(`m${i}`);
      run('ZREM', 'z', `m${i}`);
    }
    const expected = [...scores]
      .sort(([a, x], [b, y]) => x - y || (a < b ? -1 : 1))
      .map(([member]) => member);
    assert.deepEqual(run('ZRANGE', 'z', '0', '-1'), expected);
    assert.deepEqual(run('ZREVRANGE', 'z', '0', '199'), expected.slice(-200).reverse());
    assert.equal(run('ZRANK', 'z', expected[1234]!), 1234);
    const below100 = [...scores.values()].filter((score) => score < 100).length;
    assert.equal(run('ZCOUNT', 'z', '-inf', '(100'), below100);
    assert.equal(run('ZREMRANGEBYSCORE', 'z', '-inf', '(100'), below100);
    assert.deepEqual(run('ZRANGE', 'z', '0', '2'), expected.slice(below100, below100 + 3));
    assert.equal(run('ZCARD', 'copy'), 3000);
  });

  it('there is one zero', () => {
    run('ZADD', 'z', '-0', 'a');
    assert.equal(run('ZSCORE', 'z', 'a'), ',0');
  });

  it('a sorted set is of another type than a string', () => {
    run('SET', 'x', '1');
    for (const command of [
      ['ZADD', 'x', '1', 'a'],
      ['ZRANGE', 'x', '0', '-1'],
      ['ZPOPMIN', 'x'],
      ['ZUNION', '1', 'x'],
      ['ZRANK', 'x', 'a'],
    ]) {
      assert.equal(run(...command), wrongType);
    }
  });

  it('BZPOPMIN, BZPOPMAX and BZMPOP take what is there, and do not wait here', () => {
    run('ZADD', 'z', '1', 'a', '2', 'b', '3', 'c', '4', 'd');
    assert.deepEqual(run('BZPOPMIN', 'none', 'z', '0'), ['z', 'a', ',1']);
    assert.deepEqual(run('BZPOPMAX', 'z', '0'), ['z', 'd', ',4']);
    assert.deepEqual(run('BZMPOP', '0', '1', 'z', 'MAX', 'COUNT', '9'), [
      'z',
      [
        ['c', ',3'],
        ['b', ',2'],
      ],
    ]);
    assert.equal(run('BZPOPMIN', 'z', '0'), '*-1');
    assert.equal(run('BZPOPMIN', 'z', 'x'), '-ERR timeout is not a float or out of range');
  });
});

describe('Members of sorted sets with their scores', () => {
  const harness = useMachine({ givesBulks: true });

  it('are a reply without an object for each', () => {
    harness().raiseVersion();
    harness().run('ZADD', 'z', '1', 'a', '2.5', 'b', '3', 'c', 'inf', 'd');
    const pairs = (...members: [string, number][]): Reply => {
      return pairsReply(members.map(([member, score]) => [Buffer.from(member), double(score)]));
    };
    for (const [command, expected] of [
      ['ZRANGE z 1 2 WITHSCORES', pairs(['b', 2.5], ['c', 3])],
      ['ZREVRANGEBYSCORE z +inf 3 WITHSCORES', pairs(['d', Infinity], ['c', 3])],
      ['ZRANGE none 0 -1 WITHSCORES', pairs()],
      ['ZPOPMIN z 2', pairs(['a', 1], ['b', 2.5])],
      ['ZPOPMAX z 5', pairs(['d', Infinity], ['c', 3])],
      ['ZPOPMAX z 5', pairs()],
    ] as const) {
      let reply: Reply = null;
      harness().machine.apply(harness().entry(encodeBatch([command.split(' ')])), {
        reply: (_, given) => {
          reply = given;
        },
      });
      assert(isBulks(reply), command);
      assert.deepEqual(withoutBulks(reply), expected);
    }
  });
});
