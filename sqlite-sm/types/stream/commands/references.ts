// What deleting an entry means for the consumer groups that still refer to it.
//
//   KEEPREF   it stays pending
//   DELREF    it is removed from the pending entries of all groups
//   ACKED     it is deleted only if all groups have read and acknowledged it

import type { Buffer } from 'node:buffer';
import { streamPrices } from '../../../base/prices/types.js';
import * as arg from '../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../keyspace/command-api/arguments.js';
import type { Stream } from '../stream.js';
import type { Group } from '../stream-groups.js';
import { idMax, type StreamId } from '../stream-ids.js';

const policies = ['keepref', 'delref', 'acked'] as const;
export type Policy = (typeof policies)[number];

export function parsePolicy(option: Buffer): Policy | undefined {
  for (let at = 0; at < policies.length; at++)
    if (isWord(option, policies[at]!)) return policies[at];
  return undefined;
}

export const policyArgument: arg.Argument = arg.oneOfTokens('condition', policies, arg.optional);

export class References {
  /** No entry after this one may be deleted. */
  readonly lastId: StreamId = idMax;
  readonly #stream: Stream;
  readonly #policy: Policy;
  readonly #groups: readonly Group[];

  constructor(stream: Stream, policy: Policy) {
    this.#stream = stream;
    this.#policy = policy;
    this.#groups = policy === 'keepref' ? [] : stream.groups.all;
    for (const { name, lastId } of this.#groups) {
      stream.data.owner.budget.spend(streamPrices.referenceLookup);
      stream.data.owner.budget.read(name.length);
      if (policy === 'acked' && lastId < this.lastId) this.lastId = lastId;
    }
  }

  /** Applies the policy to an entry, and returns whether the caller may delete it. */
  prepareDelete(id: StreamId): boolean {
    if (id > this.lastId) return false;
    const { groups, data } = this.#stream;
    data.owner.budget.spend(streamPrices.referenceLookup * (1 + this.#groups.length));
    if (this.#policy === 'acked') return !this.#groups.some((each) => groups.isPending(each, id));
    for (const group of this.#groups) groups.deletePending(group, id);
    return true;
  }
}
