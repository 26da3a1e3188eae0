import assert from 'node:assert/strict';
import type { SlotRange } from '../../../sqlite-sm/index.js';
import { MetadataController } from '../../../src/metadata/controller.js';
import type { GroupReport, SlotTask } from '../../../src/metadata/group-report.js';
import { emptyState, type MetadataState } from '../../../src/metadata/metadata-state.js';
import { SimClock, SimWorld } from '../../faults/sim-world.js';
import { groupWith, idOf } from './group-with.js';

const all: readonly SlotRange[] = [[0, 16_383]];

describe('The controller of the metadata group', () => {
  it('removes no group while a leader may be about to move slots there', () => {
    const world = new SimWorld(1);
    const groups = [groupWith(1, all), groupWith(2, [])];
    let state: MetadataState = {
      ...emptyState,
      map: { ...emptyState.map, revision: 1, groups },
      slotPlans: [{ group: 2, slots: [[5, 5]] }],
    };
    const reports = new Map([1, 2].map((group) => [group, reportOf(group, [])]));
    const answers: ((tasks: readonly SlotTask[]) => void)[] = [];
    const removed: number[] = [];
    const controller = new MetadataController({
      log: {
        get standing() {
          return { self: '', state, isServing: true, isVoter: true, leader: undefined, voters: [] };
        },
        membership: { index: 0, voters: [], learners: [] },
        replicate: ({ steps }, done) => {
          for (const step of steps) if (step.kind === 'removeGroup') removed.push(step.group);
          done('noLeader');
        },
        confirm: (done) => done(true),
        changeVoters: () => {},
        transferLeadership: () => {},
      },
      hub: {
        isUp: () => true,
        upMs: () => 60_000,
        conditionOf: () => ({}),
        threadGroups: () => [],
        programVersion: () => undefined,
        awayMs: () => 0,
        reports,
        held: [],
        differing: [],
        knownVersion: () => 3,
        takeStep: (_server, _step, done) => {
          answers.push((tasks) => {
            reports.set(1, reportOf(1, tasks));
            done(undefined);
          });
        },
      },
      timers: world.timersFor(() => true),
      clock: new SimClock(world, 0),
      newReplicaId: () => '',
      replaceAfterMs: () => 0,
      balancesLeaders: () => true,
      onInfo: () => {},
    });
    world.run(300);
    assert.equal(answers.length, 1, 'the leader of group 1 is told to move a slot');
    state = { ...state, slotPlans: [], leavingGroups: [2] };
    world.run(1_000);
    assert.deepEqual(removed, [], 'it may have begun');
    for (const answer of answers.splice(0)) answer([{ target: 2, slots: [[5, 5]] }]);
    world.run(300);
    assert.deepEqual(removed, [], 'it has begun');
    for (const answer of answers.splice(0)) answer([]);
    world.run(300);
    assert.equal(removed[0], 2);
    controller.stop();
  });

  it('waits for five minutes before it repeats a failed exchange of leaderships', () => {
    const world = new SimWorld(1);
    const idsOf = (group: number) => [idOf(group), idOf(group + 4)];
    const groups = [1, 2, 3, 4].map((group) => ({
      group,
      slots: [],
      replicas: idsOf(group).map((replicaId, at) => ({
        replicaId,
        serverNumber: 1 + ((group + at) % 2),
        role: 'voter',
      })),
    }));
    const servers = [1, 2].map((serverNumber) => ({ serverNumber, serverId: `${serverNumber}` }));
    const state = {
      ...emptyState,
      map: { ...emptyState.map, revision: 1, replicasPerGroup: 2, groups, servers },
    };
    const reports = new Map(
      groups.map(({ group }) => [
        group,
        { ...reportOf(group, []), voters: idsOf(group), current: idsOf(group) },
      ]),
    );
    let transfers = 0;
    const controller = new MetadataController({
      log: {
        standing: { state, isServing: true },
        membership: { index: 0, voters: [], learners: [] },
        replicate: () => assert.fail('the map needs no change'),
        confirm: (done: (isLeading: boolean) => void) => done(true),
        changeVoters: () => {},
      },
      hub: {
        isUp: () => true,
        upMs: () => 60_000,
        conditionOf: () => ({}),
        threadGroups: () => [
          [1, 3],
          [2, 4],
        ],
        awayMs: () => 0,
        reports,
        knownVersion: () => 3,
        takeStep: (_server: number, _step: unknown, done: (problem: string) => void) => {
          transfers += 1;
          done('timeout');
        },
      },
      timers: world.timersFor(() => true),
      clock: new SimClock(world, 0),
      replaceAfterMs: () => 0,
      balancesLeaders: () => true,
      onInfo: () => {},
    } as never);
    world.run(290_000);
    assert.equal(transfers, 2);
    world.run(30_000);
    assert.equal(transfers, 4);
    controller.stop();
  });
});

/** What the leader of a group says. Group 1 owns all slots. */
function reportOf(group: number, slotTasks: readonly SlotTask[]): GroupReport {
  const leaderId = idOf(group);
  const members = { voters: [leaderId], learners: [], current: [leaderId] };
  const slots = group === 1 ? all : [];
  return { group, term: 1, leaderId, membershipIndex: 0, ...members, slots, slotTasks };
}
