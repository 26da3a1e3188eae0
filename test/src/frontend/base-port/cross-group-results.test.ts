import assert from 'node:assert/strict';
import { applyVersionMax, raiseVersionArgs } from '../../../../sqlite-sm/index.js';
import { twoPhaseApplyVersion } from '../../../sqlite-sm/apply-versions.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { type PlainClient, ScriptedProxy } from './scripted-groups.js';

/** `b` and `c` are in the first group, which is the coordinator; `a` and `d` in the second. */
describe('Results of commands over two groups', () => {
  let proxy: ScriptedProxy;
  let client: PlainClient;

  function start(applyVersion: number): void {
    proxy = new ScriptedProxy([0, 8191], [8192, 16383]);
    for (const group of proxy.groups) {
      group.knownVersion = applyVersion;
      group.harness.run(...raiseVersionArgs(applyVersion));
    }
    client = proxy.client();
    client.ask('XGROUP CREATE a g 0 MKSTREAM', 'XADD a 1-1 f v');
  }

  beforeEach(() => start(applyVersionMax));
  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  const script = (call: string) => ['EVAL', `return redis.call(${call})`, '2', 'a', 'b'];
  const readGroup = script("'XREADGROUP', 'GROUP', 'g', 'me', 'STREAMS', KEYS[1], '>'");

  describe('XREADGROUP', () => {
    for (const [streams, error] of [
      ['a b > >', /^-NOGROUP No such key 'b'/],
      ['b a > >', /^-NOGROUP No such key 'b'/],
      ['a c > >', /^-WRONGTYPE /],
      ['a d c > > >', /^-NOGROUP No such key 'd'/],
      ['a a b > wrong >', /^-ERR Invalid stream ID/],
    ] as const) {
      it(`stores nothing when it fails: STREAMS ${streams}`, () => {
        client.ask('SET c 1');
        const before = client.ask('XINFO GROUPS a');
        assert.match(client.ask(`XREADGROUP GROUP g me STREAMS ${streams}`), error);
        assert.equal(client.ask('XINFO GROUPS a'), before);
      });
    }

    it('aborts no other command of its pipeline', () => {
      const failing = 'XREADGROUP GROUP g me STREAMS a b > >';
      const replies = client.ask('MSET c 1 d 1', failing, 'MSET c 2 d 2', 'MGET c d');
      assert.match(replies, /^\+OK -NOGROUP .* \+OK \*2 \$1 2 \$1 2$/);
      assert.equal(client.ask('XINFO CONSUMERS a g'), '*0');
    });

    it('leaves its entries to another client in the same batch', () => {
      const other = proxy.client();
      other.ask('XGROUP CREATE c g 0 MKSTREAM', 'MSET x 1 y 1 z 1');
      client.send('XREADGROUP GROUP g me STREAMS a b > >');
      other.send('XREADGROUP GROUP g you STREAMS a c > >');
      proxy.world.run(500);
      assert.match(client.take(), /^-NOGROUP /);
      assert.match(other.take(), / 1-1 /);
    });
  });

  describe('WATCH of a stream', () => {
    function execAfter(...commands: (readonly string[])[]): string {
      const watching = proxy.client();
      watching.ask('WATCH a');
      assert.doesNotMatch(client.askWords(...commands), /(?:^| )-[A-Z]/);
      return watching.ask('MULTI', 'XLEN a', 'EXEC').replace('+OK +QUEUED ', '');
    }

    it('ignores what consumer groups do in scripts and transactions', () => {
      assert.equal(execAfter(readGroup), '*1 :1');
      assert.match(client.ask('XPENDING a g'), /^\*4 :1 /);
      const acknowledging = [['MULTI'], ['XACK', 'a', 'g', '1-1'], ['SUNION', 'c', 'd'], ['EXEC']];
      assert.equal(execAfter(...acknowledging), '*1 :1');
      assert.match(client.ask('XPENDING a g'), /^\*4 :0 /);
    });

    it('notices new entries, an expiry, and a stream that has been away', () => {
      assert.equal(execAfter(script("'XADD', KEYS[1], '2-1', 'f', 'v'")), '*-1');
      assert.equal(execAfter(script("'EXPIRE', KEYS[1], 1000")), '*-1');
      const away = [['MULTI'], ['RENAME', 'a', 'b'], ['RENAME', 'b', 'a'], ['EXEC']];
      assert.equal(execAfter(...away), '*-1');
    });

    it('ignores a consumer group in the same batch', () => {
      const watching = proxy.client();
      watching.ask('WATCH a', 'MULTI', 'XLEN a', 'SUNION c d');
      client.send("EVAL return(redis.call('XGROUP','CREATECONSUMER',KEYS[1],'g','me')) 2 a b");
      watching.send('EXEC');
      proxy.world.run(500);
      assert.deepEqual([client.take(), watching.take()], [':1', '*2 :1 *0']);
    });

    it('notices a consumer group at an earlier apply version', () => {
      proxy.close();
      start(twoPhaseApplyVersion);
      assert.equal(execAfter(readGroup), '*-1');
    });
  });

  it('lets no script move data into a group that has reached maxmemory', () => {
    proxy.groups[0]!.leader!.data.isFull = true;
    for (const call of ["'RENAME', KEYS[1], KEYS[2]", "'RENAMENX', KEYS[1], KEYS[2]"]) {
      assert.match(client.askWords(script(call)), /^-OOM /);
    }
    client.ask('DEL a', 'SADD a x');
    assert.match(client.askWords(script("'SMOVE', KEYS[1], KEYS[2], 'x'")), /^-OOM /);
    assert.equal(client.ask('EXISTS b'), ':0');
    assert.equal(client.askWords(script("'DEL', KEYS[1], KEYS[2]")), ':1');
  });

  it('tells the time to scripts without keys in single-shard databases of both groups', () => {
    const time = "EVAL return(tonumber(redis.call('TIME')[1])) 0";
    const seconds = Math.floor(proxy.groups[0]!.harness.nowMs / 1000);
    assert(seconds > 0);
    const replies = client.ask('MULTI', 'SELECT 16', time, 'SELECT 18', time, 'EXEC');
    assert.match(replies, new RegExp(`\\*4 \\+OK :${seconds} \\+OK :${seconds}$`));
  });
});
