import assert from 'node:assert/strict';
import type { RaftNode } from '../../../../raft/index.js';
import type { Reply } from '../../../../resp/index.js';
import { packSearchRequest, readQueryAnswer } from '../../../../sqlite-sm/index.js';
import type { InternalCommand } from '../../../../src/group/proposals.js';
import { ReplicaSearch } from '../../../../src/group/search/replica-search.js';
import { internalCaller, PendingRead, type ReplyTarget } from '../../../../src/link/index.js';
import { toBuffer } from '../../../sqlite-sm/machine-fixture.js';
import { MemorySegments } from '../../../sqlite-sm/search/memory-segments.js';
import { fill, useEngines } from '../../../sqlite-sm/search/requests.js';

describe('Search at a replica', () => {
  const open = useEngines();

  /** With three documents. */
  function replica() {
    const harness = open();
    harness.engine.stop();
    const turnEnds: (() => void)[] = [];
    const atTurnEnd = (callback: () => void) => void turnEnds.push(callback);
    const proposed: InternalCommand[] = [];
    const outcomes: (Reply | 'stamp')[] = [];
    const reserve = (_: number, command: InternalCommand): number => {
      proposed.push(command);
      return 0;
    };
    const search = new ReplicaSearch({
      node: { isServing: true, reserve, batchBuffer: Buffer.alloc(2 ** 16) } as unknown as RaftNode,
      machine: harness.machine,
      timers: { atTurnEnd, after: () => () => {} },
      monotonicMs: () => 0,
      files: new MemorySegments(atTurnEnd),
      random: () => 0.5,
      isRecovering: () => false,
      onFailure: assert.ifError,
      onWriteLimit: () => {},
      answer: (_, reply) => outcomes.push(reply),
      requestNewerStamp: () => outcomes.push('stamp'),
    });
    const settle = (): void => {
      search.engine.onProgress();
      while (turnEnds.length > 0) turnEnds.shift()!();
    };
    harness.engine = search.engine;
    harness.create('index', 'SCHEMA n NUMERIC');
    fill(harness, 3);
    settle();
    return { harness, search, settle, proposed, outcomes };
  }

  for (const expire of ['PEXPIRE doc:# #', 'HPEXPIRE doc:# # FIELDS 1 n']) {
    it(`needs one newer stamp, although more documents expire meanwhile by ${expire}`, () => {
      const { harness, search, settle, outcomes } = replica();
      for (const at of ['1', '2']) harness.run(...expire.replaceAll('#', at).split(' '));
      const args = 'FT.SEARCH index * LIMIT 0 0'.split(' ').map(toBuffer);
      const calls = [{ db: 0, argumentCount: args.length, isAlone: true }];
      const request = { kind: 'query', token: '', timeoutMs: 1000, dialect: 2, calls } as const;
      const client = { isClosed: false, session: internalCaller() } as ReplyTarget;
      const pending = new PendingRead(client, 0, 0, packSearchRequest(request, args));
      // The clock that comes with a read is always ahead of the stamp.
      for (const _ of [1, 2]) {
        pending.clockMs = harness.nowMs + 1;
        assert(search.take(pending));
        settle();
        harness.nowMs++;
        harness.moveStamp();
      }
      assert.equal(outcomes[0], 'stamp');
      assert.notEqual(outcomes[1], 'stamp');
      assert.equal((readQueryAnswer(outcomes[1]!).results[0]!.part as Reply[])[0], 2);
    });
  }

  it('does not go on deleting in the middle of the entry that answers its proposal', () => {
    const { harness, settle, proposed } = replica();
    harness.change({ kind: 'drop', id: 'index', deletesDocuments: true });
    settle();
    fill(harness, 3);
    settle();
    proposed[0]!.done();
    assert.equal(proposed.length, 1);
    settle();
    assert.equal(proposed.length, 2);
  });
});
