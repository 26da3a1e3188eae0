// The routing of a replica port, which cluster clients see as one node of a Redis Cluster.
// It needs no sockets, so the simulation runs it unchanged.

import type { Clock, RaftNode, Timers } from '../../raft/internal.js';
import { type LockedSlots, ReplicaRouter, type Topology } from '../cluster/index.js';
import type { LocalReplica } from '../link/index.js';
import { SearchCoordinator, type SearchCoordinatorOptions } from '../search/index.js';
import type { Measurements } from '../statistics/index.js';
import { BlockedClients } from './blocked/blocked-clients.js';
import type { KeyQueue } from './blocked/key-queue.js';
import type { DispatchedScripts, DispatcherOptions } from './dispatch-parts.js';
import { Dispatcher } from './dispatcher.js';
import type { ServerContext } from './server-context.js';
import { patienceOf, WaitingConnections } from './waiting-connections.js';

export interface ReplicaPortOptions {
  readonly topology: Topology;
  readonly settings: Parameters<typeof patienceOf>[1];
  readonly measurements: Measurements;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The replica has paused at a log entry, so waiting for a leader does not help. */
  readonly isStuck: () => boolean;
}

/** The replica behind the port. */
interface PortReplica {
  readonly admission: LocalReplica;
  readonly held: LockedSlots;
  readonly scripts: DispatchedScripts;
  readonly keys: KeyQueue;
}

export class ReplicaPort {
  readonly waiting: WaitingConnections;
  readonly blocked: BlockedClients;
  /** How long its clients wait for a leader. */
  readonly settings: ReturnType<typeof patienceOf>;
  readonly #options: ReplicaPortOptions;

  constructor(options: ReplicaPortOptions) {
    const { topology, clock, timers, isStuck } = options;
    this.#options = options;
    this.settings = patienceOf(topology, options.settings);
    this.blocked = new BlockedClients(timers);
    this.waiting = new WaitingConnections({
      settings: this.settings,
      timers,
      isLedElsewhere: () => topology.leader !== undefined && topology.leader !== topology.self,
      heldGroup: () => (isStuck() ? topology.group : undefined),
      monotonicMs: () => clock.monotonicMs(),
    });
  }

  /** For the searches of its clients, which concern all groups. */
  coordinator(
    node: Pick<RaftNode, 'isServing' | 'servesFollowerReads'>,
    admission: LocalReplica,
    options: Omit<SearchCoordinatorOptions, 'settings' | 'timers' | 'monotonicMs' | 'replica'>,
  ): SearchCoordinator {
    const { topology, clock, timers, settings } = this.#options;
    return new SearchCoordinator({
      ...options,
      settings: {
        // The option may change at any time.
        get electionHoldMs() {
          return settings.electionHoldMs;
        },
        slowlogLogSlowerThan: -1,
      },
      timers,
      monotonicMs: () => clock.monotonicMs(),
      replica: {
        group: topology.group,
        mayRead: (isReadonly) => node.isServing || (isReadonly && node.servesFollowerReads),
        requestRead: (pending) => admission.requestRead(pending),
      },
    });
  }

  dispatcher(
    node: Pick<RaftNode, 'isServing' | 'servesFollowerReads'>,
    { admission, held, scripts, keys }: PortReplica,
    search: DispatcherOptions['search'],
    context: ServerContext,
  ): Dispatcher {
    const { topology, clock, timers, measurements } = this.#options;
    const { statistics, times, nowMicroseconds } = measurements;
    const router = new ReplicaRouter(topology, node, held);
    return new Dispatcher({
      policy: { router, log: admission, replica: admission },
      scripts,
      search,
      keys,
      holds: this.waiting,
      blocked: this.blocked,
      context,
      statistics,
      times,
      timers,
      nowMs: () => clock.wallMs(),
      nowMicroseconds,
    });
  }
}
