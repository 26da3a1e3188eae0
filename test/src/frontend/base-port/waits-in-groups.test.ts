// Blocking commands, and reads of streams, whose keys are in several groups.

import assert from 'node:assert/strict';
import { twoPhaseApplyVersion } from '../../../sqlite-sm/apply-versions.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { type PlainClient, ScriptedProxy } from './scripted-groups.js';

const slotOfC = 7365;

/** `b` and `c` are of the first group, `a` and `d` of the second. */
describe('A client that waits for keys of two groups', () => {
  let proxy: ScriptedProxy;
  let client: PlainClient;
  let other: PlainClient;
  let sentBytes: number;

  beforeEach(() => {
    proxy = new ScriptedProxy([0, 8191], [8192, 16383]);
    for (const { harness } of proxy.groups) harness.raiseVersion();
    sentBytes = 0;
    proxy.toGroup = (bytes) => {
      sentBytes += bytes.length;
      return bytes;
    };
    client = proxy.client();
    other = proxy.client();
    assert.equal(other.ask('EXISTS a', 'EXISTS b'), ':0 :0');
  });
  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  const popped = (key: string, element: string) => `*2 $1 ${key} $1 ${element}`;
  const entryOf = (key: string, id: string) => `*2 $1 ${key} *1 *2 $3 ${id} *2 $1 f $1 v`;
  const indexes = () => proxy.groups.map(({ harness }) => harness.machine.appliedIndex);

  function answerIn(ms: number): string {
    proxy.world.run(ms);
    return client.take();
  }

  function assertSilent(): void {
    assert.equal(answerIn(1000), '');
    const before = sentBytes;
    assert.equal(answerIn(1000), '');
    assert.equal(sentBytes, before, 'nothing is sent while it waits');
  }

  /** A proxy pings a leader that waits for it, so only the logs have to stand still. */
  function assertWaits(): void {
    assert.equal(answerIn(1000), '');
    const before = indexes();
    assert.equal(answerIn(1000), '');
    assert.deepEqual(indexes(), before);
  }

  /** As far as the groups are concerned. Nothing comes with the slot. */
  function moveC(): void {
    const [first, second] = proxy.groups;
    first!.owns = (slot) => slot <= 8191 && slot !== slotOfC;
    first!.ownerOf = (slot) => (slot === slotOfC ? 2 : undefined);
    second!.owns = (slot) => slot > 8191 || slot === slotOfC;
  }

  it('gets at most MAXCOUNT entries from the streams of both groups together', () => {
    for (const key of ['a', 'b']) {
      other.ask(`XADD ${key} 1-0 f v`, `XADD ${key} 2-0 f v`, `XGROUP CREATE ${key} g 0`);
    }
    const two = `*2 ${entryOf('a', '2-0')} ${entryOf('b', '1-0')}`;
    assert.equal(client.ask('XREAD MAXCOUNT 2 STREAMS a b 1 0'), two);
    assert.equal(client.ask('XREAD MAXSIZE 1 STREAMS b a 0 0'), `*1 ${entryOf('b', '1-0')}`);
    const reading = 'XREADGROUP GROUP g x MAXCOUNT 1 BLOCK 0 STREAMS a b > >';
    const replies = [1, 2, 3, 4].map(() => client.ask(reading));
    const entries = ['a', 'b'].flatMap((key) => [entryOf(key, '1-0'), entryOf(key, '2-0')]);
    assert.deepEqual(
      replies,
      entries.map((entry) => `*1 ${entry}`),
    );
  });

  it('takes from the first key that has something, without a two-phase commit', () => {
    other.ask('RPUSH a 1', 'RPUSH b 2', 'RPUSH d 3');
    const pops = [1, 2, 3].map(() => client.ask('BLPOP c a b d 0'));
    assert.deepEqual(pops, [popped('a', '1'), popped('b', '2'), popped('d', '3')]);
    assert.equal(client.ask('BLPOP c a b d 0.01'), '*-1');
    assert.equal(proxy.crossGroupCounts.committed, 0);
  });

  for (const [command, push, reply] of [
    ['BLPOP a b 0', 'RPUSH # x y', '*2 $1 # $1 x'],
    ['BRPOP a b a 0', 'RPUSH # x y', '*2 $1 # $1 y'],
    ['BLMPOP 0 3 a c b RIGHT COUNT 2', 'RPUSH # x y z', '*2 $1 # *2 $1 z $1 y'],
    ['BZPOPMIN a b 0', 'ZADD # 1 x 2 y', '*3 $1 # $1 x $1 1'],
    ['BZPOPMAX a b 0', 'ZADD # 1 x 2 y', '*3 $1 # $1 y $1 2'],
    ['BZMPOP 0 2 a b MIN', 'ZADD # 1 x 2 y', '*2 $1 # *1 *2 $1 x $1 1'],
    ['XREAD BLOCK 0 STREAMS a b $ $', 'XADD # 1-1 f v', `*1 ${entryOf('#', '1-1')}`],
  ] as const) {
    for (const key of ['a', 'b']) {
      it(`is silent in ${command} until ${key} has something`, () => {
        client.send(command);
        assertSilent();
        other.ask(push.replace('#', key));
        assert.equal(client.take(), reply.replace('#', key));
      });
    }
  }

  for (const target of ['a', 'b']) {
    it(`waits in BLMOVEM to ${target} until its list has grown long enough`, () => {
      client.send(`BLMOVEM d ${target} LEFT RIGHT 0 EXACTLY 3 BULK`);
      assertWaits();
      other.ask('RPUSH d x', 'RPUSH d y');
      assertWaits();
      // A later client that needs less is not held up.
      assert.equal(other.ask('BLPOP d 0'), popped('d', 'x'));
      other.ask('LINSERT d AFTER y z', 'RPUSHX d last');
      assert.equal(answerIn(500), '*3 $1 y $1 z $4 last');
      assert.equal(other.ask('EXISTS d', `LLEN ${target}`), ':0 :3');
    });

    it(`times out in BLMOVEM to ${target} while its list is too short`, () => {
      other.ask('RPUSH d x');
      client.send(`BLMOVEM d ${target} LEFT RIGHT 0.1 EXACTLY 2 OBO`);
      assert.equal(answerIn(1000), '*-1');
      assert.equal(other.ask('LLEN d'), ':1');
    });

    it(`waits in BZMOVE to ${target} until its sorted set has a member`, () => {
      client.send(`BZMOVE d ${target} MAX 0 COUNT 5`);
      assertWaits();
      other.ask('ZADD d 1 x 2 y');
      assert.equal(answerIn(500), '*2 *2 $1 y $1 2 *2 $1 x $1 1');
      assert.equal(other.ask('EXISTS d', `ZCARD ${target}`), ':0 :2');
    });
  }

  it('gets its elements from a run of pushes onto a long list', () => {
    const elements = Array.from({ length: 2000 }, (_, at) => `element-${at}`);
    other.ask(`RPUSH d ${elements.join(' ')}`);
    client.send('BLMOVEM d a LEFT RIGHT 0 EXACTLY 2050 BULK');
    assertWaits();
    other.ask(...Array(50).fill('RPUSH d x'));
    assert.match(answerIn(500), /^\*2050 /);
  });

  it('does not wait in BZMOVE from a key to itself', () => {
    assert.equal(client.ask('BZMOVE a a MIN 0'), '*-1');
  });

  it('finds a key behind a thousand others', () => {
    const keys = Array.from({ length: 1000 }, (_, at) => `key:${at}`);
    other.ask('RPUSH a 1');
    client.send(`BLPOP ${keys.join(' ')} a 0`);
    assert.equal(answerIn(500), popped('a', '1'));
  });

  it('is told of a key of another type, unless an earlier key has something', () => {
    other.ask('SET b text', 'RPUSH a 1');
    assert.equal(client.ask('BLPOP a b 0'), popped('a', '1'));
    assert.match(client.ask('BLPOP a b 0'), /^-WRONGTYPE/);
  });

  it('gets its element in the order of the clients, and no other gets it', () => {
    const clients = [client, proxy.client(), proxy.client()];
    for (const each of clients) each.ask('BLPOP a b 0');
    other.ask('RPUSH b 1');
    assert.deepEqual(
      clients.map((each) => each.take()),
      [popped('b', '1'), '', ''],
    );
    other.ask('RPUSH a 2', 'RPUSH b 3');
    const got = clients.map((each) => each.take());
    assert.deepEqual(got.toSorted(), ['', popped('a', '2'), popped('b', '3')]);
  });

  it('goes on to the next key when another client was quicker, also when its time is up', () => {
    other.ask('RPUSH a 1', 'RPUSH b 2');
    const leader = proxy.groups[1]!.leader!;
    leader.isStalled = true;
    other.ask('LPOP a');
    assert.equal(client.ask('BLPOP a b 0.05'), '');
    leader.goOn();
    assert.equal(answerIn(100), popped('b', '2'));
    assert.equal(other.take(), '$1 1');
  });

  for (const fate of ['kept', 'lost'] as const) {
    it(`takes one element when its pop is ${fate} with a leader`, () => {
      other.ask('RPUSH a 1 2', 'RPUSH b 3');
      const group = proxy.groups[1]!;
      client.send('BLPOP a b 0');
      proxy.world.run(100, () => group.leader!.taken.length > 0);
      group.lead(1, fate);
      assert.equal(answerIn(1000), popped('a', '1'));
      assert.equal(other.ask('LLEN a', 'LLEN b'), ':1 :1');
    });
  }

  it('waits on at new leaders', () => {
    client.ask('BLPOP a b 0');
    for (const group of proxy.groups) group.lead(1);
    assertSilent();
    other.ask('RPUSH a 1');
    assert.equal(client.take(), popped('a', '1'));
  });

  it('takes nothing after it has left', () => {
    client.ask('BLPOP a b 0');
    client.socket.destroy();
    other.ask('RPUSH a 1', 'RPUSH b 2');
    assert.equal(other.ask('LLEN a', 'LLEN b'), ':1 :1');
  });

  it('does not overtake its own write over both groups', () => {
    other.ask('RPUSH a 1', 'RPUSH d 2');
    proxy.groups[0]!.leader!.isStalled = true;
    assert.equal(client.ask('DEL a b', 'BLPOP a c d 0'), '');
    proxy.groups[0]!.leader!.goOn();
    assert.equal(answerIn(1000), `:1 ${popped('d', '2')}`);
  });

  it('gets what a two-phase commit pushes', () => {
    client.ask('BLPOP a c 0');
    other.ask('MULTI', 'RPUSH a 1', 'SET b 1', 'EXEC');
    assert.equal(client.take(), popped('a', '1'));
    client.ask('BLPOP a c 0');
    other.ask('RPUSH d 2', 'LMOVE d c LEFT LEFT');
    assert.equal(client.take(), popped('c', '2'));
  });

  it('waits at the source of a move', () => {
    client.send('BLMOVE a b LEFT LEFT 0');
    assertSilent();
    other.ask('RPUSH a 1 2');
    assert.equal(client.take(), '$1 1');
    assert.equal(client.ask('BRPOPLPUSH a b 0', 'LRANGE b 0 -1'), '$1 2 *2 $1 2 $1 1');
    assert.equal(client.ask('BRPOPLPUSH a b 0.01'), '*-1');
  });

  it('waits in both when its keys were in one group', () => {
    client.ask('BLPOP b c 0');
    moveC();
    proxy.groups[0]!.lead(1);
    assertSilent();
    other.ask('RPUSH c 1');
    assert.equal(client.take(), popped('c', '1'));
    assert.equal(proxy.crossGroupCounts.committed, 0);
  });

  it('needs no two-phase commit when its command finds that a key has moved', () => {
    other.ask('RPUSH b 1');
    let isMoved = false;
    // The leader has called.
    proxy.toProxy = (bytes) => {
      if (!isMoved) moveC();
      isMoved = true;
      return bytes;
    };
    client.send('BLPOP b c 0');
    assert.equal(answerIn(1000), popped('b', '1'));
    assert.equal(proxy.crossGroupCounts.committed, 0);
  });

  it('pops while a group does not support two-phase commit', () => {
    proxy.groups[1]!.knownVersion = twoPhaseApplyVersion - 1;
    assert.equal(client.ask('BLPOP a b 0.01'), '*-1');
    client.ask('BLPOP a b 0');
    assert.equal(other.ask('MSET c 1 d 1', 'RPUSH a 1'), '+OK :1');
    assert.equal(client.take(), popped('a', '1'));
  });

  describe('that are streams', () => {
    const read = 'XREADGROUP GROUP g me BLOCK 0 STREAMS a b > >';

    beforeEach(() => {
      const created = other.ask('XGROUP CREATE a g $ MKSTREAM', 'XGROUP CREATE b g $ MKSTREAM');
      assert.equal(created, '+OK +OK');
    });

    it('reads them in their order, each from its id, without a two-phase commit', () => {
      other.ask('XADD a 1-1 f v', 'XADD a 2-1 f v', 'XADD b 1-1 f v', 'XADD b 2-1 f v');
      const both = `*2 ${entryOf('a', '2-1')} ${entryOf('b', '1-1')}`;
      assert.equal(client.ask('XREAD COUNT 1 STREAMS a c b 1-1 0 0'), both);
      assert.equal(client.ask('XREAD BLOCK 10 STREAMS a b 3 3'), '*-1');
      assert.match(client.ask('XREAD STREAMS a b 0 wrong'), /^-ERR Invalid stream ID/);
      assert.equal(proxy.crossGroupCounts.committed, 0);
    });

    it('shares their entries with the other consumers', () => {
      const second = proxy.client();
      client.send(read);
      assertSilent();
      second.ask(read.replace(' me ', ' you '));
      other.ask('XADD b 1-1 f v');
      assert.deepEqual([client.take(), second.take()], [`*1 ${entryOf('b', '1-1')}`, '']);
      other.ask('XADD a 1-1 f v');
      assert.equal(second.take(), `*1 ${entryOf('a', '1-1')}`);
    });

    it('takes no entry when another stream gives an error', () => {
      other.ask('XADD a 1-1 f v', 'XGROUP DESTROY b g');
      assert.match(client.ask(read), /^-NOGROUP No such key 'b'/);
      assert.equal(client.ask('XREADGROUP GROUP g me STREAMS a >'), `*1 ${entryOf('a', '1-1')}`);
    });

    it('leaves the logs alone while it waits', () => {
      client.ask(read);
      proxy.world.run(1000);
      const before = indexes();
      proxy.world.run(1000);
      assert.deepEqual(indexes(), before);
    });
  });
});
