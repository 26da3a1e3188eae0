// The gate of a simulated server: a replica's own, with simulated sockets in front.

import type { Socket } from 'node:net';
import { applyVersionMax } from '../../sqlite-sm/index.js';
import { serverCommands } from '../../src/frontend/commands/index.js';
import { Connection } from '../../src/frontend/connection/connection.js';
import { Session } from '../../src/frontend/connection/session.js';
import type { Dispatcher } from '../../src/frontend/dispatcher.js';
import { ReplicaPort } from '../../src/frontend/replica-port.js';
import type { ReplicaContext, ServerContext } from '../../src/frontend/server-context.js';
import { Capacity, type CapacityOptions } from '../../src/group/capacity/capacity.js';
import { GroupVersion } from '../../src/group/group-version.js';
import { KeyChanges } from '../../src/group/key-changes.js';
import { ReplicaGate, type ReplicaGateOptions } from '../../src/group/replica-gate.js';
import type { ServedSlots } from '../../src/group/slots/served-slots.js';
import { Settings } from '../../src/options/settings.js';
import type { SearchCoordinatorOptions } from '../../src/search/index.js';
import { defaultOptions } from '../src/options/default-options.js';
import { simulatedUsers } from './half-user.js';
import { SimKeyWatch } from './sim-key-watch.js';
import type { SimSocket } from './sim-socket.js';

export interface GateOptions
  extends Omit<
    ReplicaGateOptions,
    | 'onEvent'
    | 'capacity'
    | 'settings'
    | 'slots'
    | 'versions'
    | 'waiting'
    | 'blocked'
    | 'onIndexingLimit'
  > {
  /** Omitted: there is one group. */
  readonly slots?: ServedSlots;
  /** A proxy broke the rules of its link. */
  readonly onFault: (text: string) => void;
  /** Free space on the disk is below what must stay free. */
  readonly disk: { readonly isLow: boolean };
  /** Omitted: writes never wait. */
  readonly flow?: CapacityOptions['flow'];
  readonly hasNotifications: boolean;
  /** For the searches of its clients. */
  readonly coordinator: Pick<
    SearchCoordinatorOptions,
    'view' | 'connect' | 'owner' | 'random' | 'onEvent'
  >;
}

export class Gate extends ReplicaGate {
  readonly capacity: Capacity;
  readonly keyChanges: KeyChanges;
  readonly subscriptions: SimKeyWatch['subscriptions'];
  readonly #port: ReplicaPort;
  readonly #watch: SimKeyWatch;
  readonly #dispatcher: Dispatcher;
  #connections = 0;

  constructor({ onFault, disk, flow, hasNotifications, coordinator, ...options }: GateOptions) {
    const { node, machine, topology, measurements, slots, timers } = options;
    const keyChanges = new KeyChanges({ machine, timers });
    const watch = new SimKeyWatch(timers, hasNotifications, () => keyChanges.onUse());
    const capacity = new Capacity({
      disk,
      ...(flow && { flow }),
      data: { isFull: false },
      memory: { isExhausted: false },
      voters: { fullServer: undefined },
      lengthOf: (db, name) => machine.keys.stringLength(db, name),
      handingOver: () => slots?.handingOver ?? 'no',
    });
    const isStuck = () => node.heldIndex !== undefined;
    const port = new ReplicaPort({ ...options, settings: defaultOptions, isStuck });
    super({
      ...options,
      ...port,
      capacity: capacity,
      onIndexingLimit: (limit) => this.limitWrites(limit),
      // All servers of a simulation are of one build.
      versions: new GroupVersion({
        log: node,
        applied: () => machine.applyVersion,
        self: '',
        knownTo: () => applyVersionMax,
      }),
      onTrackedRead: (pending, reply) => watch.tracking.onRead(pending, reply),
      isTracking: () => watch.tracking.isInUse,
      onWantsEvents: () => keyChanges.onUse(),
      onEvent: (_level, text, fields) => onFault(`${text}: ${JSON.stringify(fields)}`),
    });
    this.#port = port;
    this.capacity = capacity;
    this.keyChanges = keyChanges;
    this.subscriptions = watch.subscriptions;
    this.#watch = watch;
    keyChanges.attach({ watch, links: this.links, scripts: this.scripts });
    // What the clients of a simulation ask for needs no more.
    const context: Partial<ServerContext> = {
      process: { applyVersion: () => 11 } as ServerContext['process'],
      cluster: { audit: () => {} } as unknown as ServerContext['cluster'],
      topology,
      settings: new Settings(defaultOptions),
      serverCommands,
      replica: {} as ReplicaContext,
      slowLog: measurements.slowLog,
      pause: this.#port.waiting.pause,
      statistics: measurements.statistics,
      users: simulatedUsers(),
      accessLog: measurements.accessLog,
      clients: () => [],
      tracking: watch.tracking,
      subscriptions: watch.subscriptions,
    };
    const search = port.coordinator(node, this.admission, {
      ...coordinator,
      searchSettings: defaultOptions,
    });
    this.#dispatcher = port.dispatcher(node, this, search, context as ServerContext);
  }

  accept(socket: SimSocket): void {
    this.#connections += 1;
    const session = new Session({
      id: this.#connections,
      address: `client:${this.#connections}`,
      localAddress: 'server:7001',
      nowMs: 0,
      isAuthenticated: true,
    });
    socket.reader = new Connection(socket as unknown as Socket, session, {
      dispatch: (from, args) => this.#dispatcher.dispatch(from, args),
      batchReads: (from, bytes, length) => this.#dispatcher.batchReads(from, bytes, length),
      runQueued: (from, args) => this.#dispatcher.runQueued(from, args),
      runReads: (reads) => this.runReads(reads),
      onClosed: (closed) => {
        this.#port.waiting.forget(closed);
        this.#port.blocked.forget(closed);
        this.#watch.tracking.end(closed.session);
        this.#watch.subscriptions.forget(closed.session);
      },
      onSubscriberFlushed: () => {},
      onProtocolError: () => {},
      onBytesIn: () => {},
      onBytesOut: () => {},
    });
  }
}
