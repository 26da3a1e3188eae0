// Whether all other voters of the group have memory for more data, and which limits they set.
// Committed entries are applied in any case, so the leader refuses growth when the smallest of
// these voters has no memory left.

import type { MemoryUse, RaftStatus } from '../../../raft/internal.js';
import type { GroupMember } from '../../cluster/index.js';
import { type GroupLimit, unpackGroupLimit } from '../expiry/group-limit.js';

export interface VoterMemoryOptions {
  readonly isLeader: () => boolean;
  readonly status: () => Pick<RaftStatus, 'peers'>;
  readonly voters: () => readonly Pick<GroupMember, 'replicaId' | 'serverNumber'>[];
  /** Another server than before has no memory left; undefined: all have. */
  readonly onChange: (serverNumber: number | undefined, memory: MemoryUse | undefined) => void;
}

export class VoterMemory {
  readonly #options: VoterMemoryOptions;
  #fullServer: number | undefined;
  #groupLimits: readonly GroupLimit[] = [];

  constructor(options: VoterMemoryOptions) {
    this.#options = options;
  }

  /** The number of another server that has no memory left for names and short values. */
  get fullServer(): number | undefined {
    return this.#fullServer;
  }

  /** The limits of the voters that have one for the data of this group. */
  get groupLimits(): readonly GroupLimit[] {
    return this.#groupLimits;
  }

  /** To be called every so often. */
  look(): void {
    const { isLeader, status, voters, onChange } = this.#options;
    const servers = new Map(voters().map((voter) => [voter.replicaId, voter.serverNumber]));
    const peers = (isLeader() ? status().peers : []).filter(({ replicaId }) =>
      servers.has(replicaId),
    );
    this.#groupLimits = peers.flatMap(({ replicaId, memory }) =>
      memory?.groupLimit === undefined
        ? []
        : [{ ...unpackGroupLimit(memory.groupLimit), server: servers.get(replicaId)! }],
    );
    const full = peers.find(
      ({ memory }) => memory !== undefined && memory.neededBytes > memory.limitBytes,
    );
    const fullServer = full === undefined ? undefined : servers.get(full.replicaId);
    if (fullServer === this.#fullServer) return;
    this.#fullServer = fullServer;
    onChange(this.#fullServer, full?.memory);
  }
}
