// Reads the size and the load of each slot.

import { setTimeout as sleep } from 'node:timers/promises';
import { AdminError, type SlotUsage } from '../../cluster/index.js';
import { readSlotUsage } from '../cluster-report.js';
import type { PlanInput } from './plan.js';
import type { RemoteCluster } from './remote-cluster.js';

/** The load is measured in this many periods, to see whether it shifts. */
export const periodCount = 4;
/** The limit of HOLT CLUSTER SLOT-USAGE. */
export const periodSecondsMax = 300;

/** The load is counted in small reads. A write is executed and logged by every replica. */
const readsPerWrite = 3;
const bytesPerRead = 4096;

/** With 0 seconds it reads only the sizes. */
export async function measureSlots(
  cluster: RemoteCluster,
  seconds: number,
): Promise<Pick<PlanInput, 'bytes' | 'periods'>> {
  const usages: SlotUsage[] = [];
  do usages.push(await usageOf(cluster, Math.round(seconds / periodCount)));
  while (seconds > 0 && usages.length < periodCount);
  return {
    bytes: Float64Array.from(usages.at(-1)!.bytes),
    periods: seconds > 0 ? usages.map(loadOf) : [],
  };
}

async function usageOf(cluster: RemoteCluster, seconds: number): Promise<SlotUsage> {
  // A change of leader costs one answer.
  for (let attempt = 1; ; attempt += 1) {
    const usage = await readSlotUsage(cluster, seconds);
    if (usage === undefined) throw new AdminError('the server cannot measure slots: upgrade it');
    const [group] = usage.unknownGroups;
    if (group === undefined) return usage;
    if (attempt === 3) {
      throw new AdminError(`group ${group} does not report its slots: see \`holt cluster status\``);
    }
    await sleep(1000);
  }
}

function loadOf({ reads, writes, bytesIn, bytesOut }: SlotUsage): Float64Array {
  return Float64Array.from(reads, (count, slot) => {
    const traffic = bytesIn[slot]! + bytesOut[slot]!;
    return count + readsPerWrite * writes[slot]! + traffic / bytesPerRead;
  });
}
