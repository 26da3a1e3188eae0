import assert from 'node:assert/strict';
import { keyEventsOf, raiseVersionArgs } from '../../../../sqlite-sm/index.js';
import { twoPhaseApplyVersion } from '../../../sqlite-sm/apply-versions.js';
import { removeDirectories, SeededRandom } from '../../../sqlite-sm/machine-fixture.js';
import { type PlainClient, ScriptedProxy } from './scripted-groups.js';

/** `b` and `c` are in the first group, which is the coordinator; `a` and `d` in the second. */
describe('Element moves over two groups', () => {
  let proxy: ScriptedProxy;
  let client: PlainClient;

  beforeEach(() => {
    proxy = new ScriptedProxy([0, 8191], [8192, 16383]);
    for (const { harness } of proxy.groups) harness.run(...raiseVersionArgs(twoPhaseApplyVersion));
    client = proxy.client();
  });
  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  const batches = () => proxy.groups[0]!.leader!.twoPhase!.decidedCount;
  const harnessOf = (key: string) => proxy.groups[/[ad]/.test(key) ? 1 : 0]!.harness;
  const queued = (count: number) => `+OK${' +QUEUED'.repeat(count)}`;
  const long = 'x'.repeat(9 * 1024 * 1024);

  /** The key gets more bytes than a group sends, in an element that no test moves. */
  function fillLong(type: 'list' | 'set' | 'zset', key: string): void {
    const harness = harnessOf(key);
    harness.raiseVersion();
    const [left, right] = [1, 2].map((half) => [1, 2, 3].map((at) => `${key}${half}${at}`));
    const all = [...left!, long, ...right!];
    if (type === 'zset') harness.run('ZADD', key, ...all.flatMap((each, at) => [`${at}`, each]));
    else harness.run(type === 'list' ? 'RPUSH' : 'SADD', key, ...all);
  }

  /** Counts the bytes on all links from now on. */
  function countBytes(): () => number {
    let byteCount = 0;
    proxy.toGroup = proxy.toProxy = (bytes) => {
      byteCount += bytes.length;
      return bytes;
    };
    return () => byteCount;
  }

  for (const [type, ...cases] of [
    [
      'list',
      ['RPOPLPUSH a b', '$3 a23'],
      ['LMOVE b a RIGHT LEFT', '$3 b23'],
      ['BRPOPLPUSH a b 0', '$3 a22'],
      ['BLMOVE a b LEFT RIGHT 0', '$3 b23'],
      ['LMPOP 3 d c a LEFT COUNT 2', '*2 $1 a *2 $3 a11 $3 a12'],
      ['MULTI,BLMPOP 0 2 d b LEFT,EXEC', `${queued(1)} *1 *2 $1 b *1 $3 a22`],
      ['MULTI,BLPOP c a 0,BRPOP d b 0,EXEC', `${queued(2)} *2 *2 $1 a $3 a13 *2 $1 b $3 b23`],
      [
        'MULTI,RPUSH a new,RPOPLPUSH a b,LINDEX b 0,LREM b 1 new,LLEN b,EXEC',
        `${queued(5)} *5 :3 $3 new $3 new :1 :7`,
      ],
      ['LMOVE a b LEFT UP', '-ERR syntax error'],
      ['MULTI,BRPOPLPUSH a b -1,EXEC', `${queued(1)} *1 -ERR timeout is negative`],
    ],
    [
      'set',
      ['SMOVE a b a11', ':1'],
      ['SMOVE a b a11', ':0'],
      ['MULTI,SMOVE b a a11,SMOVE a c a11,SCARD a,SCARD c,EXEC', `${queued(4)} *4 :1 :1 :6 :1`],
    ],
    [
      'zset',
      ['ZMPOP 3 c d b MAX', '*2 $1 b *1 *2 $3 b23 $1 6'],
      ['MULTI,BZMPOP 0 2 a b MIN,EXEC', `${queued(1)} *1 *2 $1 a *1 *2 $3 a11 $1 0`],
      ['MULTI,BZPOPMIN c a 0,EXEC', `${queued(1)} *1 *3 $1 a $3 a12 $1 1`],
      ['MULTI,BZPOPMAX d b 0,EXEC', `${queued(1)} *1 *3 $1 b $3 b22 $1 5`],
    ],
  ] as const) {
    it(`send only the elements that they take from a long ${type}`, () => {
      for (const key of ['a', 'b']) fillLong(type, key);
      const byteCount = countBytes();
      for (const [lines, reply] of cases) assert.equal(client.ask(...lines.split(',')), reply);
      assert(byteCount() < 5000 * cases.length, `${byteCount()} bytes`);
    });
  }

  it('share a batch, in a pipeline and with other clients', () => {
    client.ask(
      `RPUSH a ${Array.from({ length: 30 }, (_, at) => at + 10).join(' ')}`,
      'MSET c 1 d 1',
    );
    const clients = Array.from({ length: 20 }, () => proxy.client());
    const before = batches();
    for (const each of clients) each.send('LMOVE a b LEFT RIGHT', 'LMOVE a b LEFT RIGHT');
    proxy.world.run(100);
    assert.deepEqual(
      clients.map((each) => each.take()),
      clients.map((_, at) => (at < 15 ? `$2 ${10 + 2 * at} $2 ${11 + 2 * at}` : '$-1 $-1')),
    );
    assert.equal(batches() - before, 1);
    assert.equal(client.ask('LLEN a', 'LLEN b', 'LINDEX b -1'), ':0 :30 $2 39');
  });

  for (const [what, moves, replies] of [
    ['a long list and an empty one', ['a b', 'b a'], '$3 a11 $3 a11'],
    ['an empty list and a long one', ['b a', 'a b', 'b a'], '$-1 $3 a11 $3 a11'],
    ['empty lists', ['b d', 'd b'], '$-1 $-1'],
  ] as const) {
    it(`need no dry run for each move back and forth between ${what} [slow]`, () => {
      fillLong('list', 'a');
      const byteCount = countBytes();
      const lines = Array(40).fill(moves.map((keys) => `LMOVE ${keys} LEFT LEFT`));
      const count = 40 * moves.length;
      const expected = `${queued(count)} *${count}${` ${replies}`.repeat(40)}`;
      assert.equal(client.ask('MULTI', ...lines.flat(), 'EXEC'), expected);
      assert(byteCount() < count * 1000, `${byteCount()} bytes`);
    });
  }

  it('move an element that looks like a placeholder', () => {
    const [first, second] = [1, 2].map((at) => `holt|element|000000000${at}`);
    client.ask(`RPUSH a ${second} ${first} z`);
    client.ask('MULTI', ...Array(3).fill('LMOVE a b LEFT RIGHT'), 'EXEC');
    assert.equal(client.ask('LRANGE b 0 -1'), `*3 $23 ${second} $23 ${first} $1 z`);
  });

  it('copy their keys when the dry runs take too long', () => {
    // Each dry run finds only the next move that has no member, and the link is slow.
    proxy.bytesPerMs = 50;
    const lines = Array.from({ length: 100 }, (_, at) => `SMOVE ${at % 2 ? 'b a' : 'a b'} x`);
    client.send('MULTI', ...lines, 'EXEC', 'EXISTS a');
    proxy.world.run(5000);
    assert.equal(client.take(), `${queued(100)} *100${' :0'.repeat(100)} :0`);
    assert.equal(batches(), 2);
  });

  it('copy their keys while a member of a group is of release 0.5.0', () => {
    proxy.groups[1]!.knownVersion = twoPhaseApplyVersion;
    client.ask('RPUSH b 1 2 3');
    client.send('RPOPLPUSH b a', 'RPOPLPUSH b a');
    proxy.world.run(300);
    assert.equal(client.take(), '$1 3 $1 2');
    // Only the first batch is in vain.
    assert.equal(batches(), 3);
    assert.equal(client.ask('LRANGE a 0 -1'), '*2 $1 2 $1 3');
    assert.equal(harnessOf('a').machine.applyVersion, twoPhaseApplyVersion);
    fillLong('list', 'c');
    assert.match(client.ask('RPOPLPUSH c a'), /^-ERR The keys of this command/);
    proxy.groups[1]!.knownVersion += 1;
    proxy.world.run(1000);
    assert.equal(client.ask('RPOPLPUSH c a'), '$3 c23');
  });

  it('wake a blocked client, abort a watcher, and keep the expiry of both keys', () => {
    const [blocked, watcher] = [proxy.client(), proxy.client()];
    client.ask('RPUSH a 1 2 3', 'RPUSH c 0', 'PEXPIREAT a 99999999999', 'PEXPIREAT c 88888888888');
    assert.equal(blocked.ask('BLPOP b 0'), '');
    watcher.ask('WATCH c');
    assert.equal(client.ask('RPOPLPUSH a b', 'RPOPLPUSH a c'), '$1 3 $1 2');
    assert.equal(blocked.take(), '*2 $1 b $1 3');
    assert.equal(watcher.ask('MULTI', 'LLEN c', 'EXEC'), `${queued(1)} *-1`);
    assert.equal(client.ask('PEXPIRETIME a', 'PEXPIRETIME c'), ':99999999999 :88888888888');
  });

  it('leave a watcher alone when they move nothing', () => {
    const watcher = proxy.client();
    client.ask('RPUSH b 1', 'SADD c 1', 'SADD d 2');
    watcher.ask('WATCH b c d');
    assert.equal(client.ask('RPOPLPUSH a b', 'SMOVE c d 3'), '$-1 :0');
    assert.equal(watcher.ask('MULTI', 'LLEN b', 'EXEC'), `${queued(1)} *1 :1`);
  });

  it('need free space as in one group', () => {
    client.ask('RPUSH a 1 2', 'SADD d 1');
    proxy.groups[0]!.leader!.disk.isLow = true;
    assert.match(client.ask('RPOPLPUSH a b'), /^-MISCONF /);
    assert.equal(client.ask('SMOVE d c 1', 'LMPOP 2 b a LEFT'), ':1 *2 $1 a *1 $1 1');
  });

  for (const [lost, name] of ['the coordinator', 'the other group'].entries()) {
    it(`take effect once when ${name} changes its leader, whenever [slow]`, () => {
      const [from, to] = lost === 0 ? ['a', 'b'] : ['b', 'a'];
      for (let step = 10; step < 34; step += 1) {
        harnessOf(from!).raiseVersion();
        harnessOf(from!).run('RPUSH', from!, String(step));
        client.send(`RPOPLPUSH ${from} ${to}`);
        proxy.world.run((step - 10) * 0.6);
        proxy.groups[lost]!.lead(step % 3, step % 2 === 0 ? 'kept' : 'lost');
        proxy.world.run(1000);
        assert.equal(client.take(), `$2 ${step}`);
        assert.equal(client.ask(`LLEN ${from}`, `LPOP ${to} 2`), `:0 *1 $2 ${step}`);
      }
    });
  }

  describe('and one group', () => {
    let whole: ScriptedProxy;

    beforeEach(() => {
      whole = new ScriptedProxy([0, 16383]);
    });
    afterEach(() => whole.close());

    /** Returns a function that runs commands, and gives their replies and events by key. */
    function observing(cluster: ScriptedProxy) {
      const user = cluster.client();
      let events: Record<string, string[]> = {};
      let changed = new Set<string>();
      let misses: string[] = [];
      for (const { harness } of cluster.groups) {
        harness.raiseVersion();
        harness.machine.onMiss = (_db, name) => misses.push(String(name));
        harness.machine.onKeyChanges = (executed) => {
          if (executed.changes === 'all') return;
          for (const { name } of executed.changes) changed.add(String(name));
          for (const { event, name } of keyEventsOf(executed)) {
            events[String(name)] = [...(events[String(name)] ?? []), event];
          }
        };
      }
      return (...lines: string[]) => {
        [events, changed, misses] = [{}, new Set(), []];
        return { replies: user.ask(...lines), events, changed, misses: misses.sort() };
      };
    }

    it('tell of a key that a transaction creates and deletes', () => {
      const [over, within] = [observing(proxy), observing(whole)];
      for (const lines of [
        ['RPUSH a x', 'LMOVE a b LEFT LEFT'],
        ['SET a x', 'RENAME a c'],
        ['SET a x', 'SET d y', 'RENAME a c'],
      ]) {
        const expected = within('MULTI', ...lines, 'EXEC');
        assert.equal(expected.events.a![0], 'new');
        assert.deepEqual(over('MULTI', ...lines, 'EXEC'), expected);
      }
    });

    it('send keymiss for the same keys', () => {
      const [over, within] = [observing(proxy), observing(whole)];
      const script = "EVAL return(redis.call('GET',KEYS[1])) 2 d b";
      for (const line of ['SET a 1', 'RENAME a c', 'SUNION a b', script, 'RPOPLPUSH a b']) {
        assert.deepEqual(over(line), within(line), line);
      }
    });

    it('agree on random transactions [slow]', () => {
      const [over, within] = [observing(proxy), observing(whole)];
      const random = new SeededRandom(47);
      const key = () => random.pick(['a', 'b', 'c', 'd']);
      const end = () => random.pick(['LEFT', 'RIGHT']);
      const member = () => random.pick(['x', 'y', '1']);
      const ofLists = [
        () => `RPUSH ${key()} ${member()} ${member()}`,
        () => `LMOVE ${key()} ${key()} ${end()} ${end()}`,
        () => `BLMOVE ${key()} ${key()} ${end()} ${end()} 0`,
        () => `RPOPLPUSH ${key()} ${key()}`,
        () => `LMPOP 3 ${key()} ${key()} ${key()} ${end()} COUNT ${random.below(3)}`,
        () => `BRPOP ${key()} ${key()} 0`,
        () => `LREM ${key()} 1 ${member()}`,
        () => `LRANGE ${key()} 0 -1`,
      ];
      const ofSets = [
        () => `SADD ${key()} ${member()}`,
        () => `SMOVE ${key()} ${key()} ${member()}`,
        () => `SMOVE ${key()} ${key()} ${member()}`,
        () => `SMEMBERS ${key()}`,
      ];
      const ofSortedSets = [
        () => `ZADD ${key()} ${random.below(3)} ${member()}`,
        () => `ZMPOP 2 ${key()} ${key()} MAX COUNT 2`,
        () => `BZPOPMIN ${key()} ${key()} 0`,
      ];
      const all = [...ofLists, ...ofSets, ...ofSortedSets];
      for (let count = 0; count < 100; count += 1) {
        const makers = random.pick([ofLists, ofLists, ofSets, ofSortedSets, all]);
        const lines = Array.from({ length: 1 + random.below(12) }, () => random.pick(makers)());
        const transaction = ['MULTI', `DEL ${key()} ${key()}`, ...lines, 'EXEC'];
        assert.deepEqual(over(...transaction), within(...transaction), transaction.join(', '));
      }
      assert.equal(over('DEBUG DIGEST').replies, within('DEBUG DIGEST').replies);
    });
  });
});
