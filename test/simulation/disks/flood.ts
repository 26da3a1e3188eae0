// A writer that fills the log as fast as the write gate lets it, and the checks that go with it:
//
//   always          each log stays within its allowance and the reserve
//   after faults    writers make progress, and a slow follower stays close or is left behind

import assert from 'node:assert/strict';
import type { SimWorld } from '../../faults/sim-world.js';
import type { Cluster } from '../cluster.js';
import type { SimServer } from '../sim-server.js';
import { type DiskPlan, floodBytesPerSecond, floodCommandBytes } from './plan.js';

const MiB = 1024 * 1024;
/** It changes no data, so the other checkers need not know of it. */
const command = [Buffer.from('DEL'), Buffer.from('{1}'.padEnd(floodCommandBytes - 1024, '.'))];
const slot = 9842;
const periodMs = (1000 * floodCommandBytes) / floodBytesPerSecond;
/** What a follower may still store between two measurements of its disk. */
const overshootBytes = MiB;
const settleMs = 15_000;
const windowMs = 5_000;
const windows = 4;
/** With four entries in flight, a follower then stores about half of the flood. */
const slowMs = 70;

export class Flood {
  readonly #world: SimWorld;
  readonly #cluster: Cluster;
  readonly #plan: DiskPlan;
  /** Also those of the other clients, which share the rate that the gate allows. */
  #takenBytes = 0;
  readonly #proposedBytes = new WeakMap<object, number>();
  #isOver = false;

  constructor(world: SimWorld, cluster: Cluster, plan: DiskPlan) {
    this.#world = world;
    this.#cluster = cluster;
    this.#plan = plan;
    this.#write();
  }

  /** To be called when the faults have ended. Ends the flood. */
  checkSteadyState(): void {
    const [world, cluster] = [this.#world, this.#cluster];
    world.run(settleMs - windowMs);
    const offeredRate = Math.max(floodBytesPerSecond, this.#rateOfWindow());
    const slow = cluster.voters.findLast((server) => server !== cluster.leader);
    if (slow !== undefined) slow.slowMs = slowMs;
    for (let window = 0; window < windows; window += 1) {
      const rate = this.#rateOfWindow();
      assert(rate > floodBytesPerSecond / 50, `Writers make no progress: ${rate} bytes/s`);
      if (slow !== undefined) this.#checkLag(slow, rate, offeredRate);
    }
    if (slow !== undefined) slow.slowMs = 0;
    this.#isOver = true;
  }

  #rateOfWindow(): number {
    const before = this.#takenBytes;
    this.#world.run(windowMs);
    return (1000 * (this.#takenBytes - before)) / windowMs;
  }

  /**
   * A voter that is left behind is reported. One that is not must be seconds behind at most, or
   * lack only what was written while the leader measured its speed.
   */
  #checkLag(slow: SimServer, rate: number, offeredRate: number): void {
    const { leader } = this.#cluster;
    if (leader === undefined || leader === slow || !slow.isRunning) return;
    const { flow, storage } = leader.process;
    if (!flow!.followers.isAwaited(slow.id) || slow.node.isReceivingSnapshot) return;
    const lagBytes = storage.journal.bytesBehind(slow.node.status().durableIndex);
    const lagBytesMax = Math.max(6 * rate, 3 * offeredRate);
    assert(lagBytes <= lagBytesMax, `${slow.name} is awaited, and ${lagBytes} bytes behind`);
  }

  #write(): void {
    if (this.#isOver) return;
    for (const server of this.#cluster.servers) if (server.isRunning) this.#checkLog(server);
    const process = this.#cluster.leader?.process;
    process?.timers.run(() => {
      const { proposedBytes } = process.node;
      this.#takenBytes += proposedBytes - (this.#proposedBytes.get(process) ?? proposedBytes);
      this.#proposedBytes.set(process, proposedBytes);
      const { capacity } = process.gate;
      if (!process.node.isServing || capacity.refusal !== undefined) return;
      if (!process.machine.ownsSlot(slot) || capacity.holdsWrites()) return;
      process.propose(command);
    });
    this.#world.after(periodMs, () => this.#write());
  }

  /** Independent of the account: the data needs at least three times its snapshot. */
  #checkLog({ name, process }: SimServer): void {
    const { capacityBytes, minFreeBytes } = this.#plan;
    const dataBytes = 3 * (process.snapshots.newest?.manifest.files[0]?.byteLength ?? 0);
    const bytesMax = capacityBytes - minFreeBytes - dataBytes + minFreeBytes / 4 + overshootBytes;
    const { byteLength } = process.storage.journal;
    assert(byteLength <= bytesMax, `The log of ${name} has ${byteLength} bytes, above ${bytesMax}`);
  }
}
