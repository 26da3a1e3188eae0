// `EXEC IFEQ …` at a base port. `b` and `c` are of the first group, `a` and `d` of the second.

import assert from 'node:assert/strict';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { type PlainClient, ScriptedProxy } from './scripted-groups.js';

describe('The conditions of EXEC', () => {
  let proxy: ScriptedProxy;
  let client: PlainClient;

  beforeEach(() => {
    proxy = new ScriptedProxy([0, 8191], [8192, 16383]);
    for (const { harness } of proxy.groups) harness.raiseVersion();
    client = proxy.client();
    assert.equal(client.ask('MSET a 10 b 10', 'RPUSH {a}list x'), '+OK :1');
  });
  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  /** The reply to EXEC. */
  function exec(commands: string[], conditions: string): string {
    const queued = ['+OK', ...commands.map(() => '+QUEUED'), ''].join(' ');
    const replies = client.ask('MULTI', ...commands, `EXEC ${conditions}`);
    assert(replies.startsWith(queued), replies);
    return replies.slice(queued.length);
  }

  const ways = {
    'in the group of their keys': ['INCR d'],
    'in another group': ['INCR c'],
    'that is divided among groups': ['INCR c', 'INCR d'],
    'that runs on copies of its keys': ['COPY a c REPLACE', 'INCR d'],
    'that only reads': ['GET a'],
    'that only reads two groups': ['GET a', 'GET b'],
    'without commands': [],
  };
  for (const [way, commands] of Object.entries(ways)) {
    it(`decide a transaction ${way}`, () => {
      const before = client.ask('MGET c d');
      const failing = ['IFEQ a 11', 'IFEQ a 1', 'IFEQ {a}no 10', 'IFNE a 10', 'NX a', 'XX {a}no'];
      for (const condition of [...failing, 'XX a IFEQ a 10 NX a']) {
        assert.equal(exec(commands, condition), '*-1', condition);
      }
      assert.match(exec(commands, 'IFNE {a}list x'), /^-WRONGTYPE/);
      assert.equal(client.ask('MGET c d'), before);
      const holding = ['ifeq a 10', 'IFNE a 11', 'IFNE {a}no 10', 'NX {a}no', 'XX {a}list'];
      for (const condition of [...holding, holding.join(' ')]) {
        assert.match(exec(commands, condition), new RegExp(`^\\*${commands.length}`), condition);
      }
    });

    if (commands.length === 0 || commands[0]!.startsWith('GET')) continue;
    it(`let exactly three of ten clients through to a transaction ${way}`, () => {
      const clients = Array.from({ length: 10 }, () => proxy.client());
      for (const each of clients) each.send('MULTI', ...commands, 'INCR a', 'EXEC IFNE a 13');
      proxy.world.run(2000);
      const replies = clients.map((each) => each.take());
      assert.equal(replies.filter((reply) => reply.endsWith('*-1')).length, 7, `${replies}`);
      assert.equal(client.ask('GET a'), '$2 13');
    });
  }

  it('compare empty values, and take a key for missing once it has expired', () => {
    client.askWords(['SET', 'd', ''], ['SET', 'c', '1', 'PX', '100']);
    assert.equal(client.askWords(['MULTI'], ['EXEC', 'IFEQ', 'd', '']), '+OK *0');
    assert.equal(exec(['INCR b'], 'NX c'), '*-1');
    for (const { harness } of proxy.groups) harness.nowMs += 200;
    assert.equal(exec(['INCR b'], 'NX c'), '*1 :11');
  });

  it('hold together with WATCH, and end with their transaction', () => {
    client.ask('WATCH b');
    proxy.client().ask('SET b 10');
    assert.equal(exec(['INCR c'], 'IFEQ b 10'), '*-1');
    assert.equal(exec(['INCR c'], 'NX b'), '*-1');
    assert.equal(client.ask('MULTI', 'INCR c', 'EXEC'), '+OK +QUEUED *1 :1');
  });

  it('discard the transaction if they are malformed or too many', () => {
    for (const bad of ['IFEQ a', 'NX', 'XX a b', 'XX a IFEQUAL a 10']) {
      assert.match(exec(['INCR b'], bad), /^-EXECABORT .* invalid check condition syntax$/, bad);
    }
    assert.match(exec(['INCR b'], 'a'), /^-EXECABORT .* wrong number of arguments/);
    const many = ['EXEC', ...Array(10_001).fill(['XX', 'a']).flat()];
    assert.match(client.askWords(['MULTI'], many), /EXECABORT .* more conditions than/);
    assert.match(client.askWords(['MULTI'], ['EXEC', 'NX', 'k'.repeat(70_000)]), /key is longer/);
    assert.match(exec(['SELECT 1', 'INCR b'], 'XX a'), /^-EXECABORT .* after a queued SELECT$/);
    assert.equal(client.ask('EXEC NX a', 'GET b'), '-ERR EXEC without MULTI $2 10');
  });
});
