// The effects of an embedded replica: the real ones by default.

import type { Chance, Clock, Files, Network, Timers, Watchdog } from '../effects/effects.js';
import { nodeChance, nodeClock, nodeTimers } from '../effects/nodejs.js';
import { nodeFiles } from '../effects/nodejs-files.js';
import { nodeNetwork } from '../effects/nodejs-network.js';

export interface RaftEffects {
  readonly files: Files;
  readonly network: Network;
  readonly timers: Timers;
  readonly clock: Clock;
  readonly chance: Chance;
  /** See `BusOptions`. `nodeEffects` has none, because it is a thread. */
  readonly watchdog?: Watchdog;
}

export const nodeEffects: RaftEffects = {
  files: nodeFiles,
  network: nodeNetwork,
  timers: nodeTimers,
  clock: nodeClock,
  chance: nodeChance,
};
