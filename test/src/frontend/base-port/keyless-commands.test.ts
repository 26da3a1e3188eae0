// Commands without keys in a transaction at a base port with three groups.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { keySlot, slotMoveArgs } from '../../../../sqlite-sm/index.js';
import { twoPhaseApplyVersion } from '../../../sqlite-sm/apply-versions.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { type PlainClient, ScriptedProxy } from './scripted-groups.js';

/** `b`, `c` and `a` are in groups 1, 2 and 3. Database 16 is in group 3. */
describe('A transaction with commands about all groups', () => {
  let proxy: ScriptedProxy;
  let client: PlainClient;
  const source = 'return(7)';
  const sha1 = createHash('sha1').update(source).digest('hex');

  beforeEach(() => {
    proxy = new ScriptedProxy([0, 5460], [5461, 10922], [10923, 16383]);
    for (const { harness } of proxy.groups) harness.raiseVersion();
    client = proxy.client();
    assert.equal(client.ask('MSET b 1 c 1', 'RPUSH a x'), '+OK :1');
  });
  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  /** The reply of EXEC. */
  function exec(...commands: string[]): string {
    const queued = `+OK${' +QUEUED'.repeat(commands.length)} `;
    const replies = client.ask('MULTI', ...commands, 'EXEC');
    assert(replies.startsWith(queued), replies);
    return replies.slice(queued.length);
  }

  it('counts and lists the keys of all groups, with its own writes', () => {
    assert.equal(exec('DBSIZE'), '*1 :3');
    assert.equal(
      exec('DBSIZE', 'DEL a b', 'PING', 'SET d 1', 'DBSIZE', 'KEYS *'),
      '*6 :3 :2 +PONG +OK :2 *2 $1 c $1 d',
    );
    assert.match(exec('RANDOMKEY'), /^\*1 \$1 [cd]$/);
    assert.equal(exec('SCAN 2'), `*1 ${client.ask('SCAN 2')}`);
  });

  it('shows the present number of keys in INFO', () => {
    assert.match(exec('INFO keyspace'), / db0:keys=3,/);
    assert.match(exec('SET d 1', 'INFO keyspace', 'PING'), / db0:keys=4,.* \+PONG$/);
  });

  it('flushes all groups, and keeps what it writes afterwards', () => {
    client.ask('SELECT 16', 'SET k 1', 'SELECT 0');
    assert.equal(exec('SET b 2', 'FLUSHDB', 'SET a 3', 'DBSIZE'), '*4 +OK +OK +OK :1');
    assert.equal(client.ask('MGET a b c'), '*3 $1 3 $-1 $-1');
    assert.equal(exec('SET b 1', 'SELECT 16', 'DBSIZE', 'FLUSHDB'), '*4 +OK +OK :1 +OK');
    assert.equal(client.ask('DBSIZE', 'SELECT 0', 'DBSIZE'), ':0 +OK :2');
    assert.equal(exec('FLUSHALL', 'DBSIZE'), '*2 +OK :0');
    assert.equal(client.ask('DBSIZE'), ':0');
  });

  it('flushes nothing when a watched key has changed', () => {
    client.ask('WATCH c');
    proxy.client().ask('SET c 2');
    assert.equal(exec('FLUSHALL'), '*-1');
    assert.equal(client.ask('LRANGE a 0 -1', 'DBSIZE'), '*1 $1 x :3');
  });

  it('manages scripts and functions in all groups', () => {
    const exists = `SCRIPT EXISTS ${sha1}`;
    assert.equal(exec(exists, `SCRIPT LOAD ${source}`, exists), `*3 *1 :0 $40 ${sha1} *1 :1`);
    assert.equal(
      client.ask(...['a', 'b', 'c'].map((key) => `EVALSHA ${sha1} 1 ${key}`)),
      ':7 :7 :7',
    );
    assert.equal(exec(exists, `EVALSHA ${sha1} 1 a`), '*2 *1 :1 :7');
    assert.equal(exec('SCRIPT FLUSH', exists), '*2 +OK *1 :0');
    assert.equal(exec(`SCRIPT LOAD ${source}`, `EVALSHA ${sha1} 1 a`), `*2 $40 ${sha1} :7`);
    assert.equal(client.ask(exists), '*1 :1');
    const library = "#!lua name=l\nredis.register_function('f', function() return 1 end)";
    const loaded = client.askWords(['MULTI'], ['FUNCTION', 'LOAD', library], ['EXEC']);
    assert.equal(loaded, '+OK +QUEUED *1 $1 l');
    assert.equal(client.ask('FCALL f 1 a', 'FCALL f 1 c'), ':1 :1');
  });

  it('may move an element between groups', () => {
    assert.equal(exec('DEL b', 'LMOVE a b LEFT LEFT', 'KEYS *'), '*3 :1 $1 x *2 $1 b $1 c');
  });

  it('runs a script without keys', () => {
    assert.equal(exec(`EVAL ${source} 0`), '*1 :7');
  });

  it('is refused as a whole beside commands that run on copies of keys', () => {
    for (const other of ['RENAME a b', `EVAL ${source} 1 a`]) {
      const refusal = /^-CROSSSLOT FLUSHDB cannot be .* Send it outside the transaction$/;
      assert.match(exec('SET d 1', other, 'FLUSHDB'), refusal);
    }
    assert.equal(client.ask('DBSIZE', 'TYPE a'), ':3 +list');
  });

  it('is refused while a group has a member of release 0.5.0', () => {
    proxy.groups[1]!.knownVersion = twoPhaseApplyVersion;
    assert.match(exec('DEL b', 'DBSIZE'), /^-CROSSSLOT Until all servers have release 0\.6\.0/);
    assert.equal(client.ask('DBSIZE'), ':3');
  });

  it('waits while a slot is between two groups', () => {
    const group = proxy.groups[2]!;
    const { owns } = group;
    group.owns = (slot) => slot !== keySlot(Buffer.from('d')) && owns(slot);
    assert.equal(client.ask('MULTI', 'DBSIZE', 'EXEC'), '+OK +QUEUED');
    group.owns = owns;
    proxy.world.run(200);
    assert.equal(client.take(), '*1 :3');
  });

  it('lets no slots arrive in a group that has still to flush', () => {
    const { harness } = proxy.groups[1]!;
    const move = harness.run(...slotMoveArgs.begin(1, [[7, 7]])) as number;
    client.send('MULTI', 'FLUSHDB', 'EXEC');
    assert(proxy.world.run(200, () => harness.machine.twoPhase.locks.length > 0));
    assert.equal(harness.run(...slotMoveArgs.finish(move, 0, 0, 0)), 0);
    assert(!harness.machine.ownsSlot(7));
  });
});
