// Commands over several groups, as a plain client sees them.

import assert from 'node:assert/strict';
import { twoPhaseApplyVersion } from '../../../sqlite-sm/apply-versions.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { type PlainClient, ScriptedProxy } from './scripted-groups.js';

// Slots: a 15495, b 3300, c 7365, d 11298, foo 12182.
describe('A proxy before two groups', () => {
  let proxy: ScriptedProxy;
  let client: PlainClient;

  beforeEach(() => {
    proxy = new ScriptedProxy([0, 8191], [8192, 16383]);
    client = proxy.client();
  });
  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  it('splits commands by key and puts the answers together in order', () => {
    assert.equal(client.ask('MSET a 1 b 2 c 3 d 4'), '+OK');
    assert.equal(client.ask('MGET a b none c d'), '*5 $1 1 $1 2 $-1 $1 3 $1 4');
    assert.equal(client.ask('EXISTS a b c d none', 'TOUCH a b'), ':4 :2');
    assert.equal(client.ask('DEL a b none', 'UNLINK c d', 'EXISTS a b c d'), ':2 :2 :0');
  });

  it('asks all groups about everything', () => {
    client.ask('MSET a 1 b 2 c 3 d 4');
    assert.equal(client.ask('DBSIZE'), ':4');
    const names = client.ask('KEYS *').split(' $1 ');
    assert.deepEqual(names.toSorted(), ['*4', 'a', 'b', 'c', 'd']);
    assert.match(client.ask('RANDOMKEY'), /^\$1 [abcd]$/);
    assert.equal(client.ask('SELECT 3', 'SET a 1', 'DBSIZE', 'SELECT 0'), '+OK +OK :1 +OK');
    assert.equal(client.ask('FLUSHDB', 'DBSIZE', 'SELECT 3', 'DBSIZE'), '+OK :0 +OK :1');
    assert.equal(client.ask('FLUSHALL', 'DBSIZE'), '+OK :0');
  });

  it('has one DEBUG DIGEST for the keys of all groups, as if one had them', () => {
    for (const { harness } of proxy.groups) harness.raiseVersion();
    client.ask('MSET a 1 b 2 c 3 d 4', 'SELECT 3', 'SET a 1');
    const digest = client.ask('DEBUG DIGEST');
    // As redis-server has it.
    assert.equal(digest, '+78c528e74cd8570a46a513f14aa95ab93b5084b7');
    const values = client.ask('DEBUG DIGEST-VALUE a b');
    assert.equal(values, `*2 +b4fc66738120fba0b5aa500ab5c2bf89cea1c5da +${'0'.repeat(40)}`);
    assert.equal(client.ask('DEBUG DIGEST-VALUE'), '*0');
    assert.match(client.ask('MULTI', 'DEBUG DIGEST', 'EXEC'), / -ERR DEBUG DIGEST is not possible/);
    assert.match(client.ask('debug|digest'), /^-ERR unknown command/);
  });

  it('has all groups keep what falls due while its clients are paused, the next leaders too', () => {
    const paused = () => proxy.groups.map(({ leader }) => leader!.port.isPaused);
    assert.equal(client.ask('SET a 1', 'CLIENT PAUSE 60000 WRITE'), '+OK +OK');
    assert.deepEqual(paused(), [true, true]);
    proxy.groups[0]!.lead(1);
    proxy.world.run(1000);
    assert.deepEqual(paused(), [true, true]);
    assert.equal(client.ask('CLIENT UNPAUSE'), '+OK');
    assert.deepEqual(paused(), [false, false]);
  });

  it('runs scripts that promise not to write while CLIENT PAUSE holds writes', () => {
    for (const { harness } of proxy.groups) harness.raiseVersion();
    assert.equal(client.ask('SET a 1', 'CLIENT PAUSE 60000 WRITE'), '+OK +OK');
    const script = `return(redis.call('GET',KEYS[1]))`;
    assert.equal(client.ask(`EVAL #!lua\tflags=no-writes\n${script} 1 a`), '$1 1');
    assert.equal(client.ask(`EVAL ${script} 1 a`), '');
    assert.equal(proxy.client().ask('CLIENT UNPAUSE'), '+OK');
    assert.equal(client.take(), '$1 1');
  });

  it('tells in INFO how many keys all groups have', () => {
    client.ask('MSET a 1 b 2 c 3', 'EXPIRE b 100', 'SELECT 3', 'SET d 1');
    const keyspace =
      'db0:keys=3,expires=1,avg_ttl=90000,subexpiry=0 db3:keys=1,expires=0,avg_ttl=0,subexpiry=0';
    assert(client.ask('INFO keyspace').endsWith(`# Keyspace ${keyspace}`));
    assert.match(client.ask('INFO cluster'), /cluster_silent_groups:0/);
    // More than a safe integer.
    for (const group of proxy.groups) group.averageTtlMs = 2 ** 63;
    assert.match(client.ask('SELECT 0', 'INFO keyspace'), /db0:keys=3,expires=1,avg_ttl=9223372/);
    client.send('SELECT 0', 'SET e 1', 'INFO keyspace', 'DBSIZE');
    proxy.world.run(100);
    assert.match(
      client.take(),
      /db0:keys=4,expires=1,.* :4$/,
      'with what the client has under way',
    );
  });

  it('has CONFIG RESETSTAT as the first command of its histograms', () => {
    client.ask('GET a', 'CONFIG RESETSTAT');
    assert.match(client.ask('LATENCY HISTOGRAM config'), /config\|resetstat \*4 \$5 calls :1 /);
  });

  it('tells how long commands took at the groups, and whose were slow', () => {
    const other = proxy.client();
    other.ask('SET other 1');
    client.ask('GET a', 'SET a 1', 'GET a', 'INCR b');
    assert.match(client.ask('LATENCY HISTOGRAM set'), /set \*4 \$5 calls :2 /);
    assert.equal(client.ask('SLOWLOG LEN'), ':0');
    proxy.setSlowFrom(5);
    other.send('CLIENT SETNAME me', 'SET c 1', 'INCR b', 'GET c');
    proxy.world.run(100);
    const slow = client.ask('SLOWLOG GET');
    for (const name of ['$3 set', '$4 incr', '$3 get']) {
      assert(slow.includes(`:5 *1 ${name} $15 127.0.0.1:50000 $2 me`), `${name} in ${slow}`);
    }
    client.ask('SLOWLOG RESET', 'MULTI', 'SET c 1', 'EXEC');
    assert.equal(client.ask('SLOWLOG LEN'), ':0', 'EXEC has no entry');
    proxy.setSlowFrom(-1);
    assert.equal(client.ask('SLOWLOG RESET', 'SET c 1', 'SLOWLOG LEN'), '+OK +OK :0');
    client.ask('GET c', 'CONFIG RESETSTAT');
    assert.match(client.ask('GET c', 'LATENCY HISTOGRAM get'), /calls :1 /);
  });

  it('tells in INFO what it knew last of a group without a leader', () => {
    client.ask('MSET a 1 b 2 c 3', 'INFO keyspace');
    client.ask('DEL a b');
    const [first] = proxy.groups;
    first!.leader!.isServing = false;
    for (const { port } of first!.replicas) port.onLeadershipChange();
    client.send('INFO keyspace', 'INFO cluster');
    proxy.world.run(15_000);
    const text = client.take();
    assert.match(text, /db0:keys=2,expires=0/);
    assert.match(text, /cluster_silent_groups:1/);
  });

  it('scans one group after the other', () => {
    const names = Array.from({ length: 25 }, (_, at) => `key${at}`);
    client.ask(...names.map((name) => `SET ${name} 1`));
    const found: string[] = [];
    let cursor = '0';
    let calls = 0;
    do {
      const [, , next, , ...rest] = client.ask(`SCAN ${cursor} COUNT 4`).split(' ');
      found.push(...rest.filter((word) => word.startsWith('key')));
      cursor = next!;
      calls += 1;
    } while (cursor !== '0' && calls < 100);
    assert.deepEqual(found.toSorted(), names.toSorted());
    for (const text of ['x', '18446744073709551616', '1'.repeat(30), '--1']) {
      assert.match(client.ask(`SCAN ${text}`), /^-ERR invalid cursor/, text);
    }
    assert.match(client.ask('SCAN -1 COUNT 100'), /^\*2 \$1 0 /, 'above every cursor there is');
  });

  it('refuses wrong arguments as a whole, before any group has its part', () => {
    const wrongArity = (name: string): string =>
      `-ERR wrong number of arguments for '${name}' command`;
    assert.equal(client.ask('MSET a 1 b'), wrongArity('mset'));
    assert.equal(client.ask('MSET b 1 a 2 c'), wrongArity('mset'));
    assert.equal(client.ask('MSETNX a 1 b'), wrongArity('msetnx'));
    assert.equal(client.ask('EXISTS a b c', 'DBSIZE'), ':0 :0');
    assert.match(client.ask(`MSET a 1 ${'b'.repeat(70_000)} 2`), /^-ERR /);
    assert.match(client.ask('FLUSHALL nosuch'), /^-ERR syntax error/);
    assert.match(client.ask('DEL'), /^-ERR wrong number/);
    assert.equal(client.ask('DBSIZE'), ':0');
  });

  it('answers what needs no data, also while no group has a leader', () => {
    for (const group of proxy.groups) {
      group.leader!.isServing = false;
      for (const { port } of group.replicas) port.onLeadershipChange();
    }
    assert.match(client.ask('OBJECT HELP'), /^\*\d+ \+OBJECT <subcommand>/);
    assert.match(client.ask('object help x'), /^-ERR wrong number of arguments for 'object\|help'/);
  });

  function withoutTwoPhase(): void {
    for (const group of proxy.groups) group.knownVersion = twoPhaseApplyVersion - 1;
  }

  it('says CROSSSLOT without two-phase commit where a command cannot be split, and in transactions', () => {
    withoutTwoPhase();
    const crossSlot = /^-CROSSSLOT /;
    assert.match(client.ask('RENAME a b'), crossSlot);
    assert.match(client.ask('MSETNX a 1 b 2'), crossSlot);
    assert.match(client.ask('WATCH a b'), crossSlot);
    client.ask('MULTI', 'SET a 1', 'SET b 1');
    assert.match(client.ask('EXEC'), crossSlot);
    client.ask('MULTI');
    assert.match(client.ask('MGET a b'), crossSlot);
    assert.match(client.ask('EXEC'), /^-EXECABORT /);
    assert.equal(client.ask('EXISTS a b'), ':0');
  });

  it('runs transactions of one slot, and aborts them when a watched key has changed', () => {
    assert.equal(
      client.ask('MULTI', 'SET a 1', 'INCR a', 'GET a', 'EXEC'),
      '+OK +QUEUED +QUEUED +QUEUED *3 +OK :2 $1 2',
    );
    assert.equal(client.ask('WATCH a', 'MULTI', 'INCR a', 'EXEC'), '+OK +OK +QUEUED *1 :3');
    assert.equal(client.ask('WATCH a'), '+OK');
    assert.equal(proxy.client().ask('INCR a'), ':4');
    assert.equal(client.ask('MULTI', 'INCR a', 'EXEC', 'GET a'), '+OK +QUEUED *-1 $1 4');
  });

  it('says without two-phase commit of a write that some groups refused that it is uncertain', () => {
    withoutTwoPhase();
    client.ask('MSET a 1 b 1');
    proxy.groups[0]!.leader!.disk.isLow = true;
    assert.match(
      client.ask('MSET a 2 b 2'),
      /^-UNCERTAIN Some of the keys were written, .*MISCONF/,
    );
    assert.equal(client.ask('MGET a b'), '*2 $1 2 $1 1');
    proxy.groups[1]!.leader!.disk.isLow = true;
    assert.match(client.ask('MSET a 3 b 3'), /^-MISCONF /);
    assert.match(client.ask('MULTI', 'XGROUP CREATE a g $ MKSTREAM', 'EXEC'), / -MISCONF /);
  });

  it('serves the keys of the other group while one has no leader', () => {
    client.ask('MSET a 1 b 1');
    const [first] = proxy.groups;
    first!.leader!.isServing = false;
    for (const { port } of first!.replicas) port.onLeadershipChange();
    assert.equal(client.ask('GET a'), '$1 1');
    client.send('GET b');
    proxy.world.run(4000);
    assert.equal(client.take(), '');
    proxy.world.run(4000);
    assert.match(client.take(), /^-CLUSTERDOWN /);
  });
});

describe('A proxy before one group', () => {
  it('has few reads of a client under way, whose answers come whether there is space or not', () => {
    const proxy = new ScriptedProxy([0, 16383]);
    const client = proxy.client();
    client.ask('SET a 1');
    client.send(...Array.from({ length: 500 }, () => 'GET a'));
    assert.equal(proxy.unansweredCount, 64);
    proxy.world.run(1000);
    assert.equal(client.take().split(' ').length, 1000);
    proxy.close();
    removeDirectories();
  });

  it('takes commands and transactions of any slots', () => {
    const proxy = new ScriptedProxy([0, 16383]);
    const client = proxy.client();
    assert.equal(
      client.ask('MSETNX a 1 b 2', 'RENAME a d', 'MGET a b d'),
      ':1 +OK *3 $-1 $1 2 $1 1',
    );
    assert.equal(
      client.ask('WATCH a b', 'MULTI', 'SET a 5', 'INCR b', 'EXEC'),
      '+OK +OK +QUEUED +QUEUED *2 +OK :3',
    );
    proxy.close();
    removeDirectories();
  });
});
