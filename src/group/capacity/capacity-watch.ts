// Whether the group has capacity for writes: on the disks of a majority, within `maxmemory`, and in
// the memory of every voter. Beyond `maxmemory` keys are evicted. This file also runs the write
// gate and the disk account of the replica.

import { type MemoryUse, nodeClock, nodeTimers, type RaftNode } from '../../../raft/internal.js';
import type { SqliteStateMachine } from '../../../sqlite-sm/internal.js';
import type { Topology } from '../../cluster/index.js';
import { memoryShares, type ServerOptions } from '../../options/index.js';
import type { KeptParts } from '../disk/disk-keeper.js';
import { Eviction, type EvictionOptions, type WaitingClients } from '../expiry/eviction.js';
import type { GroupLimit } from '../expiry/group-limit.js';
import type { Logger } from '../recovery/replica-state.js';
import { FlowControl, type FlowControlOptions } from '../write-gate/flow-control.js';
import { Capacity, type HandingOver } from './capacity.js';
import type { OwnCapacity } from './own-capacity.js';
import { memoryBudget } from './thread-memory.js';
import { VoterMemory } from './voter-memory.js';

export interface CapacityWatchOptions
  extends Pick<FlowControlOptions, 'journal' | 'onKeyLimit' | 'onOpen'>,
    Pick<KeptParts, 'endOlderPins' | 'onStuck'> {
  readonly own: OwnCapacity;
  /** Read for each use, because CONFIG SET changes them. */
  readonly settings: Readonly<Pick<ServerOptions, 'maxmemorySamples'>>;
  readonly node: Pick<RaftNode, 'isLeader' | 'status'> &
    EvictionOptions['log'] &
    FlowControlOptions['node'] &
    KeptParts['node'];
  readonly machine: Pick<SqliteStateMachine, 'keys'> &
    EvictionOptions['machine'] &
    FlowControlOptions['machine'];
  readonly topology: Pick<Topology, 'find' | 'voters'>;
  /** As in `ReplicatedMachine`. */
  readonly pendingBytesMax: () => number;
  /** As in `CapacityOptions`. */
  readonly handingOver: () => HandingOver;
  readonly versions: EvictionOptions['versions'];
  readonly log: Logger;
}

const lookMs = 200;

export class CapacityWatch {
  readonly capacity: Capacity;
  readonly flow: FlowControl;
  readonly #options: CapacityWatchOptions;
  readonly #voterMemory: VoterMemory;
  readonly #eviction: Eviction;
  #cancelLooks: (() => void) | undefined;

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
    this.flow = new FlowControl({
      ...options,
      keeper: own.keeper,
      budget: memoryBudget,
      shares: memoryShares,
      pendingBytesMax: () => Math.min(this.#eviction.pendingBytesMax, options.pendingBytesMax()),
      serverOf: (replicaId) => topology.find(replicaId)?.serverNumber,
      clock: nodeClock,
      timers: nodeTimers,
      onEvent: (level, text, fields) => options.log[level](fields, text),
    });
    this.capacity = new Capacity({
      machine,
      disk: own.disk,
      data: this.#eviction,
      memory: memoryBudget,
      voters: this.#voterMemory,
      lengthOf: (db, name) => machine.keys.stringLength(db, name),
      lengthBoundOf: (db, name) => machine.keys.stringLengthBound(db, name),
      handingOver,
      flow: this.flow,
    });
  }

  start(clients: WaitingClients): void {
    const { own, node, endOlderPins, onStuck } = this.#options;
    own.start({ node, followers: this.flow.followers, endOlderPins, onStuck });
    this.#cancelLooks = nodeTimers.every(lookMs, () => {
      this.#voterMemory.look();
      this.#eviction.look(clients);
      this.flow.look();
      own.checkSize();
    });
  }

  stop(): void {
    this.#cancelLooks?.();
    this.flow.gate.stop();
    this.#options.own.stop();
  }

  /** To be called when entries were applied. */
  evict(clients: WaitingClients): void {
    this.#eviction.look(clients);
    this.flow.gate.reconsider();
  }

  /** The limits of all voters that have one. */
  get #groupLimits(): readonly GroupLimit[] {
    const own = this.#options.own.groupLimit;
    const { groupLimits } = this.#voterMemory;
    return own === undefined ? groupLimits : [own, ...groupLimits];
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
