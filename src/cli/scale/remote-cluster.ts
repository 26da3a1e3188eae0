// The questions and requests of `holt cluster scale`. The server that it asks may fail or be
// removed meanwhile, so it continues with another one.

import { type Access, AdminError } from '../../cluster/index.js';
import type { ClusterStatus, ServerCapacity, ServerStatus } from '../../metadata/index.js';
import type { Address } from '../../options/index.js';
import {
  type AskedServer,
  askCluster,
  isUnknownSubcommand,
  type Words,
} from '../cluster-report.js';
import { requireAddress } from '../members.js';

export class RemoteCluster implements AskedServer {
  readonly access: Access;
  address: Address;
  #last: ClusterStatus | undefined;
  #failures = 0;

  constructor({ address, access }: AskedServer) {
    this.address = address;
    this.access = access;
  }

  /** `words` follow HOLT CLUSTER. Throws `AdminError`. */
  ask<Value>(words: Words, address = this.address): Promise<Value> {
    return askCluster({ address, access: this.access }, words);
  }

  /** Throws `AdminError` unless the status is current. Later requests then go to another server. */
  async status(): Promise<ClusterStatus> {
    try {
      const status = await this.ask<ClusterStatus>(['STATUS']);
      if (this.#last !== undefined && status.clusterId !== this.#last.clusterId) {
        throw new AdminError('the server belongs to another cluster');
      }
      if (status.removedServer !== undefined) {
        throw new AdminError(`server ${status.removedServer} is removed: ask another server`);
      }
      if (!status.isCurrent) throw new AdminError('the metadata group has no leader');
      this.#last = status;
      return status;
    } catch (error) {
      const servers = this.#last?.servers ?? [];
      const next = servers[this.#failures % servers.length];
      this.#failures += 1;
      if (next !== undefined) this.address = requireAddress(next.address);
      throw error;
    }
  }

  async capacityOf({ server, address, version }: ServerStatus): Promise<ServerCapacity> {
    try {
      return await this.ask(['CAPACITY'], requireAddress(address));
    } catch (error) {
      if (!isUnknownSubcommand(error)) throw error;
      throw new AdminError(
        `server ${server} runs ${version ?? 'an old release'}, which cannot scale: upgrade all ` +
          'servers, or use `add-group`, `rebalance` and `spread-slots`. Nothing was changed',
      );
    }
  }
}
