// Scripts on three real servers with three groups.

import assert from 'node:assert/strict';
import { ClusterUnderTest } from './cluster-under-test.js';
import { eventually } from './eventually.js';
import { RespConnection } from './resp-connection.js';

const release = `if redis.call('get', KEYS[1]) == ARGV[1] then
  return redis.call('del', KEYS[1]) else return 0 end`;

describe('Scripts in a cluster', () => {
  let cluster: ClusterUnderTest;
  let clients: RespConnection[];

  before(async () => {
    cluster = await ClusterUnderTest.start({ hasElections: true, groupCount: 3 });
    clients = await Promise.all(
      cluster.servers.map(({ basePort }) => RespConnection.open(basePort)),
    );
  });
  after(() => {
    for (const client of clients ?? []) client.close();
    cluster.dispose();
  });

  it('a script that does not end is undone, and others go on', async () => {
    const script = "redis.call('SET', KEYS[1], 1) while true do end";
    for (let i = 0; i < 3; i++) {
      const reply = await clients[0]!.call('EVAL', script, '1', `loop:${i}`);
      assert.match(String(reply), /^-ERR The script needs more than \d+ steps/);
      assert.equal(await clients[2]!.call('EXISTS', `loop:${i}`), 0);
    }
  });

  it('a script that one base port has loaded runs at all of them, on all groups', async () => {
    const digest = String(await clients[0]!.call('SCRIPT', 'LOAD', release));
    assert.match(digest, /^[\da-f]{40}$/);
    for (const [at, client] of clients.entries()) {
      assert.deepEqual(await client.call('SCRIPT', 'EXISTS', digest, 'none'), [1, 0]);
      assert.equal(await client.call('SCRIPT', 'SHOW', digest), release);
      // Names of all groups.
      for (let i = 0; i < 20; i++) {
        const lock = `lock:${at}:${i}`;
        assert.equal(await client.call('SET', lock, 'mine', 'NX', 'PX', '60000'), 'OK');
        assert.equal(await client.call('EVALSHA', digest, '1', lock, 'other'), 0);
        assert.equal(await client.call('EVALSHA', digest, '1', lock, 'mine'), 1);
      }
    }
    await cluster.server(2).kill9();
    await cluster.server(2).start();
    // It may run the endless scripts again, which takes longer than a command waits for a leader.
    await cluster.converged();
    clients[1] = await eventually('the base port is open', () => {
      return RespConnection.open(cluster.server(2).basePort);
    });
    for (let i = 0; i < 20; i++) {
      assert.equal(await clients[1].call('EVALSHA', digest, '1', `lock:${i}`, 'x'), 0);
    }
    assert.equal(await clients[0]!.call('SCRIPT', 'FLUSH'), 'OK');
    const answer = await clients[1].call('EVALSHA', digest, '1', 'lock', 'x');
    assert.equal(answer, '-NOSCRIPT No matching script. Please use EVAL.');
  });

  it('a library that one base port has loaded is known at all of them, on all groups', async () => {
    const [first, second, third] = clients as [RespConnection, RespConnection, RespConnection];
    const source = `#!lua name=locks
      redis.register_function('release', function(KEYS, ARGV) ${release} end)`;
    assert.equal(await first.call('FUNCTION', 'LOAD', source), 'locks');
    for (let i = 0; i < 20; i++) {
      assert.equal(await second.call('SET', `held:${i}`, 'mine'), 'OK');
      assert.equal(await third.call('FCALL', 'release', '1', `held:${i}`, 'other'), 0);
      assert.equal(await second.call('FCALL', 'release', '1', `held:${i}`, 'mine'), 1);
    }
    const refusal = '-ERR Can not execute a script with write flag using *_ro command.';
    assert.equal(await second.call('FCALL_RO', 'release', '1', 'held', 'x'), refusal);
    const [listed] = (await second.call('FUNCTION', 'LIST')) as unknown[][];
    assert.equal(listed![1], 'locks');
    const stats = ['running_script', null, 'engines'];
    const counts = ['LUA', ['libraries_count', 1, 'functions_count', 1]];
    assert.deepEqual(await third.call('FUNCTION', 'STATS'), [...stats, counts]);
    const notBusy = '-NOTBUSY No scripts in execution right now.';
    assert.equal(await third.call('FUNCTION', 'KILL'), notBusy);
    const [title] = (await third.call('FUNCTION', 'HELP')) as string[];
    assert.match(title!, /^FUNCTION <subcommand>/);
    const dumped = (await second.call('FUNCTION', 'DUMP')) as string;
    assert.match(dumped, /name=locks/);
    const refused = '-ERR DUMP payload version or checksum are wrong';
    assert.equal(await second.call('FUNCTION', 'RESTORE', 'x'), refused);
    assert.equal(await second.call('FUNCTION', 'DELETE', 'locks'), 'OK');
    assert.equal(await first.call('FCALL', 'release', '1', 'held', 'x'), '-ERR Function not found');
    assert.equal(await first.call('FUNCTION', 'FLUSH'), 'OK');
  });

  it('runs without keys, in MULTI, and read-only', async () => {
    const [client] = clients;
    assert.equal(await client!.call('EVAL', 'return ARGV[1]', '0', 'x'), 'x');
    const replies = await client!.pipeline([
      ['MULTI'],
      ['EVAL', "return redis.call('INCR', KEYS[1])", '1', 'n'],
      ['EVAL', "return redis.call('INCR', KEYS[1])", '1', 'n'],
      ['EXEC'],
      ['EVAL_RO', "return redis.call('GET', KEYS[1])", '1', 'n'],
    ]);
    assert.deepEqual(replies.slice(3), [[1, 2], '2']);
  });

  it('publishes once, and nothing when it fails', async () => {
    const subscriber = await RespConnection.open(cluster.server(3).basePort);
    await subscriber.call('SUBSCRIBE', 'news');
    const script =
      "redis.call('PUBLISH', 'news', ARGV[1]) if ARGV[2] then error('no') end return 1";
    await clients[0]!.call('EVAL', script, '1', 'a', 'undone', 'x');
    assert.equal(await clients[0]!.call('EVAL', script, '1', 'a', 'first'), 1);
    assert.equal(await clients[0]!.call('EVAL', script, '1', 'b', 'second'), 1);
    const messages = [await subscriber.next(), await subscriber.next()];
    const texts = messages.map((message) => String((message as unknown[])[2]));
    assert.deepEqual(texts.sort(), ['first', 'second']);
    subscriber.close();
  });
});
