import assert from 'node:assert/strict';
import { PeerReports, whyTooSmall } from '../../../raft/node/peer-reports.js';

const MiB = 1024 * 1024;

describe('The memory of peers', () => {
  it('is what was heard lately', () => {
    let nowMs = 0;
    const peers = new PeerReports({ monotonicMs: () => nowMs }, 1000);
    const reply = { kind: 'heartbeatReply', from: 'b', to: 'a', term: 1, round: 0 } as const;
    const memory = { limitBytes: 10, neededBytes: 5, groupBytes: 1 };
    assert.equal(peers.of('b')?.memory, undefined);
    peers.onReply({ ...reply, memory });
    nowMs = 1000;
    assert.deepEqual(peers.of('b')?.memory, memory);
    nowMs = 1001;
    assert.equal(peers.of('b')?.memory, undefined);
    peers.onReply({ ...reply, memory });
    // It was replaced by release 0.1.0.
    peers.onReply(reply);
    assert.equal(peers.of('b')?.memory, undefined);
  });

  it('is enough for a learner when all of the state fits beside what else is there', () => {
    const leader = { limitBytes: 100 * MiB, neededBytes: 90 * MiB, groupBytes: 40 * MiB };
    const learner = (neededMiB: number, groupMiB: number) => ({
      limitBytes: 64 * MiB,
      neededBytes: neededMiB * MiB,
      groupBytes: groupMiB * MiB,
    });
    // 24 MiB are other groups'.
    assert.equal(whyTooSmall(learner(24, 0), leader), undefined);
    assert.equal(whyTooSmall(learner(64, 40), leader), undefined);
    assert.match(whyTooSmall(learner(25, 0), leader)!, /would need 65 MiB .* may take 64 MiB$/);
    assert.match(whyTooSmall(learner(65, 40), leader)!, /would need 65 MiB/);
    assert.equal(whyTooSmall(undefined, leader), undefined);
    assert.equal(whyTooSmall(learner(65, 40), undefined), undefined);
  });
});
