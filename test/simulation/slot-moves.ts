// Has slots move between the groups of a run, in the place of the metadata group.
//
//   a plan is drawn ─▶ tasks ─▶ leaders move slots ─▶ reports ─▶ the map ─▶ what replicas know
//
// Everything comes late. A plan may be replaced while it is carried out. In some runs a group is
// removed: it gives away its slots, and then its servers stop.

import assert from 'node:assert/strict';
import { type SlotRange, slotCount } from '../../sqlite-sm/index.js';
import type { GroupReport, SlotTask } from '../../src/metadata/group-report.js';
import { planGroupDrops } from '../../src/metadata/leaving-groups.js';
import { emptyState, type MetadataState } from '../../src/metadata/metadata-state.js';
import {
  planOwners,
  planSlotSteps,
  withOwners,
  withSlotPlans,
} from '../../src/metadata/slot-plan.js';
import { vacateGroups } from '../../src/metadata/slot-shares.js';
import { randomInteger, seededRandom } from '../faults/seeded-random.js';
import type { SimWorld } from '../faults/sim-world.js';
import type { Cluster } from './cluster.js';
import type { MetadataUpdates } from './metadata-updates.js';
import type { SimProcess } from './sim-process.js';
import type { SimServer } from './sim-server.js';
import type { Transcript } from './transcript.js';

export interface SlotMovesOptions {
  readonly world: SimWorld;
  readonly events: MetadataUpdates;
  readonly transcript: Transcript;
  readonly clusters: readonly Cluster[];
  readonly plansPerSecond: number;
  /** Those that clients use. */
  readonly usedSlots: readonly number[];
  /** The time between reports, and the longest delay of reports and tasks. */
  readonly paceMs: number;
}

/** The share of plans that remove a group, if none was removed yet. */
const removals = 0.05;

export class SlotMoves {
  readonly #options: SlotMovesOptions;
  readonly #random: () => number;
  readonly #reports = new Map<number, GroupReport>();
  /** Leaders that were told what to do, and whose reports do not show it yet. */
  readonly #told = new Set<{ readonly process: SimProcess }>();
  #state: MetadataState;
  /** What the map was last made of. */
  #followed: { readonly state?: MetadataState; readonly said?: string } = {};
  #isOver = false;

  constructor(options: SlotMovesOptions) {
    this.#options = options;
    const { world, clusters } = options;
    this.#random = seededRandom(Math.imul(world.seed, 37));
    const groups = clusters.map(({ group }) => ({ ...group, replicas: [] }));
    this.#state = { ...emptyState, map: { ...emptyState.map, groups }, slotPlans: [] };
    this.#look();
    this.#planSoon();
  }

  /** No more plans. The last ones are still carried out. */
  end(): void {
    this.#isOver = true;
  }

  /** To another group than the one that has it. It takes its time. */
  moveAway(slot: number, owner: number): void {
    const others = this.#staying.filter((group) => group !== owner);
    this.#moveTo(this.#pick(others), [slot, slot]);
  }

  /** Everything is where it is planned to be, and nothing is left of any move. */
  get isSettled(): boolean {
    const { slotPlans = [], leavingGroups = [] } = this.#state;
    const isDone = slotPlans.length + leavingGroups.length === 0;
    return (
      isDone && this.#options.clusters.every((cluster) => cluster.isOver || isSettled(cluster))
    );
  }

  /** Groups that slots may move to. */
  get #staying(): readonly number[] {
    const { map, leavingGroups = [] } = this.#state;
    return map.groups.map(({ group }) => group).filter((group) => !leavingGroups.includes(group));
  }

  /** What is under way, in words. */
  describe(): string {
    const moves = this.#options.clusters.map(({ group: { group }, leader }) => {
      if (leader === undefined) return { group };
      const { ownedSlots, incomingMoves, outgoingMoves, hasKeysToPurge } = leader.process.machine;
      return { group, ownedSlots, incomingMoves, outgoingMoves, hasKeysToPurge };
    });
    return JSON.stringify({ plans: this.#state.slotPlans, moves });
  }

  // ---------------------------------------------------------------------------- plans

  #planSoon(): void {
    const { world, plansPerSecond } = this.#options;
    const pauseMs = (-Math.log(1 - this.#random()) * 1000) / plansPerSecond;
    world.after(pauseMs, () => {
      if (this.#isOver) return;
      this.#plan();
      this.#planSoon();
    });
  }

  #plan(): void {
    const group = this.#pick(this.#staying);
    const isFirst = this.#staying.length === this.#options.clusters.length;
    if (isFirst && this.#random() < removals) this.#retire(group);
    else this.#moveTo(group, this.#drawSlots());
  }

  #retire(group: number): void {
    this.#options.transcript.tell(`group ${group} is to be removed`);
    this.#state = { ...this.#state, leavingGroups: [group] };
  }

  #moveTo(group: number, slots: SlotRange): void {
    this.#options.transcript.tell(`slots ${slots.join(' to ')} are to move to group ${group}`);
    this.#state = withSlotPlans(this.#state, [{ group, slots: [slots] }]);
  }

  #drawSlots(): SlotRange {
    const { usedSlots } = this.#options;
    const [one, other] = [this.#pick(usedSlots), this.#pick(usedSlots)];
    const range: SlotRange = [Math.min(one, other), Math.max(one, other)];
    return this.#pick([[one, one], [one, one], range, [0, slotCount - 1]]);
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[randomInteger(this.#random, 0, items.length - 1)]!;
  }

  // ---------------------------------------------------------------------------- reports and tasks

  #look(): void {
    const { world, clusters, events } = this.#options;
    world.after(this.#options.paceMs, () => this.#look());
    const before = this.#state;
    this.#followReports();
    if (before.leavingGroups?.length === 1) this.#dropGroups();
    if (this.#state.map !== before.map) events.onOwners(this.#state.map.groups);
    for (const { group, tasks } of planSlotSteps(this.#state, this.#reports)) {
      const leader = this.#leaderOf(group);
      if (leader !== undefined) this.#tell(leader, tasks);
    }
    for (const server of clusters.flatMap(({ running }) => running)) {
      if (!server.process.timers.isPaused) this.#report(server);
    }
  }

  /** All slots are gone through, so this only happens when there is something new. */
  #followReports(): void {
    const state = this.#state;
    const said = JSON.stringify(
      [...this.#reports.values()].map(({ group, slots, slotTasks, openMoves }) => {
        return [group, slots, slotTasks, openMoves];
      }),
    );
    if (this.#followed.state === state && this.#followed.said === said) return;
    this.#followed = { state, said };
    this.#state = withOwners(state, planOwners(state, this.#reports));
  }

  /** By its report. Undefined: it is not there any more. */
  #leaderOf(group: number): SimServer | undefined {
    const leaderId = this.#reports.get(group)?.leaderId;
    const running = this.#options.clusters.flatMap((cluster) => cluster.running);
    return running.find(({ id }) => id === leaderId);
  }

  /** As the controller of the metadata group does. */
  #dropGroups(): void {
    this.#state = withSlotPlans(this.#state, vacateGroups(this.#state));
    if ([...this.#told].some(({ process }) => process.isAlive)) return;
    const reports = new Map([...this.#reports].filter(([group]) => this.#leaderOf(group)));
    for (const step of planGroupDrops(this.#state, { reports, isUp: () => true })) {
      if (step.kind !== 'removeGroup' || !reports.has(step.group)) continue;
      const { map } = this.#state;
      const groups = map.groups.filter(({ group }) => group !== step.group);
      this.#state = { ...this.#state, leavingGroups: [], map: { ...map, groups } };
      this.#reports.delete(step.group);
      this.#options.transcript.tell(`group ${step.group} is removed`);
      this.#options.clusters.find(({ group }) => group.group === step.group)!.remove();
    }
  }

  #tell(leader: SimServer, tasks: readonly SlotTask[]): void {
    const told = { process: leader.process };
    this.#told.add(told);
    this.#later(leader, () => {
      told.process.setSlotTasks(tasks);
      this.#report(leader, () => this.#told.delete(told));
    });
  }

  /** Also of one that was replaced and does not know it. */
  #report(server: SimServer, done = (): void => {}): void {
    const { node, slotReport } = server.process;
    if (!node.isLeader) return done();
    const { group } = server.identity;
    const { term } = node;
    const report = { group, term, leaderId: server.id, ...slotReport } as GroupReport;
    this.#options.world.after(this.#options.paceMs * this.#random(), () => {
      if (term >= (this.#reports.get(group)?.term ?? 0)) this.#reports.set(group, report);
      done();
    });
  }

  #later(server: SimServer, callback: () => void): void {
    this.#options.world.after(this.#options.paceMs * this.#random(), () => {
      if (server.isRunning) server.process.timers.run(callback);
    });
  }
}

function isSettled({ leader }: Cluster): boolean {
  if (leader === undefined) return false;
  const { incomingMoves, outgoingMoves, hasKeysToPurge } = leader.process.machine;
  // A target remembers a finished move for ever when the source was lost before it could confirm.
  return (
    outgoingMoves.length === 0 && incomingMoves.every(({ isDone }) => isDone) && !hasKeysToPurge
  );
}

/** Nothing of other groups is left at a replica. */
export function assertNothingLeftOver({ name, process: { machine } }: SimServer): void {
  for (let slot = 0; slot < slotCount; slot += 1) {
    const isClean = machine.ownsSlot(slot) || machine.countInSlot(slot) === 0;
    assert(isClean, `${name} still has keys of slot ${slot}, which has moved`);
  }
}
