import assert from 'node:assert/strict';
import type { PlacedReplica, ServerRecord } from '../../../src/cluster/cluster-map.js';
import type { GroupReport, GroupStep } from '../../../src/metadata/group-report.js';
import {
  planMetadataLeader,
  planTransfers,
  planZoneTransfers,
} from '../../../src/metadata/leader-places.js';
import { emptyState, type MetadataState } from '../../../src/metadata/metadata-state.js';
import { isSound, type Observed, planDrops, planGroupSteps } from '../../../src/metadata/plan.js';

function server(serverNumber: number): ServerRecord {
  return {
    serverNumber,
    serverId: `${serverNumber}`.padStart(32, '0'),
    directoryReplicaId: `${serverNumber}`.padStart(40, 'd'),
    host: '10.0.0.1',
    basePort: 7000 + 100 * serverNumber,
  };
}

function idOf(group: number, serverNumber: number): string {
  return `${group}/${serverNumber}`;
}

function replica(group: number, serverNumber: number, role: PlacedReplica['role']): PlacedReplica {
  return {
    replicaId: idOf(group, serverNumber),
    serverNumber,
    host: '10.0.0.1',
    clientPort: 7000,
    busPort: 17_000,
    role,
    isFounder: false,
    isBorn: true,
  };
}

/** Roles by server number, for each group from 1 on. */
function stateOf(
  serverCount: number,
  groups: readonly Readonly<Record<number, PlacedReplica['role']>>[],
): MetadataState {
  return {
    ...emptyState,
    map: {
      clusterId: 'c',
      revision: 1,
      servers: Array.from({ length: serverCount }, (_, at) => server(at + 1)),
      groups: groups.map((roles, at) => ({
        group: at + 1,
        slots: [],
        replicas: Object.entries(roles).map(([number, role]) =>
          replica(at + 1, Number(number), role),
        ),
      })),
    },
  };
}

/** Server numbers; the first voter leads. */
function report(group: number, voters: number[], learners: number[] = [], lagging: number[] = []) {
  const ids = (numbers: number[]) => numbers.map((number) => idOf(group, number));
  return {
    group,
    term: 1,
    leaderId: idOf(group, voters[0]!),
    membershipIndex: 7,
    voters: ids(voters),
    learners: ids(learners),
    current: ids([...voters, ...learners].filter((number) => !lagging.includes(number))),
  } satisfies GroupReport;
}

function observed(...reports: GroupReport[]): Observed {
  return { reports: new Map(reports.map((each) => [each.group, each])), isUp: () => true };
}

function shown(steps: readonly GroupStep[]): string[] {
  return steps.map((step) => {
    const id = step.kind === 'addLearner' ? step.member.replicaId : step.replicaId;
    return `${step.kind} ${id}`;
  });
}

describe('The plan of the controller', () => {
  it('a replica moves: its successor is added, catches up and votes before the old one goes', () => {
    const state = stateOf(4, [{ 1: 'voter', 2: 'voter', 3: 'leaving', 4: 'voter' }]);
    const next = (each: GroupReport) => shown(planGroupSteps(state, observed(each)));
    assert.deepEqual(next(report(1, [1, 2, 3])), ['addLearner 1/4']);
    assert.deepEqual(next(report(1, [1, 2, 3], [4], [4])), []);
    assert.deepEqual(next(report(1, [1, 2, 3], [4])), ['promote 1/4']);
    assert.deepEqual(next(report(1, [1, 2, 3, 4])), ['remove 1/3']);
    assert.deepEqual(next(report(1, [1, 2, 4])), ['confirmGone 1/3']);
  });

  it('a learner that could not hold the state does not vote, and nobody goes for it', () => {
    const state = stateOf(4, [{ 1: 'voter', 2: 'voter', 3: 'leaving', 4: 'voter' }]);
    const unfit = [{ replicaId: '1/4', reason: 'it is too small' }];
    const steps = planGroupSteps(state, observed({ ...report(1, [1, 2, 3], [4]), unfit }));
    assert.deepEqual(steps, []);
  });

  it('a member that the map does not know goes, when those that it knows are there', () => {
    const state = stateOf(4, [{ 1: 'voter', 2: 'voter' }]);
    const next = (each: GroupReport) => shown(planGroupSteps(state, observed(each)));
    assert.deepEqual(next(report(1, [1, 2], [3])), ['remove 1/3']);
    assert.deepEqual(next(report(1, [1, 2, 3])), ['remove 1/3']);
    assert.deepEqual(next(report(1, [1, 3])), ['addLearner 1/2']);
    assert.deepEqual(next(report(1, [1, 2, 3, 4], [], [4])), ['remove 1/4'], 'the dead first');
  });

  it('a learner stays one, and a replica that never ran is not added', () => {
    const state = stateOf(3, [{ 1: 'voter', 2: 'learner' }]);
    assert.deepEqual(planGroupSteps(state, observed(report(1, [1], [2]))), []);
    const [group] = state.map.groups;
    const uninitialized = group!.replicas.map((each) => ({ ...each, isBorn: false }));
    const map = { ...state.map, groups: [{ ...group!, replicas: uninitialized }] };
    assert.deepEqual(planGroupSteps({ ...state, map }, observed(report(1, [1]))), []);
  });

  it('a server goes when it has nothing any more', () => {
    const state = { ...stateOf(3, [{ 1: 'voter' }]), leavingServers: [1, 2] };
    assert.deepEqual(
      planDrops(state, () => false),
      [{ kind: 'dropServer', serverNumber: 2 }],
    );
    assert.deepEqual(
      planDrops(state, () => true),
      [],
    );
  });

  it('a cluster is sound when nobody is missing or behind', () => {
    const state = stateOf(3, [{ 1: 'voter', 2: 'voter', 3: 'voter' }]);
    assert(isSound(state, observed(report(1, [1, 2, 3]))));
    assert(!isSound(state, observed(report(1, [1, 2, 3], [], [3]))));
    assert(!isSound(state, observed(report(1, [1, 2]))));
    assert(!isSound(state, observed()));
    assert(!isSound(state, { ...observed(report(1, [1, 2, 3])), isUp: (number) => number !== 2 }));
  });

  it('leaderships spread within one, through a third server where there is no other way', () => {
    const everywhere = { 1: 'voter', 2: 'voter', 3: 'voter' } as const;
    const state = stateOf(3, [everywhere, everywhere, everywhere, everywhere]);
    const all = [1, 2, 3, 4].map((group) => report(group, [1, 2, 3]));
    const steps = planTransfers(state, observed(...all));
    assert.equal(steps.length, 2);
    const targets = steps.map((step) => 'replicaId' in step && step.replicaId.at(-1));
    assert.deepEqual(targets.toSorted(), ['2', '3']);

    // 1 leads three groups and shares none with 3.
    const pairs = stateOf(3, [
      { 1: 'voter', 2: 'voter' },
      { 1: 'voter', 2: 'voter' },
      { 1: 'voter', 2: 'voter' },
      { 2: 'voter', 3: 'voter' },
    ]);
    const uneven = observed(
      report(1, [1, 2]),
      report(2, [1, 2]),
      report(3, [1, 2]),
      report(4, [2, 3]),
    );
    assert.deepEqual(shown(planTransfers(pairs, uneven)).toSorted(), [
      'transferLeadership 1/2',
      'transferLeadership 4/3',
    ]);
  });
});

describe('The places of leaders', () => {
  const all = { 1: 'voter', 2: 'voter', 3: 'voter' } as const;
  const state = stateOf(3, [all, all, all, all]);
  const ledBy = (leader: number, lagging: number[] = []): Observed => {
    const voters = [leader, ...[1, 2, 3].filter((number) => number !== leader)];
    return observed(...[1, 2, 3, 4].map((group) => report(group, voters, [], lagging)));
  };
  const targets = (steps: readonly GroupStep[]): string[] =>
    shown(steps).map((step) => step.at(-1)!);
  const isPreferred = (number: number): boolean => number > 1;

  it('are in the preferred zone, on servers that have caught up and are well', () => {
    const plan = (facts: Observed) => targets(planZoneTransfers(state, { ...facts, isPreferred }));
    assert.deepEqual(plan(ledBy(1)), ['3', '2', '3', '2']);
    assert.deepEqual(plan(ledBy(1, [2])), ['3', '3', '3', '3']);
    assert.deepEqual(plan({ ...ledBy(1, [2]), mayLead: (number) => number !== 3 }), []);
    assert.deepEqual(plan(ledBy(2)), []);
  });

  it('are balanced only within the preferred zone', () => {
    assert.deepEqual(targets(planTransfers(state, { ...ledBy(2), isPreferred })), ['3', '3']);
  });

  it('are not balanced onto a server that has stepped aside', () => {
    const mayLead = (number: number): boolean => number !== 3;
    assert.deepEqual(targets(planTransfers(state, { ...ledBy(2), mayLead })), ['1', '1']);
  });

  it('include that of the metadata group', () => {
    const [one, two, three] = state.map.servers.map((each) => each.directoryReplicaId) as string[];
    const plan = (self: string, voters: string[]) =>
      planMetadataLeader(state, { ...ledBy(1), isPreferred }, self, voters)?.serverNumber;
    assert.equal(plan(one!, [one!, three!]), 3);
    assert.equal(plan(two!, [one!, two!, three!]), undefined);
  });
});
