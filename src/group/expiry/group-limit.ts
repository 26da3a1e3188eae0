// How large the data of a group may become on a server: its share of `maxmemory`.
//
// A server has replicas of several groups, whose leaders may be on other servers, and one limit
// for all of them together. While there is memory left, every group may use it. When there is none,
// all groups have to shrink in proportion to their size, as if random keys of all of them went.
//
// All replicas of a group have the same data, so its leader has to know the limits of all voters.
// They tell it in the answers to its heartbeats.

import {
  type EvictionPolicy,
  evictionPolicies,
  type MemoryBudget,
} from '../../../sqlite-sm/internal.js';

export interface GroupLimit {
  readonly bytes: number;
  /** The policy for data beyond the limit. */
  readonly policy: EvictionPolicy;
  /** The server that has it, if it is another one. */
  readonly server?: number;
}

/**
 * With a policy that evicts, keys go before names and short values fill `value-memory`, because
 * writes would be refused then.
 */
const neededShareMax = 15 / 16;

/** Undefined when the server has no limit. `groupBytes`: the data of the group. */
export function groupLimitOf(
  budget: MemoryBudget,
  groupBytes: number,
  policy: EvictionPolicy,
): GroupLimit | undefined {
  const { dataLimitBytes, dataBytes, limitBytes, neededBytes } = budget;
  if (dataLimitBytes === Number.POSITIVE_INFINITY) return undefined;
  const neededMax = policy === 'noeviction' ? neededBytes : neededShareMax * limitBytes;
  if (dataBytes <= dataLimitBytes && neededBytes <= neededMax) {
    return { bytes: groupBytes + dataLimitBytes - dataBytes, policy };
  }
  const share = Math.min(dataLimitBytes / dataBytes, neededMax / neededBytes);
  return { bytes: Math.floor(groupBytes * share), policy };
}

const policyCodes = 16;
const bytesMax = 2 ** 48;

/** As one number above 0, for `MemoryUse.groupLimit`. */
export function packGroupLimit({ bytes, policy }: GroupLimit): number {
  const code = evictionPolicies.indexOf(policy) + 1;
  return Math.min(Math.floor(bytes), bytesMax) * policyCodes + code;
}

export function unpackGroupLimit(packed: number): GroupLimit {
  const policy = evictionPolicies[(packed % policyCodes) - 1] ?? 'noeviction';
  return { bytes: Math.floor(packed / policyCodes), policy };
}
