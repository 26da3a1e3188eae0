// The host of a leader has vanished, so that connections to it neither succeed nor fail.

import assert from 'node:assert/strict';
import { LeaderConnection, linkTickMs } from '../../../src/link/leader-connection.js';

describe('The search for a leader', () => {
  let nowMs: number;
  let leader: { id: string; term: number };
  let dialled: string[];
  let link: LeaderConnection;

  beforeEach(() => {
    [nowMs, leader, dialled] = [0, { id: 'gone', term: 1 }, []];
    const replicas = ['gone', 'b', 'c'].map((replicaId) => ({ replicaId }));
    const options = {
      group: 1,
      view: {
        group: () => ({ replicas }),
        leaderOf: () => replicas.find(({ replicaId }) => replicaId === leader.id),
        termOf: () => leader.term,
      },
      connect({ replicaId }: { replicaId: string }, done: (error: Error) => void) {
        dialled.push(replicaId);
        if (replicaId !== 'gone') done(new Error('not yet'));
      },
      monotonicMs: () => nowMs,
      settings: { electionHoldMs: 6000 },
    };
    const events = { isWanted: () => true, onLeaderless: () => {} };
    link = new LeaderConnection(options as never, events as never);
    link.wake();
  });

  function pass(ms: number): void {
    for (const endMs = nowMs + ms; nowMs < endMs; link.tick(linkTickMs)) nowMs += linkTickMs;
  }

  function elect(): void {
    leader = { id: 'c', term: 2 };
    link.onViewChange();
  }

  it('turns to the new leader without waiting for the attempt to end', () => {
    elect();
    assert.deepEqual(dialled, ['gone', 'c']);
  });

  it('leaves that host out for a while, and then tries it again', () => {
    pass(600);
    elect();
    dialled = [];
    pass(2000);
    assert.deepEqual([...new Set(dialled)].sort(), ['b', 'c']);
    pass(2000);
    assert(dialled.includes('gone'));
  });
});
