import assert from 'node:assert/strict';
import type { OutgoingMove, SlotRange } from '../../../../sqlite-sm/index.js';
import { ClusterView } from '../../../../src/cluster/cluster-view.js';
import { ServedSlots } from '../../../../src/group/slots/served-slots.js';

/** A replica of group 1. The map gives it slots 0 to 99, and group 2 the next hundred. */
class World {
  nowMs = 0;
  readonly machine = {
    ownedSlots: [] as readonly SlotRange[],
    hasMovedSlots: false,
    outgoingMoves: [] as readonly OutgoingMove[],
    ownsSlot: (slot: number) =>
      this.machine.ownedSlots.some(([first, last]) => slot >= first && slot <= last),
  };
  readonly cluster = new ClusterView({
    clusterId: '',
    revision: 1,
    servers: [],
    groups: [
      { group: 1, slots: [[0, 99]], replicas: [] },
      { group: 2, slots: [[100, 199]], replicas: [] },
      { group: 3, slots: [], replicas: [] },
    ],
  });

  served(group = 1): ServedSlots {
    const clock = { monotonicMs: () => this.nowMs };
    return new ServedSlots({ group, machine: this.machine, cluster: this.cluster, clock });
  }
}

describe('The slots that a replica serves', () => {
  it('are left to others where the map or a move says so', () => {
    const world = new World();
    const served = world.served();
    assert.deepEqual([served.ownerOf(150), served.ownerOf(500)], [2, undefined]);
    // The map says that they are here, and the state that they have left.
    assert.equal(served.ownerOf(50), undefined);
    world.machine.hasMovedSlots = true;
    assert.equal(served.ownerOf(50), 0);
  });

  it('are waited for briefly when they are handed over, from the first question on', () => {
    const world = new World();
    world.machine.ownedSlots = [[0, 99]];
    const served = world.served();
    assert.equal(served.handingOver, 'no');
    served.gate.close([[10, 20]]);
    assert.deepEqual([served.owns(9), served.owns(10)], [true, false]);
    world.nowMs = 5_000;
    assert.equal(served.handingOver, 'briefly');
    world.nowMs = 5_999;
    assert.equal(served.handingOver, 'briefly');
    world.nowMs = 6_000;
    assert.equal(served.handingOver, 'long');
    served.onDecided();
    assert.equal(served.handingOver, 'briefly');
    served.gate.open([[10, 20]]);
    assert.equal(served.handingOver, 'no');
  });

  it('need not be any, unless the group is about to take its first ones', () => {
    const world = new World();
    assert.deepEqual([world.served(1).isReady, world.served(3).isReady], [false, true]);
    world.machine.ownedSlots = [[0, 99]];
    assert.equal(world.served(1).isReady, true);
  });
});
