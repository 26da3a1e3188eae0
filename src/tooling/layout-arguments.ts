// The arguments with which `holt init` and `holt restore` describe a new cluster.

import { slotCount } from '../../sqlite-sm/internal.js';
import {
  type LayoutSize,
  parseServerAddress,
  replicasPerServerMax,
  type ServerAddress,
} from '../cluster/index.js';
import { DirectoryError } from '../disk/index.js';

/** Tolerates the loss of one replica, without making writes wait for more than necessary. */
const replicasDefault = 3;

export interface InitArguments {
  readonly dir: string;
  /** `host:basePort`, one per server. */
  readonly server: readonly string[];
  /** `host:basePort` for clients, one per server in the same order; or none. */
  readonly announce?: readonly string[] | undefined;
  /** The zone of each server in the same order; or none. */
  readonly zone?: readonly string[] | undefined;
  readonly groups?: number | undefined;
  /** Replicas of each group. */
  readonly replicas?: number | undefined;
}

/** Throws `DirectoryError`. */
export function serverAddresses(args: Omit<InitArguments, 'dir'>): ServerAddress[] {
  const { server, announce: announced = [], zone: zones = [] } = args;
  if (announced.length > 0 && announced.length !== server.length) {
    throw new DirectoryError(
      `Cannot announce ${announced.length} of ${server.length} servers: give --announce once ` +
        'per --server, in the same order, or not at all',
    );
  }
  if (zones.length > 0 && zones.length !== server.length) {
    throw new DirectoryError(
      `Cannot take ${zones.length} zones for ${server.length} servers: give --zone once per ` +
        '--server, in the same order, or not at all',
    );
  }
  return server.map((text, at): ServerAddress => {
    const told = announced[at];
    const zone = zones[at];
    return {
      ...parseServerAddress(text),
      ...(told !== undefined && { announced: parseServerAddress(told) }),
      ...(zone !== undefined && { zone }),
    };
  });
}

/** Default: one group with a replica on each server, but at most three. Throws `DirectoryError`. */
export function layoutSize({ server, groups = 1, replicas }: InitArguments): LayoutSize {
  const size = { groups, replicas: replicas ?? Math.min(server.length, replicasDefault) };
  const isSound = isCount(size.groups) && isCount(size.replicas) && size.replicas <= server.length;
  if (!isSound) {
    throw new DirectoryError(
      `Cannot make ${size.groups} groups of ${size.replicas} replicas ` +
        `on ${server.length} servers: give whole numbers from 1, and no more replicas than servers`,
    );
  }
  if (size.groups > slotCount) {
    throw new DirectoryError(
      `Cannot make ${size.groups} groups: each needs a slot, and there are ${slotCount}`,
    );
  }
  const perServer = Math.ceil((size.groups * size.replicas) / server.length);
  if (perServer <= replicasPerServerMax) return size;
  throw new DirectoryError(
    `Cannot have ${perServer} replicas on a server: there are ports for ${replicasPerServerMax}`,
  );
}

function isCount(value: number): boolean {
  return Number.isInteger(value) && value >= 1;
}
