// A transfer of leadership as operators ask for it, on a Raft that is made up.

import assert from 'node:assert/strict';
import type { Membership, RaftStatus } from '../../../raft/index.js';
import { encodeReply } from '../../../resp/index.js';
import type { GroupMember } from '../../../src/cluster/cluster-map.js';
import { memberOf } from '../../../src/cluster/members.js';
import { Topology } from '../../../src/cluster/topology.js';
import {
  type MemberLog,
  type TransferWorld,
  transferLeader,
} from '../../../src/frontend/leadership-transfer.js';
import { MemberAdministration } from '../../../src/frontend/member-administration.js';
import { allSlots } from '../cluster/all-slots.js';

function member(serverNumber: number, letter = 'abcdefgh'[serverNumber - 1]!): GroupMember {
  const clientPort = 7001 + (serverNumber - 1) * 100;
  const replicaId = letter.repeat(40);
  return { replicaId, serverNumber, host: '127.0.0.1', clientPort, busPort: clientPort + 10_000 };
}

const [one, two, three, four] = [1, 2, 3, 4].map((number) => member(number));

/** Server 1 leads servers 2 and 3. */
class FakeRaft implements MemberLog {
  isLeader = true;
  membership: Membership = {
    index: 5,
    voters: [one!, two!, three!].map(memberOf),
    learners: [],
  };
  /** The match index of each member. */
  matchIndex = (): number => 0;
  isLinked = true;
  transferTo: (target: string | undefined) => boolean = () => false;

  transferLeadership(target?: string): boolean {
    return this.transferTo(target);
  }

  status(): RaftStatus {
    const { voters, learners } = this.membership;
    const peers = [...voters, ...learners].map(({ replicaId }) => ({
      replicaId,
      isLinked: this.isLinked,
      matchIndex: this.isLeader ? this.matchIndex() : undefined,
      state: 'replicate',
    }));
    return { lastIndex: 100, peers } as Partial<RaftStatus> as RaftStatus;
  }
}

describe('A transfer of leadership', () => {
  let raft: FakeRaft;
  let topology: Topology;
  let nowMs: number;

  beforeEach(() => {
    raft = new FakeRaft();
    topology = new Topology(1, [one!, two!, three!], one!.replicaId, allSlots);
    topology.onLeadership(one!.replicaId, 3);
    nowMs = 0;
  });

  function world(): TransferWorld {
    return {
      log: raft,
      topology,
      monotonicMs: () => nowMs,
      sleep: async (ms) => {
        nowMs += ms;
      },
      electionTimeoutMs: 1000,
      electionHoldMs: 1500,
    };
  }

  /** The reply as RESP2, in one line. */
  async function ask(target: string | undefined): Promise<string> {
    const reply = await transferLeader(target, world());
    return encodeReply(reply, 2).toString().trimEnd().replaceAll('\r\n', ' ');
  }

  const done = ({ replicaId, serverNumber }: GroupMember, role: string): string =>
    `*6 $2 id $40 ${replicaId} $6 server :${serverNumber} $4 role $${role.length} ${role}`;

  function lead(leader: GroupMember | undefined): void {
    raft.isLeader = leader === one;
    topology.onLeadership(leader?.replicaId, 4);
  }

  it('is refused for members that nobody knows', async () => {
    assert.match(await ask('7'), /^-NOMEMBER 7 is neither the id of a member nor the number/);
  });

  it('sends those who ask another server to the leader', async () => {
    lead(two);
    assert.equal(await ask('3'), '-MOVED 0 127.0.0.1:7101');
    lead(undefined);
    assert.match(await ask('3'), /^-CLUSTERDOWN/);
  });

  it('hands the leadership over, to anybody or to the one that is named', async () => {
    raft.transferTo = (target) => {
      assert.equal(target, undefined);
      lead(three);
      return true;
    };
    assert.equal(await ask(undefined), done(three!, 'leader'));
    lead(one);
    raft.transferTo = (target) => {
      assert.equal(target, two!.replicaId);
      lead(two);
      return true;
    };
    assert.equal(await ask('2'), done(two!, 'leader'));
  });

  it('has nothing to hand over to the leader itself', async () => {
    raft.transferTo = () => assert.fail('Nothing may be handed over');
    assert.equal(await ask('1'), done(one!, 'leader'));
  });

  it('says when the leadership is not taken over', async () => {
    assert.match(await ask(undefined), /^-ERR no other voter is up to date/);
    raft.transferTo = () => true;
    assert.match(await ask(undefined), /^-ERR no other voter took over the leadership in time/);
    raft.transferTo = () => {
      lead(three);
      return true;
    };
    assert.equal(await ask('2'), '-ERR server 3 leads now');
  });

  it('lists the members, as the leader and as others know them', () => {
    raft.membership = { ...raft.membership, learners: [memberOf(four!)] };
    topology.onMembership([one!, two!, three!], [four!]);
    raft.matchIndex = () => 90;
    const administration = new MemberAdministration(world());
    const rows = administration.list();
    assert.deepEqual(
      rows.map(({ serverNumber, role, address: at, matchIndex, lag }) => [
        serverNumber,
        role,
        at,
        matchIndex,
        lag,
      ]),
      [
        [1, 'leader', '127.0.0.1:7001', 100, 0],
        [2, 'voter', '127.0.0.1:7101', 90, 10],
        [3, 'voter', '127.0.0.1:7201', 90, 10],
        [4, 'learner', '127.0.0.1:7301', 90, 10],
      ],
    );
    lead(two);
    raft.isLinked = false;
    assert.deepEqual(
      administration.list().map(({ role, matchIndex, isLinked }) => [role, matchIndex, isLinked]),
      [
        ['voter', undefined, true],
        ['leader', undefined, false],
        ['voter', undefined, false],
        ['learner', undefined, false],
      ],
    );
  });
});
