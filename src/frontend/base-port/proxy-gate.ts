// A proxy without its port: the same dispatcher as at a replica, with links to all groups behind
// it.
//
//   clients ─▶ Dispatcher ─▶ GroupLinks ─▶ GroupLink ─▶ leader of a group, on any server
//                  ▲                           │
//                  └──────── replies ──────────┘
//
// It needs no sockets, so the simulation runs it unchanged.

import type { Rotation, Timers } from '../../../raft/internal.js';
import { isErrorReply, type Reply } from '../../../resp/internal.js';
import type { ClusterView } from '../../cluster/index.js';
import type { Activity, Connect, GroupLinkOptions, PendingCommand } from '../../link/index.js';
import type { ServerOptions } from '../../options/index.js';
import { SearchCoordinator } from '../../search/index.js';
import type { ExecutionTimes, Statistics } from '../../statistics/index.js';
import { BlockedClients } from '../blocked/blocked-clients.js';
import { sessionOf } from '../connection/session.js';
import { Dispatcher } from '../dispatcher.js';
import type { ServerContext } from '../server-context.js';
import type { KeyWatch } from '../subscriptions/key-watch.js';
import { WaitingConnections } from '../waiting-connections.js';
import { GroupKeyspaces } from './group-keyspaces.js';
import { GroupLinks } from './group-links.js';
import { GroupSnapshots } from './group-snapshots.js';
import { startLinkTicks } from './link-ticks.js';
import { spreading } from './part-replies.js';
import { ScriptSharing } from './script-sharing.js';
import { ScriptsElsewhere } from './scripts-elsewhere.js';

export interface ProxyGateOptions extends Pick<GroupLinkOptions, 'termReportOf'> {
  readonly view: ClusterView;
  readonly connect: Connect;
  /**
   * 16 bytes, new with each start of the server. Two starts with the same value would be taken for
   * one.
   */
  readonly incarnation: Buffer;
  /** The id of the server, 16 bytes. */
  readonly server: Buffer;
  readonly settings: Readonly<
    Pick<
      ServerOptions,
      'electionHoldMs' | 'slowlogLogSlowerThan' | 'searchTimeout' | 'searchDefaultDialect'
    >
  >;
  readonly statistics: Statistics;
  readonly times: ExecutionTimes;
  readonly timers: Timers;
  readonly rotation?: Rotation;
  readonly random: () => number;
  readonly nowMs: () => number;
  readonly monotonicMs: () => number;
  readonly onEvent: GroupLinkOptions['onEvent'];
}

/**
 * How long clients wait for a leader, as a multiple of `election-hold-ms`. Plain clients do not
 * repeat a command after CLUSTERDOWN, as cluster clients do, so they wait until nearly every
 * election is over.
 */
const holdsOfPlainClients = 4;

export class ProxyGate {
  readonly waiting: WaitingConnections;
  readonly blocked: BlockedClients;
  readonly links: GroupLinks;
  readonly keyspaces: GroupKeyspaces;
  readonly snapshots: GroupSnapshots;
  readonly sharing: ScriptSharing;
  readonly #options: ProxyGateOptions;
  readonly #scripts: ScriptsElsewhere;
  readonly #search: SearchCoordinator;
  readonly #cancelTicks: () => void;
  /** Tells clients about changes of keys. Undefined: no client wants to know. */
  #watch: KeyWatch | undefined;

  constructor(options: ProxyGateOptions) {
    this.#options = options;
    const { timers } = options;
    this.blocked = new BlockedClients(timers);
    const settings = {
      // The option may change at any time.
      get electionHoldMs() {
        return options.settings.electionHoldMs * holdsOfPlainClients;
      },
      get slowlogLogSlowerThan() {
        return options.settings.slowlogLogSlowerThan;
      },
    };
    const heldGroup = (): number | undefined => options.view.problems.held?.[0];
    this.waiting = new WaitingConnections({ ...options, settings, heldGroup });
    const settle = (pending: PendingCommand, reply: Reply): void => this.#settle(pending, reply);
    this.sharing = new ScriptSharing({
      ...options,
      send: (group, record, pending) => this.links.sendTo(group, record, pending),
      settle,
    });
    this.#scripts = new ScriptsElsewhere({
      share: (connection, name, args) => this.sharing.share(connection, name, args),
      isTracking: () => this.#watch?.tracking.isInUse === true,
      onUse: () => this.links.ping(),
    });
    this.links = new GroupLinks({
      ...options,
      settings,
      spreadOf: spreading({ ...options, settle }),
      isPaused: () => this.waiting.pause.mode !== 'none',
      wantsEvents: () => this.#watch?.isInUse === true,
      wantsMisses: () => this.#watch?.wantsMisses === true,
      scripts: this.#scripts,
      onEvents: (events, source, isBeforeReply) =>
        this.#watch?.onEvents(events, source, isBeforeReply),
      onUntold: (session, names) => this.#watch?.tracking.addOwnChanges(sessionOf(session), names),
      onEventsLost: () => this.#watch?.tracking.forgetAll(),
      settle,
      onAnswers: () => {
        this.waiting.flush();
        this.blocked.check();
      },
      onOpen: () => this.waiting.onLeader(),
      onSpace: () => this.waiting.onSpace(),
    });
    this.#search = new SearchCoordinator({
      ...options,
      settings,
      owner: options.server,
      searchSettings: options.settings,
    });
    this.keyspaces = new GroupKeyspaces(
      options.view,
      (group, pending, isSaving) => this.links.requestStatistics(group, pending, isSaving),
      (group, activity) => this.#onActivity(group, activity),
      timers,
    );
    this.snapshots = new GroupSnapshots(options.view, this.keyspaces);
    let commandCount = 0;
    this.#cancelTicks = startLinkTicks(timers, (periodMs) => {
      this.links.tick(periodMs);
      this.snapshots.tick();
      if (this.sharing.tick()) this.waiting.flush();
      const countBefore = commandCount;
      commandCount = options.statistics.commandsProcessed;
      return commandCount === countBefore && this.links.isQuiet;
    });
  }

  /**
   * `watch` gets the events that the groups send. It is made after this object, because it has to
   * tell the groups when it wants some.
   */
  attach(watch: KeyWatch): void {
    this.#watch = watch;
  }

  dispatcher(context: ServerContext): Dispatcher {
    const { statistics, times, nowMs, monotonicMs, timers } = this.#options;
    return new Dispatcher({
      policy: { router: this.links, log: this.links, groups: this.links },
      scripts: this.#scripts,
      search: this.#search,
      keys: this.links.keys,
      holds: this.waiting,
      timers,
      context,
      statistics,
      times,
      blocked: this.blocked,
      nowMs,
      nowMicroseconds: () => monotonicMs() * 1000,
    });
  }

  stop(): void {
    this.#cancelTicks();
    this.waiting.stop();
    this.links.stop();
    this.#search.stop();
  }

  #onActivity(group: number, { keyspace, commands, slow }: Activity): void {
    const { statistics, times } = this.#options;
    statistics.keyspace.add(keyspace);
    for (const { name, microseconds, histogram } of commands) {
      statistics.of(name).addToldTimes(microseconds, histogram);
    }
    for (const { number, at, microseconds, args } of slow) {
      const session = this.links.sessionOf(group, number);
      const { address = '', name: clientName = '' } = session ?? {};
      times.addSlowElsewhere({ at, microseconds, address, clientName, args });
    }
  }

  #settle(pending: PendingCommand, reply: Reply): void {
    const { statistics } = this.#options;
    if (isErrorReply(reply)) {
      statistics.countError(reply.text);
      if (pending.statistics !== undefined) {
        pending.statistics.failedCalls += 1;
        pending.statistics.passedFailedCalls += 1;
      }
      if (reply.text.startsWith('UNCERTAIN')) statistics.uncertainReplies += 1;
    }
    pending.connection.settle(pending, reply);
    if (pending.tracked !== undefined) this.#watch?.tracking.onRead(pending, reply);
    const { takesParts } = pending.connection;
    const session = sessionOf(pending.connection.session);
    if (session.tracking !== undefined && takesParts !== true)
      this.#watch?.tracking.onAnswered(session);
    this.waiting.markDirty(pending.connection);
  }
}
