// What this machine lets a run do to its servers.

import { canDelay } from '../../bench/hosts/delay.js';
import { canLimitWrites, whyNoDisks } from '../../bench/hosts/disk.js';
import { hasFirewall } from '../../bench/hosts/network.js';

export interface Abilities {
  /** The run has network, mount and process namespaces of its own. */
  readonly isEnclosed: boolean;
  /** Each server has a file system on a loop device. */
  readonly hasDisks?: boolean;
  readonly canSlowDisks?: boolean;
  readonly canDelay?: boolean;
  readonly hasFirewall?: boolean;
}

export interface Surroundings extends Abilities {
  readonly servers: number;
  readonly groups: number;
  /** Of each group. */
  readonly replicas: number;
  /** The servers begin with the last release. */
  readonly upgrades?: boolean;
}

/** To be called inside the enclosure. `lacks` has a phrase for each missing ability. */
export function findAbilities(isEnclosed: boolean, directory: string) {
  if (!isEnclosed) return { abilities: { isEnclosed }, lacks: ['no namespaces'] };
  const noDisks = whyNoDisks(directory);
  const abilities = {
    isEnclosed,
    hasDisks: noDisks === undefined,
    canSlowDisks: noDisks === undefined && canLimitWrites(),
    canDelay: canDelay(),
    hasFirewall: hasFirewall(),
  };
  const lacks = [
    noDisks !== undefined && `no disks on loop devices (${noDisks})`,
    abilities.hasDisks && !abilities.canSlowDisks && 'no control groups that limit writes',
    !abilities.canDelay && 'no C compiler or no /dev/net/tun',
    !abilities.hasFirewall && 'no nftables',
  ];
  return { abilities, lacks: lacks.filter((lack) => lack !== false) };
}
