import assert from 'node:assert/strict';
import { slotCount } from '../../../sqlite-sm/index.js';
import { balance, groupWeights, totalOf } from '../../../src/cli/scale/balance.js';
import { chooseGroups } from '../../../src/cli/scale/groups.js';
import { dividesKeyspace, makePlan } from '../../../src/cli/scale/plan.js';
import { planText } from '../../../src/cli/scale/plan-text.js';
import { slotsByBytes, slotsByLoad } from '../../../src/cli/scale/slots.js';
import { slotsOf } from '../../../src/cluster/first-layout.js';
import {
  type GroupStatus,
  groupsBySlot,
  type ServerCapacity,
  slotsByGroup,
} from '../../../src/metadata/index.js';

const mebibyte = 1024 * 1024;
const upTo = (count: number): number[] => Array.from({ length: count }, (_, at) => at + 1);
const weightsOf = (weigh: (slot: number) => number) =>
  new Float64Array(slotCount).map((_, slot) => weigh(slot));
const evenBytes = weightsOf(() => 1024);

/** Each list has the servers of a group. */
function groupsOn(places: readonly (readonly number[])[]): GroupStatus[] {
  return places.map((servers, at) => ({
    group: at + 1,
    slots: [slotsOf(at, places.length)],
    leader: servers[0]!,
    replicas: servers.map((server) => ({ server, address: '', state: 'voter' })),
  }));
}

const onThree = (count: number) => groupsOn(Array(count).fill([1, 2, 3]));
const ownersOf = (count: number) => groupsBySlot(onThree(count));

/** The heaviest group divided by the mean. */
function skewOf(owners: Uint16Array, weights: Float64Array, groups: number): number {
  const sums = [...groupWeights(owners, weights).values()];
  return sums.reduce((a, b) => Math.max(a, b)) / (totalOf(weights) / groups);
}

function movedCount(before: Uint16Array, after: Uint16Array): number {
  return after.filter((group, slot) => group !== before[slot]).length;
}

/** 80 % of the load is on 200 slots, from `first` on. */
function hotFrom(first: number, step = 1): Float64Array {
  const weights = weightsOf(() => 20 / slotCount);
  for (let at = 0; at < 200; at += 1) weights[first + at * step]! += 80 / 200;
  return weights;
}

describe('holt cluster scale', () => {
  describe('the number of groups', () => {
    const serversWith = (count: number, threads: number) =>
      new Map(upTo(count).map((server) => [server, { threads }]));

    for (const [present, servers, threads, expected] of [
      [1, 3, 8, 1],
      [3, 3, 1, 3],
      [1, 4, 1, 4],
      [3, 9, 8, 9],
      [9, 3, 1, 3],
      [9, 3, 6, 6],
      [9, 3, 12, 9],
    ] as const) {
      it(`goes from ${present} to ${expected} on ${servers} servers of ${threads} threads`, () => {
        const groups = onThree(present);
        const choice = chooseGroups({ groups }, serversWith(servers, threads), undefined);
        assert.equal(present + choice.added - choice.removed.length, expected);
      });
    }

    it('is as given, with a warning if there are not enough cores', () => {
      const { added, notes } = chooseGroups({ groups: onThree(1) }, serversWith(3, 1), 16);
      assert.equal(added, 15);
      assert.match(notes.join(), /cores for at most 3 groups/);
    });

    it('falls first by groups with fewer voters, and warns if one of them stays', () => {
      const groups = groupsOn([[1, 2, 4], [3]]);
      assert.deepEqual(chooseGroups({ groups }, serversWith(3, 1), 1).removed, [2]);
      assert.match(
        chooseGroups({ groups }, serversWith(3, 1), 2).notes.join(),
        /2 has only 1 of 3/,
      );
    });

    it('falls by a group without slots before one with slots', () => {
      const [first, second] = onThree(2);
      const groups = [{ ...first!, slots: [] }, second!];
      assert.deepEqual(chooseGroups({ groups }, serversWith(3, 1), 1).removed, [1]);
    });

    it('falls by the groups that would need the most copies', () => {
      const groups = groupsOn([
        [4, 5, 6],
        [1, 2, 3],
        [1, 5, 6],
        [2, 3, 4],
      ]);
      assert.deepEqual(chooseGroups({ groups }, serversWith(3, 1), 2).removed, [3, 1]);
    });
  });

  describe('balancing', () => {
    const shapes = {
      even: evenBytes,
      rising: weightsOf((slot) => slot),
      zipfian: weightsOf((slot) => 1 / (1 + ((slot * 7919) % slotCount))),
      clustered: weightsOf((slot) => (slot < 1500 ? 1 : 0)),
      hot: hotFrom(0, 7),
    };
    for (const [name, weights] of Object.entries(shapes)) {
      it(`evens out ${name} weights while groups come and go, and then rests`, () => {
        let owners = ownersOf(3);
        for (const count of [3, 9, 4]) {
          owners = balance(owners, upTo(count), weights);
          assert.deepEqual(new Set(owners), new Set(upTo(count)));
          assert(skewOf(owners, weights, count) < 1.06, `${skewOf(owners, weights, count)}`);
          const again = slotsByLoad(owners, upTo(count), evenBytes, [weights, weights]);
          assert.equal(movedCount(owners, again.owners), 0);
        }
      });
    }

    it('gives a new group its share of the bytes, in one range from each other group', () => {
      for (const bytes of [evenBytes, weightsOf(() => 0)]) {
        const { owners } = slotsByBytes(ownersOf(63), upTo(64), bytes);
        assert.equal(movedCount(ownersOf(63), owners), 256);
        assert.equal(slotsByGroup(owners).get(64)!.length, 63);
      }
    });

    it('moves nothing for a difference of less than a tenth', () => {
      const movedAt = (size: number): number => {
        const bytes = weightsOf((slot) => (slot < 8192 ? size : 1000));
        return movedCount(ownersOf(2), slotsByBytes(ownersOf(2), [1, 2], bytes).owners);
      };
      assert.equal(movedAt(1200), 0);
      assert(movedAt(1300) > 0);
    });

    it('separates two large slots, and moves small ones back in return', () => {
      const bytes = weightsOf((slot) => (slot < 2 ? 15 * mebibyte : 1024));
      assert(skewOf(slotsByBytes(ownersOf(3), upTo(3), bytes).owners, bytes, 3) < 1.05);
    });

    it('moves hot slots, and leaves the idle ones', () => {
      const load = hotFrom(100, 20);
      const { owners } = slotsByLoad(ownersOf(3), upTo(3), evenBytes, Array(4).fill(load));
      assert(skewOf(owners, load, 3) < 1.03);
      assert(movedCount(ownersOf(3), owners) <= 134);
    });

    it('gives new groups both data and load', () => {
      const load = hotFrom(0);
      const { owners } = slotsByLoad(ownersOf(1), upTo(4), evenBytes, Array(4).fill(load));
      assert(skewOf(owners, load, 4) < 1.05 && skewOf(owners, evenBytes, 4) < 1.05);
    });

    it('does not follow a load that shifts, even within one group or back again', () => {
      for (const firsts of [
        [0, 0, 6000, 6000],
        [0, 0, 0, 1000],
        [0, 1000, 1000, 0],
      ]) {
        const periods = firsts.map((first) => hotFrom(first));
        const { owners, notes } = slotsByLoad(ownersOf(3), upTo(3), evenBytes, periods);
        assert.equal(movedCount(ownersOf(3), owners), 0);
        assert.match(notes.join(), /load shifted/);
      }
    });

    it('names a slot that makes balance impossible, and does not pass it around', () => {
      for (const [hot, remedy] of [
        [77, /GETKEYSINSLOT 77/],
        [14560, /all of database 16/],
      ] as const) {
        const load = weightsOf((slot) => (slot === hot ? 9 * slotCount : 1));
        const { owners, notes } = slotsByLoad(ownersOf(3), upTo(3), evenBytes, [load, load]);
        assert.equal(movedCount(ownersOf(3), owners), 0);
        assert.match(notes.join(), new RegExp(`Slot ${hot} alone has 90 % of the load`));
        assert.match(notes.join(), remedy);
      }
    });
  });

  describe('the plan', () => {
    /** A second group takes half of 16 MiB, and server 4 gets a replica of both. */
    function planWith(fourth: Partial<ServerCapacity>) {
      const full = {
        threads: 1,
        dataBytes: 16 * mebibyte,
        maxmemory: 16 * mebibyte,
        evicts: false,
      };
      const added = [1, 2, 4].map((to) => ({ group: 2, from: null, to, bytes: null }));
      return makePlan({
        by: 'slots',
        status: { groups: onThree(1) },
        capacities: new Map([
          [1, full],
          [2, full],
          [4, { ...full, dataBytes: 0, maxmemory: 24 * mebibyte, ...fourth }],
        ]),
        removedServers: [3],
        choice: { added: 1, replicas: 3, removed: [], notes: [] },
        preview: {
          slots: [{ from: 1, to: 2, slots: [[8192, 16383]], keys: null, bytes: null }],
          replicas: [...added, { group: 1, from: 3, to: 4, bytes: null }],
        },
        bytes: evenBytes,
        periods: [],
      });
    }

    it('shows groups, replicas, slots and bytes', () => {
      const plan = planWith({ diskBytes: 1024 * mebibyte });
      assert(dividesKeyspace(plan));
      assert.deepEqual(plan.obstacles, []);
      assert.deepEqual(planText(plan).trimEnd().split('\n'), [
        'group    servers         slots          MiB',
        '1        1,2,3 -> 1,2,4  16384 -> 8192  16.0 -> 8.0',
        '2 (new)  1,2,4           8192           8.0',
        '',
        'Groups:             1 -> 2, balanced by slots',
        'Slots to move:      8192, with about 8.0 MiB',
        'Replicas to move:   1, with about 16.0 MiB',
        'Servers to remove:  3',
      ]);
    });

    it('has an obstacle if the data does not fit a server, unless that evicts', () => {
      const maxmemory = 15 * mebibyte;
      assert.match(planWith({ maxmemory }).obstacles.join(), /^Server 4 would have 16.0 MiB/);
      // The replica of group 1 may be copied before any slot has left it.
      assert.match(planWith({ maxmemory: 23 * mebibyte }).obstacles.join(), /24.0 MiB.*add-group/);
      assert.match(planWith({ diskBytes: 71 * mebibyte }).obstacles.join(), /4 needs 72.0 MiB/);
      const cache = planWith({ maxmemory, evicts: true });
      assert.deepEqual(cache.obstacles, []);
      assert.match(cache.notes.join(), /will be evicted/);
    });
  });
});
