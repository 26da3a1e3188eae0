// One client port with the state of its clients: connections, users, subscriptions and tracking.
// A server has one for its base port and one for each replica.

import { nodeClock, nodeTimers } from '../../raft/internal.js';
import type { ClusterMap } from '../cluster/index.js';
import { parseBind, type Settings, type SettingsChange } from '../options/index.js';
import type { MessageExchange } from '../pubsub/index.js';
import type { Measurements } from '../statistics/index.js';
import { Users } from '../users/index.js';
import { commandRights } from './acl/command-rights.js';
import { ClientPort, type ClientPortOptions } from './client-port.js';
import { serverCommands } from './commands/index.js';
import type { Connection } from './connection/connection.js';
import type { ClientView, ProcessFacts, ServerContext } from './server-context.js';
import { KeyWatch } from './subscriptions/key-watch.js';
import { Subscriptions } from './subscriptions/subscriptions.js';

export interface FrontendOptions
  extends Pick<
    ClientPortOptions,
    'port' | 'firstId' | 'waiting' | 'blocked' | 'runReads' | 'onEvent' | 'threads'
  > {
  readonly settings: Settings;
  readonly measurements: Measurements;
  readonly process: ProcessFacts;
  readonly messages: MessageExchange;
  /** Clients may have begun or ceased to want key changes. */
  readonly onWatchChange: () => void;
}

export class Frontend {
  readonly connected = new Set<Connection>();
  readonly subscriptions: Subscriptions;
  readonly watch: KeyWatch;
  readonly users: Users;
  readonly clients: ClientPort;
  readonly #options: FrontendOptions;

  constructor(options: FrontendOptions) {
    const { process, measurements } = options;
    const settings = options.settings.values;
    this.#options = options;
    this.subscriptions = new Subscriptions(options.messages, nodeTimers);
    this.watch = new KeyWatch({
      settings,
      subscriptions: this.subscriptions,
      sessionOf: (id) => {
        for (const { session } of this.connected) if (session.id === id) return session;
        return undefined;
      },
      onUse: options.onWatchChange,
    });
    this.users = new Users(commandRights, settings.requirepass, process.firstUsers);
    this.clients = new ClientPort({
      ...options,
      addresses: parseBind(settings.bind),
      settings,
      users: this.users,
      certificates: process.certificates,
      clients: this.connected,
      statistics: measurements.statistics,
      accessLog: measurements.accessLog,
      subscriptions: this.subscriptions,
      tracking: this.watch.tracking,
      nowMs: () => nodeClock.wallMs(),
    });
  }

  /** The part of `ServerContext` that is made in the same way for every port. */
  get context() {
    const { process, settings, port, waiting, blocked, measurements } = this.#options;
    const { statistics, slowLog, latency, accessLog } = measurements;
    return {
      process,
      settings,
      clientPort: port,
      nowMs: () => nodeClock.wallMs(),
      clients: (): readonly ClientView[] => [...this.connected],
      subscriptions: this.subscriptions,
      tracking: this.watch.tracking,
      pause: waiting.pause,
      blocked,
      statistics,
      slowLog,
      latency,
      users: this.users,
      accessLog,
      serverCommands,
    } satisfies Partial<ServerContext>;
  }

  onMap({ users }: ClusterMap): void {
    if (users !== undefined) this.users.replace(users);
  }

  onSettings({ requirepass, trackingTableMaxKeys }: SettingsChange): void {
    if (requirepass !== undefined) this.users.setDefaultPassword(requirepass);
    if (trackingTableMaxKeys !== undefined) this.watch.tracking.onLimitChange();
  }

  close(): void {
    this.clients.closeAll();
    this.subscriptions.stop();
  }
}
