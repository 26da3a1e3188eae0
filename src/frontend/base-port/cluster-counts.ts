// The cluster in a few numbers, as a server sees it.

import { countSlots } from '../../../sqlite-sm/internal.js';
import type { ClusterView } from '../../cluster/index.js';
import type { ClusterCounts } from '../server-context.js';

export function clusterCounts(view: ClusterView): ClusterCounts {
  const { map, problems } = view;
  const counts = { replicas: 0, owners: 0, leaderless: 0, slots: 0, servedSlots: 0, epoch: 0 };
  for (const { group, slots, replicas } of map.groups) {
    const slotCount = countSlots(slots);
    const isLed = view.isLed(group);
    counts.replicas += replicas.length;
    counts.slots += slotCount;
    counts.epoch = Math.max(counts.epoch, view.termOf(group));
    if (slotCount > 0) counts.owners += 1;
    if (!isLed) counts.leaderless += 1;
    else if (problems.held?.includes(group) !== true) counts.servedSlots += slotCount;
  }
  return {
    ...counts,
    servers: map.servers.length,
    groups: map.groups.length,
    failedReplicas: problems.failed.length,
    behindReplicas: problems.behind.length,
  };
}
