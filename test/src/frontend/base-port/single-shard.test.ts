// Databases from 16 on belong to one group each, so commands there take any keys together.

import assert from 'node:assert/strict';
import { singleShardApplyVersion } from '../../../sqlite-sm/apply-versions.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { type PlainClient, ScriptedProxy } from './scripted-groups.js';

// Slots: a 15495, b 3300, c 7365, d 11298; database 16 14560, database 18 2044.
describe('A single-shard database before two groups', () => {
  let proxy: ScriptedProxy;
  let client: PlainClient;

  beforeEach(() => {
    proxy = new ScriptedProxy([0, 8191], [8192, 16383]);
    for (const { harness } of proxy.groups) harness.raiseVersion();
    client = proxy.client();
    assert.equal(client.ask('SELECT 16'), '+OK');
  });
  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  const keyCounts = (database: number) =>
    proxy.groups.map(({ harness }) => harness.machine.keyCount(database));

  it('is with one group, whatever its keys are called', () => {
    assert.equal(client.ask('MSET a 1 b 2 c 3 d 4', 'MGET d a'), '+OK *2 $1 4 $1 1');
    assert.deepEqual(keyCounts(16), [0, 4]);
    assert.equal(client.ask('SELECT 18', 'MSET a 1 b 2'), '+OK +OK');
    assert.deepEqual(keyCounts(18), [2, 0]);
    assert.equal(client.ask('SELECT 0', 'MSET a 1 b 2'), '+OK +OK');
    assert.deepEqual(keyCounts(0), [1, 1]);
  });

  it('takes any keys in a command, a transaction and a script', () => {
    assert.equal(client.ask('SADD a x y', 'SADD b y z', 'SINTERSTORE c a b'), ':2 :2 :1');
    assert.equal(client.ask('RENAME c d', 'SMEMBERS d'), '+OK *1 $1 y');
    const transaction = ['MULTI', 'DEL a', 'SADD b new', 'DBSIZE', 'EXEC'];
    assert.equal(client.ask('WATCH a b', ...transaction).split(' *')[1], '3 :1 :1 :2');
    // Without spaces, because the client divides the line there.
    const script = "redis.call('SET',KEYS[1],1)return{redis.call('EXISTS','b',KEYS[1],'no')}";
    assert.equal(client.ask(`EVAL ${script} 1 a`), '*1 :2');
    const keyless = "return{redis.call('SET','c',1),redis.call('DBSIZE')}";
    assert.equal(client.ask(`EVAL ${keyless} 0`), '*2 +OK :4');
  });

  it('fails a transaction when one of the watched keys has changed', () => {
    client.ask('WATCH a b');
    const other = proxy.client();
    other.ask('SELECT 16', 'SET b 1');
    assert.equal(client.ask('MULTI', 'SET c 1', 'EXEC'), '+OK +QUEUED *-1');
  });

  it('is chosen within a transaction, too', () => {
    const queued = ['SELECT 16', 'SET a 1', 'SET b 1'];
    assert.match(client.ask('SELECT 0', 'MULTI', ...queued, 'EXEC'), /\*3 \+OK \+OK \+OK$/);
    assert.deepEqual(
      [keyCounts(0), keyCounts(16)],
      [
        [0, 0],
        [0, 2],
      ],
    );
    const apart = ['SELECT 0', 'SET b 1', 'SELECT 16', 'SET a 1'];
    assert.match(client.ask('MULTI', ...apart, 'EXEC'), /\*4 \+OK \+OK \+OK \+OK$/);
    assert.deepEqual(keyCounts(0), [1, 0]);
  });

  it('gives clients an element of any of several keys', () => {
    assert.equal(client.ask('RPUSH b x'), ':1');
    assert.equal(client.ask('BLPOP a b 0'), '*2 $1 b $1 x');
  });

  it('is refused while a server of the group does not know it', () => {
    const other = proxy.client();
    proxy.groups[1]!.knownVersion = singleShardApplyVersion - 1;
    const reply = /^-ERR unknown command or database: not all servers of the group know it$/;
    for (const line of ['SET a 1', 'GET a', 'DBSIZE', 'WATCH a'])
      assert.match(client.ask(line), reply);
    assert.match(client.ask('MULTI', 'SET a 1', 'EXEC'), /-ERR unknown command or database/);
    assert.equal(other.ask('SET a 1', 'SELECT 18', 'SET a 1'), '+OK +OK +OK');
    proxy.groups[1]!.knownVersion = singleShardApplyVersion;
    assert.equal(client.ask('SET a 1'), '+OK');
  });

  it('is counted, scanned and emptied alone', () => {
    client.ask('MSET a 1 b 2 c 3', 'EXPIRE a 100', 'SELECT 0', 'SET a 1', 'SELECT 16');
    assert.equal(client.ask('DBSIZE'), ':3');
    assert.match(client.ask('SCAN 0'), /^\*2 \$1 0 \*3 /);
    const keyspace =
      'db0:keys=1,expires=0,avg_ttl=0,subexpiry=0 db16:keys=3,expires=1,avg_ttl=90000,subexpiry=0';
    assert(client.ask('INFO keyspace').endsWith(keyspace));
    assert.equal(client.ask('FLUSHDB', 'DBSIZE', 'SELECT 0', 'DBSIZE'), '+OK :0 +OK :1');
    assert.equal(client.ask('SELECT 16', 'SET a 1', 'FLUSHALL', 'DBSIZE'), '+OK +OK +OK :0');
  });

  it('gets a key of another database, whichever group has that', () => {
    client.ask('SELECT 0', 'SET a 1', 'SET b 2');
    assert.equal(client.ask('COPY a a DB 16', 'MOVE a 16'), ':1 :0');
    client.send('COPY b c DB 16', 'MOVE b 16', 'GET b', 'SELECT 16', 'MGET b c');
    proxy.world.run(1000);
    assert.equal(client.take(), ':1 :1 $-1 +OK *2 $1 2 $1 2');
    assert.deepEqual(
      [keyCounts(0), keyCounts(16)],
      [
        [0, 1],
        [0, 3],
      ],
    );
  });
});
