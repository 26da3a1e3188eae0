// The limits of a server for memory and clients, as far as its machine allows them.

import { nodeClock, nodeDescriptors } from '../../raft/index.js';
import type { ServerOptions } from '../options/index.js';
import type { Logger } from '../replica/index.js';
import { memoryBudget } from '../replica/index.js';
import { availableMemoryBytes } from './process-facts.js';

export function warnOfLimit(log: Logger, asked: number, maxclients: number): void {
  const openFiles = nodeDescriptors.max;
  log.warn(
    { maxclients, openFiles },
    `maxclients is ${maxclients} and not ${asked}: ` +
      `a process may have ${openFiles} files open here. ` +
      'Raise that limit (ulimit -n) for more clients',
  );
}

/**
 * The share of the memory that the process may use, which is less in a container than on the
 * machine.
 */
const valueMemoryShare = 0.4;

export function limitMemory({
  valueMemory,
  maxmemory,
}: Pick<ServerOptions, 'valueMemory' | 'maxmemory'>): void {
  memoryBudget.limitBytes =
    valueMemory === 0 ? Math.floor(valueMemoryShare * availableMemoryBytes()) : valueMemory;
  memoryBudget.dataLimitBytes = maxmemory === 0 ? Number.POSITIVE_INFINITY : maxmemory;
  memoryBudget.timeExcess(nodeClock);
}
