import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { recordLimits } from '../../../../sqlite-sm/base/budget.js';
import { keyEventsOf, keySlot, slotCount, slotMoveArgs } from '../../../../sqlite-sm/index.js';
import { twoPhaseApplyVersion } from '../../../sqlite-sm/apply-versions.js';
import { removeDirectories, SeededRandom } from '../../../sqlite-sm/machine-fixture.js';
import { randomHashCommand } from '../../../sqlite-sm/types/hash-commands.js';
import { randomListCommand } from '../../../sqlite-sm/types/list-commands.js';
import { randomSetCommand } from '../../../sqlite-sm/types/set-commands.js';
import { randomSortedSetCommand } from '../../../sqlite-sm/types/sorted-set-commands.js';
import { type PlainClient, ScriptedProxy } from './scripted-groups.js';

/** `b` and `c` are of the first group, which is the coordinator; `a` and `d` of the second. */
describe('Commands over two groups', () => {
  let proxy: ScriptedProxy;
  let client: PlainClient;

  beforeEach(() => {
    proxy = new ScriptedProxy([0, 8191], [8192, 16383]);
    for (const { harness } of proxy.groups) harness.raiseVersion();
    client = proxy.client();
    assert.equal(client.ask('MSET a 10 b 10', 'MGET a b'), '+OK *2 $2 10 $2 10');
  });
  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  const transfer = ['MULTI', 'DECR a', 'INCR b', 'EXEC'];
  const slotOfName = (name: string) => keySlot(Buffer.from(name));
  const queued = '+OK +QUEUED +QUEUED';
  const batchCount = () => proxy.groups[0]!.leader!.twoPhase!.decidedCount;
  const locksOf = (at: number) => proxy.groups[at]!.harness.machine.twoPhase.locks;

  function assertNothingOpen(): void {
    proxy.world.run(1000);
    for (const { harness } of proxy.groups) {
      assert.deepEqual(
        [harness.machine.twoPhase.locks, harness.machine.twoPhase.unacknowledged],
        [[], []],
      );
    }
  }

  /** Stops the time when the second group has locked its slots. */
  function untilHeld(): void {
    proxy.world.run(100, () => locksOf(1).length > 0);
    assert.equal(locksOf(1).length, 1);
  }

  function removeFromMap(removed: number): void {
    const { map } = proxy.view;
    const groups = map.groups.filter(({ group }) => group !== removed);
    proxy.view.replaceMap({ ...map, revision: map.revision + 1, groups, removedGroups: [removed] });
  }

  it('runs a transaction, and leaves nothing open', () => {
    assert.equal(client.ask(...transfer), `${queued} *2 :9 :11`);
    assert.equal(client.ask('GET a', 'GET b'), '$1 9 $2 11');
    assertNothingOpen();
  });

  it('commits all clients that wait in one batch, with the same keys too', () => {
    const clients = Array.from({ length: 50 }, () => proxy.client());
    const before = batchCount();
    for (const each of clients) each.send(...transfer);
    proxy.world.run(100);
    const expected = clients.map((_, at) => `${queued} *2 :${9 - at} :${11 + at}`);
    assert.deepEqual(
      clients.map((each) => each.take()),
      expected,
    );
    assert.equal(batchCount() - before, 1);
  });

  it('commits the pipeline of a client in one batch, and keeps its order with other commands', () => {
    const before = batchCount();
    const replies = client.ask('MSET a 1 b 1', ...transfer, 'DEL a d', 'INCR a', 'MSET b 7 d 7');
    assert.equal(replies, `+OK ${queued} *2 :0 :2 :1 :1 +OK`);
    assert.equal(batchCount() - before, 2);
    assert.equal(client.ask('SET a 5', 'MGET a b', 'SET b 6'), '+OK *2 $1 5 $1 7 +OK');
  });

  it('needs no two-phase commit for keys of one group, nor for reads of keys that do not change', () => {
    const before = batchCount();
    assert.equal(client.ask('MULTI', 'SET b 1', 'RENAME b c', 'EXEC'), `${queued} *2 +OK +OK`);
    assert.equal(client.ask('MGET a c', 'EXISTS a b c'), '*2 $2 10 $1 1 :2');
    assert.equal(client.ask('MULTI', 'GET a', 'STRLEN c', 'EXEC'), `${queued} *2 $2 10 :1`);
    assert.equal(batchCount(), before);
  });

  it('reads in a two-phase commit when the keys change all the time', () => {
    const writer = proxy.client();
    const before = proxy.crossGroupCounts.committed;
    client.send('MGET a b');
    for (let ms = 0; ms < 100; ms += 1) {
      writer.send('SET a 10');
      proxy.world.run(1);
    }
    assert.equal(client.take(), '*2 $2 10 $2 10');
    assert.equal(proxy.crossGroupCounts.committed - before, 1);
  });

  it('has reads and writes of a held slot wait, and serves the other slots', () => {
    const [reader, writer, other] = [proxy.client(), proxy.client(), proxy.client()];
    client.send(...transfer);
    untilHeld();
    const crossGroup = proxy.groups[0]!;
    crossGroup.leader!.isStalled = true;
    reader.send('GET a');
    other.send('SET d 1');
    writer.send('INCRBY a 100');
    proxy.world.run(100);
    assert.deepEqual([reader.take(), writer.take(), other.take()], ['', '', '+OK']);
    // After a while the write does not hold up the link any more.
    proxy.world.run(500);
    assert.equal(other.ask('SET d 2'), '+OK');
    crossGroup.leader!.goOn();
    proxy.world.run(200);
    assert.equal(client.take(), `${queued} *2 :9 :11`);
    assert.equal(writer.take(), ':109');
    assert.match(reader.take(), /^\$(1 9|3 109)$/);
  });

  it('lets one of the clients win that watch the same key, and tells the others', () => {
    const clients = Array.from({ length: 10 }, () => proxy.client());
    for (const each of clients) assert.equal(each.ask('WATCH a d b'), '+OK');
    for (const each of clients) each.send(...transfer);
    proxy.world.run(200);
    const replies = clients.map((each) => each.take().slice(queued.length + 1));
    assert.deepEqual(replies, ['*2 :9 :11', ...Array(9).fill('*-1')]);
  });

  it('shows nothing of a transaction that fails in another group to those behind it', () => {
    const [failing, next] = [proxy.client(), proxy.client()];
    assert.equal(failing.ask('WATCH c'), '+OK');
    client.ask('SET c 1');
    failing.send('MULTI', 'INCRBY a 1000', 'EXEC');
    next.send(...transfer);
    proxy.world.run(200);
    assert.equal(failing.take(), '+OK +QUEUED *-1');
    assert.equal(next.take(), `${queued} *2 :9 :11`);
  });

  it('sets all keys of MSETNX or none, and takes a key that is named twice', () => {
    assert.equal(client.ask('MSETNX c 1 a 1', 'EXISTS c'), ':0 :0');
    assert.equal(client.ask('MSETNX c 1 d 1 c 2', 'MGET c d c'), ':1 *3 $1 2 $1 1 $1 2');
    assert.equal(client.ask('DEL c d c', 'RENAME a a'), ':2 +OK');
    assert.match(client.ask('MSET a 1 b'), /^-ERR wrong number of arguments/);
  });

  it('refuses the whole where one group has no free space, and still deletes', () => {
    proxy.groups[1]!.leader!.disk.isLow = true;
    assert.match(client.ask('MSET a 1 b 1', 'DEL a c', 'GET b'), /^-MISCONF .* :1 \$2 10$/);
    assert.match(client.ask('RENAME b a'), /^-MISCONF /);
  });

  it('takes 20,000 commands in a transaction', () => {
    const commands = Array.from({ length: 20_000 }, (_, at) => `INCR k${at % 1000}`);
    client.send('MULTI', ...commands, 'EXEC');
    proxy.world.run(200);
    assert.match(client.take(), / \*20000 :1 .* :20$/);
    assert.equal(client.ask('MGET k0 k999', 'DBSIZE'), '*2 $2 20 $2 20 :1002');
  });

  it('takes a thousand keys over a hundred groups, in one batch [slow]', () => {
    const firstOf = (at: number) => Math.floor((at * slotCount) / 100);
    const many = new ScriptedProxy(
      ...Array.from({ length: 100 }, (_, at) => [firstOf(at), firstOf(at + 1) - 1] as const),
    );
    try {
      for (const { harness } of many.groups) harness.raiseVersion();
      const names = Array.from({ length: 1000 }, (_, at) => `${at}:${at * at}`);
      const user = many.client();
      assert.equal(user.askWords(['MSET', ...names.flatMap((name) => [name, name])]), '+OK');
      assert.equal(many.groups[0]!.leader!.twoPhase!.decidedCount, 1);
      assert(many.groups.every(({ harness }) => harness.machine.keyCount(0) > 0));
      const values = names.map((name) => `$${name.length} ${name}`).join(' ');
      assert.equal(user.askWords(['MGET', ...names]), `*1000 ${values}`);
      assert.equal(user.askWords(['EVAL', 'return #KEYS', '1000', ...names]), ':1000');
      assert.equal(user.askWords(['DEL', ...names]), ':1000');
    } finally {
      many.close();
    }
  });

  it('splits an MGET that is more than a transaction may read', () => {
    const { bytes } = recordLimits;
    const value = 'v'.repeat(3000);
    client.ask(`SET a ${value}`, `SET d ${value}`);
    recordLimits.bytes = 4000;
    try {
      assert.match(client.ask('MULTI', 'MGET a b d', 'EXEC'), /-ERR /);
      assert.equal(client.ask('MGET a b d'), `*3 $3000 ${value} $2 10 $3000 ${value}`);
    } finally {
      recordLimits.bytes = bytes;
    }
  });

  it('goes through the keys of a command that is too long for a batch only to split it', () => {
    const names = Array.from({ length: 100_001 }, (_, at) => `k${at}`);
    const { view } = proxy;
    const ownerOf = view.ownerOf.bind(view);
    let lookups = 0;
    view.ownerOf = (slot) => {
      lookups += 1;
      return ownerOf(slot);
    };
    assert.equal(client.askWords(['DEL', ...names]), ':0');
    assert(lookups < 2 * names.length, `${lookups} lookups`);
  });

  it('splits a command with more keys than a batch takes, and refuses such a transaction', () => {
    const names = Array.from({ length: 100_001 }, (_, at) => `k${at}`);
    const before = batchCount();
    assert.equal(client.askWords(['DEL', 'a', 'b', ...names]), ':2');
    assert.equal(batchCount(), before);
    const replies = client.askWords(['MULTI'], ['DEL', ...names], ['EXEC']);
    assert.match(replies, /-ERR A command or transaction over several groups can have up to/);
  });

  it('refuses a transaction with more arguments than a command may have [slow]', () => {
    const members = Array<string>(600_000).fill('');
    const commands = ['a', 'b'].map((key) => ['SADD', key, ...members]);
    const replies = client.askWords(['MULTI'], ...commands, ['EXEC']);
    assert.match(replies, /-ERR A transaction over several groups can have up to 1048576 arg/);
  });

  it('does not repeat long options of XREADGROUP for each of many streams', () => {
    const names = Array.from({ length: 5000 }, (_, at) => `k${at}`);
    const options = ['GROUP', 'g', 'c'.repeat(1024 * 1024), 'STREAMS'];
    const reply = client.askWords(['XREADGROUP', ...options, ...names, ...names.map(() => '>')]);
    assert.match(reply, /^-NOGROUP /);
  });

  describe('that need contents', () => {
    it('move a key with its expiry, and give it a version that WATCH sees', () => {
      const watching = proxy.client();
      client.ask('PEXPIREAT a 99999999999');
      watching.ask('WATCH c');
      assert.equal(client.ask('RENAME a c', 'PEXPIRETIME c', 'EXISTS a'), '+OK :99999999999 :0');
      assert.equal(watching.ask('MULTI', 'GET c', 'EXEC'), '+OK +QUEUED *-1');
      assertNothingOpen();
    });

    it('tell the events of their commands in the groups that own the keys', () => {
      const events = proxy.groups.map(({ harness }) => {
        const told: string[] = [];
        harness.machine.onKeyChanges = (executed) => {
          for (const { event, name } of keyEventsOf(executed)) told.push(`${event} ${name}`);
        };
        return told;
      });
      client.ask('RENAME a c');
      assert.deepEqual(events, [['new c', 'rename_to c'], ['rename_from a']]);
    });

    it('run scripts and functions, with declared keys only', () => {
      const script = "return {redis.call('DECR', KEYS[1]), redis.call('INCR', KEYS[2])}";
      const sha1 = createHash('sha1').update(script).digest('hex');
      assert.match(client.ask(`EVALSHA ${sha1} 2 a b`), /^-NOSCRIPT/);
      assert.equal(client.askWords(['EVAL', script, '2', 'a', 'b']), '*2 :9 :11');
      assert.equal(client.ask(`EVALSHA ${sha1} 2 a b`), '*2 :8 :12');
      const library = `#!lua name=bank\nredis.register_function('pay', function(KEYS) ${script} end)`;
      client.askWords(['FUNCTION', 'LOAD', library]);
      assert.equal(client.ask('FCALL pay 2 a b'), '*2 :7 :13');
      for (const call of ["'GET', 'c'", "'FLUSHALL'"]) {
        const stray = `redis.call('DEL', KEYS[1]) return redis.call(${call})`;
        const reply = client.askWords(['EVAL', stray, '2', 'a', 'b']);
        assert.match(reply, /^-ERR A script with keys of several groups .* undivided database/);
      }
      const endless = client.askWords(['EVAL', 'while true do end', '2', 'a', 'b']);
      assert.match(endless, /^-ERR The script needs more than 5000000 steps/);
      assert.equal(client.ask('MGET a b'), '*2 $1 7 $2 13');
    });

    it('keep a script from replacing a key of another database, which it cannot see', () => {
      client.ask('SELECT 1', 'MSET a old b old', 'SELECT 0');
      for (const call of ["'MOVE', KEYS[1], 1", "'COPY', KEYS[1], KEYS[2], 'DB', 1"]) {
        const reply = client.askWords(['EVAL', `return redis.call(${call})`, '2', 'a', 'b']);
        assert.match(reply, /^-CROSSSLOT /);
      }
      assert.equal(client.ask('GET a', 'SELECT 1', 'MGET a b'), '$2 10 +OK *2 $3 old $3 old');
      // Outside a script the target is known beforehand.
      assert.equal(client.ask('COPY a b DB 0', 'COPY a c DB 0'), ':0 :1');
    });

    it('are refused beyond the limit, and others of their batch are not', () => {
      client.ask(`SETRANGE d ${8 * 1024 * 1024} x`);
      const other = proxy.client();
      client.send('RENAME d c');
      other.send('RENAME a b');
      proxy.world.run(500);
      assert.match(client.take(), /^-ERR The keys of this command .* undivided database/);
      assert.equal(other.take(), '+OK');
      const growing = "redis.call('SETRANGE', KEYS[1], 40000000, 'x')";
      assert.match(client.askWords(['EVAL', growing, '2', 'a', 'b']), /^-ERR The keys of this/);
      assert.equal(client.ask('EXISTS a c d'), ':1');
      assertNothingOpen();
    });

    it('are refused when what goes back to all groups is too much for one decision', () => {
      const names = ['b', 'c', 'd', 'a', 'f'].sort((a, b) => slotOfName(a) - slotOfName(b));
      const firsts = [0, ...names.slice(1).map(slotOfName), 16384];
      const many = new ScriptedProxy(
        ...names.map((_, at) => [firsts[at]!, firsts[at + 1]! - 1] as const),
      );
      for (const { harness } of many.groups) harness.raiseVersion();
      const growing = names.map((name) => `SETRANGE ${name} 30000000 x`);
      const replies = many.client().ask('MULTI', ...growing, 'COPY a b', 'EXEC', 'DBSIZE');
      many.close();
      assert.match(replies, /-ERR The keys of this command .* :0$/);
    });
  });

  for (const [lost, name] of ['the coordinator', 'the other group'].entries()) {
    for (const fate of ['lost', 'kept'] as const) {
      it(`takes effect once when ${name} changes its leader, whenever, with entries ${fate}`, () => {
        for (let step = 0; step < 24; step += 1) {
          client.send(...transfer, 'RENAME a c', 'RENAME c a');
          proxy.world.run(step * 0.75);
          proxy.groups[lost]!.lead((step + 1) % 3, fate);
          proxy.world.run(2000);
          assert.equal(client.take(), `${queued} *2 :${9 - step} :${11 + step} +OK +OK`);
          assertNothingOpen();
        }
      });
    }
  }

  it('gives up a transaction whose group has no leader, and holds no slot for it', () => {
    proxy.groups[1]!.leader!.abdicate();
    proxy.groups[1]!.replicas[0]!.port.onLeadershipChange();
    const other = proxy.client();
    client.send(...transfer);
    proxy.world.run(500);
    assert.equal(other.ask('INCR b'), ':11');
    proxy.world.run(7000);
    assert.match(client.take(), /-CLUSTERDOWN /);
    proxy.groups[1]!.lead(1);
    proxy.world.run(500);
    assert.equal(client.ask('MGET a b'), '*2 $2 10 $2 11');
  });

  it('forgets an unacknowledged commit of a group that is removed before its answer has come', () => {
    const { twoPhase: crossGroup } = proxy.groups[0]!.harness.machine;
    assertNothingOpen();
    client.send(...transfer);
    proxy.world.run(100, () => crossGroup.unacknowledged.length > 0);
    proxy.groups[1]!.leader!.abdicate();
    proxy.groups[1]!.replicas[0]!.port.onLeadershipChange();
    proxy.world.run(1000);
    assert.equal(crossGroup.unacknowledged.length, 1);
    removeFromMap(2);
    proxy.world.run(1000);
    assert.deepEqual(crossGroup.unacknowledged, []);
  });

  it('releases a lock for a coordinator that is removed, and not for one that is only unknown', () => {
    assertNothingOpen();
    client.send(...transfer);
    untilHeld();
    proxy.groups[0]!.leader!.abdicate();
    proxy.groups[0]!.replicas[0]!.port.onLeadershipChange();
    const { map } = proxy.view;
    proxy.view.replaceMap({ ...map, revision: map.revision + 1, groups: map.groups.slice(1) });
    proxy.world.run(5000);
    assert.equal(locksOf(1).length, 1);
    removeFromMap(1);
    proxy.world.run(5000);
    assert.deepEqual(locksOf(1), []);
    assert.equal(proxy.client().ask('GET a'), '$2 10');
  });

  it('lets the rest of a long pipeline wait for an election', () => {
    // A proxy waits four times as long.
    proxy.settings.electionHoldMs = 375;
    client.send(...Array.from({ length: 150 }, (_, at) => (at % 2 ? 'RENAME c a' : 'RENAME a c')));
    proxy.world.run(1600);
    const before = client.take();
    assert(before.split(' ').length < 140);
    proxy.groups[1]!.leader!.abdicate();
    proxy.groups[1]!.replicas[0]!.port.onLeadershipChange();
    proxy.world.run(1000);
    proxy.groups[1]!.lead(1);
    proxy.world.run(3000);
    assert.equal(`${before} ${client.take()}`, Array(150).fill('+OK').join(' '));
  });

  /** To the second group. The proxy does not know it yet. */
  function moveSlotOfC(): number {
    const slot = keySlot(Buffer.from('c'));
    const [source, target] = proxy.groups.map(({ harness }) => harness);
    const number = target!.run(...slotMoveArgs.begin(1, [[slot, slot]])) as number;
    source!.run(...slotMoveArgs.handOver(2, number, [[slot, slot]]));
    target!.run(...slotMoveArgs.finish(number, 0, 0, source!.machine.counter));
    source!.run(...slotMoveArgs.endHandOver(2, number, true));
    proxy.groups[0]!.ownerOf = (asked) => (asked === slot ? 2 : 1);
    return slot;
  }

  it('follows a slot that moves to the other group, in the order of the client', () => {
    moveSlotOfC();
    client.send('MULTI', 'SET b 1', 'SET c 1', 'EXEC', 'APPEND c 2', 'RENAME c b', 'MGET b c');
    proxy.world.run(1000);
    assert.equal(client.take(), `${queued} *2 +OK +OK :2 +OK *2 $2 12 $-1`);
  });

  for (const [before, after, replies] of [
    [['MULTI', 'SET b 1', 'SET c 1'], ['EXEC', 'APPEND c 2'], '*2 +OK +OK :2'],
    [['MULTI', 'GET b', 'GET c'], ['EXEC', 'SET c 2'], '*2 $2 10 $-1 +OK'],
    [['WATCH b c', 'MULTI', 'GET b'], ['EXEC', 'SET c 2'], '*1 $2 10 +OK'],
  ] as const) {
    it(`keeps ${after[1]} behind ${before.join(', ')} when the map changes before EXEC`, () => {
      client.ask(...before);
      const slot = moveSlotOfC();
      proxy.mapSlots(
        [
          [0, slot - 1],
          [slot + 1, 8191],
        ],
        [
          [slot, slot],
          [8192, 16383],
        ],
      );
      client.send(...after);
      proxy.world.run(1000);
      assert.equal(client.take(), replies);
    });
  }

  it('hears from a participant where a slot has gone, before the map says so', () => {
    moveSlotOfC();
    assert.equal(client.ask('MSET a 1 b 2 c 3'), '+OK');
    assert.equal(client.ask('MGET a b c'), '*3 $1 1 $1 2 $1 3');
  });

  it('uses two-phase commit once the last member of a group supports it', () => {
    proxy.groups[1]!.knownVersion = twoPhaseApplyVersion - 1;
    assert.match(client.ask('RENAME a c'), /^-CROSSSLOT /);
    assert.equal(client.ask('MSET a 1 b 2', 'MGET a b'), '+OK *2 $1 1 $1 2');
    assertNothingOpen();
    proxy.groups[1]!.knownVersion = twoPhaseApplyVersion;
    assert.equal(client.ask('RENAME a c'), '+OK');
  });

  it('answers random transactions as one group does [slow]', () => {
    const whole = new ScriptedProxy([0, 16383]);
    whole.groups[0]!.harness.raiseVersion();
    const same = whole.client();
    same.ask('MSET a 10 b 10');
    const random = new SeededRandom(31);
    const keysOf = (kind: string) => ['a', 'b', 'c', 'd'].map((tag) => `{${tag}}${kind}`);
    const makers = [
      () => randomListCommand(random, random.pick(keysOf('l')), keysOf('l')),
      () => randomSetCommand(random, keysOf('s')),
      () => randomSortedSetCommand(random, keysOf('z')),
      () => randomHashCommand(random, random.pick(keysOf('h'))),
    ];
    // These choose by chance, or show numbers of the group.
    const isAlike = ([name, ...rest]: string[]) =>
      !/RAND|SPOP|SCAN|^EVAL/i.test(name!) && rest.some((word) => word.startsWith('{'));
    for (let count = 0; count < 1500; count += 1) {
      const commands = Array.from({ length: 1 + random.below(4) }, () => random.pick(makers)());
      const transaction = [['MULTI'], ...commands.filter(isAlike), ['EXEC']];
      const expected = same.askWords(...transaction);
      assert.equal(client.askWords(...transaction), expected, JSON.stringify(transaction));
    }
    assert.equal(client.ask('DEBUG DIGEST'), same.ask('DEBUG DIGEST'));
    assert(proxy.crossGroupCounts.committed > 500);
    whole.close();
  });
});
