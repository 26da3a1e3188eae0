// The proxy of a simulated server: Holt's own, with links through the simulated network.

import type { Socket } from 'node:net';
import type { Connection as PeerConnection } from '../../raft/effects/effects.js';
import type { Timers } from '../../raft/index.js';
import type { TermReport } from '../../raft/internal.js';
import type { ClusterView } from '../../src/cluster/cluster-view.js';
import { ProxyGate } from '../../src/frontend/base-port/proxy-gate.js';
import { Connection } from '../../src/frontend/connection/connection.js';
import { Session } from '../../src/frontend/connection/session.js';
import type { Dispatcher } from '../../src/frontend/dispatcher.js';
import type { ServerContext } from '../../src/frontend/server-context.js';
import { AccessLog } from '../../src/statistics/access-log.js';
import type { ExecutionTimes } from '../../src/statistics/execution-times.js';
import { Statistics } from '../../src/statistics/statistics.js';
import type { SimClock } from '../faults/sim-world.js';
import { defaultOptions } from '../src/options/default-options.js';
import { simulatedUsers } from './half-user.js';
import { SimKeyWatch } from './sim-key-watch.js';
import type { SimSocket } from './sim-socket.js';

export interface SimProxyOptions {
  /** That no other proxy has, from 1 to 255. */
  readonly number: number;
  /** Which groups there are, and who leads them. */
  readonly view: ClusterView;
  readonly timers: Timers;
  readonly clock: SimClock;
  readonly times: ExecutionTimes;
  readonly hasNotifications: boolean;
  /** New with each start. */
  readonly chance: { readonly random: () => number; bytes(length: number): Buffer };
  readonly connect: (
    replicaId: string,
    done: (error: Error | undefined, connection: PeerConnection | undefined) => void,
  ) => void;
  readonly termReportOf: (group: number) => TermReport | undefined;
  readonly onEvent: (text: string, fields: object) => void;
}

export class SimProxy {
  readonly #options: SimProxyOptions;
  #gate: ProxyGate | undefined;
  #dispatcher: Dispatcher | undefined;
  #watch: SimKeyWatch | undefined;
  #connections = 0;

  constructor(options: SimProxyOptions) {
    this.#options = options;
  }

  /** A server without clients at its proxy has none: it would do nothing. */
  #open(): Dispatcher {
    const { number, view, timers, clock, times, chance, connect, onEvent } = this.#options;
    this.#gate = new ProxyGate({
      view,
      connect: ({ replicaId }, done) => connect(replicaId, done),
      termReportOf: this.#options.termReportOf,
      incarnation: chance.bytes(16),
      server: Buffer.alloc(16, number),
      settings: defaultOptions,
      statistics: new Statistics(0),
      times,
      timers,
      random: chance.random,
      nowMs: () => clock.wallMs(),
      monotonicMs: () => clock.monotonicMs(),
      onEvent: (_level, text, fields) => onEvent(text, fields),
    });
    this.#watch = new SimKeyWatch(timers, this.#options.hasNotifications, () =>
      this.#gate!.links.ping(),
    );
    this.#gate.attach(this.#watch);
    const context: Partial<ServerContext> = {
      process: { applyVersion: () => 11 } as ServerContext['process'],
      cluster: { audit: () => {} } as unknown as ServerContext['cluster'],
      nowMs: () => clock.wallMs(),
      // HELLO asks for a role.
      topology: {} as ServerContext['topology'],
      tracking: this.#watch.tracking,
      subscriptions: this.#watch.subscriptions,
      users: simulatedUsers(),
      accessLog: new AccessLog(
        () => 0,
        () => 0,
      ),
      clients: () => [],
    };
    return this.#gate.dispatcher(context as ServerContext);
  }

  accept(socket: SimSocket): void {
    this.#dispatcher ??= this.#open();
    this.#connections += 1;
    const session = new Session({
      id: this.#connections,
      address: `client:${this.#connections}`,
      localAddress: 'server:7000',
      nowMs: 0,
      isAuthenticated: true,
    });
    const { waiting, blocked } = this.#gate!;
    socket.reader = new Connection(socket as unknown as Socket, session, {
      dispatch: (from, args) => this.#dispatcher!.dispatch(from, args),
      batchReads: (from, bytes, length) => this.#dispatcher!.batchReads(from, bytes, length),
      runQueued: (from, args) => this.#dispatcher!.runQueued(from, args),
      runReads: () => {},
      onClosed: (closed) => {
        waiting.forget(closed);
        blocked.forget(closed);
        this.#watch!.tracking.end(closed.session);
        this.#watch!.subscriptions.forget(closed.session);
      },
      onSubscriberFlushed: () => {},
      onProtocolError: () => {},
      onBytesIn: () => {},
      onBytesOut: () => {},
    });
  }
}
