// How large a cluster may get: what the metadata group of 1,000 servers with 5,000 groups costs.
//
//   node dist/test/src/metadata/metadata.bench.js [servers] [groups]
//
// Sizes and times of the real code; how long updates take is simulated time, with links of 0 to 3
// ms.

import { applyChange, type MetadataStep } from '../../../src/metadata/changes.js';
import { encodeMessage } from '../../../src/metadata/channel.js';
import type { GroupReport } from '../../../src/metadata/group-report.js';
import { planTransfers } from '../../../src/metadata/leader-places.js';
import { updateBetween } from '../../../src/metadata/map-update.js';
import { isSound, planGroupSteps } from '../../../src/metadata/plan.js';
import { evenMoves } from '../../../src/metadata/rebalance.js';
import { planRequest } from '../../../src/metadata/requests.js';
import { planOwners, planSlotSteps } from '../../../src/metadata/slot-plan.js';
import { SimMetadata } from './sim-metadata.js';

const serverCount = Number(process.argv[2] ?? 1000);
const groupCount = Number(process.argv[3] ?? 5000);
const roundsMax = 20;

let ids = 0;
const newReplicaId = (): string => {
  ids += 1;
  return `${ids}`.padStart(40, '0');
};

const directory = new SimMetadata(1, serverCount);
const { world } = directory;

print(
  'all servers connected, simulated',
  seconds(() => isEverywhere()),
);

const create = { kind: 'create', groups: groupCount, replicas: 3 } as const;
print(
  'plan the first layout',
  time(() => planned(create)),
);
const layout = planned(create);
print(
  'take it, on every replica of the metadata group',
  time(() => applyChange(directory.state, layout)),
);
directory.append({ steps: layout.steps.map(alreadyBorn) });
const whole = encodeMessage({ kind: 'map', update: updateBetween(undefined, directory.state.map) });
print('map', `${(whole.length / 1e6).toFixed(1)} MB`);
print(
  'read it',
  time(() => JSON.parse(whole.toString('utf8', 4))),
);
// As after a restart, with `map.json`: a thousand times the whole map in one process is no measure.
for (const server of directory.servers) server.map = directory.state.map;
directory.cutConnections(1);
world.run(5000);

const before = directory.state.map;
const move = { kind: 'moveReplica', group: 7, from: holder(7), to: other(7) } as const;
print(
  'plan a move',
  time(() => planned(move)),
);
const change = planned(move);
print(
  'take it, on every replica of the metadata group',
  time(() => applyChange(directory.state, change)),
);
directory.append(change);
const update = encodeMessage({ kind: 'map', update: updateBetween(before, directory.state.map) });
print('what is sent for it to each server', `${update.length} bytes`);
print(
  'it is at all servers, simulated',
  seconds(() => isEverywhere()),
);

const { state } = directory;
const reports = new Map(
  state.map.groups.map(({ group, replicas }): [number, GroupReport] => {
    const members = replicas.map(({ replicaId }) => replicaId);
    const leaderId = members[0]!;
    return [
      group,
      {
        group,
        term: 1,
        leaderId,
        membershipIndex: 0,
        voters: members,
        learners: [],
        current: members,
      },
    ];
  }),
);
const observed = { reports, isUp: () => true };
print(
  'look for steps of groups',
  time(() => planGroupSteps(state, observed)),
);
print(
  'look whether all is sound',
  time(() => isSound(state, observed)),
);
print(
  'plan transfers of leadership',
  time(() => planTransfers(state, observed)),
);
const servers = [...state.map.servers, { ...state.map.servers[0]!, serverNumber: serverCount + 1 }];
print(
  'plan the moves to a new server',
  time(() => evenMoves(servers, state.map.groups)),
);

const grown = planned({ kind: 'addGroup', replicas: 3 });
const uneven = applyChange(state, { steps: grown.steps.slice(0, 1) }).state;
const spread = { kind: 'spreadSlots' } as const;
print(
  'plan the slots of a new group',
  time(() => planned(spread, uneven)),
);
const slotReports = new Map(
  state.map.groups.map(({ group, slots }) => [group, { ...reports.get(group)!, slots }]),
);
const even = planned(spread, uneven);
print(
  'take the plan, on every replica of the metadata group',
  time(() => applyChange(uneven, even)),
);

const moving = applyChange(uneven, even).state;
print(
  'look for slots that have moved, and tasks',
  time(() => [planOwners(moving, slotReports), planSlotSteps(moving, slotReports)]),
);

function planned(request: Parameters<typeof planRequest>[1], known = directory.state) {
  const plan = planRequest(known, request, newReplicaId, true);
  if ('refusal' in plan) throw new Error(plan.refusal);
  return plan.change;
}

/** So that the servers have nothing to ask for. */
function alreadyBorn(step: MetadataStep): MetadataStep {
  if (step.kind !== 'addGroups') return step;
  const groups = step.groups.map((group) => ({
    ...group,
    replicas: group.replicas.map((replica) => ({ ...replica, isBorn: true })),
  }));
  return { ...step, groups };
}

function holder(group: number): number {
  return directory.state.map.groups[group - 1]!.replicas[0]!.serverNumber;
}

function other(group: number): number {
  const { replicas } = directory.state.map.groups[group - 1]!;
  const taken = replicas.map(({ serverNumber }) => serverNumber);
  return directory.state.map.servers.find(({ serverNumber }) => !taken.includes(serverNumber))!
    .serverNumber;
}

function isEverywhere(): boolean {
  const { revision } = directory.state.map;
  return directory.servers.every(({ map }) => map.revision >= revision);
}

function seconds(isSo: () => boolean): string {
  const since = world.nowMs;
  if (!world.run(60_000, isSo)) throw new Error('It does not come about');
  return `${((world.nowMs - since) / 1000).toFixed(2)} s`;
}

/** The best of some rounds, within a few seconds. */
function time(run: () => unknown): string {
  const begunAt = performance.now();
  let best = Number.POSITIVE_INFINITY;
  for (let round = 0; round < roundsMax && performance.now() - begunAt < 3000; round += 1) {
    const at = performance.now();
    run();
    best = Math.min(best, performance.now() - at);
  }
  return `${best.toFixed(1)} ms`;
}

function print(what: string, value: string): void {
  process.stdout.write(`${what.padEnd(48)} ${value}\n`);
}
