// Which server the clients of Redis Sentinel are sent to, and the messages when that changes.
//
// Any server would do, so all name the one that leads the metadata group: they agree on it, and it
// is replaced when it is lost and not otherwise. docs/decisions/requests.md#sentinel has the
// alternatives.
//
//   a leader is known ──lost──▶ electing ──too long──▶ this server, while its groups have leaders
//           ▲                      │               └─▶ none: clients are sent away
//           └──────────────────────┘

import { type ReplicaId, sleep, type Timers } from '../../../raft/internal.js';
import type { ClusterView, ServerRecord } from '../../cluster/index.js';
import type { ServerOptions } from '../../options/index.js';
import { type SentinelServer, type SentinelView, switchMasterChannel } from '../sentinel-view.js';

/** What the server knows of leaders from its own replicas and connections. */
export interface Leaders {
  /** The leader of the metadata group, while this server hears from it. */
  readonly metadataLeader: () => ReplicaId | undefined;
  /** Lets another server lead the metadata group. False when none can. */
  readonly resign: () => boolean;
  /** A group with a replica on this server has a leader. */
  readonly isAnyGroupLed: () => boolean;
}

export interface SentinelOptions {
  readonly serverNumber: number;
  readonly view: Pick<ClusterView, 'map' | 'problems'>;
  readonly leaders: Leaders;
  /** Read for each use, because CONFIG SET changes them. */
  readonly settings: Readonly<
    Pick<
      ServerOptions,
      | 'announceBasePort'
      | 'announceHost'
      | 'electionTimeoutMs'
      | 'sentinelNames'
      | 'sentinelReplicas'
    >
  >;
  readonly timers: Pick<Timers, 'after' | 'every'>;
  /** Sends a message to the subscribers at this port. */
  readonly publish: (channel: string, text: string) => void;
  /** Passes the words to `hear` of the other servers. */
  readonly tellOthers: (words: readonly Buffer[]) => void;
  /** Called regularly: clients that wait for the end of an election may go on. */
  readonly onTick: () => void;
  /** Ends the connections of all clients, so that they ask for the master again. */
  readonly sendClientsAway: () => void;
  readonly onEvent: (level: 'info' | 'warn', text: string, fields: object) => void;
}

/** Time is counted in ticks, so that it does not pass for a server that is frozen. */
const tickMs = 100;
/** Election timeouts. An election takes one or two, and twice that when the votes are split. */
const electionTimeoutsMax = 4;
/** A server that was restarted learns within this time that clients use the Sentinels. */
const tellMs = 5000;
/** The metadata group needs this long to report a frozen server. */
const suspectMs = 10_000;
/** The replicas are looked at less often than the master, because that reads the whole map. */
const ticksPerLook = 10;
/** The interval at which a waiting client or a stopping server checks for a new leader. */
const pollMs = 5;
/** Tells other servers that clients use the Sentinels. Those of earlier releases ignore it. */
const inUse = Buffer.from('sentinel');

export class Sentinel implements SentinelView {
  readonly #options: SentinelOptions;
  /** Present once a client has asked any server. Until then no client notices any of this. */
  #cancelTicks: (() => void) | undefined;
  #isStopped = false;
  #isPolling = false;
  #ticks = 0;
  #leaderlessTicks = 0;
  /** The last master and the usable replicas, as subscribers know them. */
  #told: { readonly master: SentinelServer; readonly up: readonly SentinelServer[] } | undefined;
  /** The master before the present one, which is probably lost. */
  #former: { readonly serverId: string; readonly untilTick: number } | undefined;
  #isCutOff = false;

  constructor(options: SentinelOptions) {
    this.#options = options;
  }

  get names(): readonly string[] {
    return this.#options.settings.sentinelNames.split(/\s+/).filter((name) => name !== '');
  }

  /** A client has asked some server. */
  get isInUse(): boolean {
    return this.#cancelTicks !== undefined && this.names.length > 0;
  }

  get master(): SentinelServer | undefined {
    const server = this.#leader ?? (this.isElecting ? undefined : this.#selfIfServing);
    return server && this.#shown(server, false);
  }

  get isElecting(): boolean {
    const msMax = electionTimeoutsMax * this.#options.settings.electionTimeoutMs;
    return this.#leaderlessTicks * tickMs < msMax && this.#leader === undefined;
  }

  get hasQuorum(): boolean {
    return this.#leader !== undefined;
  }

  get ownId(): string | undefined {
    return this.#self?.serverId;
  }

  get replicas(): readonly SentinelServer[] {
    return this.#options.settings.sentinelReplicas === 'no' ? [] : this.#standbys;
  }

  /** Nothing tells whether a server without replicas is up, so those are left out. */
  get #standbys(): readonly SentinelServer[] {
    const { groups } = this.#options.view.map;
    const hosts = new Set(groups.flatMap(({ replicas }) => replicas.map((r) => r.serverNumber)));
    const masterId = this.master?.serverId;
    return this.#servers(
      (server) => hosts.has(server.serverNumber) && server.serverId !== masterId,
    );
  }

  get sentinels(): readonly SentinelServer[] {
    return this.#servers(({ serverNumber }) => serverNumber !== this.#options.serverNumber);
  }

  use(): void {
    if (this.#cancelTicks === undefined) this.#options.tellOthers([inUse]);
    this.#follow();
    if (!this.#isPolling && this.isElecting) this.#pollElection();
  }

  /** The election after a crash is shorter than a tick, and the client waits for its end. */
  #pollElection(): void {
    this.#isPolling = !this.#isStopped && this.isElecting;
    if (this.#isPolling) this.#options.timers.after(pollMs, () => this.#pollElection());
    else if (!this.#isStopped) {
      this.#tellChanges();
      this.#options.onTick();
    }
  }

  /** Takes words of another server. False when they are about something else. */
  hear([first]: readonly Buffer[]): boolean {
    const isMeant = first?.equals(inUse) === true;
    if (isMeant) this.#follow();
    return isMeant;
  }

  #follow(): void {
    if (this.#isStopped) return;
    this.#cancelTicks ??= this.#options.timers.every(tickMs, () => this.#tick());
    // The reply to a client must not show the former master as a replica that is up.
    if (this.master?.serverId !== this.#told?.master.serverId) this.#tellChanges();
  }

  /** Before this server stops: resolves when its clients will be told of another master. */
  async handOver(): Promise<void> {
    const { leaders, serverNumber, settings, timers } = this.#options;
    if (this.#cancelTicks === undefined || !leaders.resign()) return;
    for (let ms = 0; ms < settings.electionTimeoutMs; ms += pollMs) {
      if ((this.#leader?.serverNumber ?? serverNumber) !== serverNumber) break;
      await sleep(timers, pollMs);
    }
    this.#tellChanges();
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelTicks?.();
  }

  // ---------------------------------------------------------------------------- servers

  get #leader(): ServerRecord | undefined {
    const { view, leaders } = this.#options;
    const leaderId = leaders.metadataLeader();
    return view.map.servers.find(({ directoryReplicaId }) => directoryReplicaId === leaderId);
  }

  /** Data is served without the metadata group, and so are these clients. */
  get #selfIfServing(): ServerRecord | undefined {
    return this.#options.leaders.isAnyGroupLed() ? this.#self : undefined;
  }

  get #self(): ServerRecord | undefined {
    const { view, serverNumber } = this.#options;
    return view.map.servers.find((server) => server.serverNumber === serverNumber);
  }

  #servers(isMeant: (server: ServerRecord) => boolean): SentinelServer[] {
    const down = this.#downServers();
    const former = this.#former;
    const suspectId = former && this.#ticks < former.untilTick ? former.serverId : undefined;
    return this.#options.view.map.servers
      .filter(isMeant)
      .map((each) => this.#shown(each, down.has(each.serverNumber) || each.serverId === suspectId));
  }

  #downServers(): ReadonlySet<number> {
    const { map, problems } = this.#options.view;
    const failed = new Set(problems.failed);
    if (failed.size === 0) return new Set();
    const replicas = map.groups.flatMap((group) => group.replicas);
    return new Set(replicas.filter((r) => failed.has(r.replicaId)).map((r) => r.serverNumber));
  }

  #shown(server: ServerRecord, isDown: boolean): SentinelServer {
    const { serverNumber, settings } = this.#options;
    const { host, basePort } = server.announced ?? server;
    const isSelf = server.serverNumber === serverNumber;
    return {
      serverId: server.serverId,
      host: (isSelf && settings.announceHost) || host,
      port: (isSelf && settings.announceBasePort) || basePort,
      isDown,
    };
  }

  // ---------------------------------------------------------------------------- changes

  #tick(): void {
    const { tellOthers, onTick } = this.#options;
    this.#ticks += 1;
    this.#leaderlessTicks = this.#leader === undefined ? this.#leaderlessTicks + 1 : 0;
    const isOn = this.names.length > 0;
    if (isOn && this.#ticks % (tellMs / tickMs) === 0) tellOthers([inUse]);
    const isDue = this.#ticks % ticksPerLook === 0;
    if (isDue || this.master?.serverId !== this.#told?.master.serverId) this.#tellChanges();
    onTick();
    if (isOn) this.#checkCutOff();
  }

  /** Most clients ask for the master only when they have lost their connection. */
  #checkCutOff(): void {
    const wasCutOff = this.#isCutOff;
    this.#isCutOff = this.master === undefined && !this.isElecting;
    if (!this.#isCutOff || wasCutOff) return;
    const text = 'this server reaches no majority: closing its clients, so that they find another';
    this.#options.onEvent('warn', text, {});
    this.#options.sendClientsAway();
  }

  #tellChanges(): void {
    const { master } = this;
    if (master === undefined) return;
    const told = this.#told;
    const isSwitch = told !== undefined && told.master.serverId !== master.serverId;
    if (isSwitch) {
      const untilTick = this.#ticks + suspectMs / tickMs;
      this.#former = { serverId: told.master.serverId, untilTick };
    }
    // Also when no replicas are listed: node-redis learns of a new master by these messages.
    const up = this.#standbys.filter(({ isDown }) => !isDown);
    this.#told = { master, up };
    if (told === undefined) return;
    const before = [told.master, ...told.up];
    const now = [master, ...up];
    const { publish } = this.#options;
    for (const name of this.names) {
      if (isSwitch)
        publish(switchMasterChannel, `${name} ${wordsOf(told.master)} ${wordsOf(master)}`);
      // node-redis does not listen for the switch, but for these.
      const about = (server: SentinelServer): string =>
        `slave ${server.host}:${server.port} ${wordsOf(server)} @ ${name} ${wordsOf(master)}`;
      for (const server of missingIn(now, before)) publish('+sdown', about(server));
      for (const server of missingIn(before, up)) publish('-sdown', about(server));
    }
  }
}

function wordsOf({ host, port }: SentinelServer): string {
  return `${host} ${port}`;
}

function missingIn(
  list: readonly SentinelServer[],
  servers: readonly SentinelServer[],
): SentinelServer[] {
  const ids = new Set(list.map(({ serverId }) => serverId));
  return servers.filter(({ serverId }) => !ids.has(serverId));
}
