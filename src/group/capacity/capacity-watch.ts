// Whether the group has capacity for writes: on the disk of this replica, within `maxmemory`, and
// in the memory of every voter. Beyond `maxmemory` keys are evicted. When the disk is nearly full
// of data that has been deleted since, a snapshot of what is left frees space.

import {
  type MemoryUse,
  nodeTimers,
  type RaftNode,
  type SnapshotStore,
  snapshotBytes,
} from '../../../raft/internal.js';
import type { SqliteStateMachine } from '../../../sqlite-sm/internal.js';
import type { Topology } from '../../cluster/index.js';
import { memoryShares, type ServerOptions } from '../../options/index.js';
import { Eviction, type EvictionOptions, type WaitingClients } from '../expiry/eviction.js';
import type { GroupLimit } from '../expiry/group-limit.js';
import type { Logger } from '../recovery/replica-state.js';
import { Backpressure } from './backpressure.js';
import { Capacity, type HandingOver } from './capacity.js';
import type { OwnCapacity } from './own-capacity.js';
import { memoryBudget } from './thread-memory.js';
import { VoterMemory } from './voter-memory.js';

export interface CapacityWatchOptions {
  readonly own: OwnCapacity;
  /** Read for each use, because CONFIG SET changes them. */
  readonly settings: Readonly<Pick<ServerOptions, 'maxmemorySamples' | 'maxSegmentFileSize'>>;
  readonly node: Pick<
    RaftNode,
    'isLeader' | 'lagEntries' | 'removeSpares' | 'snapshotStatus' | 'status' | 'takeSnapshot'
  > &
    EvictionOptions['log'];
  readonly machine: Pick<
    SqliteStateMachine,
    'appliedIndex' | 'savedIndex' | 'awaitsWriteBack' | 'keys'
  > &
    EvictionOptions['machine'];
  readonly snapshots: Pick<SnapshotStore, 'newest'>;
  readonly topology: Pick<Topology, 'voters'>;
  /** As in `CapacityOptions`. */
  readonly handingOver: () => HandingOver;
  /** Writes that have waited may go on. */
  readonly onSpace: () => void;
  readonly versions: EvictionOptions['versions'];
  readonly log: Logger;
}

const diskCheckMs = 1000;
const memoryCheckMs = 200;

export class CapacityWatch {
  readonly capacity: Capacity;
  readonly #options: CapacityWatchOptions;
  readonly #voterMemory: VoterMemory;
  readonly #eviction: Eviction;
  readonly #backpressure: Backpressure;
  #cancels: readonly (() => void)[] = [];
  /** The log that the last forced snapshot has left. Another one would not free it either. */
  #residueBytes = 0;
  /** The index of the newest snapshot when one was forced, until that has replaced it. */
  #forcedAfter: number | undefined;

  constructor(options: CapacityWatchOptions) {
    this.#options = options;
    const { own, settings, node, machine, topology, handingOver } = options;
    this.#voterMemory = new VoterMemory({
      isLeader: () => node.isLeader,
      status: () => node.status(),
      voters: () => topology.voters,
      onChange: (server, memory) => this.#onVoterMemory(server, memory),
    });
    this.#eviction = new Eviction({
      ...options,
      log: node,
      budget: memoryBudget,
      limits: () => this.#groupLimits,
      samples: () => settings.maxmemorySamples,
    });
    this.#backpressure = new Backpressure({
      log: node,
      machine,
      budget: memoryBudget,
      shares: memoryShares,
      pendingBytesMax: () => this.#eviction.pendingBytesMax,
      timers: nodeTimers,
      onSpace: options.onSpace,
    });
    this.capacity = new Capacity({
      machine,
      disk: own.disk,
      data: this.#eviction,
      memory: memoryBudget,
      voters: this.#voterMemory,
      lengthOf: (db, name) => machine.keys.stringLength(db, name),
      handingOver,
      holdsWrites: () => this.#backpressure.holdsWrites(),
    });
  }

  start(clients: WaitingClients): void {
    this.#options.own.disk.start();
    this.#cancels = [
      nodeTimers.every(diskCheckMs, () => this.#makeSpace()),
      nodeTimers.every(memoryCheckMs, () => {
        this.#voterMemory.look();
        this.#eviction.look(clients);
      }),
    ];
  }

  stop(): void {
    for (const cancel of this.#cancels) cancel();
    this.#backpressure.stop();
    this.#options.own.disk.stop();
  }

  /** To be called when entries were applied. */
  evict(clients: WaitingClients): void {
    this.#eviction.look(clients);
  }

  /** The limits of all voters that have one. */
  get #groupLimits(): readonly GroupLimit[] {
    const own = this.#options.own.groupLimit;
    const { groupLimits } = this.#voterMemory;
    return own === undefined ? groupLimits : [own, ...groupLimits];
  }

  /** The new snapshot replaces the last one and the log behind it. */
  #makeSpace(): void {
    const { own, node, machine, snapshots, settings } = this.#options;
    if (!own.disk.isLow) {
      this.#forcedAfter = undefined;
      this.#residueBytes = 0;
      return;
    }
    node.removeSpares();
    const { newest } = snapshots;
    const isNew = newest?.manifest.index === machine.appliedIndex;
    if (isNew || node.snapshotStatus.isTaking) return;
    const newestBytes = newest === undefined ? 0 : snapshotBytes(newest.manifest);
    const index = newest?.manifest.index ?? 0;
    const { logBytes } = node.status();
    if (this.#forcedAfter !== undefined && index > this.#forcedAfter) {
      this.#forcedAfter = undefined;
      this.#residueBytes = logBytes;
    }
    // Only whole segments are freed.
    const grownBytes = logBytes - this.#residueBytes;
    const isTooSoon = this.#residueBytes > 0 && grownBytes < settings.maxSegmentFileSize;
    if (2 * own.liveBytes >= newestBytes + (isTooSoon ? 0 : grownBytes)) return;
    this.#forcedAfter = index;
    node.takeSnapshot(() => {});
  }

  #onVoterMemory(server: number | undefined, memory: MemoryUse | undefined): void {
    const { log } = this.#options;
    if (memory === undefined) {
      log.info('no other voter is out of memory any more');
      return;
    }
    const { limitBytes, neededBytes } = memory;
    log.warn(
      { server, limitBytes, neededBytes },
      'a voter has no memory left for keys and short values (value-memory there): writes ' +
        'that need more are refused',
    );
  }
}
