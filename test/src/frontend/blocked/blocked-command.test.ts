import assert from 'node:assert/strict';
import type { Command } from '../../../../sqlite-sm/index.js';
import { BlockedClients } from '../../../../src/frontend/blocked/blocked-clients.js';
import { againMs, BlockedCommand } from '../../../../src/frontend/blocked/blocked-command.js';
import type { BlockedPopsOptions } from '../../../../src/frontend/blocked/key-queue.js';
import type { Connection } from '../../../../src/frontend/connection/connection.js';
import type { PendingCommand } from '../../../../src/link/pending-command.js';
import { SimWorld } from '../../../faults/sim-world.js';

class Unanswered extends BlockedCommand {
  settle(): void {}

  flush(): void {}
}

describe('A blocked client whose slot is not served', () => {
  let world: SimWorld;
  let blocked: BlockedClients;
  let wait: BlockedCommand;
  let tries: number;

  const take = (): void => {
    tries += 1;
    wait.route(false, take);
  };

  beforeEach(() => {
    world = new SimWorld(1);
    blocked = new BlockedClients(world.timersFor(() => true));
    const router = { routeOfSlot: () => ({ kind: 'noLeader' }) };
    const options = { blocked, router } as unknown as BlockedPopsOptions;
    wait = new Unanswered(
      options,
      {} as Connection,
      {} as PendingCommand,
      {} as Command,
      Buffer.alloc(0),
    );
    tries = 0;
    take();
  });

  it('tries again as soon as a two-phase commit has released slots, and otherwise after a while', () => {
    blocked.onSlotsFree();
    assert.equal(tries, 2);
    world.run(againMs + 1);
    assert.equal(tries, 3);
  });

  it('is not given up sooner because many two-phase commits finish', () => {
    wait.isOver = true;
    for (let round = 0; round < 1000; round += 1) blocked.onSlotsFree();
    assert.equal(tries, 1001);
  });
});
