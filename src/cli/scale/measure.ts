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

/**
 * The unit of load is one small read. A write counts as several, because every replica executes and
 * logs it.
 */
const readsPerWrite = 3;
const bytesPerRead = 4096;

/** With 0 seconds it reads only the sizes. */
export async function measureSlots(
  cluster: RemoteCluster,
  seconds: number,
): Promise<Pick<PlanInput, 'bytes' | 'periods'>> {
  const periodSeconds = Math.round(seconds / periodCount);
  let latest = await usageOf(cluster, periodSeconds);
  const usages = [latest];
  while (seconds > 0 && usages.length < periodCount) {
    latest = await usageOf(cluster, periodSeconds);
    usages.push(latest);
  }
  return {
    bytes: Float64Array.from(latest.bytes),
    periods: seconds > 0 ? usages.map(loadOf) : [],
  };
}

async function usageOf(cluster: RemoteCluster, seconds: number): Promise<SlotUsage> {
  // A group whose leader changes during a measurement is missing from it, so it is repeated.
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
