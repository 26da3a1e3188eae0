import assert from 'node:assert/strict';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { type PlainClient, ScriptedProxy } from './scripted-groups.js';

/** `b` is of the first group, and `a` of the second. */
describe('CLIENT PAUSE WRITE at a base port', () => {
  let proxy: ScriptedProxy;
  let admin: PlainClient;
  let client: PlainClient;

  beforeEach(() => {
    proxy = new ScriptedProxy([0, 8191], [8192, 16383]);
    for (const { harness } of proxy.groups) harness.raiseVersion();
    [admin, client] = [proxy.client(), proxy.client()];
    assert.equal(client.ask('SET a 0', 'SET b 0'), '+OK +OK');
  });
  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  const writers: Readonly<Record<string, () => void>> = {
    'a pipeline': () => client.ask('INCR b', 'INCR a'),
    'a transaction over two groups': () => client.ask('MULTI', 'INCR b', 'INCR a', 'EXEC'),
    'a client that has left': () => {
      client.ask('INCR a');
      client.socket.destroy();
    },
  };
  for (const [name, write] of Object.entries(writers)) {
    it(`is answered after the writes of ${name}`, () => {
      const leader = proxy.groups[1]!.leader!;
      leader.isStalled = true;
      write();
      assert.equal(admin.ask('CLIENT PAUSE 60000 WRITE', 'GET a'), '');
      leader.goOn();
      proxy.world.run(100);
      assert.equal(admin.take(), '+OK $1 1');
    });
  }

  it('keeps a blocked client from taking what arrives by another port, until it ends', () => {
    client.ask('BLPOP {a}q 0');
    assert.equal(admin.ask('CLIENT PAUSE 60000 WRITE'), '+OK');
    proxy.groups[1]!.harness.run('RPUSH', '{a}q', 'x');
    assert.equal(admin.ask('LLEN {a}q'), ':1');
    assert.equal(client.take(), '');
    admin.ask('CLIENT UNPAUSE');
    assert.equal(client.take(), '*2 $4 {a}q $1 x');
  });

  it('leaves a blocked client the first in line', () => {
    client.ask('BLPOP q 0');
    admin.ask('CLIENT PAUSE 60000 WRITE');
    admin.ask('CLIENT UNPAUSE');
    assert.equal(admin.ask('RPUSH q x', 'LPOP q'), ':1 $-1');
  });

  it('lets EVALSHA and FCALL run if the code is flagged no-writes, and holds other code', () => {
    const get = "return redis.call('GET',KEYS[1])";
    const [flagged, plain] = [`#!lua flags=no-writes\n${get}`, get].map((source) =>
      client.askWords(['SCRIPT', 'LOAD', source]).slice(-40),
    );
    const callback = "callback=function(keys) return redis.call('GET',keys[1]) end";
    const library = `#!lua name=lib
      redis.register_function{function_name='flagged', ${callback}, flags={'no-writes'}}
      redis.register_function{function_name='plain', ${callback}}`;
    assert.equal(client.askWords(['FUNCTION', 'LOAD', library]), '$3 lib');
    admin.ask('CLIENT PAUSE 60000 WRITE');
    assert.equal(client.ask(`EVALSHA ${flagged} 1 a`, 'FCALL Flagged 1 b'), '$1 0 $1 0');
    const held = [`EVALSHA ${plain} 1 a`, 'FCALL plain 1 a', 'FCALL missing 0'].map((line) => {
      const other = proxy.client();
      assert.equal(other.ask(line), '');
      return other;
    });
    admin.ask('CLIENT UNPAUSE');
    const replies = held.map((each) => each.take());
    assert.deepEqual(replies, ['$1 0', '$1 0', '-ERR Function not found']);
  });
});
