// A flush that meets slots which a two-phase commit has kept locked for long.

import assert from 'node:assert/strict';
import { playingWith, type SeveralGroups } from './several-groups.js';

/** Leaves the slot of `a` locked in the second group. `d` is there too, and `b` in the first. */
function lock(groups: SeveralGroups) {
  const client = groups.client();
  const commits = groups.holdBack('release', 2);
  groups.replyTo(client.tell('MSET', 'a', '1', 'b', '1'));
  groups.world.run(500);
  return { client, commits };
}

describe('A flush behind a long two-phase commit [slow]', () => {
  for (const flush of ['FLUSHALL', 'FLUSHDB']) {
    it(
      `${flush} waits, ahead of its client's later commands, while others are served`,
      playingWith(2, (groups) => {
        const { client, commits } = lock(groups);
        const flushed = client.tell(flush);
        client.tell('SET', 'd', 'later');
        client.tell('SET', 'b', 'later');
        const values = client.tell('MGET', 'a', 'b', 'd');
        groups.world.run(500);
        assert.equal(groups.replyTo(groups.client().tell('SET', '{d}other', '1')), 'OK');
        assert.equal(flushed.reply, undefined);
        commits.deliver();
        assert.equal(groups.replyTo(flushed), 'OK');
        assert.deepEqual(groups.replyTo(values), [null, 'later', 'later']);
      }),
    );
  }

  it(
    'gives up when a command with keys would, and then has deleted nothing',
    playingWith(2, (groups) => {
      const { client, commits } = lock(groups);
      assert.match(String(groups.replyTo(client.tell('FLUSHALL'))), /^-CLUSTERDOWN /);
      commits.deliver();
      assert.deepEqual(groups.replyTo(client.tell('MGET', 'a', 'b')), ['1', '1']);
    }),
  );
});
