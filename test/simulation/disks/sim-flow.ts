// The disk account and the write gate of a simulated process, as `src/server/replica/` puts them
// together.

import type { MemoryBudget } from '../../../sqlite-sm/index.js';
import { machineFiles } from '../../../src/disk/files.js';
import { DiskKeeper } from '../../../src/group/disk/disk-keeper.js';
import { FlowControl } from '../../../src/group/write-gate/flow-control.js';
import { memoryShares } from '../../../src/options/index.js';
import type { Gate } from '../gate.js';
import type { SimServer } from '../sim-server.js';

const lookMs = 200;

export function liveBytesOf({ machineDisk }: SimServer): number {
  return machineFiles.stat(`${machineDisk.directory}/live.db`)?.byteLength ?? 0;
}

/** Undefined in runs whose disks have no size. */
export function keeperOf(server: SimServer): DiskKeeper | undefined {
  const { disks, disk, process, clock } = server;
  if (disks === undefined) return undefined;
  return new DiskKeeper({
    measure: (_, done) =>
      process.timers.after(1, () =>
        done({
          freeBytes: disk.freeBytes(),
          totalBytes: disks.capacityBytes,
          liveBytes: liveBytesOf(server),
          walBytes: 0,
          unfinishedBytes: disk.bytesOf(/\/snapshots\/(tmp|receiving)-/),
        }),
      ),
    row: { exchange: (own) => own },
    minFreeBytes: () => disks.minFreeBytes,
    journal: process.storage.journal,
    store: process.snapshots,
    machine: process.machine,
    history: { byteLength: 0, limitTo: () => {} },
    clock,
    onLowChange: (isLow) => server.tell(isLow ? 'has a low disk' : 'has disk space again'),
  });
}

export function startFlow(
  server: SimServer,
  keeper: DiskKeeper,
  budget: MemoryBudget,
  gate: () => Gate,
): FlowControl {
  const { node, machine, storage, timers } = server.process;
  const flow = new FlowControl({
    node,
    machine,
    budget,
    keeper,
    journal: storage.journal,
    shares: memoryShares,
    pendingBytesMax: () => Number.POSITIVE_INFINITY,
    serverOf: () => undefined,
    clock: server.clock,
    timers,
    onOpen: () => gate().onSpace(),
    onKeyLimit: (limit) => gate().limitWrites(limit),
    onEvent: (_level, text) => server.tell(text),
  });
  keeper.start({
    node,
    followers: flow.followers,
    endOlderPins: () => {},
    onStuck: () => server.onViolation('has no room for the snapshot that it had reserved'),
  });
  const cancel = timers.every(lookMs, () => flow.look());
  server.process.onStopping = () => {
    cancel();
    keeper.stop();
    flow.gate.stop();
  };
  return flow;
}
