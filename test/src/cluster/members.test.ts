import assert from 'node:assert/strict';
import { groupMemberOf, memberOf } from '../../../src/cluster/members.js';
import {
  initialMembership,
  joinedIdentity,
  newIdentities,
  ownMember,
} from '../../../src/datadir/identity.js';

const group = 1;

describe('Members', () => {
  it('keep what belongs to them through the log', () => {
    const [identity] = newIdentities([
      { host: '10.0.0.1', basePort: 7000, announced: { host: 'one.example', basePort: 31_000 } },
      { host: '10.0.0.2', basePort: 7000 },
    ]);
    for (const member of identity!.groups[0]!.members) {
      const carried = JSON.parse(JSON.stringify(memberOf(member)));
      assert.deepEqual(groupMemberOf(carried), member);
    }
  });

  it('are for Raft an id, the address of a bus, and the rest unseen', () => {
    const [identity] = newIdentities([{ host: '10.0.0.1', basePort: 7000 }]);
    const own = ownMember(identity!, group);
    assert.deepEqual(memberOf(own), {
      replicaId: own.replicaId,
      host: '10.0.0.1',
      port: 17_001,
      attributes: { serverNumber: 1, clientPort: 7001 },
    });
  });

  it('of a new cluster are the voters to begin with', () => {
    const [identity] = newIdentities([
      { host: 'a', basePort: 7000 },
      { host: 'b', basePort: 7000 },
    ]);
    const { index, voters, learners } = initialMembership(identity!, group);
    assert.equal(index, 0);
    assert.deepEqual(voters.map(groupMemberOf), identity!.groups[0]!.members);
    assert.deepEqual(learners, []);
  });

  it('are none to begin with where a group was there before, which knows itself all the same', () => {
    const [other] = newIdentities([{ host: 'd', basePort: 7300 }]);
    const joinsAs = { ...ownMember(other!, group), serverNumber: 4 };
    const identity = {
      ...joinedIdentity('c'.repeat(32), other!.servers[0]!),
      replicas: [{ group, replicaId: joinsAs.replicaId, born: null, joinsAs }],
      groups: [{ group, members: [], slots: [] }],
    };
    assert.deepEqual(initialMembership(identity, group), { index: 0, voters: [], learners: [] });
    assert.equal(ownMember(identity, group), joinsAs);
  });
});
