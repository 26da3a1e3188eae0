import assert from 'node:assert/strict';
import type { ErrorReply } from '../../../resp/index.js';
import { Replies, type RepliesOptions } from '../../../src/group/replies.js';
import { PendingCommand, type ReplyTarget } from '../../../src/link/pending-command.js';
import { defaultOptions } from '../options/default-options.js';

describe('Clients whose command blocks', () => {
  const node = { isLeader: false, isServing: false, term: 1, leaderId: 'other', pendingBytes: 0 };
  let ended: number;
  let replies: Replies;

  function lead(isLeader: boolean): void {
    node.term += 1;
    node.isLeader = isLeader;
    replies.onLeadershipChange();
  }

  beforeEach(() => {
    ended = 0;
    const topology = { onLeadership: () => {}, leader: undefined };
    const blocked = {
      onDemoted: () => {
        ended += 1;
      },
    };
    const options = { node, topology, blocked, settings: defaultOptions };
    replies = new Replies(options as unknown as RepliesOptions);
  });

  it('wait on at a follower, whoever leads', () => {
    lead(false);
    lead(false);
    assert.equal(ended, 0);
  });

  it('are told when their replica leads no more', () => {
    lead(true);
    assert.equal(ended, 0);
    lead(false);
    lead(false);
    assert.equal(ended, 1);
  });
});

describe('A record that is too long for the log', () => {
  it('gets an error', () => {
    const sent: unknown[] = [];
    const statistics = { countError: () => {} };
    const waiting = { markDirty: () => {}, flush: () => sent.push('flushed') };
    const replies = new Replies({ statistics, waiting } as unknown as RepliesOptions);
    const settle = (_: unknown, { text }: ErrorReply) => sent.push(text);
    const connection = { session: {}, settle };
    replies.onTooLong(new PendingCommand(connection as unknown as ReplyTarget));
    assert.match(sent.join(), /^ERR The command needs a log record of more than \d+ .*,flushed$/);
  });
});
