// A blocked client is served directly behind the write that feeds it, before any later command.

import assert from 'node:assert/strict';
import type { Asked, ScriptedClient } from '../simulation/scripted-client.js';
import { playingWith, type SeveralGroups } from './several-groups.js';

const ports = {
  'the replica port': (groups: SeveralGroups) => groups.client(groups.leaderOf(1), 'replica'),
  "the leader's base port": (groups: SeveralGroups) => groups.client(groups.leaderOf(1)),
  "a follower's base port": (groups: SeveralGroups) => groups.client(),
};

/** Outside the history, whose model lacks most of these commands. `#` is a key's hash tag. */
function send(client: ScriptedClient, line: string, tag = '{b}'): Asked {
  return client.tell(...line.replaceAll('#', tag).split(' '));
}

function block(groups: SeveralGroups, client: ScriptedClient, line: string, tag?: string): Asked {
  const asked = send(client, line, tag);
  groups.world.run(100);
  assert.equal(asked.reply, undefined);
  return asked;
}

/** Returns the last reply. */
function pipeline(groups: SeveralGroups, client: ScriptedClient, lines: string, tag?: string) {
  const replies = lines.split('; ').map((line) => send(client, line, tag));
  return groups.replyTo(replies.at(-1)!);
}

const push = "redis.call('rpush',KEYS[1],'x')";
const readGroup = 'XREADGROUP GROUP g';

/** Before, the blocking commands, and a pipeline whose last command must come too late. */
const cases: readonly (readonly [string, string, string])[] = [
  ['', 'BLPOP #q 0', 'RPUSH #q x; LPOP #q'],
  ['', 'BRPOP #o #q 0', 'LPUSH #q x; RPOP #q'],
  ['', 'BLMPOP 0 1 #q LEFT COUNT 2', 'RPUSH #q x y; LPOP #q'],
  ['', 'BLPOP #q 0; BLPOP #q 0; BLPOP #q 0', 'RPUSH #q x x; RPUSH #q x; LPOP #q'],
  ['', 'BLMOVE #q #r LEFT LEFT 0; BLPOP #r 0', 'RPUSH #q x; LMPOP 2 #q #r LEFT'],
  ['', 'BZPOPMIN #q 0; BZMPOP 0 1 #q MAX', 'ZADD #q NX 1 x 2 xx; ZMPOP 1 #q MIN'],
  ['', 'BLPOP #q 0', 'MULTI; RPUSH #q x; EXEC; LPOP #q'],
  ['', 'BLPOP #q 0; BLPOP #q 0', `EVAL ${push}${push} 1 #q; LPOP #q`],
  ['RPUSH #s x x', 'BLPOP #q 0; BLPOP #q 0', 'RENAME #s #q; LPOP #q'],
  ['RPUSH #s x', 'BLPOP #q 0', 'LMOVE #s #q LEFT LEFT; LPOP #q'],
  ['RPUSH #s x', 'BLPOP #q 0', 'SORT #s ALPHA STORE #q; LPOP #q'],
  ['SELECT 1; RPUSH #q x', 'BLPOP #q 0', 'MOVE #q 0; SELECT 0; LPOP #q'],
  ['ZADD #s 1 x', 'BZPOPMAX #q 0', 'ZUNIONSTORE #q 1 #s; ZMPOP 1 #q MIN'],
  [
    'XGROUP CREATE #q g $ MKSTREAM',
    `${readGroup} a BLOCK 0 STREAMS #q >; ${readGroup} b BLOCK 0 STREAMS #q >`,
    `XADD #q * f x; XADD #q * f x; ${readGroup} c STREAMS #q >`,
  ],
];

describe('Blocked clients [slow]', () => {
  for (const [name, connect] of Object.entries(ports)) {
    it(
      `at ${name} are served before the next command of a pipeline`,
      playingWith(1, (groups) => {
        const feeders = Object.values(ports).map((each) => each(groups));
        for (const [at, [before, blocking, lines]] of cases.entries()) {
          const [feeder, tag] = [feeders[at % feeders.length]!, `{${at}}`];
          if (before !== '') pipeline(groups, feeder, before, tag);
          const waiting = blocking.split('; ').map((line) => {
            return block(groups, connect(groups), line, tag);
          });
          assert.equal(pipeline(groups, feeder, lines, tag), null, lines);
          for (const asked of waiting) assert.match(String(groups.replyTo(asked)), /x/, lines);
        }
      }),
    );

    it(
      `at ${name} wait on, in order, after writes that leave no element`,
      playingWith(1, (groups) => {
        const feeder = groups.client();
        const waiting = [1, 2].map(() => block(groups, connect(groups), 'BLPOP #q 0'));
        pipeline(groups, feeder, 'MULTI; RPUSH #q x; DEL #q; EXEC');
        pipeline(groups, feeder, "EVAL redis.call('set',KEYS[1],'x') 1 #q; RPUSH #q x; DEL #q");
        groups.world.run(100);
        assert.equal(pipeline(groups, feeder, 'RPUSH #q 1 2 3; LLEN #q'), 1);
        const replies = waiting.map((asked) => String(groups.replyTo(asked)));
        assert.deepEqual(replies, ['{b}q,1', '{b}q,2']);
      }),
    );

    it(
      `at ${name} are served by the entry of the write`,
      playingWith(1, (groups) => {
        const { node } = groups.leaderOf(1);
        const feeder = groups.client();
        pipeline(groups, feeder, 'DEL #q');
        const waiting = block(groups, connect(groups), 'BLPOP #q 0');
        const before = node.appliedIndex;
        send(feeder, 'RPUSH #q x');
        groups.replyTo(waiting);
        assert.equal(node.appliedIndex, before + 1);
      }),
    );

    it(
      `at ${name} that move elements in a circle are each served once`,
      playingWith(1, (groups) => {
        const lines = ['BRPOPLPUSH #q #r 0', 'BRPOPLPUSH #r #q 0'];
        const waiting = lines.map((line) => block(groups, connect(groups), line));
        assert.equal(pipeline(groups, groups.client(), 'RPUSH #q x; LLEN #q'), 1);
        for (const asked of waiting) assert.equal(groups.replyTo(asked), 'x');
      }),
    );
  }

  it(
    'at a base port take one element, however often the leader logs their command',
    playingWith(1, (groups) => {
      const waiting = block(groups, groups.client(), 'BLPOP #q 0');
      const lines = `EVAL return 1 #q; EVAL ${push} 1 #q; EVAL ${push} 1 #q; LLEN #q`;
      assert.equal(pipeline(groups, groups.client(), lines), 1);
      assert.deepEqual(groups.replyTo(waiting), ['{b}q', 'x']);
    }),
  );

  it(
    'are served before a command that has waited for the locks of a two-phase commit',
    playingWith(2, (groups) => {
      const feeder = groups.client();
      for (const [source, target] of ['ab', 'ba']) {
        const waiting = block(groups, groups.client(), `BLPOP ${target} 0`);
        const lines = `RPUSH ${source} x; RENAME ${source} ${target}; LPOP ${target}`;
        assert.equal(pipeline(groups, feeder, lines), null);
        assert.deepEqual(groups.replyTo(waiting), [target, 'x']);
      }
    }),
  );

  it(
    'get their element from the next leader if the reply is lost',
    playingWith(1, (groups) => {
      const leader = groups.leaderOf(1);
      const [follower, other] = groups.followersOf(1);
      const waiting = block(groups, groups.client(follower), 'BLPOP #q 0');
      groups.network.cut(leader.id, follower!.id);
      assert.equal(pipeline(groups, groups.client(other), 'RPUSH #q x y'), 2);
      assert.equal(waiting.reply, undefined);
      leader.losePower();
      groups.network.heal();
      assert.deepEqual(groups.replyTo(waiting), ['{b}q', 'x']);
      assert.deepEqual(pipeline(groups, groups.client(other), 'LRANGE #q 0 -1'), ['y']);
    }),
  );

  it(
    'of a server that has been silent for a while take nothing',
    playingWith(1, (groups) => {
      const [follower, other] = groups.followersOf(1);
      const waiting = block(groups, groups.client(follower), 'BLPOP #q 0');
      follower!.pause();
      groups.world.run(1_500);
      assert.equal(pipeline(groups, groups.client(other), 'RPUSH #q x; LLEN #q'), 1);
      follower!.resume();
      assert.deepEqual(groups.replyTo(waiting), ['{b}q', 'x']);
    }),
  );
});
