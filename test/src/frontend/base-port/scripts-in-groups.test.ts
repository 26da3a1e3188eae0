// With several groups, scripts and SORT at a base port give the answer of one Redis or an error.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { raiseVersionArgs } from '../../../../sqlite-sm/index.js';
import { twoPhaseApplyVersion } from '../../../sqlite-sm/apply-versions.js';
import { removeDirectories } from '../../../sqlite-sm/machine-fixture.js';
import { type PlainClient, ScriptedProxy } from './scripted-groups.js';

const sha1Of = (source: string): string => createHash('sha1').update(source).digest('hex');
const calling = (...words: string[]): string => `return redis.call('${words.join("','")}')`;

/** `b`, `c` and `a` are in groups 1, 2 and 3. Database 16 is in group 3, and 17 in group 2. */
describe('Three groups behind a base port', () => {
  let proxy: ScriptedProxy;
  let client: PlainClient;

  function start(raise: (harness: ScriptedProxy['groups'][number]['harness']) => void): void {
    proxy = new ScriptedProxy([0, 5460], [5461, 10922], [10923, 16383]);
    for (const { harness } of proxy.groups) raise(harness);
    client = proxy.client();
    assert.equal(client.ask('MSET a 1 b 1 c 1'), '+OK');
  }

  afterEach(() => {
    proxy.close();
    removeDirectories();
  });

  describe('commands about all keys in a script', () => {
    beforeEach(() => start((harness) => harness.raiseVersion()));

    const reads = [['dbsize'], ['keys', '*'], ['scan', '0'], ['randomkey'], ['info', 'keyspace']];
    const partial = /^-ERR [A-Z ]+ in a script would cover only the keys of one group\. Send it /;

    it('are refused, however the script is sent', () => {
      for (const words of [...reads, ['flushdb'], ['flushall']]) {
        for (const keys of [['0'], ['1', 'a']]) {
          assert.match(client.askWords(['EVAL', calling(...words), ...keys]), partial);
        }
      }
      for (const words of reads) {
        assert.match(client.askWords(['EVAL_RO', calling(...words), '1', 'c']), partial);
      }
      const replies = client.askWords(['MULTI'], ['EVAL', calling('flushdb'), '1', 'a'], ['EXEC']);
      assert.match(replies.replace('+OK +QUEUED *1 ', ''), partial);
      assert.doesNotMatch(client.askWords(['EVAL', calling('info'), '0']), /Keyspace/);
      assert.equal(client.ask('DBSIZE'), ':3');
    });

    it('run in a single-shard database of their own group', () => {
      client.ask('SELECT 16', 'SET k 1');
      assert.equal(client.askWords(['EVAL', calling('dbsize'), '0']), ':1');
      assert.match(client.askWords(['EVAL', calling('flushall'), '0']), partial);
      const elsewhere = `redis.call('select', 17) ${calling('dbsize')}`;
      assert.match(client.askWords(['EVAL', elsewhere, '0']), partial);
      assert.equal(client.askWords(['EVAL', calling('flushdb'), '0'], ['DBSIZE']), '+OK :0');
    });

    it('cover the group when the script came to the port of a replica', () => {
      const { harness } = proxy.groups[0]!;
      assert.match(client.askWords(['EVAL_RO', calling('dbsize'), '0']), partial);
      assert.equal(harness.run('EVAL', calling('dbsize'), '0'), 1);
    });
  });

  describe('a script that EVAL has run', () => {
    beforeEach(() => start((harness) => harness.raiseVersion()));

    const source = 'return 7';
    const sha1 = sha1Of(source);
    const everywhere = ['a', 'b', 'c'].map((key) => ['EVALSHA', sha1, '1', key]);
    const groupsThatKnow = (): number =>
      proxy.groups.filter(({ harness }) => harness.machine.scriptCounts.count > 0).length;

    for (const [how, commands, replies] of [
      ['alone', [['EVAL', source, '0']], ':7'],
      [
        'read-only',
        [
          ['GET', 'a'],
          ['EVAL_RO', source, '1', 'c'],
        ],
        '$1 1 :7',
      ],
      ['over two groups', [['EVAL', source, '2', 'a', 'c']], ':7'],
      ['in a transaction', [['MULTI'], ['EVAL', source, '1', 'a'], ['EXEC']], '+OK +QUEUED *1 :7'],
      ['without a reply', [['CLIENT', 'REPLY', 'SKIP'], ['EVAL', source, '0'], ['PING']], '+PONG'],
    ] as const) {
      it(`${how} is known in all groups, also to the same pipeline`, () => {
        assert.equal(client.askWords(...commands, ...everywhere), `${replies} :7 :7 :7`);
        assert.equal(proxy.client().ask(`SCRIPT EXISTS ${sha1}`), '*1 :1');
      });
    }

    it('is sent again after SCRIPT FLUSH, and not if it does not compile', () => {
      assert.match(client.askWords(['EVAL', 'return (', '0']), /^-ERR /);
      assert.equal(groupsThatKnow(), 0);
      client.askWords(['EVAL', source, '0'], ['SCRIPT', 'FLUSH']);
      assert.equal(groupsThatKnow(), 0);
      assert.equal(client.askWords(['EVAL', source, '0'], ...everywhere), ':7 :7 :7 :7');
    });

    it('is not sent again and again while its transaction waits', () => {
      const exec = (...commands: string[][]) =>
        client
          .askWords(['MULTI'], ['GET', 'a'], ['SET', 'b', '1'], ...commands, ['EXEC'])
          .replace(/^\+OK( \+QUEUED)+/, '');
      assert.match(exec(['SCRIPT', 'FLUSH'], ['EVAL', source, '0']), /^ -CROSSSLOT /);
      const different = Array.from({ length: 450 }, (_, at) => ['EVAL', `return ${at}`, '0']);
      assert.match(exec(...different), /^ \*452 .* :449$/);
    });

    it('is sent once', () => {
      client.askWords(['EVAL', source, '0']);
      const { machine } = proxy.groups[2]!.harness;
      const { appliedIndex } = machine;
      assert.equal(client.askWords(['EVAL', source, '0']), ':7');
      assert.equal(machine.appliedIndex, appliedIndex);
    });

    it('is answered when all groups have it, and waits once for a group that is stalled', () => {
      proxy.groups[2]!.leader!.isStalled = true;
      assert.equal(client.askWords(['EVAL', source, '0']), '');
      proxy.world.run(1200);
      assert.equal(client.take(), ':7');
      assert.equal(client.askWords(['EVAL', 'return 8', '0']), ':8');
    });
  });

  describe('SORT', () => {
    beforeEach(() => {
      start((harness) => harness.raiseVersion());
      client.ask('RPUSH l 1 2', 'MSET {l}w_1 9 {l}w_2 8', 'HSET {l}h_1 f x');
    });

    it('follows patterns whose hash tag is in its group', () => {
      assert.equal(client.ask('SORT l GET # GET none'), '*4 $1 1 $-1 $1 2 $-1');
      assert.equal(client.ask('SORT l BY {l}w_* GET {l}h_*->f'), '*2 $-1 $1 x');
      assert.equal(client.ask('SORT_RO l BY {l}w_*'), '*2 $1 2 $1 1');
      const transaction = ['MULTI', 'MSET a 2 b 2', 'SORT l BY {l}w_* STORE {l}out', 'EXEC'];
      assert.match(client.ask(...transaction, 'LRANGE {l}out 0 -1'), / :2 \*2 \$1 2 \$1 1$/);
      assert.equal(client.ask('SORT l GET # STORE b'), ':2');
    });

    it('refuses patterns that may name keys of other groups', () => {
      for (const pattern of ['w_*', '{b}w_*', '{*}', '*{l}', '{}{l}*']) {
        assert.match(client.ask(`SORT l GET ${pattern}`), /^-ERR GET option .* Put the hash tag /);
      }
      assert.match(client.ask('SORT l BY {l}w_* STORE b'), /^-ERR BY option .* one hash tag/);
    });
  });

  it('keep their old results below apply version 7', () => {
    start((harness) => harness.run(...raiseVersionArgs(twoPhaseApplyVersion)));
    assert.equal(client.askWords(['EVAL', calling('dbsize'), '0']), ':1');
    assert.equal(client.ask('SORT l GET #'), '-ERR GET option of SORT denied in Cluster mode.');
    assert.equal(proxy.groups[2]!.harness.machine.scriptCounts.count, 0);
  });
});
